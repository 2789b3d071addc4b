package io.hereabouts.tracker.time;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PartitionClocksTest {

    private final PartitionClocks clocks = new PartitionClocks();

    @Test
    void shouldNotWaitForAnOffsetThatKafkaHasLost() {
        clocks.observe(0, 10, 100, 10_000);
        clocks.observe(0, 50, 50, 20_000);

        assertThat(clocks.processedUntil(0)).isEqualTo(10_000);
    }

    @Test
    void shouldAdvanceOnlyToAHeartbeatWhosePublicationsAreAllCommitted() {
        clocks.observe(0, 10, 100, 10_000);
        clocks.observe(0, 99, 200, 20_000);
        assertThat(clocks.processedUntil(0)).isZero();

        clocks.observe(0, 100, 300, 30_000);
        clocks.observe(0, 299, 300, 30_000);
        assertThat(clocks.processedUntil(0)).isEqualTo(10_000);

        clocks.observe(0, 300, 400, 30_000);
        assertThat(clocks.processedUntil(0)).isEqualTo(30_000);
    }

    @Test
    void shouldNotLetTheBacklogOfOnePartitionHoldBackAnother() {
        for (int observation = 0; observation < 2; observation++) {
            clocks.observe(0, 10, 100, 10_000);
            clocks.observe(1, 50, 50, 10_000);
        }

        assertThat(clocks.processedUntil(0)).isZero();
        assertThat(clocks.processedUntil(1)).isEqualTo(10_000);
    }
}
