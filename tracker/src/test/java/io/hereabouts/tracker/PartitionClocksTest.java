package io.hereabouts.tracker;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class PartitionClocksTest {

    private final PartitionClocks clocks = new PartitionClocks();

    @Test
    void shouldAdvanceOnlyToAHeartbeatWhosePublicationsAreAllCommitted() {
        clocks.observe(0, 10, 100, new Uptime(0, 10_000));
        clocks.observe(0, 99, 200, new Uptime(0, 20_000));
        assertThat(clocks.processedBy(0)).isEqualTo(Uptime.NONE);

        clocks.observe(0, 100, 300, new Uptime(0, 30_000));
        clocks.observe(0, 299, 300, new Uptime(0, 30_000));
        assertThat(clocks.processedBy(0)).isEqualTo(new Uptime(0, 10_000));

        clocks.observe(0, 300, 400, new Uptime(0, 30_000));
        assertThat(clocks.processedBy(0)).isEqualTo(new Uptime(0, 30_000));
    }

    @Test
    void shouldNotLetTheBacklogOfOnePartitionHoldBackAnother() {
        for (int observation = 0; observation < 2; observation++) {
            clocks.observe(0, 10, 100, new Uptime(0, 10_000));
            clocks.observe(1, 50, 50, new Uptime(0, 10_000));
        }

        assertThat(clocks.processedBy(0)).isEqualTo(Uptime.NONE);
        assertThat(clocks.processedBy(1)).isEqualTo(new Uptime(0, 10_000));
    }
}
