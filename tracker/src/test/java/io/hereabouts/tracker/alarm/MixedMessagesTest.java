package io.hereabouts.tracker.alarm;

import static io.hereabouts.tracker.TrackerDriver.dated;
import static io.hereabouts.tracker.TrackerDriver.payload;
import static io.hereabouts.tracker.TrackerDriver.site;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.StateAlarm;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.tracker.TrackerDriver;
import io.hereabouts.world.ChangeSet;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests alarms for entities that use several topic names, buffer their messages, or are known only to the world model.
 * Times are minutes after {@link TrackerDriver#START}.
 */
class MixedMessagesTest {

    private static final String WARM = "alarms: {warm: {topic: 'cold/#', raise: 'payload.temp > 8', %s}}";

    private static final String ZONES = """
            collections: {zones: {geofences: {stages: [{categories: [school]}]}, distance: 100}}
            alarms: {warm: {topic: 'cold/#', collection: zones, raise: 'payload.temp > 8'}}
            """;

    private TrackerDriver tracker;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory);
        tracker.useRules(WARM.formatted(""));
    }

    @AfterEach
    void stop() {
        tracker.close();
    }

    private static long at(int minute) {
        return TrackerDriver.START.plus(ofMinutes(minute)).toEpochMilli();
    }

    private Publication.Builder reading(int minute, String sensor, int temp) {
        tracker.pass(Duration.ofMillis(Math.max(0, at(minute) - tracker.now())));
        return dated(tracker.message("cold/7/" + sensor, "{\"temp\":" + temp + "}"), at(minute));
    }

    /** Publishes a reading, at its time unless that time has passed. */
    private void send(int minute, String sensor, int temp) {
        tracker.publish("box/7", reading(minute, sensor, temp));
    }

    /** Lets the gaps settle, and describes the events since the previous call, as in {@code late raised 5}. */
    private List<String> events() throws Exception {
        tracker.pass(ofSeconds(15));
        List<String> events = new ArrayList<>();
        for (Publication event : tracker.events()) {
            JsonNode json = payload(event);
            events.add((json.has("late") ? "late " : "") + json.get("event").asText() + " "
                    + (event.getEventTime() - at(0)) / 60_000);
        }
        return events;
    }

    private List<StateAlarm> raised() throws Exception {
        return requireNonNull(tracker.states().get("box/7")).getAlarms();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 5})
    void shouldRaiseOnceWhileOneOfTwoSensorsIsWarm(int forMinutes) throws Exception {
        tracker.useRules(WARM.formatted("for: " + forMinutes * 60));
        for (int minute = 0; minute < 20; minute += 2) {
            send(minute, "rear", 15);
            send(minute + 1, "front", 4);
        }
        assertThat(events()).containsExactly("raised " + forMinutes);

        send(20, "rear", 4);

        assertThat(events()).containsExactly("cleared 20");
    }

    @Test
    void shouldClearOnlyWhenAllSensorsAreColdAgain() throws Exception {
        tracker.useRules(WARM.formatted("clear: 'payload.temp < 5'"));
        send(0, "rear", 15);
        send(0, "front", 15);
        send(0, "middle", 7);
        send(1, "rear", 4);
        send(1, "front", 7);
        send(2, "front", 4);

        assertThat(events()).containsExactly("raised 0", "cleared 2");
    }

    @Test
    void shouldKeepTheAlarmOfASensorThatReportsLessOftenThanAnother() throws Exception {
        send(0, "rear", 4);
        for (int minute = 1; minute < 60; minute++) {
            send(minute, minute % 15 == 0 ? "rear" : "front", minute % 15 == 0 ? 15 : 4);
        }

        assertThat(events()).containsExactly("raised 15");
    }

    @ParameterizedTest
    @ValueSource(ints = {15, 24 * 60})
    void shouldKeepTheFirstAlarmOfASlowSensorWhenAnotherBeginsToReport(int interval) throws Exception {
        send(0, "rear", 15);
        for (int minute = 1; minute < interval; minute += interval / 15) {
            send(minute, "front", 4);
        }
        send(interval, "rear", 15);

        assertThat(events()).containsExactly("raised 0");
    }

    /** The third sensor has sent two messages, the slow one is warm at minute 30, and the front reports each minute. */
    @ParameterizedTest
    @CsvSource({"0, 1, 31", "28, 29, 40", "14, 29, 31"})
    void shouldKeepTheFirstAlarmOfASlowSensorIfAThirdOneHasPaused(int first, int second, int frontBegins)
            throws Exception {
        send(first, "door", 4);
        send(second, "door", 4);
        send(30, "rear", 15);
        for (int minute = frontBegins; minute < 90; minute++) {
            send(minute, "front", 4);
        }
        send(90, "rear", 15);

        assertThat(events()).containsExactly("raised 30");
    }

    @Test
    void shouldNotTakeTheIntervalOfASlowSensorFromABurstAtItsStart() throws Exception {
        send(0, "rear", 15);
        tracker.publish("box/7", dated(tracker.message("cold/7/rear", "{\"temp\":16}"), at(0) + 1_000));
        for (int minute = 1; minute < 9; minute++) {
            send(minute, "front", 4);
        }

        assertThat(events()).containsExactly("raised 0");
    }

    @Test
    void shouldClearTheAlarmOfASingleMessageInTheEnd() throws Exception {
        send(0, "route-1", 15);
        for (int hour = 1; hour < 40; hour++) {
            send(60 * hour, "route-2", 4);
        }

        assertThat(events()).containsExactly("raised 0", "cleared " + 37 * 60);
    }

    @Test
    void shouldSoonClearTheAlarmOfASingleMessageIfTheEntityKeepsChangingItsTopicName() throws Exception {
        for (int minute = 0; minute < 9; minute++) {
            send(minute, "route-" + Math.clamp(minute, 1, 3), minute == 2 ? 15 : 4);
        }

        assertThat(events()).containsExactly("raised 2", "cleared 6");
    }

    @Test
    void shouldReportAProblemIfAnEntityHasMoreSensorsThanAnAlarmDistinguishes() throws Exception {
        for (int sensor = 0; sensor <= AlarmTopics.MAX_TOPICS; sensor++) {
            send(0, "probe-" + sensor, sensor == 0 ? 15 : 4);
        }
        assertThat(tracker.resolver.problems()).isEmpty();

        send(0, "probe-17", 4);

        assertThat(events()).containsExactly("raised 0", "cleared 0");
        assertThat(tracker.resolver.problems().getFirst().text()).contains("box/7", "more than 16 topic names");
    }

    @Test
    void shouldKeepTheAlarmOfASensorThatReportsOnlyChanges() throws Exception {
        for (int minute = 0; minute < 20; minute++) {
            send(minute, "front", 4);
            if (minute < 3) {
                send(minute, "rear", 15);
            }
        }

        assertThat(events()).containsExactly("raised 0");
    }

    @Test
    void shouldClearTheAlarmWhenTheEntityReturnsToAnEarlierTopicName() throws Exception {
        for (int minute = 0; minute < 30; minute++) {
            boolean isDetour = minute >= 5 && minute < 15;
            send(minute, isDetour ? "route-2" : "route-1", isDetour ? 15 : 4);
        }

        assertThat(events()).containsExactly("raised 5", "cleared 19");
    }

    @Test
    void shouldRaiseAnAlarmThatHasHeldBetweenTwoBufferedReadings() throws Exception {
        tracker.useRules(WARM.formatted("for: 120"));
        for (int minute = 0; minute <= 40; minute += 10) {
            send(minute, "rear", 4);
        }

        send(2, "rear", 15);
        send(6, "rear", 4);
        send(13, "rear", 15);

        assertThat(events()).containsExactly("late raised 4", "late cleared 6", "late raised 15", "late cleared 20");
    }

    /** The minutes are in the order of arrival, and a negative one has a good value. The alarm has 'for: 270'. */
    @ParameterizedTest
    @CsvSource({
        "10 -13 8, late raised 12;late cleared 13",
        "10 -13 2 8, late raised 6;late cleared 13",
        "10 11 -13 8, late raised 12;late cleared 13",
        "10 -20 2, late raised 10;late cleared 20",
        "10 -20 2 8 15, late raised 6;late cleared 20",
        "10 -13 7 -11, ''"
    })
    void shouldRaiseOnceForAnAlarmThatHoldsAcrossTwoGaps(String minutes, String expected) throws Exception {
        tracker.useRules(WARM.formatted("for: 270"));
        send(0, "rear", 4);
        tracker.pass(ofMinutes(30));

        for (String minute : minutes.split(" ", -1)) {
            send(Math.abs(Integer.parseInt(minute)), "rear", minute.startsWith("-") ? 4 : 15);
        }

        assertThat(String.join(";", events())).isEqualTo(expected);
    }

    @Test
    void shouldClearTheAlarmOfATopicNameThatTheEntityNoLongerUses() throws Exception {
        send(0, "route-1", 15);
        send(1, "route-1", 15);
        for (int minute = 2; minute < 9; minute++) {
            send(minute, "route-2", 4);
        }

        assertThat(events()).containsExactly("raised 0", "cleared 5");
    }

    @ParameterizedTest
    @ValueSource(strings = {"topic.endsWith('/reset')", "has(payload.ack)", "payload.ack"})
    void shouldClearAtOnceByAnotherKindOfMessage(String clear) throws Exception {
        tracker.useRules(WARM.formatted("clear: \"" + clear + '"'));
        send(0, "rear", 15);
        tracker.pass(ofMinutes(1));
        tracker.publish("box/7", tracker.message("cold/7/reset", "{\"ack\":true}"));

        assertThat(events()).containsExactly("raised 0", "cleared 1");
    }

    @Test
    void shouldClearAtOnceIfTheTopicNameIsTheValue() throws Exception {
        tracker.useRules("alarms: {open: {raise: \"topic.endsWith('/open')\"}}");
        send(0, "open", 0);
        send(1, "closed", 0);

        assertThat(events()).containsExactly("raised 0", "cleared 1");
    }

    @Test
    void shouldKeepTheSensorsOfAReplayApartToo() throws Exception {
        for (int minute = -9; minute < 0; minute++) {
            Publication.Builder reading = reading(minute, minute % 2 == 0 ? "front" : "rear", minute % 2 == 0 ? 4 : 15);
            tracker.publish(
                    "box/7",
                    reading.setEdge("")
                            .setEventTime(at(minute))
                            .setUserProperties(List.of(ReplayedProperty.mark(UserPropertyNames.DEFAULT))));
        }

        assertThat(events()).containsExactly("raised -9");
    }

    @ParameterizedTest
    @ValueSource(strings = {"van/7/status", "van/7/sos"})
    void shouldRaiseForAnSosThatFollowsAMessageWithoutATime(String statusTopic) throws Exception {
        tracker.useRules("alarms: {sos: {topic: 'van/#', raise: 'has(payload.sos)'}}");
        tracker.pass(ofSeconds(30));

        tracker.publish("box/7", tracker.message(statusTopic, "{\"status\":\"online\"}"));
        tracker.publish("box/7", dated(tracker.message("van/7/sos", "{\"sos\":true}"), tracker.now() - 5_000));

        assertThat(events()).containsExactly("raised 0");
        assertThat(raised()).hasSize(1);
    }

    @Test
    void shouldNotTakeALiveReadingForADuplicateOfAReplayedOne() throws Exception {
        tracker.publish(
                "box/7",
                reading(0, "rear", 15)
                        .setEdge("")
                        .setUserProperties(List.of(ReplayedProperty.mark(UserPropertyNames.DEFAULT))));
        assertThat(events()).hasSize(1);

        send(-1, "rear", 4);
        send(0, "rear", 15);

        assertThat(events()).containsExactly("raised 0");
    }

    @Test
    void shouldReportAnAlarmInABufferOnceAndLeaveThePresentAlone() throws Exception {
        send(0, "rear", 4);
        send(20, "rear", 4);
        tracker.failOver();

        send(5, "rear", 15);
        assertThat(raised()).isEmpty();
        send(6, "rear", 4);
        send(5, "rear", 15);
        send(19, "rear", 15);

        assertThat(events()).containsExactly("late raised 5", "late cleared 6", "late raised 19", "late cleared 20");
    }

    @Test
    void shouldNotRepeatAnAlarmThatTheLiveMessageHasRaised() throws Exception {
        send(0, "rear", 4);
        send(20, "rear", 15);

        send(5, "rear", 15);

        assertThat(events()).containsExactly("raised 20");
    }

    @Test
    void shouldCountTheBufferedTimeTowardAPendingAlarm() throws Exception {
        tracker.useRules(WARM.formatted("for: 900"));
        send(0, "rear", 4);
        send(20, "rear", 15);

        send(10, "rear", 15);
        send(19, "rear", 15);
        send(26, "rear", 15);
        send(27, "rear", 4);

        assertThat(events()).containsExactly("raised 25", "cleared 27");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3, 4})
    void shouldRaiseForTenWarmMinutesInABufferOfAnyOrder(int seed) throws Exception {
        tracker.useRules(WARM.formatted("for: 300"));
        send(0, "rear", 4);
        send(30, "rear", 4);
        List<Integer> minutes = IntStream.iterate(29, minute -> minute > 0, minute -> minute - 1)
                .boxed()
                .collect(Collectors.toList());
        if (seed > 1) {
            Collections.shuffle(minutes, new Random(seed));
        }

        for (int minute : minutes) {
            send(minute, "rear", minute >= 10 && minute < 20 ? 15 : 4);
            tracker.pass(ofSeconds(2));
        }

        assertThat(events()).containsExactly("late raised 15", "late cleared 20");
    }

    @ParameterizedTest
    @CsvSource({"30, raised 15", "36, raised 35"})
    void shouldRaiseOnceForAFreezerThatWarmsInABufferAndStaysWarm(int uploadedAt, String expected) throws Exception {
        tracker.useRules(WARM.formatted("for: 300"));
        send(0, "rear", 4);
        send(30, "rear", 15);
        send(uploadedAt, "rear", 15);
        for (int minute = 10; minute < 30; minute++) {
            send(minute, "rear", 15);
        }
        send(45, "rear", 15);
        send(50, "rear", 4);

        assertThat(events()).containsExactly(expected, "cleared 50");
    }

    @Test
    void shouldTestAnAlarmOnlyOutsideAllGeofences() throws Exception {
        tracker.addSite("depot/1", "POINT (13.4 52.5)");
        // The collection's topic filter matches none of the fixes.
        tracker.useRules("""
                collections: {depots: {geofences: {stages: [{categories: [depot]}]}, distance: 100, topic: 'vans/#'}}
                alarms: {warm: {topic: 'cold/#', outside: depots, raise: 'payload.temp > 8'}}
                """);
        LonLat inside = new LonLat(13.4, 52.5, 0f, false, null);
        LonLat outside = new LonLat(13.5, 52.5, 0f, false, null);
        send(0, "rear", 15);
        tracker.publish("box/7", reading(1, "rear", 15).setLocation(inside));
        assertThat(events()).as("without a position, and inside").isEmpty();

        tracker.publish("box/7", reading(2, "rear", 15).setLocation(outside));
        assertThat(events()).containsExactly("raised 2");

        tracker.publish("box/7", tracker.fix(13.4, 52.5));
        assertThat(payload(tracker.events().get(0)).path("reason").asText()).isEqualTo("entered");
        assertThat(raised()).isEmpty();
    }

    private void watchOutsideTheDepot() throws Exception {
        tracker.addSite("depot/1", "POINT (13.4 52.5)");
        tracker.useRules("""
                collections: {depots: {geofences: {stages: [{categories: [depot]}]}, distance: 100}}
                alarms: {warm: {topic: 'cold/#', outside: depots, raise: 'payload.temp > 8'}}
                """);
    }

    private void driveTo(int minute, double lon) {
        tracker.pass(Duration.ofMillis(Math.max(0, at(minute) - tracker.now())));
        tracker.publish("box/7", dated(tracker.fix(lon, 52.5), at(minute)));
    }

    /** Sends messages such as {@code in 5} (a position in the depot at minute 5) and {@code warm 6} (a reading). */
    private void sendAll(List<String> messages) {
        for (String message : messages) {
            int minute = Integer.parseInt(message.split(" ", -1)[1]);
            switch (message.split(" ", -1)[0]) {
                case "in" -> driveTo(minute, 13.4);
                case "out" -> driveTo(minute, 13.5);
                case "warm" -> send(minute, "rear", 15);
                default -> send(minute, "rear", 4);
            }
        }
    }

    private List<String> alarmEvents() throws Exception {
        return events().stream()
                .filter(event -> event.contains("raised") || event.contains("cleared"))
                .toList();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    in 0, out 20, warm 15, out 10                  | raised 15
                    in 0, out 20, out 10, warm 15                  | raised 15
                    in 0, out 20, warm 10, out 10                  | raised 10
                    out 0, out 20, warm 15, in 10                  |
                    out 0, in 20, warm 15                          | raised 15, cleared 20
                    out 0, in 20, warm 15, out 21                  | raised 15, cleared 20
                    out 0, warm 1, out 20, out 12, in 10           | raised 1, cleared 10
                    out 0, warm 15, out 20, in 10                  | raised 15, cleared 15
                    out 0, warm 15, out 20, in 10, out 12          | raised 15
                    in 0, out 20, warm 15, out 10, cool 16, cool 20 | late raised 15, late cleared 16
                    out 0, out 20, cool 20, out 12, in 10, warm 5  | late raised 5, late cleared 10
                    out 0, warm 1, out 20, warm 20, out 12, in 10  | raised 1, late cleared 10, late raised 20
                    """)
    void shouldTestAnAlarmOutsideAtThePositionsOfABuffer(String messages, @Nullable String expected) throws Exception {
        watchOutsideTheDepot();

        sendAll(List.of(messages.split(", ")));

        assertThat(String.join(", ", alarmEvents())).isEqualTo(expected == null ? "" : expected);
        assertThat(raised()).hasSize(expected != null && expected.matches(".*raised \\d+") ? 1 : 0);
    }

    @Test
    void shouldRaiseAnAlarmOutsideAlikeForEachOrderOfABuffer() throws Exception {
        watchOutsideTheDepot();
        Random random = new Random(1);
        boolean isInside = true;
        boolean isRaised = false;
        sendAll(List.of("in 0"));
        for (int start = 0; start < 300; start += 15) {
            List<String> buffer = new ArrayList<>();
            List<String> expected = new ArrayList<>();
            for (int minute = start + 1; minute < start + 15; minute++) {
                boolean isFix = random.nextBoolean();
                boolean isWarm = random.nextInt(3) > 0;
                isInside = isFix ? random.nextInt(3) == 0 : isInside;
                buffer.add((isFix ? (isInside ? "in " : "out ") : (isWarm ? "warm " : "cool ")) + minute);
                if (isRaised != (!isInside && (isFix ? isRaised : isWarm))) {
                    isRaised = !isRaised;
                    expected.add((isRaised ? "raised " : "cleared ") + minute);
                }
            }
            driveTo(start + 15, 13.5);
            isInside = false;
            Collections.shuffle(buffer, random);
            sendAll(buffer);

            assertThat(alarmEvents()).as("%s", buffer).isEqualTo(expected);
        }
    }

    @Test
    void shouldNotRaiseAnAlarmOutsideForAReadingFromBeforeTheExit() throws Exception {
        watchOutsideTheDepot();
        driveTo(0, 13.4);
        driveTo(10, 13.5);

        send(5, "rear", 15);

        assertThat(raised()).isEmpty();
    }

    @Test
    void shouldNotRaiseAnAlarmOutsideAgainForADuplicate() throws Exception {
        watchOutsideTheDepot();
        driveTo(0, 13.5);
        send(1, "rear", 15);
        tracker.publish("box/7", reading(2, "rear", 0).setPayload(UTF_8.encode("{}")));
        driveTo(10, 13.4);
        driveTo(20, 13.5);

        send(1, "rear", 15);

        assertThat(raised()).isEmpty();
    }

    @Test
    void shouldNotTakeThePresentPositionForThatOfALateReading() throws Exception {
        watchOutsideTheDepot();
        driveTo(0, 13.5);
        send(0, "rear", 15);
        for (int minute = 1; minute < 10; minute++) {
            driveTo(minute, 13.5);
        }
        send(9, "rear", 15);
        driveTo(10, 13.4);
        tracker.events();

        send(2, "rear", 15);

        assertThat(events()).isEmpty();
    }

    @Test
    void shouldNotLetAReplayedFixMoveAFixedSensorOutOfItsAlarm() throws Exception {
        tracker.addSite("school/1", "POINT (13.4 52.5)");
        tracker.addSite("box/7", "POINT (13.4 52.5)");
        tracker.useRules(ZONES);
        send(0, "rear", 15);

        tracker.publish("box/7", tracker.replayed(1, 1, at(-100_000)));
        send(1, "rear", 15);

        assertThat(events()).containsExactly("raised 0");
        assertThat(raised()).hasSize(1);
    }

    @Test
    void shouldTestALateMessageInTheGeofencesOfItsTime() throws Exception {
        tracker.useRules(ZONES);
        tracker.addSite("school/1", "POINT (13.4 52.5)");
        for (int minute : List.of(0, 20, 5, 6)) {
            double lon = minute == 5 ? 13.4 : 13.5;
            tracker.publish(
                    "box/7",
                    reading(minute, "rear", 15)
                            .setLocation(tracker.fix(lon, 52.5).getLocation()));
        }

        assertThat(events()).containsExactly("late enter 5", "late raised 5", "late exit 6", "late cleared 6");
    }

    @Test
    void shouldPlaceAnEntityWithoutFixesAtItsGeometry() throws Exception {
        tracker.useRules(ZONES);
        tracker.addSite("school/1", "POINT (13.4 52.5)");
        send(0, "rear", 15);
        assertThat(events()).isEmpty();

        tracker.addSite("box/7", "POINT (13.4001 52.5)");
        send(1, "rear", 15);
        assertThat(payload(tracker.events().get(0)).toString())
                .contains("\"raised\"", "\"geofence\":\"school/1\"", "[13.4001,52.5]");

        tracker.addSite("box/7", "POINT (13.5 52.5)");
        send(2, "rear", 15);
        assertThat(events()).containsExactly("cleared 2");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "LINESTRING (13.39 52.5, 13.41 52.5)",
                "POLYGON ((13.39 52.49, 13.41 52.49, 13.41 52.51, 13.39 52.51, 13.39 52.49))",
                "GEOMETRYCOLLECTION (POINT (13.4 52.5), LINESTRING (13.4 52.5, 13.4001 52.5))"
            })
    void shouldPlaceAnEntityOfAnyShapeAtItsMarker(String wkt) throws Exception {
        tracker.useRules(ZONES);
        tracker.addSite("school/1", "POINT (13.4 52.5)");
        tracker.addSite("box/7", wkt);

        send(0, "rear", 15);

        assertThat(events()).containsExactly("raised 0");
    }

    @Test
    void shouldReadTheCurrentPropertiesOfTheEntity() throws Exception {
        tracker.useRules("alarms: {warm: {raise: 'payload.temp > 0.9 * double(properties.limit)'}}");
        tracker.change(ChangeSet.upsert(List.of(site("box/7", "POINT (0 0)", Map.of("limit", "20")))));
        send(0, "rear", 15);
        tracker.change(ChangeSet.upsert(List.of(site("box/7", "POINT (0 0)", Map.of("limit", "10")))));
        send(1, "rear", 15);

        assertThat(events()).containsExactly("raised 1");
    }

    @Test
    void shouldReadTheUserPropertiesAndTheTimeOfTheMessage() throws Exception {
        tracker.useRules("alarms: {night: {raise: \"time.getHours('Europe/Berlin') * 60"
                + " + time.getMinutes('UTC') >= 1320 && has(user_properties.k)\"}}");
        List<UserProperty> properties = List.of(new UserProperty("k", "v"));
        for (int minute : List.of(599, 600)) {
            tracker.publish("box/7", reading(minute, "rear", 0).setUserProperties(properties));
        }

        assertThat(events()).containsExactly("raised 600");
        assertThatThrownBy(() -> tracker.useRules("alarms: {night: {raise: \"time.getHours('Berlin') > 1\"}}"))
                .hasMessageContaining("expected a time zone such as 'Europe/Berlin'");
    }
}
