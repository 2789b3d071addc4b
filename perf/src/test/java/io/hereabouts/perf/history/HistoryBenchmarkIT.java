package io.hereabouts.perf.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.perf.Benchmarks;
import io.hereabouts.perf.harness.Invariant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("perf")
class HistoryBenchmarkIT {

    @Test
    void shouldStoreEachLiveAndEachReplayedFix() throws Exception {
        assertThat(Benchmarks.run("history --rows 2000 --vans 20 --rounds 1").invariants())
                .contains(
                        new Invariant("live: rows stored", 2_000, 2_000),
                        new Invariant("replayed: rows stored", 2_000, 2_000));
    }
}
