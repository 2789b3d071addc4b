package io.hereabouts.tracker.alarm;

import static io.hereabouts.tracker.TrackerDriver.dated;
import static io.hereabouts.tracker.TrackerDriver.payload;
import static io.hereabouts.tracker.TrackerDriver.replayed;
import static io.hereabouts.tracker.TrackerDriver.site;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.StateAlarm;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.state.Values;
import io.hereabouts.tracker.TrackerDriver;
import io.hereabouts.tracker.message.RecentFailures;
import io.hereabouts.world.ChangeSet;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StateAlarmsTest {

    private static final String DEPOTS =
            "collections: {depots: {geofences: {stages: [{categories: [depot]}]}, distance: 100, detect: cross}}\n";

    /** The tests begin at 12:00 in Berlin. */
    private static final String AT_NIGHT = "raise: \"payload.open && time.getHours('Europe/Berlin') >= 22\"";

    private static final String FEW_BIKES =
            "alarms: {few: {topic: '$hereabouts/aggregates/#', test: state, raise: 'payload.bikes < 5'}}";

    private static final String BIKES = "$hereabouts/aggregates/bikes/mitte";
    private static final String BUSES = "$hereabouts/aggregates/buses/mitte";
    private static final double AT_DEPOT = 13.4;
    private static final double ELSEWHERE = 13.5;

    private TrackerDriver tracker;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory);
        tracker.change(
                ChangeSet.upsert(List.of(site("depot/1", "POINT (" + AT_DEPOT + " 52.5)", Map.of("limit", "20")))));
    }

    @AfterEach
    void stop() {
        tracker.close();
    }

    private void useAlarm(String keys) throws Exception {
        tracker.useRules(DEPOTS + "alarms: {bad: {topic: 'fleet/#', test: state, " + keys + "}}");
    }

    private Publication.Builder values(String json) {
        return tracker.message("fleet/7", json.replace('\'', '"'));
    }

    private Publication.Builder at(double lon) {
        return tracker.message("gps/7", "{}").setLocation(new LonLat(lon, 52.5, 0f, false, null));
    }

    private List<String> send(Publication.Builder... messages) throws Exception {
        for (Publication.Builder message : messages) {
            tracker.publish("van/7", message);
        }
        return events();
    }

    private List<String> after(Duration time) throws Exception {
        tracker.pass(time);
        return events();
    }

    /** Describes the events of alarms since the previous call, as in {@code cleared depot/1 left}. */
    private List<String> events() throws Exception {
        return alarmEvents().stream()
                .map(json -> Stream.of("event", "geofence", "reason")
                        .filter(json::has)
                        .map(key -> json.get(key).asText())
                        .collect(Collectors.joining(" ", json.has("replayed") ? "replayed " : "", "")))
                .toList();
    }

    private List<JsonNode> alarmEvents() throws Exception {
        List<JsonNode> events = new ArrayList<>();
        for (Publication event : tracker.events()) {
            events.add(payload(event));
        }
        events.removeIf(json -> !json.path("event").asText().matches("raised|cleared"));
        return events;
    }

    @Test
    void shouldRaiseWhenAVanLeavesWithAnIgnitionThatItSentInTheDepot() throws Exception {
        useAlarm("outside: depots, raise: payload.ignition");

        assertThat(send(at(AT_DEPOT), values("{'ignition':true}"), at(AT_DEPOT)))
                .isEmpty();
        assertThat(send(at(ELSEWHERE), at(ELSEWHERE))).containsExactly("raised");
        assertThat(send(at(AT_DEPOT))).containsExactly("cleared entered");
        assertThat(send(at(ELSEWHERE), values("{'ignition':false}"))).containsExactly("raised", "cleared");
    }

    @Test
    void shouldTestEachGeofenceThatTheEntityEnters() throws Exception {
        useAlarm("collection: depots, raise: 'payload.tons > double(geofence.limit)'");

        assertThat(send(values("{'tons':30}"), at(ELSEWHERE), at(AT_DEPOT), at(ELSEWHERE)))
                .containsExactly("raised depot/1", "cleared depot/1 left");
    }

    @Test
    void shouldRaiseWhenTheGeofenceMovesAwayFromASleepingEntity() throws Exception {
        useAlarm("outside: depots, raise: payload.ignition");
        assertThat(send(at(AT_DEPOT), values("{'ignition':true}"))).isEmpty();
        assertThat(after(ofMinutes(1))).isEmpty();

        tracker.addSite("depot/1", "POINT (14 52.5)");

        assertThat(after(ofSeconds(1))).containsExactly("raised");
    }

    @Test
    void shouldMergeFieldsFromSeparateMessagesOnMatchingTopicNames() throws Exception {
        useAlarm("raise: 'payload.open && payload.speed > 0'");
        tracker.publish("van/7", values("{'open':true}").setTopic("fleet/7/door"));
        tracker.publish("van/7", values("{'secret':1,'open':false}").setTopic("private/7"));
        tracker.publish("van/7", values("{'speed':30}"));

        assertThat(alarmEvents())
                .singleElement()
                .satisfies(event -> assertThat(event.get("payload").fieldNames())
                        .toIterable()
                        .containsExactlyInAnyOrder("open", "speed"));
    }

    @Test
    void shouldSelectPlainValuesByTheirTopicName() throws Exception {
        useAlarm("raise: \"topic == 'fleet/7/LWT' && text == 'Offline'\"");

        assertThat(send(tracker.message("fleet/7/LWT", "Offline"), tracker.message("fleet/7/POWER", "ON")))
                .containsExactly("raised");
        assertThat(send(tracker.message("fleet/7/LWT", "Online"))).containsExactly("cleared");
    }

    @Test
    void shouldTestExistingValuesWhenTheRuleIsAddedOrChanged() throws Exception {
        assertThat(send(values("{'free':3}"))).isEmpty();
        tracker.pass(ofHours(1));

        useAlarm("raise: 'payload.free < 5'");
        assertThat(after(ofSeconds(1))).containsExactly("raised");
        assertThat(requireNonNull(tracker.states().get("van/7")).getAlarms()).hasSize(1);

        useAlarm("raise: 'payload.free < 4'");
        tracker.failOver();
        assertThat(after(ofSeconds(1))).isEmpty();

        useAlarm("raise: 'payload.free < 2'");
        assertThat(after(ofSeconds(1))).containsExactly("cleared");
    }

    @Test
    void shouldTestAgainWhenAPropertyOfTheEntityChanges() throws Exception {
        useAlarm("raise: 'payload.tons > double(properties.capacity)'");
        tracker.change(ChangeSet.upsert(List.of(site("van/7", "POINT (13 52)", Map.of("capacity", "5")))));
        assertThat(send(values("{'tons':3}"))).isEmpty();
        assertThat(after(ofMinutes(1))).isEmpty();

        tracker.change(ChangeSet.upsert(List.of(site("van/7", "POINT (13 52)", Map.of("capacity", "2")))));

        assertThat(after(ofSeconds(1))).containsExactly("raised");
    }

    @Test
    void shouldFollowTheTimeOfDayWithoutAMessage() throws Exception {
        useAlarm(AT_NIGHT);
        tracker.pass(ofMinutes(599));

        assertThat(send(values("{'open':true}"))).isEmpty();
        assertThat(after(ofSeconds(59))).isEmpty();
        assertThat(after(ofSeconds(1))).containsExactly("raised");
        tracker.failOver();
        assertThat(after(ofMinutes(119))).isEmpty();
        assertThat(after(ofMinutes(1))).containsExactly("cleared");
    }

    @Test
    void shouldNotLetTheTimeGoBackWhileTheTimersLag() throws Exception {
        useAlarm(AT_NIGHT);
        tracker.pass(ofMinutes(719));
        tracker.passWithBacklog(ofMinutes(2));

        assertThat(send(values("{'open':false}"), values("{'open':true}"))).isEmpty();
        tracker.passWithBacklog(ofSeconds(5));

        assertThat(events()).isEmpty();
    }

    @Test
    void shouldNotMissTheNightDuringABacklog() throws Exception {
        useAlarm(AT_NIGHT);
        tracker.pass(ofMinutes(599));
        assertThat(send(values("{'open':true}"))).isEmpty();

        tracker.passWithBacklog(ofMinutes(10));

        assertThat(send(values("{'open':false}"))).containsExactly("raised", "cleared");
    }

    @Test
    void shouldClearWhenTheValueIsRemovedButNotForAHeartbeat() throws Exception {
        useAlarm("raise: 'payload.speed > 50', clear: 'payload.speed < 20'");

        assertThat(send(values("{'speed':60}"), values("{}"), values("{'speed':30}")))
                .containsExactly("raised");
        assertThat(send(values("{'speed':null}"))).containsExactly("cleared no-value");
    }

    @Test
    void shouldNotAlternateWhileBothConditionsHold() throws Exception {
        useAlarm("raise: payload.leak, clear: payload.acknowledged");

        assertThat(send(values("{'leak':true}"), values("{}"))).containsExactly("raised");
        assertThat(send(values("{'acknowledged':true}"), values("{}"), values("{}")))
                .containsExactly("cleared");
    }

    @Test
    void shouldIgnoreALateValueThatANewerOneHidesAndDateAnyOtherAtThePresent() throws Exception {
        useAlarm("raise: 'payload.open && payload.speed > 0'");
        long now = tracker.now();

        assertThat(send(dated(values("{'speed':30}"), now - 1_000), dated(values("{'speed':0}"), now - 600_000)))
                .isEmpty();
        tracker.publish("van/7", dated(values("{'open':true}"), now - 500_000));
        tracker.pass(ofMinutes(1));

        assertThat(alarmEvents()).singleElement().satisfies(event -> {
            assertThat(event.get("time").asText()).isEqualTo("2026-05-04T10:00:00Z");
            assertThat(event.has("late")).isFalse();
        });
    }

    @Test
    void shouldCountForFromLeavingAndNotFromTheValue() throws Exception {
        useAlarm("outside: depots, raise: payload.ignition, for: 60");
        assertThat(send(at(AT_DEPOT), values("{'ignition':true}"))).isEmpty();
        tracker.pass(ofHours(1));

        assertThat(send(at(ELSEWHERE))).isEmpty();
        assertThat(after(ofSeconds(30))).isEmpty();
        assertThat(send(at(ELSEWHERE))).isEmpty();
        assertThat(after(ofSeconds(29))).isEmpty();
        assertThat(after(ofSeconds(1))).containsExactly("raised");
    }

    @Test
    void shouldCountForByTheEventTimesOfABurstOrElseByTheTimer() throws Exception {
        useAlarm("raise: 'payload.speed > 50', for: 60");
        long start = tracker.now() - 600_000;

        assertThat(send(dated(values("{'speed':60}"), start), dated(values("{'speed':61}"), start + 60_000)))
                .containsExactly("raised");
        assertThat(send(dated(values("{'speed':0}"), start + 70_000), dated(values("{'speed':60}"), start + 80_000)))
                .containsExactly("cleared");
        assertThat(after(ofSeconds(59))).isEmpty();
        tracker.pass(ofSeconds(1));

        assertThat(alarmEvents())
                .singleElement()
                .satisfies(event -> assertThat(event.get("time").asText()).isEqualTo("2026-05-04T10:01:00Z"));
    }

    @Test
    void shouldKeepReplayedValuesAndAlarmsApartFromLiveOnes() throws Exception {
        useAlarm("raise: 'payload.open && payload.speed > 0'");
        assertThat(send(values("{'open':true,'speed':30}"))).containsExactly("raised");

        assertThat(send(
                        replayed(values("{'open':true}"), 100),
                        replayed(values("{'speed':10}"), 110),
                        replayed(values("{'speed':0}"), 120)))
                .containsExactly("replayed raised", "replayed cleared");
        assertThat(send(replayed(values("{'open':true,'speed':5}"), 0), replayed(values("{}"), 1)))
                .containsExactly("replayed raised");
        assertThat(after(ofMinutes(1))).isEmpty();
        assertThat(send(values("{'speed':0}"))).containsExactly("cleared");
    }

    @Test
    void shouldTestAnEntityThatWasOnlyReplayedWhenTheRuleIsAddedOrChanged() throws Exception {
        assertThat(send(replayed(values("{'free':2}"), 0))).isEmpty();

        useAlarm("raise: 'payload.free < 5'");
        assertThat(after(ofSeconds(1))).containsExactly("replayed raised");

        useAlarm("raise: 'payload.free < 1'");
        assertThat(after(ofSeconds(1))).containsExactly("replayed cleared");
    }

    @Test
    void shouldKeepALiveAlarmWhileAReplayedResultReplacesTheLiveOne() throws Exception {
        tracker.useRules(FEW_BIKES);

        assertThat(send(values("{'bikes':0}").setTopic(BIKES))).containsExactly("raised");
        assertThat(send(replayed(values("{'bikes':30}").setTopic(BIKES), 0))).isEmpty();
        assertThat(after(ofMinutes(1))).isEmpty();
        assertThat(send(values("").setTopic(BIKES))).containsExactly("cleared removed");
    }

    @Test
    void shouldClearNoLiveAlarmDuringAReplayWhenAnotherResultChanges() throws Exception {
        tracker.useRules(FEW_BIKES);
        assertThat(send(values("{'bikes':0}").setTopic(BIKES))).containsExactly("raised");

        assertThat(send(
                        replayed(values("{'bikes':30}").setTopic(BIKES), 0),
                        values("{'buses':2}").setTopic(BUSES)))
                .isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldListTheAlarmsOfTheResultThatTheStateShows(boolean hasAnotherResult) throws Exception {
        tracker.useRules(FEW_BIKES.replace("#", "bikes/+"));
        if (hasAnotherResult) {
            tracker.publish("van/7", values("{'buses':2}").setTopic(BUSES));
        }

        assertThat(stateAfter(values("{'bikes':0}"))).isEqualTo("{'bikes':0} [few]");
        assertThat(stateAfter(replayed(values("{'bikes':30}"), 0))).isEqualTo("{'bikes':30} []");
        assertThat(stateAfter(values("{'bikes':0}"))).isEqualTo("{'bikes':0} [few]");
        assertThat(stateAfter(values("{'bikes':9}"))).isEqualTo("{'bikes':9} []");
        assertThat(stateAfter(replayed(values("{'bikes':1}"), 1))).isEqualTo("{'bikes':1} [few]");
        assertThat(stateAfter(values("{'bikes':9}"))).isEqualTo("{'bikes':9} []");
        assertThat(events()).containsExactly("raised", "cleared", "replayed raised");
    }

    /** Publishes a result of the aggregate of bikes, and describes that result and the alarms in the latest state. */
    private String stateAfter(Publication.Builder result) throws Exception {
        tracker.publish("van/7", result.setTopic(BIKES));
        tracker.pass(ofSeconds(2));
        EntityState state = requireNonNull(tracker.states().get("van/7"));
        StatePayload shown = requireNonNull(new Values(state.getPayloads()).on(BIKES));
        return UTF_8.decode(shown.getPayload()).toString().replace('"', '\'') + " "
                + state.getAlarms().stream().map(StateAlarm::getRule).toList();
    }

    @Test
    void shouldTakeNoResultForReplayedIfAPlaceHasManyAggregates() throws Exception {
        for (int aggregate = 0; aggregate < 20; aggregate++) {
            tracker.publish("van/7", values("{'bikes':0}").setTopic("$hereabouts/aggregates/" + aggregate + "/mitte"));
        }

        tracker.useRules(
                "alarms: {few: {topic: '$hereabouts/aggregates/0/+', test: state, raise: 'payload.bikes < 5'}}");

        assertThat(after(ofSeconds(1))).containsExactly("raised");
    }

    @Test
    void shouldReportAMisspelledFieldButNotEntitiesThatLackTheField() throws Exception {
        useAlarm("raise: 'payload.speed > 50'");

        assertThat(send(values("{'sped':60}"))).isEmpty();
        assertThat(tracker.resolver.problems().toString()).contains("payload.speed is missing");

        assertThat(send(values("{'speed':0}"), values("{'speed':null}"))).isEmpty();
        for (int message = 0; message <= RecentFailures.TOLERATED; message++) {
            tracker.publish("van/7", values("{}"));
        }
        assertThat(tracker.resolver.problems()).isEmpty();
    }

    @Test
    void shouldRefuseUserPropertiesBecauseTheStateHasNone() {
        assertThatThrownBy(() -> useAlarm("raise: \"user_properties.mode == 'a'\""))
                .hasMessageContaining("use 'test: messages'");
    }
}
