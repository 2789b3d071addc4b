package io.hereabouts.tracker.geofence;

import static io.hereabouts.tracker.TrackerDriver.payload;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.FeedMark;
import io.hereabouts.schemas.mqtt.ItemRemoval;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.tracker.TrackerDriver;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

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

    /** Publishes a fix, and lets a second pass. */
    private void move(String entity, double metres) throws Exception {
        tracker.publish(entity, fixAt(metres));
        run(1);
    }

    private void run(int seconds) throws Exception {
        for (int second = 0; second < seconds; second++) {
            tracker.pass(Duration.ofSeconds(1));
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

    /**
     * Lets a truck and a follower drive at 80 km/h, and report the same instants every 10 s.
     *
     * @param order for each instant, T if the truck's fix arrives first, and F if the follower's does
     */
    private void driveInConvoy(String order, double metresBehind) throws Exception {
        for (int step = 0; step < order.length(); step++) {
            Publication.Builder truck = TrackerDriver.dated(fixAt(222.0 * step), tracker.now());
            Publication.Builder follower = TrackerDriver.dated(fixAt(222.0 * step - metresBehind), tracker.now());
            boolean isTruckFirst = order.charAt(step) == 'T';
            tracker.publish(isTruckFirst ? "truck/1" : "trailer", isTruckFirst ? truck : follower);
            run(1);
            tracker.publish(isTruckFirst ? "trailer" : "truck/1", isTruckFirst ? follower : truck);
            run(9);
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"TFTFTFTF", "TFFFTTFF", "FFFFFFFF"})
    void shouldKeepATrailerAtItsTractorWhicheverFixArrivesFirst(String order) throws Exception {
        tracker.useRules(RULES.formatted("") + "alarms: {close: {collection: near, raise: 'true'}}");

        driveInConvoy(order, 10);

        assertThat(events())
                .map(event -> event.replace(" initial", ""))
                .containsExactly("trailer enter truck/1 10.0", "trailer raised truck/1 -");
    }

    @Test
    void shouldNotTestALateMessageAgainstMovingGeofences() throws Exception {
        tracker.useRules("""
                collections:
                  near: {geofences: {moving: 'truck/*'}, distance: 50}
                  sites: {geofences: {stages: [{categories: [site]}]}}
                alarms: {close: {collection: near, raise: 'true'}}
                """);
        move("truck/1", 0);
        tracker.publish("worker/7", TrackerDriver.dated(fixAt(30), tracker.now()));
        run(20);
        tracker.publish("worker/7", TrackerDriver.dated(fixAt(30), tracker.now()));
        assertThat(events()).hasSize(2);

        tracker.publish("worker/7", TrackerDriver.dated(fixAt(30), tracker.now() - 10_000));
        run(15);

        assertThat(events()).isEmpty();
    }

    @Test
    void shouldNotTakeAFollowerToBeWhereTheTruckWasOneReportEarlier() throws Exception {
        driveInConvoy("TTFTFFFT", 222);

        assertThat(events()).isEmpty();
    }

    @Test
    void shouldCompareADelayedFixWithWhereTheTruckWasThen() throws Exception {
        long start = tracker.now();
        tracker.publish("truck/1", fixAt(0));
        run(10);
        move("truck/1", 400);

        tracker.publish("trailer", TrackerDriver.dated(fixAt(190), start + 5_000));

        assertThat(events()).containsExactly("trailer enter truck/1 10.0 initial");
    }

    @Test
    void shouldFollowTheGeofencesAfterTheClockWasSetBack() throws Exception {
        move("truck/1", 500);
        tracker.resolver.rules().geofences().moving().trim();

        tracker.setClockBack(Duration.ofHours(1));

        parkWorkerAtTruck();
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
    void shouldReportTheSameEventsFromABacklogInSeveralPartitionsAsWithoutIt(@TempDir Path other) throws Exception {
        use("detect: [enter, exit, cross]");
        Map<String, List<String>> live = driveAround(tracker::pass);
        tracker.close();

        tracker = new TrackerDriver(other);
        use("detect: [enter, exit, cross]");
        tracker.beginBacklog();
        assertThat(driveAround(tracker::passWithBacklog)).isEmpty();
        tracker.processBacklog(4);

        assertThat(live.values().toString()).contains("enter", "exit", "cross");
        assertThat(eventsByEntity()).isEqualTo(live);
    }

    /** Lets four trucks and four workers report random places for over ten minutes, and returns their events. */
    private Map<String, List<String>> driveAround(Consumer<Duration> pass) throws Exception {
        Random random = new Random(7);
        for (int fix = 0; fix < 250; fix++) {
            tracker.publish(
                    (random.nextBoolean() ? "truck/" : "worker/") + random.nextInt(4), fixAt(random.nextInt(500)));
            pass.accept(Duration.ofMillis(1_000 + random.nextInt(4_000)));
        }
        return eventsByEntity();
    }

    private Map<String, List<String>> eventsByEntity() throws Exception {
        return events().stream().collect(Collectors.groupingBy(event -> event.substring(0, event.indexOf(' '))));
    }

    @Test
    void shouldFireATimerInABacklogByWhereTheGeofenceWasAtThatTime() throws Exception {
        use("detect: dwell, dwell: 60");
        move("truck/1", 0);
        move("truck/2", 70);
        move("worker/7", 30);

        tracker.publish("truck/2", fixAt(900));
        tracker.passWithBacklog(Duration.ofMinutes(2));
        tracker.publish("truck/1", fixAt(900));
        tracker.publish("truck/2", fixAt(70));
        run(1);

        assertThat(events()).containsExactly("worker/7 dwell truck/1 30.0");
    }

    @Test
    void shouldFireATimerThatWasDueBeforeTheOldestPositions() throws Exception {
        use("detect: dwell, dwell: 60");
        move("truck/1", 0);
        move("worker/7", 30);

        tracker.passWithBacklog(Duration.ofMinutes(3));
        var _ = tracker.resolver.rules().geofences().moving().startAt(tracker.now());
        run(1);

        assertThat(events()).containsExactly("worker/7 dwell truck/1 30.0");
    }

    @Test
    void shouldReportNoDwellOfAnEntityThatHasLeftWhileThePositionsWereUnknown() throws Exception {
        use("detect: dwell, dwell: 60");
        move("truck/1", 0);
        move("worker/7", 30);

        tracker.canReadPositions = false;
        run(40);
        move("worker/7", 900);
        tracker.canReadPositions = true;
        run(40);

        assertThat(events()).isEmpty();
    }

    @Test
    void shouldTestNoFixFromBeforeTheOldestPositionsAndSaySo() throws Exception {
        tracker.movingLimits = new MovingEntities.Limits(5_000, 20 * 96, Duration.ZERO);
        use("hysteresis: 0");
        tracker.beginBacklog();
        for (int metres = 0; metres < 5_000; metres += 100) {
            tracker.publish("truck/1", fixAt(metres).setTopic("yard"));
            tracker.publish("worker/" + metres, fixAt(metres));
            tracker.passWithBacklog(Duration.ofSeconds(1));
        }
        tracker.processBacklog(4);

        assertThat(events()).hasSizeBetween(15, 20).contains("worker/4900 enter truck/1 0.0 initial");
        assertThat(problems()).contains("a backlog had more than 20 positions");
    }

    @Test
    void shouldCauseNoExitWhileTheTrackerCannotReadThePositions() throws Exception {
        parkWorkerAtTruck();

        tracker.canReadPositions = false;
        for (int metres = 1_000; metres < 5_000; metres += 1_000) {
            move("truck/1", metres);
            move("worker/7", metres + 30);
            tracker.pass(Duration.ofMinutes(2));
        }
        assertThat(problems()).contains("Kafka did not deliver them");
        tracker.canReadPositions = true;
        run(10);

        assertThat(events()).isEmpty();
    }

    @Test
    void shouldLetAFixWaitForThePositionsOfItsTime() throws Exception {
        tracker.movingLimits = new MovingEntities.Limits(1 << 20, 2 << 20);
        use("hysteresis: 0");
        MovingEntities moving = tracker.resolver.rules().geofences().moving();
        long later = tracker.now() + 2_000;
        FutureTask<Boolean> isKnown = new FutureTask<>(() -> moving.awaitPositions(later));
        Thread task = new Thread(isKnown);
        task.start();

        await().until(() -> task.getState() == Thread.State.TIMED_WAITING);
        assertThat(moving.wanted()).isEqualTo(later);
        moving.onComplete(later);

        assertThat(isKnown.get()).isTrue();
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
        tracker.useRules(RULES.formatted("detect: [dwell, exit], dwell: 400") + """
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
        tracker.movingLimits = new MovingEntities.Limits(200 * 458, 200_000, Duration.ZERO);
        use("hysteresis: 0");
        assertThat(problems()).contains("no entity that matches 'truck/*'");
        parkTrucks(150, fixAt(0));
        assertThat(problems()).doesNotContain("near");

        move("worker/7", 0);
        move("worker/7", 1);
        assertThat(events()).hasSize(MovingVisits.MAX_VISITS).doesNotHaveDuplicates();
        assertThat(problems()).contains("can be in or cross only 100");

        parkTrucks(201, fixAt(0));
        assertThat(problems()).contains("omits entities");

        run(340);
        tracker.resolver.rules().geofences().moving().trim();
        assertThat(tracker.resolver.rules().geofences().moving().size()).isZero();
        assertThat(problems()).doesNotContain("near");
    }

    @Test
    void shouldCountOnlyRealCrossingsTowardTheLimitAndSaySo() throws Exception {
        use("detect: cross");
        // The line to 0 m meets the bounding boxes of these trucks, but not their circles.
        parkTrucks(150, tracker.fix(10 + 45 / METRES_PER_DEGREE, 45 / METRES_PER_DEGREE));
        move("truck/ahead", -300);
        move("worker/7", -600);
        move("worker/7", 0);
        assertThat(events()).containsExactly("worker/7 cross truck/ahead 300.0");
        assertThat(problems()).doesNotContain("near");

        move("worker/7", 600);
        assertThat(events()).hasSize(MovingVisits.MAX_VISITS);
        assertThat(problems()).contains("can be in or cross only 100");
    }

    @Test
    void shouldBoundTheSearchJustOutsideACrowdAndSaySo() throws Exception {
        tracker.beginBacklog();
        parkTrucks(11_000, tracker.fix(10 + 45 / METRES_PER_DEGREE, 45 / METRES_PER_DEGREE));
        // The trucks' own publications stay unprocessed, which saves time.
        tracker.beginBacklog();
        move("worker/7", 0);
        tracker.processBacklog(1);

        assertThat(events()).isEmpty();
        assertThat(problems()).contains("be tested against about 2,000");
    }

    private static Header by(String user) {
        return new RecordHeader("user", user.getBytes(UTF_8));
    }

    /** Parks invented trucks of another customer. Their own publications stay unprocessed, which saves time. */
    private void parkForeignTrucks(int count, Publication.Builder fix) throws Exception {
        tracker.beginBacklog();
        for (int i = 0; i < count; i++) {
            tracker.publish("truck/evil/" + i, fix.setTopic("yard"), by("evil"));
        }
        tracker.beginBacklog();
        tracker.processBacklog(1);
        run(2);
    }

    @ParameterizedTest
    @CsvSource({"400, 0, acme", "1000, 0, acme", "1000, 0, haulier", "12000, 45, acme", "30000, 45, haulier"})
    void shouldFindTheRealTruckAmongTheInventedOnesOfAnotherUser(int invented, double meters, String ownerOfTruck)
            throws Exception {
        parkForeignTrucks(invented, tracker.fix(10 + meters / METRES_PER_DEGREE, meters / METRES_PER_DEGREE));
        tracker.publish("worker/7", fixAt(0), by("acme"));
        tracker.publish("truck/real", fixAt(11).setTopic("yard"), by(ownerOfTruck));
        run(2);

        tracker.publish("worker/7", fixAt(0), by("acme"));

        assertThat(events()).contains("worker/7 enter truck/real 11.0").hasSizeLessThan(102);
    }

    @Test
    void shouldGiveAUserTheSameVisitsToItsOwnTrucksBesideForeignOnes() throws Exception {
        parkForeignTrucks(50, fixAt(0));
        for (int i = 0; i < 150; i++) {
            tracker.publish("truck/acme/" + i, fixAt(0).setTopic("yard"), by("acme"));
        }
        run(2);

        tracker.publish("worker/7", fixAt(0), by("acme"));

        assertThat(events()).filteredOn(event -> event.contains("truck/acme/")).hasSize(MovingVisits.MAX_VISITS);
    }

    @Test
    void shouldKeepTheBacklogOfOneUserWhileAnotherFloodsThePositions() throws Exception {
        tracker.movingLimits = new MovingEntities.Limits(20_000, 100 * 96, Duration.ZERO);
        use("hysteresis: 0");
        tracker.beginBacklog();
        tracker.publish("truck/1", fixAt(0).setTopic("yard"), by("acme"));
        tracker.publish("worker/7", fixAt(30), by("acme"));
        for (int second = 0; second < 200; second++) {
            tracker.passWithBacklog(Duration.ofSeconds(1));
            tracker.publish("truck/evil", fixAt(9_000).setTopic("yard"), by("evil"));
        }

        tracker.processBacklog(1);

        assertThat(events()).containsExactly("worker/7 enter truck/1 30.0 initial");
    }

    @Test
    void shouldRemoveAForgottenTruckFromTheStateOfASleepingNeighbor() throws Exception {
        parkWorkerAtTruck();

        tracker.publish("truck/1", tracker.message(TrackerTopics.FORGET, ""));
        run(3);

        assertThat(events()).containsExactly("worker/7 exit truck/1 - removed");
        assertThat(Objects.requireNonNull(tracker.states().get("worker/7")).getGeofences())
                .isEmpty();
    }

    @Test
    void shouldEndAGeofenceWithTheItemOfAFeedOnlyIfNobodyElseHasPublished() throws Exception {
        move("truck/1", 0);
        move("truck/2", 70);
        tracker.publish("truck/2", tracker.message("own/2", "{\"fuel\": 50}"));
        move("worker/7", 30);
        assertThat(events()).hasSize(2);

        String removal = new ItemRemoval("fleet/gps", List.of(), tracker.now(), /* last= */ true).toJson();
        for (String truck : List.of("truck/1", "truck/2")) {
            tracker.publish(
                    truck, tracker.message(TrackerTopics.FORGET, removal).setPublisher(ItemRemoval.PUBLISHER));
        }
        assertThat(events()).isEmpty();
        run(3);

        assertThat(events()).containsExactly("worker/7 exit truck/1 - removed");
    }

    @Test
    void shouldEndAGeofenceWithTheItemThatHasGivenAllItsPositions() throws Exception {
        tracker.publish("truck/1", tracker.message("own/1", "{\"fuel\": 50}"));
        tracker.publish("truck/1", fixAt(0).setEdge("").setUserProperties(List.of(FeedMark.CHANGE.toProperty())));
        run(1);
        move("worker/7", 30);
        assertThat(events()).hasSize(1);

        String removal = new ItemRemoval("fleet/gps", List.of(), tracker.now(), /* last= */ true).toJson();
        tracker.publish(
                "truck/1", tracker.message(TrackerTopics.FORGET, removal).setPublisher(ItemRemoval.PUBLISHER));
        run(3);

        assertThat(events()).containsExactly("worker/7 exit truck/1 - removed");
    }

    @Test
    void shouldAssumeNoLineBetweenFixesThatJumpAroundTheGlobe() throws Exception {
        use("detect: cross");
        move("truck/1", 0);
        move("worker/7", -40_000);
        move("worker/7", 40_000);
        assertThat(events()).hasSize(1);

        move("worker/7", -5_000_000);
        move("worker/7", 5_000_000);
        assertThat(events()).isEmpty();
    }

    private void parkTrucks(int count, Publication.Builder fix) throws Exception {
        for (int i = 0; i < count; i++) {
            tracker.publish("truck/" + i, fix.setTopic("yard"));
        }
        run(1);
    }

    private String problems() throws Exception {
        tracker.resolver.update(tracker.resolver.rules().geofences().document(), Duration.ZERO);
        return tracker.resolver.problems().toString();
    }
}
