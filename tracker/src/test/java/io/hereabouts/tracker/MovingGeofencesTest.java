package io.hereabouts.tracker;

import static io.hereabouts.tracker.TrackerDriver.payload;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests collections with moving geofences. Everybody is on the equator, some meters east of 10°. */
class MovingGeofencesTest {

    private static final double METRES_PER_DEGREE = 111_319.490_793;
    private static final String RULES =
            "collections: {near: {geofences: {moving: 'truck/*'}, distance: 50, topic: 'fleet/#', %s}}\n";

    private TrackerDriver tracker;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory);
        use("");
    }

    @AfterEach
    void stop() {
        tracker.close();
    }

    private void use(String keys) throws Exception {
        tracker.useRules(RULES.formatted(keys));
    }

    private Publication.Builder fixAt(double metres) {
        return tracker.fix(10 + metres / METRES_PER_DEGREE, 0);
    }

    /** Publishes a fix, and lets a second pass, so that the entity's next fix is written at once. */
    private void move(String entity, double metres) throws Exception {
        tracker.publish(entity, fixAt(metres));
        run(1);
    }

    private void run(int seconds) throws Exception {
        for (int second = 0; second < seconds; second++) {
            tracker.pass(Duration.ofSeconds(1));
            tracker.readPositions();
        }
    }

    private List<String> events() throws Exception {
        List<String> events = new ArrayList<>();
        for (Publication publication : tracker.events()) {
            JsonNode event = payload(publication);
            events.add(String.join(
                            " ",
                            event.path("entity").asText(),
                            event.path("event").asText(),
                            event.path("geofence").asText(),
                            event.path("distance").asText("-"),
                            event.has("initial")
                                    ? "initial"
                                    : event.path("reason").asText())
                    .strip());
        }
        return events;
    }

    private void parkWorkerAtTruck() throws Exception {
        move("truck/1", 0);
        move("worker/7", 30);
        assertThat(events()).containsExactly("worker/7 enter truck/1 30.0 initial");
    }

    @Test
    void shouldRaiseAnAlarmNearAMovingGeofenceAndClearItWhenTheGeofenceIsStale() throws Exception {
        tracker.useRules(RULES.formatted("") + "alarms: {close: {collection: near, raise: 'true', for: 5}}");
        parkWorkerAtTruck();
        run(5);
        assertThat(events()).containsExactly("worker/7 raised truck/1 -");
        move("worker/7", 500);
        assertThat(events()).endsWith("worker/7 cleared truck/1 - left");

        move("worker/7", 30);
        run(310);
        assertThat(events()).endsWith("worker/7 cleared truck/1 - stale");
    }

    @Test
    void shouldTestEachFixAgainstTheLastPositionsButNotAgainstItsOwn() throws Exception {
        move("truck/1", 0);
        move("truck/1", 10);
        move("car/1", 10);
        move("truck/2", 70);
        move("truck/2", 55);
        move("truck/2", 75);
        move("truck/2", 85);

        assertThat(events())
                .containsExactly(
                        "car/1 enter truck/1 0.0 initial", "truck/2 enter truck/1 45.0", "truck/2 exit truck/1 75.0");
    }

    @Test
    void shouldReportNothingBeforeTheNextFixOfAParkedEntityWhateverElseChanges() throws Exception {
        parkWorkerAtTruck();
        move("truck/2", 900);
        move("truck/1", 500);
        move("truck/2", 40);

        tracker.useRules(RULES.formatted("") + "silence: {meters: {topic: 'meters/#', after: 60}}");
        run(2);
        use("hysteresis: 5");
        tracker.failOver();
        run(5);
        assertThat(events()).isEmpty();

        move("worker/7", 30);
        assertThat(events()).containsExactly("worker/7 exit truck/1 470.0", "worker/7 enter truck/2 10.0");
    }

    @Test
    void shouldNotChangeTheRulesWhenAGeofenceMoves() throws Exception {
        long epoch = tracker.resolver.rules().epoch();

        move("truck/1", 0);
        use("");

        assertThat(tracker.resolver.rules().epoch()).isEqualTo(epoch);
    }

    @Test
    void shouldEndTheVisitOfASleepingEntityWhenTheGeofenceIsStale() throws Exception {
        parkWorkerAtTruck();
        run(200);
        move("truck/1", 10);
        assertThat(events()).isEmpty();
        tracker.failOver();

        run(298);
        assertThat(events()).isEmpty();
        run(6);
        assertThat(events()).containsExactly("worker/7 exit truck/1 20.0 stale");
        assertThat(tracker.states().values())
                .allMatch(state -> state.getGeofences().isEmpty());

        move("worker/7", 30);
        assertThat(events()).isEmpty();
    }

    @Test
    void shouldCountTheAgeFromTheTimeOfTheFix() throws Exception {
        tracker.publish("truck/1", fixAt(0).setEventTime(tracker.now() - 290_000));
        run(1);
        move("worker/7", 30);
        tracker.publish("truck/1", tracker.message("fleet/status", "still there"));
        run(15);

        assertThat(events()).containsExactly("worker/7 enter truck/1 30.0 initial", "worker/7 exit truck/1 30.0 stale");
    }

    @Test
    void shouldCauseNoExitByAnOutage() throws Exception {
        parkWorkerAtTruck();

        tracker.passWithoutEdges(Duration.ofHours(1));
        run(10);
        move("worker/7", 9_030);
        run(10);
        move("truck/1", 9_000);
        move("worker/7", 9_030);
        run(280);

        assertThat(events()).isEmpty();
    }

    @Test
    void shouldCauseNoExitWhileTheTrackerHasABacklogOrCannotReadThePositions() throws Exception {
        parkWorkerAtTruck();

        for (int i = 0; i < 5; i++) {
            tracker.passWithBacklog(Duration.ofMinutes(5));
            tracker.readPositions();
        }
        tracker.publish("truck/1", fixAt(0));
        for (int i = 0; i < 5; i++) {
            tracker.pass(Duration.ofSeconds(5));
        }
        run(10);

        assertThat(events()).isEmpty();
    }

    @Test
    void shouldLeaveOutReplayedLateAndOldFixesAndOtherTopics() throws Exception {
        tracker.publish("truck/9", tracker.replayed(10, 0, tracker.now()));
        run(1);
        parkWorkerAtTruck();

        tracker.publish("worker/8", tracker.replayed(10, 0, tracker.now()));
        tracker.publish("worker/9", fixAt(0).setEventTime(tracker.now() - 301_000));
        tracker.publish("worker/10", fixAt(0).setTopic("visitors/10"));
        tracker.publish("worker/7", fixAt(900).setEventTime(tracker.now() - 5_000));

        assertThat(events()).isEmpty();
    }

    @Test
    void shouldEndAVisitWhenTheGeofenceIsForgottenOrTheCollectionIsRemoved() throws Exception {
        parkWorkerAtTruck();
        move("truck/2", 70);
        move("worker/7", 30);
        assertThat(events()).containsExactly("worker/7 enter truck/2 40.0");

        tracker.publish("truck/1", tracker.message(TrackerTopics.FORGET, ""));
        run(1);
        move("worker/7", 30);
        run(5);
        assertThat(events()).containsExactly("worker/7 exit truck/1 - removed");

        tracker.useRules("silence: {meters: {topic: 'meters/#', after: 60}}");
        run(1);
        assertThat(events()).containsExactly("worker/7 exit truck/2 - removed");
    }

    @Test
    void shouldReportADwellByTimerOnlyAtAGeofenceThatIsStillThere() throws Exception {
        use("detect: dwell, dwell: 60");
        move("truck/1", 0);
        move("truck/2", 70);
        move("worker/7", 30);
        move("truck/2", 900);

        run(70);

        assertThat(events()).containsExactly("worker/7 dwell truck/1 30.0");
    }

    @Test
    void shouldRaiseAnAlarmByTimerOnlyAtAGeofenceThatIsStillThere() throws Exception {
        tracker.useRules(
                RULES.formatted("detect: cross") + "alarms: {close: {collection: near, raise: 'true', for: 60}}");
        move("truck/1", 0);
        move("truck/2", 70);
        move("worker/7", 30);
        move("truck/2", 900);

        run(70);

        assertThat(events()).containsExactly("worker/7 raised truck/1 -");
    }

    @Test
    void shouldRaiseNoAlarmByAMessageAtAGeofenceThatHasLeft() throws Exception {
        tracker.useRules(RULES.formatted("") + "alarms: {open: {collection: near, raise: \"text == 'open'\"}}");
        parkWorkerAtTruck();
        tracker.publish("worker/7", tracker.message("fleet/door", "open"));
        move("truck/1", 900);

        tracker.publish("worker/7", tracker.message("fleet/door", "closed"));
        tracker.publish("worker/7", tracker.message("fleet/door", "open"));

        assertThat(tracker.eventTopics()).containsExactly("open/raised", "open/cleared");
    }

    @Test
    void shouldFireOnlyTheTimersFromBeforeAGeofenceWasStaleWhenTheTrackerCatchesUp() throws Exception {
        tracker.useRules(
                RULES.formatted("detect: [dwell, exit], dwell: 400")
                        + """
                alarms:
                  early: {collection: near, raise: 'true', for: 200}
                  late: {collection: near, raise: 'true', for: 400}
                """);
        move("truck/1", 0);
        move("worker/7", 30);

        tracker.passWithBacklog(Duration.ofMinutes(10));
        run(10);

        assertThat(tracker.eventTopics()).containsExactly("early/raised", "near/exit/truck/1", "early/cleared");
    }

    @Test
    void shouldReportADwellThatIsLongerThanTheMaximumAgeIfTheGeofenceKeepsReporting() throws Exception {
        use("detect: dwell, dwell: 400");
        move("truck/1", 0);
        move("worker/7", 30);
        run(200);
        move("truck/1", 10);

        run(200);

        assertThat(events()).containsExactly("worker/7 dwell truck/1 20.0");
    }

    @Test
    void shouldReportACrossing() throws Exception {
        use("detect: cross");
        move("truck/1", 0);
        move("truck/2", -400);
        move("truck/2", 300);

        assertThat(events()).containsExactly("truck/2 cross truck/1 300.0");
    }

    @Test
    void shouldBoundTheVisitsAndTheGeofencesOfACrowdAndSaySo() throws Exception {
        assertThat(problems()).contains("no entity that matches 'truck/*'");
        for (int i = 0; i < 150; i++) {
            tracker.publish("truck/" + i, fixAt(0).setTopic("yard"));
        }
        run(1);
        assertThat(problems()).doesNotContain("near");

        move("worker/7", 0);
        move("worker/7", 1);
        assertThat(events()).hasSize(MovingGeofences.MAX_VISITS).doesNotHaveDuplicates();
        assertThat(problems()).contains("can be in only 100");

        for (int i = 150; i <= TrackerDriver.MAX_MOVING_GEOFENCES; i++) {
            tracker.publish("truck/" + i, fixAt(0).setTopic("yard"));
        }
        run(1);
        assertThat(problems()).contains("omits entities");

        run(310);
        tracker.resolver.rules().moving().reindex();
        assertThat(tracker.resolver.rules().moving().collections().get(0).size())
                .isZero();
        assertThat(problems()).doesNotContain("omits entities");
    }

    private String problems() throws Exception {
        use("");
        return tracker.resolver.problems().toString();
    }
}
