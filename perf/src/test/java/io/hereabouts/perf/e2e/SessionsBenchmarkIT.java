package io.hereabouts.perf.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.perf.Benchmarks;
import io.hereabouts.perf.harness.Invariant;
import io.hereabouts.perf.harness.Result;
import org.junit.jupiter.api.Test;

/** Runs a small version of the benchmark with a million sessions. */
class SessionsBenchmarkIT {

    @Test
    void shouldKeepSessionsAndQueuesAndAnswerQuestionsAfterAnEdgeIsKilled() throws Exception {
        Result result = Benchmarks.run("e2e sessions --sessions 1000 --wakes 200 --edge-heap 1 --settle 0");

        assertThat(result.invariants())
                .contains(
                        new Invariant("after the kill: commands delivered", 600, 600),
                        new Invariant("after the kill: reports delivered", 200, 200));
        assertThat(result.figures())
                .anyMatch(figure -> figure.of().equals("queued on the edge to be killed") && figure.median() > 300);
    }
}
