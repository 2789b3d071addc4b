package io.hereabouts.bridge.connection;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.packet.UserProperties;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class UserPropertySpellingTest {

    private static Optional<String> check(String name) {
        return UserPropertySpelling.check(
                new UserProperties(List.of(new UserProperty("k", "v"), new UserProperty(name, "v"))),
                UserPropertyNames.DEFAULT);
    }

    @ParameterizedTest
    @CsvSource({
        "neighbourhood, neighborhood",
        "NEIGHBORHOOD, neighborhood",
        "Neighbourhoods, neighborhood",
        "neigborhood, neighborhood",
        "neighbourhood-id, neighborhood-id",
        "neighbourhood_id, neighborhood-id",
        "neighborhoodId, neighborhood-id"
    })
    void shouldNameTheRightSpelling(String name, String expected) {
        assertThat(check(name)).contains("unknown user property " + name + ", expected " + expected);
    }

    @ParameterizedTest
    @ValueSource(strings = {"neighborhood", "neighborhood-id", "neighbor", "neighborhood-owner", "traceparent", ""})
    void shouldLeaveOtherNamesAlone(String name) {
        assertThat(check(name)).isEmpty();
    }
}
