package io.hereabouts.schemas.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Random;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReplayIdTest {

    @ParameterizedTest
    @CsvSource({
        "mq_hr_2024_03.csv.gz, mq_hr_2024_03",
        "Zählung März (2).xlsx, Z-hlung-M-rz-2",
        "--rm.csv, rm",
        "交通.csv, replay",
        ".csv, replay",
        "the counts of all detectors in the north.csv, the-counts-of-all-detect"
    })
    void shouldMakeAValidIdOfAnyFileName(String file, String start) {
        assertThat(ReplayId.create(file, new Random(1)))
                .matches(start + "-[0-9a-f]{8}")
                .matches(ReplayId::isValid);
    }

    @ParameterizedTest
    @CsvSource({
        "a, true",
        "7.B_c-, true",
        "'', false",
        "-a, false",
        ".a, false",
        "a b, false",
        "aä, false",
        "a/b, false"
    })
    void shouldAcceptOnlyTheCharactersOfAnId(String id, boolean isValid) {
        assertThat(ReplayId.isValid(id)).isEqualTo(isValid);
    }

    @ParameterizedTest
    @CsvSource({"64, true", "65, false"})
    void shouldLimitTheLengthOfAnId(int length, boolean isValid) {
        assertThat(ReplayId.isValid("a".repeat(length))).isEqualTo(isValid);
    }
}
