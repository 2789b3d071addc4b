package io.hereabouts.tracker.geofence;

import static io.hereabouts.tracker.TrackerDriver.dated;
import static io.hereabouts.tracker.TrackerDriver.payload;
import static io.hereabouts.tracker.TrackerDriver.site;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.StateGeofence;
import io.hereabouts.tracker.TrackerDriver;
import io.hereabouts.world.ChangeSet;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests late, duplicate and misdated fixes. Times are minutes after {@link TrackerDriver#START}. */
class LateFixesTest {

    private static final String RULES =
            "collections: {ports: {geofences: {stages: [{categories: [port]}]}, distance: 50, %s}}";

    private static final double A = 13.4;
    private static final double JUST_OUTSIDE_A = 13.40088;
    private static final double SEA = 13.42;
    private static final double B = 13.44;

    private TrackerDriver tracker;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory);
        tracker.useRules(RULES.formatted(""));
        tracker.addSite("port/a", "POINT (13.4 52.5)");
        tracker.addSite("port/b", "POINT (13.44 52.5)");
    }

    @AfterEach
    void stop() {
        tracker.close();
    }

    private static long at(int minute) {
        return TrackerDriver.START.plus(ofMinutes(minute)).toEpochMilli();
    }

    /** Publishes a fix, at its time unless that time has passed. */
    private void fix(int minute, double lon) {
        tracker.pass(Duration.ofMillis(Math.max(0, at(minute) - tracker.now())));
        tracker.publish("ship", dated(tracker.fix(lon, 52.5), at(minute)));
    }

    /** Lets the gaps settle, and describes the events since the previous call, as in {@code late enter port/a 5}. */
    private List<String> events() throws Exception {
        tracker.pass(ofSeconds(15));
        List<String> events = new ArrayList<>();
        for (Publication event : tracker.events()) {
            JsonNode json = payload(event);
            events.add((json.has("late") ? "late " : "") + json.get("event").asText() + " "
                    + json.get("geofence").asText() + " " + (event.getEventTime() - at(0)) / 60_000);
        }
        return events;
    }

    private EntityState ship() throws Exception {
        return requireNonNull(tracker.states().get("ship"));
    }

    @Test
    void shouldReportAVisitInABufferAndLeaveThePresentAlone() throws Exception {
        fix(0, SEA);
        fix(20, SEA + 0.001);
        tracker.failOver();

        fix(5, A);
        assertThat(ship().getGeofences()).isEmpty();
        fix(6, A);
        fix(7, SEA);

        assertThat(events()).containsExactly("late enter port/a 5", "late exit port/a 7");
        assertThat(ship().getFix().getLon()).isEqualTo(SEA + 0.001);
    }

    @Test
    void shouldReportEachVisitOnceIfTheBufferIsSentNewestFirst() throws Exception {
        fix(0, SEA);
        fix(20, SEA);

        fix(9, SEA);
        fix(8, A);
        fix(7, A);
        fix(6, SEA);
        fix(5, A);

        assertThat(events())
                .containsExactly(
                        "late enter port/a 5", "late exit port/a 6", "late enter port/a 7", "late exit port/a 9");
    }

    @Test
    void shouldEndAVisitInWhichTheBufferEndsAtTheNextLiveFix() throws Exception {
        fix(0, SEA);
        fix(20, SEA);

        fix(19, A);
        tracker.failOver();

        assertThat(events()).containsExactly("late enter port/a 19", "late exit port/a 20");
    }

    @Test
    void shouldCorrectButNotRepeatTheEventsThatTheLiveFixHasCaused() throws Exception {
        fix(0, A);
        fix(20, B);
        assertThat(events()).containsExactly("enter port/a 0", "exit port/a 20", "enter port/b 20");

        fix(5, SEA);
        fix(12, B);

        assertThat(events()).isEmpty();
        assertThat(ship().getGeofences())
                .extracting(StateGeofence::getGeofence, StateGeofence::getSince)
                .containsExactly(tuple("port/b", at(12)));
    }

    @Test
    void shouldEndALateVisitAtALiveFixThatIsJustOutside() throws Exception {
        fix(0, SEA);
        fix(20, JUST_OUTSIDE_A);
        fix(5, A);

        assertThat(events()).containsExactly("late enter port/a 5", "late exit port/a 20");
    }

    @Test
    void shouldEnterAgainAtALiveFixThatIsJustOutsideAndHasContinuedTheVisit() throws Exception {
        fix(0, A);
        fix(20, JUST_OUTSIDE_A);
        fix(5, SEA);
        fix(21, SEA);

        assertThat(events())
                .containsExactly("enter port/a 0", "late exit port/a 5", "late enter port/a 20", "exit port/a 21");
    }

    @Test
    void shouldReportAWholeLateVisitBeforeTheVisitThatTheLiveFixHasBegun() throws Exception {
        fix(0, SEA);
        fix(20, A);
        fix(12, A);
        fix(6, SEA);
        fix(5, A);

        assertThat(events()).containsExactly("enter port/a 20", "late enter port/a 5", "late exit port/a 6");
        assertThat(ship().getGeofences()).extracting(StateGeofence::getSince).containsExactly(at(12));
    }

    @Test
    @Tag("slow")
    void shouldReportEachEventOnceForABufferThatIsTooLargeToWait() throws Exception {
        fix(0, SEA);
        fix(200, B);
        for (int second = 1; second < 12_000; second++) {
            double lon = second < 60 ? SEA : second < 7_200 ? A : B;
            tracker.publish("ship", dated(tracker.fix(lon, 52.5), at(0) + 1_000L * second));
        }

        assertThat(events()).containsExactly("enter port/b 200", "late enter port/a 1", "late exit port/a 120");
    }

    @Test
    void shouldReportTheVisitsOfManyShortBuffersInOneBurst() throws Exception {
        tracker.pass(ofMinutes(400));
        for (int minute = 0; minute < 300; minute += 10) {
            fix(minute + 9, SEA);
            fix(minute + 4, SEA);
            fix(minute + 3, A);
        }

        assertThat(events()).hasSize(60);
    }

    @Test
    void shouldSplitAVisitThatABufferInterrupts() throws Exception {
        fix(0, A);
        fix(20, A);

        fix(5, SEA);

        assertThat(events()).containsExactly("enter port/a 0", "late exit port/a 5", "late enter port/a 20");
        assertThat(ship().getGeofences()).extracting(StateGeofence::getSince).containsExactly(at(20));
    }

    @Test
    void shouldReportTheVisitsBeforeTheFirstLiveFix() throws Exception {
        fix(20, SEA);

        fix(5, A);
        fix(6, SEA);

        assertThat(events()).containsExactly("late enter port/a 5", "late exit port/a 6");
    }

    @Test
    void shouldReportOneDwellForAVisitThatBeginsInABuffer() throws Exception {
        tracker.useRules(RULES.formatted("detect: dwell, dwell: 300"));
        fix(0, SEA);
        fix(20, A);

        fix(5, A);
        fix(11, A);
        fix(30, A);

        assertThat(events()).containsExactly("late dwell port/a 11");
    }

    @Test
    void shouldGiveUpTheGapsOfAnEntityRatherThanItsVisits() throws Exception {
        tracker.useRules(RULES.formatted("detect: exit, properties: [note]"));
        Map<String, String> large = Map.of("note", "x".repeat(1_000));
        tracker.change(ChangeSet.upsert(IntStream.range(0, 500)
                .mapToObj(number -> site("port/" + number, "POINT (13.42 52.5)", large))
                .toList()));

        fix(0, SEA);
        fix(1, SEA + 0.0001);

        assertThat(tracker.deadLetterReasons()).isEmpty();
        assertThat(ship().getGeofences()).hasSize(500);
    }

    @Test
    void shouldApplyTheWaitingFixesAlthoughANewGapHasNoRoom() throws Exception {
        tracker.useRules(RULES.formatted("properties: [tier]"));
        Map<String, String> large = Map.of("tier", "x".repeat(16_000));
        tracker.change(ChangeSet.upsert(IntStream.range(0, 30)
                .mapToObj(i -> site("port/x" + i, "POINT (1 52.5)", large))
                .toList()));
        fix(0, SEA);
        fix(20, 1);
        fix(5, A);

        // The gap before this fix would copy the 30 visits, and make the state too large.
        tracker.publish("ship", dated(tracker.fix(1, 52.5), at(20) + 6_000));

        assertThat(events())
                .filteredOn(event -> event.startsWith("late"))
                .containsExactly("late enter port/a 5", "late exit port/a 20");
        assertThat(tracker.deadLetterReasons()).isEmpty();
    }

    @Test
    void shouldReportNothingForDuplicates() throws Exception {
        tracker.useRules(RULES.formatted("detect: 'enter,exit,inside'"));
        fix(0, SEA);
        fix(20, A);
        fix(20, A);
        fix(5, B);
        fix(6, SEA);
        assertThat(events())
                .containsExactly(
                        "enter port/a 20",
                        "inside port/a 20",
                        "late enter port/b 5",
                        "late inside port/b 5",
                        "late exit port/b 6");

        fix(5, B);
        fix(0, SEA);

        assertThat(events()).isEmpty();
    }

    @Test
    void shouldNotLetAFixFromTheFutureHideTheNextEnter() throws Exception {
        tracker.publish("ship", dated(tracker.fix(SEA, 52.5), at(0) + 280_000));

        fix(1, A);

        assertThat(events()).containsExactly("enter port/a 1");
    }

    @ParameterizedTest
    @ValueSource(strings = {"1970-01-01T00:00:00Z", "1980-01-06T00:00:10Z", "2006-09-18T10:00:00Z"})
    void shouldDateAVisitByItsArrivalIfTheClockOfTheDeviceWasNeverSet(Instant time) throws Exception {
        tracker.publish("ship", dated(tracker.fix(A, 52.5), time.toEpochMilli()));

        assertThat(events()).containsExactly("enter port/a 0");
    }
}
