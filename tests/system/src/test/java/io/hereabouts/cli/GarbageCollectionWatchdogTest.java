package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.cli.GarbageCollectionWatchdog.Sample;
import java.util.Map;
import org.junit.jupiter.api.Test;

class GarbageCollectionWatchdogTest {
    private Sample last = new Sample(0, 0, 0, Map.of());
    private final GarbageCollectionWatchdog watchdog =
            new GarbageCollectionWatchdog(GarbageCollectionWatchdog.LIMIT, last);

    @Test
    void shouldEndAProcessThatThrashesWithShortBreaks() {
        assertThat(endsWithin(5, 95, 3)).isFalse();
        assertThat(endsWithin(1, 50, 50)).isFalse();
        assertThat(endsWithin(2, 95, 3)).isTrue();
    }

    @Test
    void shouldSpareBusyAndIdleProcesses() {
        assertThat(endsWithin(100, 100, 40))
                .as("a concurrent collector that never rests")
                .isFalse();
        assertThat(endsWithin(100, 50, 10))
                .as("pauses with many collector threads")
                .isFalse();
        assertThat(endsWithin(100, 1, 1))
                .as("idle while the JIT compiler works")
                .isFalse();
    }

    @Test
    void shouldSpareAProcessThatRecoversFromBursts() {
        for (int burst = 0; burst < 10; burst++) {
            assertThat(endsWithin(4, 95, 3)).isFalse();
            assertThat(endsWithin(4, 10, 80)).isFalse();
        }
    }

    @Test
    void shouldSpareAProcessThatWasSuspendedInACollection() {
        assertThat(endsAfter(3_600, 100, 0)).isFalse();
    }

    private boolean endsWithin(int samples, int collectingPercent, int applicationPercent) {
        boolean ends = false;
        for (int i = 0; i < samples; i++) {
            ends |= endsAfter(5, collectingPercent, applicationPercent);
        }
        return ends;
    }

    private boolean endsAfter(int seconds, int collectingPercent, int applicationPercent) {
        long percent = seconds * 10_000_000L;
        last = new Sample(
                last.time() + 100 * percent,
                last.collecting() + collectingPercent * percent,
                last.processCpu() + 100 * percent,
                Map.of(1L, last.threadCpu().getOrDefault(1L, 0L) + applicationPercent * percent));
        return watchdog.reachesLimitWith(last);
    }
}
