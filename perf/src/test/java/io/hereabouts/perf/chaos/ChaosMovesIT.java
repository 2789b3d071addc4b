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
class ChaosMovesIT {

    @Test
    void shouldKeepEverySessionOverAThousandMovesAndFiveKills() throws Exception {
        Result result = ChaosRuns.runWithoutLoss("chaos --moves 1000");

        assertThat(result.invariants()).contains(new Invariant("moves with Session Present 1", 1_000, 1_000));
        assertThat(result.figures())
                .filteredOn(figure -> figure.of().startsWith("move from a killed edge"))
                .singleElement()
                .satisfies(figure -> assertThat(figure.rounds()).hasSize(5 * 20));
    }
}
