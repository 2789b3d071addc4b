package io.hereabouts.tracker.rules;

import static io.hereabouts.tracker.TrackerDriver.payload;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.tracker.TrackerDriver;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A change of the rules applies to the publications that Kafka has stored after it, however late they are read. */
class ChangedRulesTest {

    private static final double AT_SITE = 13.4;

    /** About 135 m from the site. */
    private static final double NEAR = 13.402;

    private static final double AWAY = 13.406;

    private static final String RULES = """
            collections: {%s: {geofences: {stages: [{categories: [site]}]}, distance: %d}}
            alarms: {fast: {topic: 'fleet/#', raise: 'payload.speed > %d'}}
            """;

    private TrackerDriver tracker;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory);
        tracker.addSite("site/1", "POINT (13.4 52.5)");
        tracker.useRules(RULES.formatted("sites", 50, 80));
    }

    @AfterEach
    void stop() {
        tracker.close();
    }

    /** Publishes a fix, and lets a minute pass. */
    private void report(double lon, int speed) {
        tracker.publish(
                "van/7",
                tracker.message("fleet/gps", "{\"speed\": " + speed + "}")
                        .setLocation(new LonLat(lon, 52.5, 0f, true, null)));
        tracker.passWithBacklog(ofMinutes(1));
    }

    /** Changes the rules, and lets a minute pass. */
    private void change(String collection, int distance, int limit) throws Exception {
        tracker.changeRules(RULES.formatted(collection, distance, limit), tracker.now());
        tracker.passWithBacklog(ofSeconds(1));
        tracker.passWithBacklog(ofSeconds(59));
    }

    /** Describes the events since the previous call, with their minutes, as in {@code sites enter 2}. */
    private List<String> events() throws Exception {
        List<String> events = new ArrayList<>();
        for (Publication event : tracker.events()) {
            JsonNode json = payload(event);
            events.add(json.path("rule").asText() + " " + json.path("event").asText() + " "
                    + (event.getEventTime() - TrackerDriver.START.toEpochMilli()) / 60_000);
        }
        return events;
    }

    /** The driver's task sees no record while its backlog grows, so a new task reads the backlog, as after a start. */
    private void readBacklog(Map<String, byte[]> stored) throws Exception {
        tracker.restartWith(stored);
        tracker.processBacklog(1);
        tracker.pass(ofSeconds(1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldGiveTheSameEventsWithAndWithoutABacklog(boolean lags) throws Exception {
        if (lags) {
            tracker.beginBacklog();
        }
        report(NEAR, 60);
        report(AT_SITE, 90);
        report(NEAR, 0);
        change("sites", 200, 50);
        report(AWAY, 60);
        report(AT_SITE, 0);
        change("customers", 200, 50);
        report(AWAY, 0);
        if (lags) {
            readBacklog(Map.of());
        }

        assertThat(events())
                .containsExactlyInAnyOrder(
                        "sites enter 1",
                        "fast raised 1",
                        "sites exit 2",
                        "fast cleared 2",
                        "sites enter 3",
                        "sites exit 4",
                        "fast raised 4",
                        "sites enter 5",
                        "fast cleared 5",
                        "sites exit 6",
                        "customers enter 6",
                        "customers exit 7");
    }

    @Test
    void shouldNotReturnToEarlierRulesAfterAFailover() throws Exception {
        report(NEAR, 0);
        change("sites", 200, 50);
        assertThat(events()).containsExactly("sites enter 1");

        tracker.failOver();
        for (int second = 0; second < 40; second++) {
            tracker.passWithBacklog(ofSeconds(1));
        }

        assertThat(events()).isEmpty();
    }

    @Test
    void shouldReleaseTheVersionsThatNoBacklogNeeds() throws Exception {
        change("sites", 60, 80);
        long second = tracker.now();
        change("sites", 70, 80);

        tracker.resolver.dropReplacedBefore(second);

        assertThat(tracker.resolver.rules().replaced())
                .map(ReplacedRules::until)
                .containsExactly(second);
    }

    @Test
    void shouldKeepNoMoreGeofencesThanTheLimit() throws Exception {
        change("sites", 60, 80);
        change("sites", 70, 80);
        change("sites", 70, 50);
        ResolvedRules rules = tracker.resolver.rules();

        assertThat(ReplacedRules.newestWithin(
                        2, rules.replaced(), rules.geofences().collections().values()))
                .map(ReplacedRules::until)
                .containsExactly(tracker.now() - 120_000, tracker.now() - 60_000);
    }
}
