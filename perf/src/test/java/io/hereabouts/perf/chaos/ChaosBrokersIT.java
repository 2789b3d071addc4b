package io.hereabouts.perf.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.perf.harness.Invariant;
import io.hereabouts.perf.harness.Result;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("chaos")
@Timeout(value = 20, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ChaosBrokersIT {

    @Test
    void shouldLoseNothingWhenEachOfThreeBrokersIsKilled() throws Exception {
        Result result = ChaosRuns.runWithoutLoss("chaos --brokers 3 --minutes 3");

        assertThat(result.invariants()).contains(new Invariant("warnings of topics check", 0, 0));
        assertThat(String.join("\n", result.notes()))
                .contains("killed kafka-0", "killed kafka-1", "killed kafka-2", "the active controller");
    }
}
