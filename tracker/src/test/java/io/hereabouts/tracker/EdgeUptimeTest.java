package io.hereabouts.tracker;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.EdgeRegistry.Lease;
import org.junit.jupiter.api.Test;

class EdgeUptimeTest {

    private final EdgeUptime uptime = new EdgeUptime();

    private void heartbeats(String edge, String run, int... seconds) {
        for (int second : seconds) {
            uptime.onHeartbeat(EdgeId.of(edge), new Lease(run, "host", "host:9400", 1, 1, 0, second * 1_000L));
        }
    }

    @Test
    void shouldBeginAgainWhenTheOnlyEdgeRestarts() {
        heartbeats("east", "first", 100, 110, 120);
        heartbeats("east", "second", 123);
        assertThat(uptime.current()).isEqualTo(new Uptime(100_000, 120_000));

        heartbeats("east", "second", 133);
        assertThat(uptime.current()).isEqualTo(new Uptime(123_000, 133_000));
    }

    @Test
    void shouldBeginAgainAfterAMissingHeartbeat() {
        heartbeats("east", "first", 100, 110, 130, 140);

        assertThat(uptime.current()).isEqualTo(new Uptime(130_000, 140_000));
    }

    @Test
    void shouldContinueThroughARollingRestart() {
        heartbeats("east", "first", 100, 110);
        heartbeats("west", "first", 111, 112);
        heartbeats("east", "first", 120);
        heartbeats("west", "first", 122, 132);
        heartbeats("east", "second", 135, 145);
        heartbeats("west", "first", 146);
        heartbeats("east", "second", 155, 165);

        assertThat(uptime.current()).isEqualTo(new Uptime(100_000, 165_000));
    }

    @Test
    void shouldNotCountTheTimeInWhichAnEdgeStarts() {
        uptime.onHeartbeat(EdgeId.of("east"), new Lease("first", "host", "", 1, 1, 0, 90_000));
        heartbeats("east", "first", 100, 110);

        assertThat(uptime.current()).isEqualTo(new Uptime(100_000, 110_000));
    }
}
