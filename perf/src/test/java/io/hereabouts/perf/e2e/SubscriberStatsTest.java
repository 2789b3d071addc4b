package io.hereabouts.perf.e2e;

import static org.assertj.core.api.Assertions.assertThat;

import org.HdrHistogram.Histogram;
import org.junit.jupiter.api.Test;

class SubscriberStatsTest {

    private static final long MILLI = 1_000_000;

    private final Histogram all = new Histogram(3);
    private final SubscriberStats subscriberStats = new SubscriberStats(2, all);

    @Test
    void shouldCountAMessageOnce() {
        assertThat(subscriberStats.received(0, 0, 0, MILLI)).isTrue();
        assertThat(subscriberStats.received(0, 0, 5, 9 * MILLI)).isFalse();

        assertThat(subscriberStats.duplicates()).isEqualTo(1);
        assertThat(subscriberStats.outOfOrder()).isZero();
    }

    @Test
    void shouldCountOutOfOrderMessagesPerEntity() {
        subscriberStats.received(2, 0, 0, MILLI);
        subscriberStats.received(1, 1, 0, MILLI);
        assertThat(subscriberStats.outOfOrder()).isZero();

        subscriberStats.received(0, 0, 0, MILLI);
        assertThat(subscriberStats.outOfOrder()).isEqualTo(1);
    }

    @Test
    void shouldGivePercentilesInMicroseconds() {
        for (int n = 0; n < 100; n++) {
            subscriberStats.received(n, 0, n, (n + 1) * MILLI);
        }

        assertThat(all.getTotalCount()).isEqualTo(100);
        assertThat(all.getValueAtPercentile(50)).isBetween(49_950L, 50_050L);
        assertThat(all.getValueAtPercentile(99)).isBetween(98_900L, 99_100L);
        assertThat(all.getMaxValue()).isBetween(99_900L, 100_100L);
        assertThat(subscriberStats.latestNanos()).isEqualTo(99);
    }
}
