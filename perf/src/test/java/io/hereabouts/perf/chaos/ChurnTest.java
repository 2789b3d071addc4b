package io.hereabouts.perf.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ChurnTest {

    @ParameterizedTest
    @CsvSource({"0, 1, true", "1, 99, true", "1, 98, false", "0, 0, false"})
    void shouldAllowOnePercentOfTheRoundsToFail(long failed, long succeeded, boolean met) {
        assertThat(Churn.failedRounds(failed, succeeded).met()).isEqualTo(met);
    }
}
