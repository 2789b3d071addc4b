package io.hereabouts.tracker.time;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.cluster.lease.EdgeRegistry.Lease;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.UptimePeriod;
import java.util.List;
import org.junit.jupiter.api.Test;

class EdgeUptimeTest {

    private final EdgeUptime uptime = new EdgeUptime();

    private void heartbeats(String edge, String run, int... seconds) {
        for (int second : seconds) {
            uptime.onHeartbeat(
                    EdgeId.of(edge), new Lease(run, "host", "host:9400", 1, 1, 0, "", false, 0, second * 1_000L));
        }
    }

    private List<String> periods() {
        return uptime.current().periods().stream()
                .map(period -> period.getSince() / 1_000 + "-" + period.getUntil() / 1_000)
                .toList();
    }

    @Test
    void shouldRestoreTheOutagesWhoseHeartbeatsCompactionHasDeleted() {
        heartbeats("east", "third", 290, 300, 310);

        uptime.restore(List.of(new UptimePeriod(100_000L, 150_000L), new UptimePeriod(200_000L, 300_000L)));

        assertThat(periods()).containsExactly("100-150", "200-310");
    }

    @Test
    void shouldDiscardTheUptimeInTheFutureWhenTheClockIsSetBack() {
        heartbeats("east", "first", 100, 110, 120, 3_700, 3_710);
        List<UptimePeriod> checkpoint = uptime.current().periods();

        heartbeats("east", "first", 200, 210);
        assertThat(periods()).containsExactly("100-120", "200-210");

        uptime.restore(checkpoint);
        assertThat(uptime.current().until()).isEqualTo(210_000);
        assertThat(uptime.isCheckpointDue(checkpoint)).isTrue();
    }

    @Test
    void shouldAskForACheckpointOnceAMinute() {
        assertThat(uptime.isCheckpointDue(List.of())).isFalse();
        heartbeats("east", "first", 100, 110);
        assertThat(uptime.isCheckpointDue(List.of())).isTrue();
        List<UptimePeriod> checkpoint = uptime.current().periods();

        heartbeats("east", "first", 120, 130, 140, 150, 160);
        assertThat(uptime.isCheckpointDue(checkpoint)).isFalse();
        heartbeats("east", "first", 170);
        assertThat(uptime.isCheckpointDue(checkpoint)).isTrue();
    }

    @Test
    void shouldSeeAnOutageWhenTheOnlyEdgeRestarts() {
        heartbeats("east", "first", 100, 110, 120);
        heartbeats("east", "second", 123);
        assertThat(periods()).containsExactly("100-120");

        heartbeats("east", "second", 133);
        assertThat(periods()).containsExactly("100-120", "123-133");
    }

    @Test
    void shouldSeeAnOutageAfterAMissingHeartbeat() {
        heartbeats("east", "first", 100, 110, 130, 140);

        assertThat(periods()).containsExactly("100-110", "130-140");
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

        assertThat(periods()).containsExactly("100-165");
    }

    @Test
    void shouldNotCountTheTimeInWhichAnEdgeStartsOrStops() {
        uptime.onHeartbeat(EdgeId.of("east"), new Lease("first", "host", "", 1, 1, 0, "", false, 0, 90_000));
        heartbeats("east", "first", 100, 110);
        uptime.onHeartbeat(EdgeId.of("east"), new Lease("first", "host", "host:9400", 1, 1, 0, "", true, 0, 115_000));

        assertThat(periods()).containsExactly("100-110");
    }
}
