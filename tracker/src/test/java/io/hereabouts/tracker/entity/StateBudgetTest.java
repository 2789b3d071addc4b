package io.hereabouts.tracker.entity;

import static io.hereabouts.tracker.TrackerDriver.dated;
import static io.hereabouts.tracker.TrackerDriver.site;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.avro.CollectionVisit;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.tracker.TrackerDriver;
import io.hereabouts.world.ChangeSet;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class StateBudgetTest {

    private static final String VAN = "van/7";
    private static final Map<String, String> LARGE = Map.of("note", "x".repeat(10_000));

    private static final String RULES = """
            collections: {sites: {geofences: {stages: [{categories: [site]}]}, distance: 50, properties: [note]}}
            alarms:
              at-site: {topic: fleet/gps, collection: sites, raise: 'payload.on'}
              sos: {topic: sos, raise: 'true'}
            """;

    private TrackerDriver tracker;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory);
        tracker.useRules(RULES);
    }

    @AfterEach
    void stop() {
        tracker.close();
    }

    private void addSites(int from, int to, int lon) throws Exception {
        tracker.change(ChangeSet.upsert(IntStream.range(from, to)
                .mapToObj(number -> site("site/" + number, "POINT (" + lon + " 1)", LARGE))
                .toList()));
    }

    private byte[] stored() {
        return requireNonNull(tracker.stored().get(VAN));
    }

    @Test
    void shouldLeaveRoomForVisitsAndAlarmsAfterGapsSpansAndLateMessages() throws Exception {
        addSites(0, 10, 1);
        addSites(10, 30, 2);
        var on = StandardCharsets.UTF_8.encode("{\"on\":true}");
        tracker.publish(VAN, tracker.fix(1, 1).setPayload(on));
        for (int step = 1; step < 10; step++) {
            tracker.pass(Duration.ofMinutes(10));
            tracker.publish(VAN, tracker.fix(1, 1).setPayload(on));
            tracker.publish(VAN, dated(tracker.message("fleet/gps", " ".repeat(50_000)), tracker.now() - 700_000));
            tracker.publish(VAN, tracker.replayed(1, 1, step * 86_400_000L));
            assertThat(stored()).hasSizeLessThan(620_000);
        }
        tracker.events();

        tracker.publish(VAN, tracker.fix(2, 1));
        tracker.publish(VAN, tracker.message("sos", ""));

        assertThat(tracker.eventTopics()).contains("sites/enter/site/29", "sos/raised");
        assertThat(tracker.deadLetterReasons()).isEmpty();
    }

    @Test
    void shouldMoveBetweenTwoPlacesWhoseVisitsWouldNotFitTogether() throws Exception {
        addSites(0, 60, 1);
        addSites(60, 125, 2);

        tracker.publish(VAN, tracker.fix(1, 1));
        tracker.publish(VAN, tracker.fix(2, 1));

        assertThat(tracker.events()).hasSize(60 + 60 + 65);
    }

    /** Version 4.1.0 stored up to 900,000 bytes. */
    @Test
    void shouldUpdateAndShrinkAStateThatAlreadyExceedsTheBudget() throws Exception {
        addSites(0, 1, 1);
        tracker.publish(VAN, tracker.fix(1, 1));
        TrackedEntity old = Framing.decode(stored(), TrackedEntity.class);
        List<CollectionVisit> visits = old.getTracks().get(0).getVisits();
        IntStream.range(1, 88).forEach(number -> visits.add(new CollectionVisit("site/" + number, 1L, 0L, LARGE)));
        addSites(1, 88, 1);
        tracker.restartWith(Map.of(VAN, Framing.encode(old)));
        tracker.events();

        tracker.pass(Duration.ofMinutes(1));
        tracker.publish(VAN, tracker.fix(1, 1));
        assertThat(requireNonNull(tracker.states().get(VAN)).getGeofences()).hasSize(88);
        tracker.publish(VAN, tracker.fix(3, 1));

        assertThat(tracker.eventTopics()).hasSize(88).allMatch(topic -> topic.startsWith("sites/exit/"));
        assertThat(tracker.deadLetterReasons()).isEmpty();
    }
}
