package io.hereabouts.model.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MetresTest {

    @ParameterizedTest
    @CsvSource({
        "63.03, 40, 63 m",
        "2.44, 40, 2.4 m",
        "12549, 40, 12.5 km",
        "40.2, 40, 40.2 m",
        "39.96, 40, 39.96 m",
        "40.4, 40.3, 40.4 m",
        "10020, 10000, 10020 m",
        "0.004, 0, 0.004 m",
        "40, 40, 40 m"
    })
    void shouldRoundButNeverOntoOrAcrossTheLimit(double metres, double limit, String expected) {
        assertThat(Metres.beside(metres, limit)).isEqualTo(expected);
    }
}
