package io.hereabouts.tracker.aggregate;

import static io.hereabouts.tracker.TrackerDriver.site;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.mqtt.ReplayId;
import io.hereabouts.schemas.mqtt.ReplayPeriod;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.ReplayedTimes;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.tracker.TrackerDriver;
import io.hereabouts.tracker.geofence.MovingEntities;
import io.hereabouts.tracker.rules.ResolvedRules;
import io.hereabouts.tracker.rules.RuleResolver;
import io.hereabouts.world.ChangeSet;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the tracker's topology and the aggregator's topology, and passes the records between them. */
class AggregatesTest {

    private static final String WEST = "POLYGON ((0 1, 1 1, 1 2, 0 2, 0 1))";
    private static final String EAST = "POLYGON ((1 1, 2 1, 2 2, 1 2, 1 1))";

    private static final long REPLAYED_DAY = 1_490_000_000_000L;

    private static final String PARKING = """
            aggregates:
              parking:
                for: {stages: [{categories: [district]}]}
                members: {stages: [{references: ['{id}'], categories: [garage]}]}
                max-age: 600
                fields:
                  free: {sum: payload.free}
            """;

    private static final String BUSES = """
            collections:
              districts: {geofences: {stages: [{categories: [district]}]}, topic: 'fleet/#'}
            aggregates:
              buses: {collection: districts}
            """;

    private final Map<String, String> retained = new TreeMap<>();
    private final List<Publication> published = new ArrayList<>();
    private TrackerDriver tracker;
    private AggregatorDriver aggregator;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory.resolve("tracker"));
        tracker.addSite("district/west", WEST);
        tracker.addSite("district/east", EAST);
        tracker.addSite("garage/1", "POINT (0.2 1.5)");
        tracker.addSite("garage/2", "POINT (0.4 1.5)");
        aggregator = new AggregatorDriver(tracker, directory.resolve("aggregator"));
    }

    @AfterEach
    void stop() {
        aggregator.close();
        tracker.close();
    }

    private void pass(int seconds) throws Exception {
        for (int i = 0; i < seconds; i++) {
            for (var record : aggregator.pass(Duration.ofSeconds(1))) {
                Publication result = record.value;
                published.add(result);
                String payload = UTF_8.decode(result.getPayload().duplicate()).toString();
                retained.compute(record.key, (place, old) -> payload.isEmpty() ? null : payload.replace("\"", ""));
            }
        }
    }

    private Map<String, String> results() throws Exception {
        pass(10);
        return retained;
    }

    private void report(String garage, String payload) {
        tracker.publish(garage, tracker.message("parking/state", payload));
    }

    @Test
    void shouldStartFromTheLatestStateAndCountEachMemberOnce() throws Exception {
        report("garage/1", "{\"free\": 1}");
        report("garage/1", "{\"free\": 400}");
        tracker.publish("garage/1", tracker.message("parking/battery", "{\"volts\": 3}"));
        tracker.useRules(PARKING);

        assertThat(results())
                .containsOnly(
                        Map.entry("district/west", "{free:400,members:2,reporting:1}"),
                        Map.entry("district/east", "{members:0,reporting:0}"));
        assertThat(published).hasSize(2).allMatch(Publication::getRetain);

        report("garage/2", "{\"free\": 10}");
        assertThat(results()).containsEntry("district/west", "{free:410,members:2,reporting:2}");

        tracker.publish(
                "garage/2",
                TrackerDriver.dated(tracker.message("parking/state", "{\"free\": 7}"), tracker.now() - 60_000));
        tracker.failOver();
        pass(10);
        assertThat(published).hasSize(3);
    }

    @Test
    void shouldPublishAtMostOnceInTheInterval() throws Exception {
        tracker.useRules(PARKING + "    every: 20\n");
        pass(5);

        for (int second = 0; second < 60; second++) {
            report("garage/1", "{\"free\": " + second + "}");
            pass(1);
        }
        pass(25);

        assertThat(published.stream().filter(result -> result.getTopic().endsWith("west")))
                .hasSizeBetween(4, 5);
        assertThat(retained).containsEntry("district/west", "{free:59,members:2,reporting:1}");
    }

    @Test
    void shouldComputeEachOperationForTheMembersThatPassTheFilter() throws Exception {
        tracker.addSite("garage/3", "POINT (0.6 1.5)");
        tracker.useRules(PARKING + """
                      low: {min: payload.free}
                      high: {max: payload.free}
                      mean: {mean: payload.free, weight: payload.size}
                      open: {sum: payload.open}
                      gold: {sum: "properties.tier == 'gold'"}
                    filter: payload.free >= 0
                """);
        report("garage/1", "{\"free\": 10, \"size\": 3, \"open\": true}");
        report("garage/2", "{\"free\": 20, \"size\": 1, \"open\": false}");
        report("garage/3", "{\"free\": -1, \"size\": 1, \"open\": true}");

        assertThat(results())
                .containsEntry(
                        "district/west", "{free:30,low:10,high:20,mean:12.5,open:1,gold:2,members:3,reporting:2}");
    }

    @Test
    void shouldRecoverFromAbsurdValues() throws Exception {
        tracker.useRules(PARKING);
        report("garage/1", "{\"free\": 1e308}");
        report("garage/2", "{\"free\": 1e308}");
        assertThat(results()).containsEntry("district/west", "{members:2,reporting:2}");

        report("garage/1", "{\"free\": \"many\"}");
        report("garage/2", "{\"free\": 0.1}");
        assertThat(results()).containsEntry("district/west", "{free:0.1,members:2,reporting:1}");

        report("garage/1", "{\"free\": NaN}");
        report("garage/2", "{\"free\": 3}");
        assertThat(results()).containsEntry("district/west", "{free:3,members:2,reporting:1}");
    }

    @Test
    void shouldExpireAMemberButNotDuringAnOutage() throws Exception {
        tracker.useRules(PARKING);
        report("garage/1", "{\"free\": 5}");
        pass(10);

        tracker.passWithoutEdges(Duration.ofHours(1));
        assertThat(results()).containsEntry("district/west", "{free:5,members:2,reporting:1}");

        tracker.pass(Duration.ofMinutes(10));
        assertThat(results()).containsEntry("district/west", "{members:2,reporting:0}");

        report("garage/1", "{\"free\": 5}");
        assertThat(results()).containsEntry("district/west", "{free:5,members:2,reporting:1}");
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 60_000})
    void shouldNotReviveAnExpiredMemberByADuplicateOrALateMessage(int millisEarlier) throws Exception {
        tracker.useRules(PARKING + "silence: {quiet: {topic: 'parking/#', after: 300}}");
        long time = tracker.now();
        reportAt(time);
        tracker.pass(Duration.ofMinutes(11));
        assertThat(results()).containsEntry("district/west", "{members:2,reporting:0}");

        reportAt(time - millisEarlier);

        assertThat(results()).containsEntry("district/west", "{members:2,reporting:0}");
        assertThat(tracker.eventTopics()).containsExactly("quiet/silent", "quiet/resumed");
        reportAt(tracker.now());
        assertThat(results()).containsEntry("district/west", "{free:5,members:2,reporting:1}");
    }

    private void reportAt(long time) {
        tracker.publish("garage/1", TrackerDriver.dated(tracker.message("parking/state", "{\"free\": 5}"), time));
    }

    @Test
    void shouldResolveTheMembersOnlyAfterTheStart() throws Exception {
        var resolver = new RuleResolver(
                tracker.world,
                TrackerDriver.entitiesOf(tracker.world),
                moving -> MovingEntities.NONE,
                100,
                newer -> false);
        RuleSet rules = RuleSet.parse(PARKING, DescriptorLimits.DEFAULT);

        resolver.update(rules, Duration.ZERO);
        ResolvedRules first = resolver.rules();
        resolver.update(rules, Duration.ZERO);

        assertThat(first.aggregates().resolved()).isEmpty();
        assertThat(first.aggregates().hasRemoved("parking")).isFalse();
        assertThat(resolver.rules().aggregates().resolved()).containsOnlyKeys("parking");
        assertThat(resolver.rules().epoch()).as("the sweep's trigger").isGreaterThan(first.epoch());
    }

    @ParameterizedTest
    @CsvSource({"parkng/#, 2", "parking, 2", "parking/#, 0", "+/district/west, 0", "'#', 0"})
    void shouldWarnOfATopicFilterThatMatchesNoResult(String filter, int problems) throws Exception {
        String topic = "topic: '$hereabouts/aggregates/" + filter + "'";

        tracker.useRules(PARKING + "alarms: {full: {" + topic + ", raise: payload.free < 3}}\n" + "history: {free: {"
                + topic + "}}");

        assertThat(tracker.resolver.problems())
                .hasSize(problems)
                .allMatch(problem -> problem.text().startsWith("selects no result"));
    }

    @Test
    void shouldFollowTheWorldModelAndTheRule() throws Exception {
        tracker.useRules(PARKING);
        report("garage/1", "{\"free\": 5}");
        report("garage/2", "{\"free\": 7}");
        pass(10);

        tracker.addSite("garage/2", "POINT (1.5 1.5)");
        assertThat(results().values())
                .containsExactly("{free:7,members:1,reporting:1}", "{free:5,members:1,reporting:1}");

        published.clear();
        tracker.useRules(PARKING.replace("payload.free", "payload.free * 2"));
        assertThat(results()).containsEntry("district/west", "{free:10,members:1,reporting:1}");
        assertThat(published).as("no result mixes the two versions").hasSize(2);

        tracker.publish("garage/1", tracker.message(TrackerTopics.ERASE, ""));
        tracker.change(ChangeSet.delete(List.of(EntityId.of("district/east"))));
        assertThat(results()).containsOnly(Map.entry("district/west", "{members:1,reporting:0}"));
        assertThat(tracker.states()).containsKey("district/west").doesNotContainKey("district/east");

        tracker.useRules("{}");
        assertThat(results()).isEmpty();
        assertThat(tracker.states()).containsOnlyKeys("garage/2");
    }

    @Test
    void shouldCountTheEntitiesInsideTheGeofencesOfACollection() throws Exception {
        tracker.useRules("""
                collections:
                  districts: {geofences: {stages: [{categories: [district]}]}}
                aggregates:
                  buses: {collection: districts, topic: 'fleet/#'}
                """);
        tracker.publish("bus/1", tracker.fix(0.5, 1.5));
        tracker.publish("bus/2", tracker.fix(0.5, 1.5));
        assertThat(results().values()).containsExactly("{members:0,reporting:0}", "{members:2,reporting:2}");

        tracker.publish("bus/2", tracker.fix(1.5, 1.5));
        assertThat(results().values()).containsExactly("{members:1,reporting:1}", "{members:1,reporting:1}");
    }

    @Test
    void shouldMarkAResultOfReplayedValuesAndShowItInTheState() throws Exception {
        tracker.useRules(PARKING);
        pass(10);
        long time = tracker.now() - Duration.ofDays(400).toMillis();

        tracker.publish("garage/1", tracker.replayed(0.2, 1.5, time).setPayload(UTF_8.encode("{\"free\": 5}")));

        assertThat(results()).containsEntry("district/west", "{free:5,members:2,reporting:1}");
        Publication result = published.getLast();
        assertThat(ReplayedProperty.isIn(result, UserPropertyNames.DEFAULT)).isTrue();
        assertThat(result.getEventTime()).isEqualTo(time);
        assertThat(tracker.states())
                .extractingByKey("district/west")
                .matches(state -> state.getPayloads().get(0).getTime() == time);
    }

    @Test
    void shouldKeepAValueThroughHeartbeatsUntilItIsTooOld() throws Exception {
        tracker.useRules(PARKING);
        report("garage/1", "{\"free\": 400}");
        tracker.pass(Duration.ofMinutes(5));
        report("garage/2", "{\"free\": 10}");
        report("garage/1", "{\"battery\": 80}");
        assertThat(results()).containsEntry("district/west", "{free:410,members:2,reporting:2}");

        tracker.pass(Duration.ofMinutes(5));
        assertThat(results()).containsEntry("district/west", "{free:10,members:2,reporting:1}");
    }

    @Test
    void shouldReadTheFieldsOnlyOnTheTopicNamesThatTheFilterSelects() throws Exception {
        tracker.useRules(PARKING + "    filter: topic.endsWith('/state')\n");
        report("garage/1", "{\"free\": 400}");
        tracker.publish("garage/1", tracker.message("parking/disk", "{\"free\": 7}"));

        assertThat(results()).containsEntry("district/west", "{free:400,members:2,reporting:1}");
    }

    @Test
    void shouldCountByPositionAndByItsAge() throws Exception {
        tracker.useRules(BUSES);
        tracker.publish("bus/border", tracker.fix(0.5, 1.5));
        tracker.publish("bus/border", tracker.fix(1.00009, 1.5));
        tracker.publish("bus/parked", TrackerDriver.dated(tracker.fix(1.5, 1.5), tracker.now() - 86_400_000));
        tracker.publish("garage/1", tracker.message("fleet/counter", "{}"));
        report("garage/2", "{}");

        assertThat(results().values()).containsExactly("{members:2,reporting:1}", "{members:1,reporting:1}");

        tracker.addSite("garage/1", "POINT (1.5 1.5)");
        assertThat(results().values()).containsExactly("{members:3,reporting:2}", "{members:0,reporting:0}");
    }

    @Test
    void shouldNeitherMarkNorDelayALiveResultDuringAReplay() throws Exception {
        tracker.useRules(
                BUSES + "alarms: {busy: {topic: '$hereabouts/aggregates/buses/#', raise: payload.reporting > 0}}");
        pass(10);
        tracker.publish("bus/2017", tracker.replayed(0.5, 1.5, 1_490_000_000_000L));
        while (published.size() < 3) {
            pass(1);
        }

        tracker.publish("bus/live", tracker.fix(0.5, 1.5));
        pass(1);

        assertThat(published)
                .extracting(result -> ReplayedProperty.isIn(result, UserPropertyNames.DEFAULT))
                .containsExactly(false, false, true, false);
        assertThat(results()).containsEntry("district/west", "{members:1,reporting:1}");
        assertThat(tracker.events())
                .filteredOn(event -> event.getTopic().endsWith("busy/raised"))
                .extracting(event -> ReplayedProperty.isIn(event, UserPropertyNames.DEFAULT))
                .containsExactly(true, false);
    }

    @Test
    void shouldReturnToTheLiveResultWhenAReplayIsUndone() throws Exception {
        tracker.useRules(BUSES);
        tracker.publish(
                "bus/2017",
                tracker.replayed(0.5, 1.5, 1_490_000_000_000L)
                        .setUserProperties(ReplayedProperty.marks("a", UserPropertyNames.DEFAULT)));
        assertThat(results()).containsEntry("district/west", "{members:1,reporting:1}");

        tracker.undo("a");

        assertThat(results()).containsEntry("district/west", "{members:0,reporting:0}");
        assertThat(requireNonNull(tracker.states().get("district/west")).getPayloads())
                .extracting(each -> UTF_8.decode(each.getPayload()).toString())
                .containsExactly("{\"members\":0,\"reporting\":0}");
    }

    private void replayFree(String replay, String garage, int second, int free) throws Exception {
        replay(replay, garage, second, "parking/state", "{\"free\": " + free + "}");
    }

    private void replay(String replay, String garage, int second, String topic, String payload) throws Exception {
        tracker.publish(
                garage,
                tracker.message(topic, payload)
                        .setEventTime(REPLAYED_DAY + second * 1_000L)
                        .setUserProperties(ReplayedProperty.marks(replay, UserPropertyNames.DEFAULT)));
        pass(20);
    }

    /** Returns the replay, the second and the payload of each replayed result. */
    private List<String> replayedResults() {
        return published.stream()
                .filter(result -> ReplayedProperty.isIn(result, UserPropertyNames.DEFAULT))
                .map(result -> ReplayId.of(result, UserPropertyNames.DEFAULT) + " "
                        + (result.getEventTime() - REPLAYED_DAY) / 1_000 + " "
                        + UTF_8.decode(result.getPayload().duplicate())
                                .toString()
                                .replace("\"", ""))
                .toList();
    }

    @Test
    void shouldComputeTheResultsOfACorrectedReplayWithoutTheLaterValuesOfTheFirst() throws Exception {
        tracker.useRules(PARKING);
        pass(10);
        replayFree("a", "garage/1", 0, 381);
        replayFree("a", "garage/2", 60, 10);
        replayFree("a", "garage/1", 120, 5);
        replayFree("b", "garage/1", 0, 281);
        replayFree("b", "garage/1", 90, 7);

        assertThat(replayedResults())
                .containsExactly(
                        "a 0 {free:381,members:2,reporting:1}",
                        "a 60 {free:391,members:2,reporting:2}",
                        "a 120 {free:15,members:2,reporting:2}",
                        "b 0 {free:281,members:2,reporting:1}",
                        "b 90 {free:17,members:2,reporting:2}");

        tracker.undo("b");
        pass(20);
        assertThat(replayedResults()).last().isEqualTo("a 120 {free:15,members:2,reporting:2}");

        tracker.undo("a");
        pass(20);
        assertThat(retained).containsEntry("district/west", "{members:2,reporting:0}");
    }

    @Test
    void shouldNameTheTimesOfTheRowsThatAResultStandsFor() throws Exception {
        int day = 86_400;
        tracker.useRules(PARKING);
        pass(10);
        replayFree("a", "kiosk/1", -40 * day, 1);
        replayFree("a", "garage/1", -30 * day, 1);
        replayFree("a", "garage/2", 0, 2);
        replayFree("a", "garage/1", day, 3);
        replayFree("a", "garage/1", 2 * day, 4);

        long stray = REPLAYED_DAY - 30_000L * day;
        var rows = new ReplayedTimes(List.of(stray, stray, REPLAYED_DAY, REPLAYED_DAY + 2_000L * day));
        Publication result = published.getLast();
        assertThat(ReplayedTimes.ofResult(result, result.getEventTime())).isEqualTo(rows);
        Publication ofPlace = tracker.eventRecords().stream()
                .filter(each -> each.getTopic().equals(ReplayPeriod.TOPIC))
                .toList()
                .getLast();
        assertThat(ReplayPeriod.parse(
                        UTF_8.decode(ofPlace.getPayload()).toString().getBytes(UTF_8)))
                .extracting(ReplayPeriod::messages, ReplayPeriod::times)
                .containsExactly(0L, rows);
    }

    @ParameterizedTest
    @ValueSource(strings = {"parking/state", "parking/battery"})
    void shouldGiveNoResultToAReplayOfOtherReadings(String topic) throws Exception {
        tracker.useRules(PARKING);
        pass(10);
        replayFree("a", "garage/1", 0, 381);
        replayFree("a", "garage/1", 120, 5);
        for (int second : List.of(0, 120, 180)) {
            replay("c", "garage/1", second, topic, "{\"volts\": 3}");
            replay("c", "garage/2", second, topic, "{\"volts\": 3}");
        }

        assertThat(replayedResults())
                .containsExactly("a 0 {free:381,members:2,reporting:1}", "a 120 {free:5,members:2,reporting:1}");

        pass(600);
        assertThat(retained).containsEntry("district/west", "{members:2,reporting:0}");
    }

    @Test
    void shouldLetACorrectionTakeAMemberOutOfTheFilter() throws Exception {
        tracker.useRules(PARKING + "    filter: payload.free > 0\n");
        pass(10);
        replayFree("a", "garage/1", 0, 381);
        replayFree("a", "garage/2", 0, 10);
        replayFree("b", "garage/1", 0, 0);

        assertThat(replayedResults()).last().isEqualTo("b 0 {free:10,members:2,reporting:1}");
    }

    @Test
    void shouldCountAVehicleWhereItsCorrectedReplayHasIt() throws Exception {
        tracker.useRules(BUSES);
        for (String replay : List.of("a", "b")) {
            boolean isFirst = replay.equals("a");
            tracker.publish(
                    "bus/1",
                    tracker.replayed(isFirst ? 0.5 : 1.5, 1.5, REPLAYED_DAY + (isFirst ? 600_000 : 0))
                            .setUserProperties(ReplayedProperty.marks(replay, UserPropertyNames.DEFAULT)));
            pass(20);
        }

        assertThat(retained)
                .containsEntry("district/west", "{members:0,reporting:0}")
                .containsEntry("district/east", "{members:1,reporting:1}");
    }

    @Test
    void shouldPublishNoResultWhileAReplayLosesOneMemberAfterTheOther() throws Exception {
        tracker.useRules(PARKING + "    every: 0\n");
        pass(10);
        replayFree("a", "garage/1", 0, 1);
        replayFree("a", "garage/2", 60, 10);

        for (String garage : List.of("garage/1", "garage/2")) {
            tracker.publish(garage, tracker.message(TrackerTopics.FORGET, ""));
            pass(2);
        }
        pass(20);

        assertThat(replayedResults()).hasSize(2);
        assertThat(retained).containsEntry("district/west", "{members:2,reporting:0}");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "test: state, "})
    void shouldRaiseTheAlarmOfAPlaceInEachReplayAndEndItWithAnUndo(String test) throws Exception {
        tracker.useRules(PARKING + "alarms: {full: {topic: '$hereabouts/aggregates/parking/#', " + test
                + "raise: payload.free < 5}}");
        pass(10);
        replayFree("a", "garage/1", 600, 1);
        replayFree("b", "garage/1", 0, 2);
        assertThat(requireNonNull(tracker.states().get("district/west")).getAlarms())
                .hasSize(1);

        tracker.undo("a");
        tracker.undo("b");
        pass(20);

        assertThat(requireNonNull(tracker.states().get("district/west")).getAlarms())
                .isEmpty();
        assertThat(tracker.events())
                .filteredOn(event -> event.getTopic().contains("/full/"))
                .extracting(event -> ReplayId.of(event, UserPropertyNames.DEFAULT))
                .containsExactly("a", "b");
    }

    @Test
    void shouldReturnToTheLiveResultAfterAReplayAndLeaveItsAlarmAlone() throws Exception {
        tracker.useRules(
                BUSES + "alarms: {none: {topic: '$hereabouts/aggregates/buses/#', raise: payload.reporting == 0}}");
        pass(10);
        assertThat(tracker.eventTopics()).containsExactly("none/raised", "none/raised");

        tracker.publish("bus/2017", tracker.replayed(0.5, 1.5, 1_490_000_000_000L));
        assertThat(results()).containsEntry("district/west", "{members:1,reporting:1}");
        assertThat(tracker.states().values())
                .filteredOn(state -> !state.getAlarms().isEmpty())
                .hasSize(2);

        tracker.pass(Duration.ofHours(1));
        pass(10);
        assertThat(results()).containsEntry("district/west", "{members:0,reporting:0}");
        assertThat(published.getLast().getUserProperties()).isEmpty();
        assertThat(tracker.eventTopics()).noneMatch(topic -> topic.startsWith("none/"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {"{\"fre\": 400} | payload.free is missing", "{\"free\": \"400 m\"} | payload.free is a string"})
    void shouldWarnOfAFieldThatNoMemberHas(String payload, String cause) throws Exception {
        tracker.useRules(PARKING);
        report("garage/1", payload);
        assertThat(results()).containsEntry("district/west", "{members:2,reporting:0}");
        assertThat(tracker.resolver.problems())
                .singleElement()
                .asString()
                .contains("'fields.free'", cause)
                .doesNotContain("400");

        report("garage/2", "{\"free\": 1}");
        pass(1);
        assertThat(tracker.resolver.problems())
                .noneMatch(problem -> problem.text().contains(cause));
    }

    @Test
    void shouldAddTheNumbersThatMembersSendAsTexts() throws Exception {
        tracker.useRules(PARKING.replace("payload.free", "payload.free + payload.reserved"));
        report("garage/1", "{\"free\": \"400\", \"reserved\": \"20\"}");
        report("garage/2", "{\"free\": 1, \"reserved\": \"2\"}");

        assertThat(results()).containsEntry("district/west", "{free:423,members:2,reporting:2}");
        assertThat(tracker.resolver.problems()).isEmpty();
    }

    @Test
    void shouldRaiseAnAlarmOnAResultAndClearItWithItsPlace() throws Exception {
        tracker.useRules(PARKING);
        report("garage/1", "{\"free\": 2}");
        pass(10);
        tracker.useRules(PARKING
                + "alarms:\n  full: {topic: '$hereabouts/aggregates/parking/#', raise: payload.free < 3, for: 20}");

        pass(40);

        assertThat(tracker.eventTopics()).containsExactly("full/raised");
        tracker.change(ChangeSet.delete(List.of(EntityId.of("district/west"))));
        pass(10);
        assertThat(tracker.eventTopics()).containsExactly("full/cleared");
    }

    @Test
    void shouldNotRunARuleThatPutsAMemberIntoTooManyPlaces() throws Exception {
        tracker.change(ChangeSet.upsert(IntStream.range(0, 600)
                .mapToObj(number -> site("district/" + number, WEST, Map.of()))
                .toList()));

        tracker.useRules(PARKING);

        assertThat(results()).isEmpty();
        assertThat(tracker.resolver.problems()).singleElement().asString().contains("more than 500 places");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            quoteCharacter = '"',
            value = {
                "'{id}' | district/west | expected '{id}' among the references",
                "{sum: payload.free} | {sum: payload.a, max: payload.a} | exactly one of",
                "{sum: payload.free} | {sum: payload.a, weight: payload.b} | applies only to a mean",
                "free: | members: | is a field of every result",
                "max-age: 600 | topic: '$hereabouts/aggregates/#' | begins with '$'",
                "max-age: 600 | collection: districts | only one of the two forms",
            })
    void shouldRefuseAnInvalidRule(String valid, String invalid, String expected) {
        assertThatThrownBy(() -> tracker.useRules(PARKING.replace(valid, invalid)))
                .hasMessageContaining(expected);
    }
}
