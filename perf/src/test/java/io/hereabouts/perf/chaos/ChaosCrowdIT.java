package io.hereabouts.perf.chaos;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.perf.harness.Result;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Tag("chaos")
@Timeout(value = 15, unit = TimeUnit.MINUTES, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class ChaosCrowdIT {
    private static final int DEVICES = Integer.getInteger("hereabouts.chaos.devices", 5_000);

    @Test
    void shouldLoseNothingAndReportPresenceWhenTheEdgeOfACrowdIsKilled() throws Exception {
        Result result = ChaosRuns.runWithoutLoss("chaos --faults edge --minutes 1 --devices " + DEVICES);

        assertThat(result.invariants())
                .filteredOn(invariant -> invariant.of().matches("crowd: .*(delivered|Session Present 1)"))
                .hasSize(3)
                .allSatisfy(invariant -> assertThat(invariant.expected()).isGreaterThan(DEVICES / 5));
        assertThat(result.figures())
                .filteredOn(figure -> figure.of().equals("presence, checks of vanished devices"))
                .singleElement()
                .satisfies(figure -> assertThat(figure.median()).isGreaterThan(DEVICES / 25.0));
    }
}
