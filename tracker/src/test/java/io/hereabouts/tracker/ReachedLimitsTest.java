package io.hereabouts.tracker;

import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.status.TrackerLimit;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the tracker reports each {@link TrackerLimit} when it is reached, and not before. */
class ReachedLimitsTest {

    private TrackerDriver tracker;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory);
    }

    @AfterEach
    void stop() {
        tracker.close();
    }

    private List<String> reached() {
        return tracker.metrics.find("hereabouts.tracker.limits.reached").counters().stream()
                .filter(counter -> counter.count() > 0)
                .map(counter -> String.valueOf(counter.getId().getTag("limit")))
                .toList();
    }

    private void sendField(String name, int characters) {
        String payload = "{\"" + name + "\":\"" + "x".repeat(characters) + "\",\"gone\":null}";
        tracker.publish("van/7", tracker.message("fleet/7", payload));
    }

    @Test
    void shouldReportALimitForAnHour() {
        var limits = new ReachedLimits(new SimpleMeterRegistry(), () -> Instant.ofEpochMilli(tracker.now()));

        limits.note(TrackerLimit.VALUES, "van/7");
        limits.note(TrackerLimit.VALUES, "van/8");
        tracker.pass(ofMinutes(59));
        assertThat(limits.reports()).containsExactly(TrackerLimit.VALUES.reachedBy("van/7"));

        tracker.pass(ofMinutes(1));
        assertThat(limits.reports()).isEmpty();
    }

    @Test
    void shouldReportAFieldThatIsTooLarge() {
        sendField("route", 4_000);
        assertThat(reached()).isEmpty();

        sendField("route", 5_000);
        assertThat(reached()).containsExactly("field_size");
    }

    @Test
    void shouldReportThatValuesAreEvicted() {
        List.of("a", "b", "c", "d").forEach(name -> sendField(name, 4_000));
        assertThat(reached()).isEmpty();

        sendField("e", 4_000);
        assertThat(reached()).containsExactly("values");
    }
}
