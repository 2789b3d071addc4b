package io.hereabouts.tracker.entity;

import static io.hereabouts.tracker.TrackerDriver.payload;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.TrackedEntity;
import io.hereabouts.schemas.mqtt.ReplayId;
import io.hereabouts.schemas.mqtt.ReplayPeriod;
import io.hereabouts.schemas.mqtt.ReplayPeriod.TestedAlarm;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.tracker.TrackerDriver;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Replays with ids, each of which is evaluated anew, and can be undone. */
class RepeatedReplaysTest {

    private static final String SITES =
            "collections: {sites: {geofences: {stages: [{categories: [site]}]}, distance: 50}}\n";
    private static final String HEAVY = "alarms: {heavy: {topic: 'fleet/#', raise: 'payload.load > 5'}}";
    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;
    private static final long EIGHT = Instant.parse("2024-05-01T08:00:00Z").toEpochMilli();
    private static final int DAY = 24 * 60;
    private static final double DEPOT = 13.4;
    private static final double ROAD = 13.42;

    private TrackerDriver tracker;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory);
        tracker.useRules(SITES);
        tracker.addSite("site/depot", "POINT (13.4 52.5)");
    }

    @AfterEach
    void stop() {
        tracker.close();
    }

    private void publish(String replay, int minute, Publication.Builder message) {
        tracker.publish(
                "van/7",
                message.setEdge("")
                        .setEventTime(EIGHT + minute * 60_000L)
                        .setUserProperties(ReplayedProperty.marks(replay, NAMES)));
    }

    /** Replays one fix a minute, with the id as its payload. */
    private void replay(String id, int firstMinute, double... longitudes) {
        for (int i = 0; i < longitudes.length; i++) {
            publish(id, firstMinute + i, tracker.fix(longitudes[i], 52.5).setPayload(UTF_8.encode(id)));
        }
        tracker.pass(Duration.ofSeconds(2));
    }

    private void undo(String replay) {
        tracker.undo(replay);
        tracker.pass(Duration.ofSeconds(2));
    }

    private List<String> events() throws Exception {
        List<String> events = new ArrayList<>();
        for (Publication event : tracker.events()) {
            JsonNode json = payload(event);
            events.add(ReplayId.of(event, NAMES) + " " + json.get("event").asText() + " "
                    + (event.getEventTime() - EIGHT) / 60_000);
        }
        return events;
    }

    private EntityState van() throws Exception {
        return requireNonNull(tracker.states().get("van/7"));
    }

    private String shown() throws Exception {
        return van().getFix().getLon() + " "
                + UTF_8.decode(van().getPayloads().getFirst().getPayload().duplicate());
    }

    @ParameterizedTest
    @ValueSource(strings = {"a", ReplayId.NONE})
    void shouldEvaluateEachReplayAnew(String first) throws Exception {
        replay(first, 0, ROAD, DEPOT, ROAD, DEPOT);
        assertThat(events()).hasSize(3);
        tracker.failOver();

        replay("b", 0, ROAD, DEPOT, ROAD, DEPOT);
        assertThat(events()).containsExactly("b enter 1", "b exit 2", "b enter 3");

        replay("b", 0, ROAD, DEPOT, ROAD, DEPOT);
        assertThat(events()).as("duplicates within one replay").isEmpty();
    }

    @Test
    void shouldContinueAVisitFromTheDayBeforeEachTime() throws Exception {
        replay("monday", 0, ROAD, DEPOT);
        replay("tuesday", DAY, DEPOT, ROAD);
        replay("again", DAY, DEPOT, ROAD);

        assertThat(events()).containsExactly("monday enter 1", "tuesday exit 1441", "again exit 1441");
    }

    @Test
    void shouldFindTheSameEventsAgainInMoreDaysThanTheStateHasSpans() throws Exception {
        List<List<String>> found = new ArrayList<>();
        for (String id : List.of("a", "b", "c")) {
            for (int day = 0; day < 12; day++) {
                replay(id, day * DAY, DEPOT, ROAD, ROAD, DEPOT);
            }
            found.add(events().stream().map(event -> event.substring(2)).toList());
        }

        assertThat(found).allSatisfy(each -> assertThat(each).hasSize(25).isEqualTo(found.getFirst()));
    }

    @Test
    void shouldNotContinueFromAnOlderDayInTheMiddleOfAReplay() throws Exception {
        replay("monday", 0, ROAD, DEPOT);
        replay("tuesday", DAY, DEPOT, ROAD, ROAD, ROAD);
        tracker.events();

        replay("fix", DAY + 2, ROAD);

        assertThat(events()).isEmpty();
        assertThat(shown()).isEqualTo(ROAD + " tuesday");
    }

    @ParameterizedTest
    @ValueSource(strings = {"test: state, raise: 'payload.load > 5 && payload.open'", "raise: 'payload.load > 5'"})
    void shouldRaiseTheSameAlarmsAgain(String keys) throws Exception {
        tracker.useRules("alarms: {heavy: {topic: 'fleet/#', " + keys + "}}");
        for (String id : List.of("a", "b")) {
            publish(id, 0, tracker.message("fleet/7", "{\"open\": true}"));
            publish(id, 1, tracker.message("fleet/7", "{\"load\": 9}"));
            publish(id, 2, tracker.message("fleet/7", "{\"load\": 1}"));
            tracker.pass(Duration.ofSeconds(2));

            assertThat(events()).containsExactly(id + " raised 1", id + " cleared 2");
        }
    }

    @Test
    void shouldTellTheHistoryThePeriodBeforeItsEvents() throws Exception {
        tracker.useRules(SITES.replace("50}", "50, detect: [enter]}")
                + "alarms: {hot: {topic: 'cargo/#', raise: 'payload.t > 5'}}");
        replay("a", 0, DEPOT, ROAD, ROAD);

        List<Publication> records = tracker.eventRecords();
        assertThat(records.getFirst().getTopic()).isEqualTo(ReplayPeriod.TOPIC);
        assertThat(ReplayPeriod.parse(payload(records.getLast()).toString().getBytes(UTF_8)))
                .extracting(
                        ReplayPeriod::since,
                        ReplayPeriod::until,
                        ReplayPeriod::messages,
                        ReplayPeriod::untested,
                        ReplayPeriod::undetected)
                .containsExactly(EIGHT, EIGHT + 120_000, 3L, List.of("hot"), List.of("sites/exit"));
    }

    @Test
    void shouldTellTheHistoryFromWhichRowEachRuleKnowsTheState() throws Exception {
        tracker.useRules(SITES + HEAVY.replace("5'", "5', for: 60"));
        publish("a", 0, tracker.message("doors/7", "{}"));
        publish("a", 2, tracker.fix(DEPOT, 52.5).setTopic("gps/7"));
        for (int minute : List.of(3, 4, 6, 9)) {
            publish("a", minute, tracker.message("fleet/7", "{\"load\": " + (minute == 9 ? 1 : 9) + "}"));
        }
        tracker.pass(Duration.ofSeconds(2));

        ReplayPeriod period = null;
        List<String> held = new ArrayList<>();
        for (Publication record : tracker.eventRecords()) {
            JsonNode json = payload(record);
            if (record.getTopic().equals(ReplayPeriod.TOPIC)) {
                period = ReplayPeriod.parse(json.toString().getBytes(UTF_8));
            }
            held.addAll(json.findValuesAsText(ReplayPeriod.HELD));
        }
        assertThat(period)
                .extracting(ReplayPeriod::since, ReplayPeriod::firstFix, ReplayPeriod::tested)
                .containsExactly(
                        EIGHT,
                        EIGHT + 120_000,
                        Map.of("heavy", new TestedAlarm(EIGHT + 180_000, 60_000, false, false)));
        assertThat(held).singleElement().asString().startsWith("2024-05-01T08:06:00");
    }

    @ParameterizedTest
    @CsvSource({"0, false", "5, false", "1440, true", "2880, true", "2885, false", "4320, true"})
    void shouldTellTheHistoryWhetherAReplayContinuesTheAlarmOfAnother(int minute, boolean isContinued)
            throws Exception {
        tracker.useRules(HEAVY);
        for (int each : List.of(0, 10, 2 * DAY, 2 * DAY + 10)) {
            publish("a", each, tracker.message("fleet/7", "{\"load\": 9}"));
        }
        assertThat(events()).containsExactly("a raised 0");
        publish("b", minute, tracker.message("fleet/7", "{\"load\": 8}"));
        tracker.pass(Duration.ofSeconds(2));

        List<Publication> records = tracker.eventRecords();
        assertThat(records.stream().noneMatch(each -> each.getTopic().startsWith(TrackerTopics.EVENTS)))
                .isEqualTo(isContinued);
        Publication last = records.stream()
                .filter(each -> each.getTopic().equals(ReplayPeriod.TOPIC))
                .toList()
                .getLast();
        assertThat(ReplayPeriod.parse(payload(last).toString().getBytes(UTF_8)).tested())
                .containsEntry("heavy", new TestedAlarm(EIGHT + minute * 60_000L, 0, false, isContinued));
    }

    @Test
    void shouldRestoreTheStateBeforeAnUndoneReplayWithoutAnEvent() throws Exception {
        replay("a", 0, ROAD, DEPOT);
        replay("b", 0, ROAD, ROAD);
        assertThat(shown()).isEqualTo(ROAD + " b");
        tracker.events();

        undo("b");
        assertThat(shown()).isEqualTo(DEPOT + " a");
        assertThat(van().getGeofences()).hasSize(1);
        undo("a");
        assertThat(tracker.states().get("van/7")).isNull();
        assertThat(events()).isEmpty();
    }

    @Test
    void shouldNotRaiseAnAlarmAgainForTheValuesThatAnUndoRestores() throws Exception {
        tracker.useRules("alarms: {heavy: {topic: 'fleet/#', test: state, raise: 'payload.load > 5'}}");
        for (String id : List.of("a", "b")) {
            publish(id, 0, tracker.message("fleet/7", "{\"load\": 9}"));
            publish(id, 1, tracker.message("fleet/7", id.equals("a") ? "{\"load\": 8}" : "{\"load\": 1}"));
            tracker.pass(Duration.ofSeconds(2));
        }
        assertThat(events()).containsExactly("a raised 0", "b raised 0", "b cleared 1");

        undo("b");

        assertThat(events()).isEmpty();
        assertThat(van().getAlarms()).hasSize(1);
    }

    private void replayLoads(String id, int firstMinute, int... loads) {
        for (int i = 0; i < loads.length; i++) {
            publish(id, firstMinute + i, tracker.message("fleet/7", "{\"load\": " + loads[i] + "}"));
        }
        tracker.pass(Duration.ofSeconds(2));
    }

    private List<Long> minutesOfAlarms() throws Exception {
        return van().getAlarms().stream()
                .map(alarm -> (alarm.getSince() - EIGHT) / 60_000)
                .toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "test: state, "})
    void shouldRestoreTheAlarmsThatAnUndoneReplayHasReplaced(String test) throws Exception {
        tracker.useRules("alarms: {heavy: {topic: 'fleet/#', " + test + "raise: 'payload.load > 5'}}");
        replayLoads("a", 0, 1, 9, 8);
        replayLoads("b", 0, 1, 1, 1);
        replayLoads("c", 0, 9, 9, 9);
        tracker.failOver();
        tracker.events();

        undo("c");
        assertThat(minutesOfAlarms()).isEmpty();
        undo("b");
        assertThat(minutesOfAlarms()).containsExactly(1L);
        assertThat(events()).isEmpty();

        replayLoads("d", 3, 1);
        assertThat(events()).containsExactly("d cleared 3");
    }

    @Test
    void shouldNotRestoreAnAlarmThatTheReplacedReplayHasCleared() throws Exception {
        tracker.useRules(HEAVY);
        replayLoads("monday", 0, 9);
        replayLoads("tuesday", DAY, 9, 1);
        replayLoads("wrong", DAY, 9, 9);

        undo("wrong");

        assertThat(minutesOfAlarms()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"9, 1", "1, 9"})
    void shouldLeaveTheLiveAlarmsAsTheyAre(int live, int replayed) throws Exception {
        tracker.useRules(HEAVY);
        tracker.publish("van/7", tracker.message("fleet/7", "{\"load\": " + live + "}"));
        EntityState before = van();
        replayLoads("a", 0, live, replayed);
        tracker.events();

        undo("a");

        assertThat(van()).isEqualTo(before);
        assertThat(events()).isEmpty();
    }

    @Test
    void shouldNotRestoreAReplayThatWasUndoneFirst() throws Exception {
        replay("a", 0, ROAD, DEPOT);
        replay("b", 0, ROAD, ROAD);

        undo("a");
        assertThat(shown()).isEqualTo(ROAD + " b");
        undo("b");
        assertThat(tracker.states().get("van/7")).isNull();
    }

    @ParameterizedTest
    @CsvSource({"c, b, a", "b, c, a", "a, c, b", "c, a, b"})
    void shouldShowTheReplayThatIsLeftAfterTwoUndos(String first, String second, String left) throws Exception {
        List<String> ids = List.of("a", "b", "c");
        ids.forEach(id -> replay(id, 0, ROAD, ROAD + ids.indexOf(id) * 0.001));

        undo(first);
        tracker.failOver();
        undo(second);
        assertThat(shown()).isEqualTo((ROAD + ids.indexOf(left) * 0.001) + " " + left);
        undo(left);
        assertThat(tracker.states().get("van/7")).isNull();
    }

    @Test
    void shouldShowTheValuesThatAnUndoneLaterDayHasHidden() throws Exception {
        replay("tuesday", DAY, ROAD, ROAD);
        replay("monday", 0, ROAD, DEPOT);

        undo("tuesday");

        assertThat(shown()).isEqualTo(DEPOT + " monday");
    }

    @ParameterizedTest
    @CsvSource({"a, b", "b, a"})
    void shouldKeepTheStateOfASimultaneousReplay(String undone, String left) throws Exception {
        for (int minute = 0; minute < 3; minute++) {
            for (String id : List.of("a", "b")) {
                String payload = "{\"by\":\"%s\",\"%1$s\":%d}".formatted(id, minute);
                double lon = id.equals(left) ? ROAD + minute * 0.001 : ROAD;
                publish(id, minute, tracker.fix(lon, 52.5).setPayload(UTF_8.encode(payload)));
                tracker.pass(Duration.ofMillis(10));
            }
        }

        undo(undone);
        assertThat(shown()).isEqualTo((ROAD + 0.002) + " {\"by\":\"%s\",\"%1$s\":2}".formatted(left));
        undo(left);
        assertThat(tracker.states().get("van/7")).isNull();
    }

    @Test
    void shouldKeepTheFieldOfAnOldReplayThroughManyOthers() throws Exception {
        publish(ReplayId.NONE, 0, tracker.message("fleet/7", "{\"seats\":3}"));
        for (int day = 1; day <= 40; day++) {
            tracker.pass(Duration.ofSeconds(2));
            publish("day" + day, day * DAY, tracker.message("fleet/7", "{\"day\":" + day + "}"));
        }
        for (int day = 40; day > 33; day--) {
            undo("day" + day);
        }

        assertThat(UTF_8.decode(van().getPayloads().getFirst().getPayload()).toString())
                .isEqualTo("{\"day\":33,\"seats\":3}");
    }

    @Test
    void shouldKeepTheFirstTimeOfTheReplaysThatLeaveTheList() throws Exception {
        for (int day : List.of(2, 1, 3, 4, 5, 6, 7, 8, 9, 10, 11)) {
            if (day == 9) {
                assertThat(stored().getUnlistedSince()).isNull();
            }
            publish("day" + day, day * DAY, tracker.message("fleet/7", "{\"day\":" + day + "}"));
            tracker.pass(Duration.ofSeconds(2));
        }
        undo("day11");

        assertThat(stored().getReplays()).hasSize(7);
        assertThat(stored().getUnlistedSince()).isEqualTo(EIGHT + DAY * 60_000L);
    }

    @Test
    void shouldReportThePeriodOfEachOfManyReplaysThatArriveAtOnce() throws Exception {
        tracker.useRules(HEAVY);
        List<String> expected = new ArrayList<>();
        for (int day = 1; day <= 90; day++) {
            publish("day" + day, day * DAY, tracker.message("fleet/7", "{\"load\":1}"));
            publish("day" + day, day * DAY + 1, tracker.message("fleet/7", "{\"load\":2}"));
            expected.add("day" + day + " has tested [heavy] with 2 rows");
        }
        tracker.pass(Duration.ofSeconds(2));

        List<String> periods = new ArrayList<>();
        for (Publication record : tracker.eventRecords()) {
            ReplayPeriod period = ReplayPeriod.parse(payload(record).toString().getBytes(UTF_8));
            periods.add(period.replay() + " has tested " + period.tested().keySet() + " with " + period.messages()
                    + " rows");
        }
        assertThat(periods).containsSubsequence(expected);
    }

    private TrackedEntity stored() throws Exception {
        return Framing.decode(requireNonNull(tracker.stored().get("van/7")), TrackedEntity.class);
    }

    @Test
    void shouldLeaveTheLiveStateAsItIs() throws Exception {
        tracker.publish("van/7", tracker.fix(DEPOT, 52.5));
        EntityState parked = van();
        replay("a", 0, ROAD, DEPOT);
        tracker.events();

        undo("a");

        assertThat(van()).isEqualTo(parked);
        assertThat(events()).isEmpty();
    }
}
