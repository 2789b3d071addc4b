package io.hereabouts.rules.device;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PositionSignsTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {"lon": 1, "lat": 1}                                               | true
            {"gpsLatitude": "-0.5"}                                            | true
            {"latitude_i":475000000}                                           | true
            {"pos": "47.5,9.5"}                                                | true
            {"coordinates":[9.5,47.5]}                                         | true
            {"n":47.51234,"e":9.51234}                                         | true
            $GPRMC,123519,A,4807.0381,N,01131.0002,E                           | true
            online                                                             | false
            {"lat": 0.0, "lon": 0.0, "fix": false}                             | false
            {"lat": null, "lon": null, "battery": 3.612}                       | false
            {"temperature": 21.299999, "latency": 5, "flat": 3, "position": 5} | false
            {"at": "2024-03-01T10:15:12.123456Z", "to": "10:15:13.123456Z"}    | false
            """)
    void shouldFindAnythingLikeCoordinates(String payload, boolean expected) {
        assertThat(PositionSigns.areIn(UTF_8.encode(payload))).isEqualTo(expected);
    }
}
