package io.hereabouts.perf.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class OverloadBenchmarkTest {
    @Test
    void shouldAcceptBuffersThatFillOnceAndASingleSpike() {
        assertThat(OverloadBenchmark.levelsOff(List.of(1d, 40d, 90d, 100d, 95d, 105d, 110d, 400d, 99d), 0))
                .isTrue();
    }

    @Test
    void shouldRejectSteadyGrowthBeyondTheSlack() {
        List<Double> growing = List.of(10d, 20d, 30d, 40d, 50d, 60d);

        assertThat(OverloadBenchmark.levelsOff(growing, 19)).isFalse();
        assertThat(OverloadBenchmark.levelsOff(growing, 20)).isTrue();
    }
}
