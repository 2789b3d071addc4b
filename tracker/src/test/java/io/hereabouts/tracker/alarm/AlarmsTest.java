package io.hereabouts.tracker.alarm;

import static io.hereabouts.tracker.TrackerDriver.HISTORY;
import static io.hereabouts.tracker.TrackerDriver.payload;
import static io.hereabouts.tracker.TrackerDriver.replayed;
import static io.hereabouts.tracker.TrackerDriver.site;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofDays;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofSeconds;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.StateAlarm;
import io.hereabouts.schemas.kafka.WillHeader;
import io.hereabouts.tracker.TrackerDriver;
import io.hereabouts.tracker.message.RecentFailures;
import io.hereabouts.world.ChangeSet;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AlarmsTest {

    private static final String FAST = "alarms: {fast: {topic: 'fleet/#', raise: 'payload.speed > 50'}}";
    private static final String FAST_FOR_10 = FAST.replace("}}", ", for: 10}}");

    private static final String SPEEDING = """
            collections:
              schools: {geofences: {stages: [{categories: [school]}]}, distance: 100, detect: cross, properties: [name]}
            alarms:
              speeding: {topic: 'fleet/#', collection: schools, raise: 'payload.speed > double(geofence.limit)'}
            """;

    private static final double AT_SCHOOL = 13.4;
    private static final double ELSEWHERE = 13.5;

    private TrackerDriver tracker;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory);
        tracker.useRules(FAST);
        addSchool("school/1", AT_SCHOOL, 30);
    }

    @AfterEach
    void stop() {
        tracker.close();
    }

    private void addSchool(String id, double lon, int limit) throws Exception {
        Map<String, String> properties = Map.of("name", "Linden", "limit", String.valueOf(limit));
        tracker.change(ChangeSet.upsert(List.of(site(id, "POINT (" + lon + " 52.5)", properties))));
    }

    private Publication.Builder speed(int speed) {
        return tracker.message("fleet/7", "{\"speed\":" + speed + "}");
    }

    private Publication.Builder speedAt(double lon, int speed) {
        return speed(speed).setLocation(new LonLat(lon, 52.5, 0f, false, null));
    }

    /** Publishes messages at once, and returns the {@link #events}. */
    private List<String> send(Publication.Builder... messages) throws Exception {
        for (Publication.Builder message : messages) {
            tracker.publish("van/7", message);
        }
        return events();
    }

    private List<String> after(long seconds) throws Exception {
        tracker.pass(ofSeconds(seconds));
        return events();
    }

    /** Describes the events since the previous call, as in {@code cleared school/1 left 20} with the speed last. */
    private List<String> events() throws Exception {
        List<String> events = new ArrayList<>();
        for (Publication event : tracker.events()) {
            JsonNode json = payload(event);
            events.add(List.of("/event", "/geofence", "/reason", "/payload/speed").stream()
                    .map(pointer -> json.at(pointer).asText())
                    .filter(text -> !text.isEmpty())
                    .collect(Collectors.joining(" ", json.has("replayed") ? "replayed " : "", "")));
        }
        return events;
    }

    private List<StateAlarm> listed() throws Exception {
        return requireNonNull(tracker.states().get("van/7")).getAlarms();
    }

    private List<String> problems() {
        return tracker.resolver.problems().stream().map(Object::toString).toList();
    }

    @Test
    void shouldRaiseOnceAndClearWithThePayloadOfTheMessage() throws Exception {
        long raisedAt = tracker.now();
        tracker.publish("van/7", speed(40));
        tracker.publish("van/7", speedAt(13.4, 60));
        tracker.publish("van/7", speed(70));
        assertThat(listed()).containsExactly(new StateAlarm("fast", null, raisedAt));
        tracker.publish("van/7", speed(50));

        List<Publication> events = tracker.events();
        assertThat(events)
                .extracting(Publication::getTopic)
                .containsExactly("$hereabouts/events/fast/raised", "$hereabouts/events/fast/cleared");
        assertThat(payload(events.get(1)).toString().replace('"', '\''))
                .isEqualTo("{'event':'cleared','entity':'van/7','rule':'fast','time':'2026-05-04T10:00:01Z',"
                        + "'since':'2026-05-04T10:00:00Z','location':[13.4,52.5],'payload':{'speed':50}}");
        assertThat(listed()).isEmpty();
    }

    @Test
    void shouldStayRaisedUntilClearHolds() throws Exception {
        tracker.useRules(FAST.replace("}}", ", clear: 'payload.speed < 20'}}"));

        assertThat(send(speed(30), speed(60), speed(30), speed(61), speed(10), speed(30)))
                .containsExactly("raised 60", "cleared 10");
    }

    @Test
    void shouldChangeNothingForAMessageThatAnExpressionCannotRead() throws Exception {
        long later = tracker.now() + 5_000;
        Publication.Builder[] unreadable = {
            tracker.message("fleet/7", "{\"door\":1}").setEventTime(later),
            tracker.message("fleet/7", "{\"speed\":\"slow\"}"),
            tracker.message("fleet/7", "open"),
            tracker.message("fleet/7", "{\"speed\":0" + " ".repeat(70_000) + "}"),
            speed(0).setTopic("other")
        };

        assertThat(send(speed(60))).containsExactly("raised 60");
        assertThat(send(unreadable)).isEmpty();
        assertThat(send(speed(0))).containsExactly("cleared 0");
    }

    @Test
    void shouldClearWhenTheValueIsRemovedButNotForAHeartbeat() throws Exception {
        tracker.useRules(FAST.replace("}}", ", clear: 'payload.speed < 20'}}"));
        Publication.Builder unknown = tracker.message("fleet/7", "{\"speed\":null}");

        assertThat(send(unknown)).isEmpty();
        assertThat(problems()).isEmpty();
        assertThat(send(speed(60), tracker.message("fleet/7", "{\"door\":null}")))
                .containsExactly("raised 60");
        assertThat(send(unknown)).containsExactly("cleared no-value null");
    }

    @Test
    void shouldStayRaisedIfTheRemainingValuesSatisfyTheCondition() throws Exception {
        tracker.useRules("alarms: {fast: {raise: 'payload.speed > 50 || payload.rpm > 5000'}}");

        assertThat(send(speed(60), tracker.message("fleet/7", "{\"rpm\":null}")))
                .containsExactly("raised 60");
        assertThat(send(tracker.message("fleet/7", "{\"speed\":null}"))).containsExactly("cleared no-value null");
    }

    @Test
    void shouldStayRaisedIfOnlyAnotherSensorLosesItsValue() throws Exception {
        assertThat(send(speed(60), tracker.message("fleet/7/trailer", "{\"speed\":null}")))
                .containsExactly("raised 60");
    }

    @Test
    void shouldIgnoreLateMessagesAndDuplicates() throws Exception {
        Publication.Builder first = speed(60);
        tracker.pass(ofSeconds(1));
        Publication.Builder second = speed(0);

        assertThat(send(first, first, second, first, second)).containsExactly("raised 60", "cleared 0");
    }

    @Test
    void shouldNotLetOneMessageFromTheFutureMakeAllOthersLate() throws Exception {
        assertThat(send(speed(60).setEventTime(tracker.now() + ofDays(9).toMillis()), speed(0)))
                .containsExactly("raised 60", "cleared 0");
    }

    @Test
    void shouldTestTextAndCopyItUnlessItIsBinaryOrTooLarge() throws Exception {
        tracker.useRules("alarms: {open: {raise: \"text == 'OPEN'\", clear: \"topic == 'reset'\"}}");
        for (ByteBuffer unfit : List.of(
                ByteBuffer.wrap(new byte[] {-1}),
                ByteBuffer.wrap("1".repeat(70_000).getBytes(UTF_8)))) {
            tracker.publish("van/7", tracker.message("door", "OPEN"));
            tracker.publish("van/7", tracker.message("reset", "").setPayload(unfit));

            List<Publication> events = tracker.events();
            assertThat(payload(events.get(0)).path("payload").asText()).isEqualTo("OPEN");
            assertThat(payload(events.get(1)).has("payload")).isFalse();
        }
    }

    @Test
    void shouldRaiseByTheEventTimesOfABurst() throws Exception {
        tracker.useRules(FAST_FOR_10);
        long start = tracker.now() - 100_000;

        assertThat(send(
                        speed(61).setEventTime(start),
                        speed(0).setEventTime(start + 11_000),
                        speed(62).setEventTime(start + 12_000),
                        speed(63).setEventTime(start + 21_999),
                        speed(64).setEventTime(start + 22_000),
                        speed(65).setEventTime(start + 40_000)))
                .containsExactly("raised 64");
    }

    @Test
    void shouldRaiseForADeviceThatSleepsEvenThroughADuplicateAndAFailover() throws Exception {
        tracker.useRules(FAST_FOR_10);
        long start = tracker.now();
        send(speed(60));
        after(4);
        Publication.Builder last = speed(70);
        send(last);
        after(3);
        send(last);
        tracker.failOver();

        assertThat(after(2)).isEmpty();
        assertThat(after(1)).containsExactly("raised 70");
        assertThat(listed()).containsExactly(new StateAlarm("fast", null, start + 10_000));
    }

    @Test
    void shouldPauseTheTimerDuringAnOutage() throws Exception {
        tracker.useRules(FAST_FOR_10);
        send(speed(60));
        tracker.passWithoutEdges(ofHours(1));

        assertThat(after(9)).isEmpty();
        assertThat(after(1)).containsExactly("raised 60");
    }

    @Test
    void shouldRaiseBeforeAMessageThatArrivesAfterTheTimeAndBeforeTheNextHeartbeat() throws Exception {
        tracker.useRules(FAST_FOR_10);
        send(speed(60));
        tracker.passWithoutHeartbeat(ofSeconds(12));
        assertThat(send(speed(0))).containsExactly("raised 60", "cleared 0");

        after(1);
        send(speed(60));
        tracker.passWithoutHeartbeat(ofSeconds(60));
        assertThat(send(speed(0))).as("after what may have been an outage").isEmpty();
    }

    @Test
    void shouldNotRaiseIfADelayedMessageShowsThatTheConditionEndedInTime() throws Exception {
        tracker.useRules(FAST_FOR_10);
        send(speed(60));
        tracker.passWithBacklog(ofSeconds(60));

        assertThat(send(speed(0).setEventTime(tracker.now() - 55_000))).isEmpty();
        assertThat(after(60)).isEmpty();
    }

    @Test
    void shouldTestAWillWithoutMakingTheMessagesOfASlowClockLate() throws Exception {
        send(speed(0).setEventTime(tracker.now() - 60_000));
        tracker.publish("van/7", speed(99), WillHeader.create());

        assertThat(send(speed(0).setEventTime(tracker.now() - 59_000))).containsExactly("raised 99", "cleared 0");
    }

    @Test
    void shouldKeepARaisedAlarmButNoTimerWhenTheConditionIsChanged() throws Exception {
        tracker.useRules(FAST_FOR_10);
        send(speed(60));
        tracker.useRules(FAST_FOR_10.replace("50", "80"));
        assertThat(after(60)).isEmpty();

        send(speed(90));
        assertThat(after(10)).containsExactly("raised 90");
        tracker.useRules(FAST_FOR_10.replace("50", "100"));
        assertThat(after(60)).isEmpty();
        assertThat(send(speed(90))).containsExactly("cleared 90");
    }

    @Test
    void shouldClearTheAlarmOfASleepingDeviceWhenItsRuleNoLongerCoversIt() throws Exception {
        for (String rules : List.of("{}", FAST.replace("fleet", "boats"), SPEEDING.replace("speeding", "fast"))) {
            tracker.useRules(FAST);
            assertThat(send(speed(60))).containsExactly("raised 60");
            tracker.useNoRules();
            assertThat(after(1)).isEmpty();

            tracker.useRules(rules);
            assertThat(after(1)).containsExactly("cleared removed");
            assertThat(listed()).isEmpty();
        }
    }

    @Test
    void shouldTestEachGeofenceWithItsOwnPropertiesAndClearOnLeaving() throws Exception {
        tracker.useRules(SPEEDING);
        addSchool("school/2", AT_SCHOOL, 50);
        assertThat(send(speedAt(ELSEWHERE, 99))).isEmpty();
        after(600);

        tracker.publish("van/7", speedAt(AT_SCHOOL, 40));
        Publication raised = tracker.events().get(0);
        assertThat(raised.getTopic()).isEqualTo("$hereabouts/events/speeding/raised");
        assertThat(payload(raised).toString().replace('"', '\''))
                .contains("'geofence':'school/1','collection':'schools','properties':{'name':'Linden'}");

        assertThat(send(speed(98).setEventTime(tracker.now() + 1))).containsExactly("raised school/2 98");
        assertThat(listed()).extracting(StateAlarm::getGeofence).containsExactly("school/1", "school/2");
        assertThat(send(speed(45))).containsExactly("cleared school/2 45");
        assertThat(send(speedAt(ELSEWHERE, 97))).containsExactly("cleared school/1 left 97");
    }

    @Test
    void shouldNotTestAMessageFromBeforeTheEntityEntered() throws Exception {
        tracker.useRules(SPEEDING);
        send(tracker.fix(AT_SCHOOL, 52.5));

        assertThat(send(speed(99).setEventTime(tracker.now() - 1))).isEmpty();
        assertThat(send(speed(99))).containsExactly("raised school/1 99");
        assertThat(send(speedAt(ELSEWHERE, 1).setTopic("private"))).containsExactly("cleared school/1 left");
    }

    @Test
    void shouldClearWhenTheGeofenceMovesAwayOrIsRemoved() throws Exception {
        tracker.useRules(SPEEDING);
        addSchool("school/2", AT_SCHOOL, 30);
        assertThat(send(speedAt(AT_SCHOOL, 40))).hasSize(2);

        addSchool("school/1", AT_SCHOOL + 0.0001, 30);
        assertThat(after(1)).isEmpty();
        addSchool("school/1", ELSEWHERE, 30);
        assertThat(after(1)).containsExactly("cleared school/1 changed");
        tracker.change(ChangeSet.delete(List.of(EntityId.of("school/2"))));
        assertThat(after(1)).containsExactly("cleared school/2 removed");
        assertThat(listed()).isEmpty();
    }

    @Test
    void shouldStopTheTimerOnLeaving() throws Exception {
        tracker.useRules(SPEEDING.replace("collection: schools", "collection: schools, for: 10"));

        assertThat(send(speedAt(AT_SCHOOL, 40), speedAt(ELSEWHERE, 40))).isEmpty();
        assertThat(after(60)).isEmpty();
    }

    @Test
    void shouldReadThePropertiesOfACollectionThatWasResolvedBeforeTheAlarmWasAdded() throws Exception {
        tracker.useRules(SPEEDING.substring(0, SPEEDING.indexOf("alarms")));
        tracker.useRules(SPEEDING);

        assertThat(send(speedAt(AT_SCHOOL, 40))).containsExactly("raised school/1 40");
    }

    @Test
    void shouldKeepReplaysApartFromALiveEntity() throws Exception {
        assertThat(send(replayed(speed(60), 0))).containsExactly("replayed raised 60");
        assertThat(listed()).containsExactly(new StateAlarm("fast", null, HISTORY));
        assertThat(send(speed(0))).isEmpty();
        assertThat(listed()).isEmpty();

        assertThat(send(speed(70), replayed(speed(0), 1))).containsExactly("raised 70", "replayed cleared 0");
        assertThat(listed()).hasSize(1);
    }

    @Test
    void shouldReplayFilesInAnyOrderAndOnlyOnceWithoutATimer() throws Exception {
        tracker.useRules(FAST_FOR_10);
        Publication.Builder[] monday = {replayed(speed(61), 0), replayed(speed(62), 10), replayed(speed(1), 20)};
        Publication.Builder[] friday = {
            replayed(speed(63), 400_000),
            replayed(speed(64), 400_010),
            replayed(speed(2), 400_020),
            replayed(speed(65), 400_030)
        };

        assertThat(send(friday)).containsExactly("replayed raised 64", "replayed cleared 2");
        assertThat(send(monday)).containsExactly("replayed raised 62", "replayed cleared 1");
        assertThat(send(monday)).isEmpty();
        assertThat(send(friday)).isEmpty();
        assertThat(after(3_600)).isEmpty();
    }

    @Test
    void shouldTestAReplayAtTheGeofencesOfItsOwnTrip() throws Exception {
        tracker.useRules(SPEEDING);
        send(speedAt(ELSEWHERE, 0));
        Publication.Builder[] trip = {replayed(speedAt(AT_SCHOOL, 40), 0), replayed(speedAt(ELSEWHERE, 41), 9_000)};

        assertThat(send(trip)).containsExactly("replayed raised school/1 40", "replayed cleared school/1 left 41");
        assertThat(send(trip)).isEmpty();
    }

    @Test
    void shouldReportAnExpressionThatFailsForEveryMessageWithoutRevealingValues() throws Exception {
        tracker.useRules("""
                alarms:
                  typo: {raise: 'payload.sped > 50'}
                  type: {raise: 'payload.speed > 50', clear: "payload.speed.startsWith('s')"}
                """);
        assertThat(problems()).isEmpty();
        send(speed(60), speed(61));
        addSchool("school/2", ELSEWHERE, 30);

        assertThat(problems())
                .containsExactly(
                        "alarms.typo cannot evaluate 'raise' for its recent messages: payload.sped is missing",
                        "alarms.type cannot evaluate 'clear' for its last message: payload.speed is a number");
    }

    @Test
    void shouldReportAGeofenceThatLacksAPropertyUnlessTheAlarmTestsForIt() throws Exception {
        tracker.useRules(SPEEDING);
        tracker.change(ChangeSet.upsert(List.of(site("school/2", "POINT (13.5 52.5)", Map.of()))));

        assertThat(problems())
                .containsExactly(
                        "collections.schools lacks the property 'limit', which an alarm needs, in 1 of its geofences,"
                                + " such as school/2");

        tracker.useRules(SPEEDING.replace("payload.speed >", "has(geofence.limit) && payload.speed >"));
        assertThat(problems()).isEmpty();
    }

    @Test
    void shouldTolerateMessagesOfOtherKindsOnceAnExpressionHasSucceeded() throws Exception {
        send(tracker.message("fleet/door", "open"));
        assertThat(problems()).singleElement().asString().endsWith("the payload is not JSON");

        send(speed(0));
        for (int i = 0; i < RecentFailures.TOLERATED; i++) {
            tracker.publish("van/7", tracker.message("fleet/door", "{}"));
        }
        assertThat(problems()).isEmpty();
        send(tracker.message("fleet/door", "{}"));
        assertThat(problems()).singleElement().asString().endsWith("payload.speed is missing");
    }

    @Test
    void shouldSkipOnlyTheCostlyTestsOfALargeMessageAndSaySo() throws Exception {
        tracker.useRules("""
                alarms:
                  costly: {raise: "text.matches('a{60}')"}
                  cheap: {raise: "text.startsWith('a')"}
                """);

        tracker.publish("van/7", tracker.message("log", "a".repeat(60_000)));
        assertThat(tracker.eventTopics()).containsExactly("cheap/raised");
        assertThat(tracker.deadLetterReasons()).containsExactly("too_complex");

        tracker.publish("van/7", tracker.message("log", "a".repeat(2_000)));
        assertThat(tracker.eventTopics()).containsExactly("costly/raised");
        assertThat(tracker.deadLetterReasons()).isEmpty();
    }

    @Test
    void shouldStoreOnlySmallPayloadsWithPendingAlarms() throws Exception {
        tracker.useRules(IntStream.range(0, 10)
                .mapToObj(i -> "alarm%d: {raise: 'true', for: 10}".formatted(i))
                .collect(Collectors.joining(", ", "alarms: {", "}")));
        tracker.publish("van/small", tracker.message("log", "a".repeat(4_096)));
        tracker.publish("van/large", tracker.message("log", "a".repeat(4_097)));

        tracker.pass(ofSeconds(11));
        // The timers of one punctuation may fire for a limited time only.
        tracker.pass(ofSeconds(1));

        List<String> withPayload = new ArrayList<>();
        List<Publication> events = tracker.events();
        for (Publication event : events) {
            if (payload(event).has("payload")) {
                withPayload.add(payload(event).path("entity").asText());
            }
        }
        assertThat(events).hasSize(20);
        assertThat(withPayload).hasSize(4).containsOnly("van/small");
    }

    @Test
    void shouldBoundTheCopiesOfAPayloadAndTheStateOfAnEntity() throws Exception {
        tracker.useRules(SPEEDING + "silence: {vans: {after: 60}}");
        tracker.change(ChangeSet.upsert(IntStream.range(2, 100)
                .mapToObj(i -> site("school/" + i, "POINT (13.4 52.5)", Map.of("limit", "30")))
                .toList()));
        String large = "{\"speed\":40" + " ".repeat(10_000) + "}";

        List<String> raised = send(tracker.message("fleet/7", large)
                .setLocation(speedAt(AT_SCHOOL, 0).getLocation()));
        assertThat(raised)
                .hasSize(99)
                .filteredOn(event -> event.endsWith(" 40"))
                .hasSize(27);
        assertThat(send(speed(0))).hasSize(99);

        tracker.change(ChangeSet.upsert(IntStream.range(100, 1_000)
                .mapToObj(i -> site("school/" + i, "POINT (13.4 52.5)", Map.of("limit", "30")))
                .toList()));
        after(50);
        assertThat(send(speed(40).setTopic("fleet/" + "x".repeat(1_000))))
                .as("as many of the 999 alarms as fit")
                .hasSizeBetween(650, 750);
        assertThat(tracker.deadLetterReasons()).containsExactly("too_complex");
        assertThat(after(50)).as("the message is still a sign of life").isEmpty();
    }
}
