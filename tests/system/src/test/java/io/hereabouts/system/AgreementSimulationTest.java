package io.hereabouts.system;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.connectors.replay.RecordMapper;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.connectors.source.feed.SourceWithoutKafka;
import io.hereabouts.console.http.Request;
import io.hereabouts.console.ogc.OgcWithoutHttp;
import io.hereabouts.console.state.StateWithoutKafka;
import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.Measure;
import io.hereabouts.history.MessageSelection;
import io.hereabouts.history.RecorderWithoutKafka;
import io.hereabouts.history.SeriesKind;
import io.hereabouts.history.Steps;
import io.hereabouts.history.TimeRange;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.device.Derivation;
import io.hereabouts.rules.device.DeviceMessage;
import io.hereabouts.rules.device.FastClocks;
import io.hereabouts.rules.device.PublishRule;
import io.hereabouts.rules.device.ZoneErrors;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.system.Town.Arrival;
import io.hereabouts.system.Town.Message;
import io.hereabouts.tracker.TrackerDriver;
import io.hereabouts.tracker.aggregate.AggregatorDriver;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs the tracker, the aggregator, the console's state and the history on the messages of a {@link Town}, and sources
 * on its feeds, without Kafka and with a simulated clock. Compares their answers with the models after each round, and
 * the past states of the feeds at the end.
 */
class AgreementSimulationTest implements Agreement.Api {

    private static final int ROUNDS = 16;
    private static final int MAX_AGE = 5 * Town.ROUND;

    /** Unchanged items need refreshes to stay younger than this, also if a poll lacks them. */
    private static final int ITEM_AGE = 100;

    /** The seconds into a round of its first poll. They are chosen so that no item expires at the end of a round. */
    private static final int FIRST_POLL = 20;

    private static final String VAN_RULE = """
            topic: van
            each: payload
            to: town/van/2/main
            entity: van/2
            time: item.time
            location: {lon: item.lon, lat: item.lat}
            fields: item.values
            """;

    private final Map<FeedAgreement, SourceWithoutKafka> feeds = new LinkedHashMap<>();
    private final List<ConsumerRecord<byte[], byte[]>> events = new ArrayList<>();
    private final TownModel model = new TownModel(MAX_AGE);
    private final Agreement agreement = new Agreement(model, this, MAX_AGE);
    private List<Town.StateAlarm> stateAlarms = Town.STATE_ALARMS;
    private long nextPoll = Long.MAX_VALUE;
    private TrackerDriver tracker;
    private AggregatorDriver aggregator;
    private StateWithoutKafka console;
    private HistoryDatabase database;
    private RecorderWithoutKafka recorder;

    @BeforeEach
    void start(@TempDir Path directory) throws Exception {
        tracker = new TrackerDriver(directory.resolve("tracker"));
        for (var site : Town.world().entrySet()) {
            tracker.addSite(site.getKey(), site.getValue());
        }
        tracker.useRules(Town.rules(MAX_AGE, ITEM_AGE, stateAlarms));
        aggregator = new AggregatorDriver(tracker, directory.resolve("aggregator"));
        console = new StateWithoutKafka(tracker.world);
        database = openHistory(directory.resolve("history"));
        recorder = new RecorderWithoutKafka(database, rules());
    }

    HistoryDatabase openHistory(Path directory) {
        return HistoryDatabase.embedded(directory);
    }

    private RuleSet rules() throws Exception {
        return RuleSet.parse(Town.rules(MAX_AGE, ITEM_AGE, stateAlarms), DescriptorLimits.DEFAULT);
    }

    @AfterEach
    void stop() {
        database.close();
        aggregator.close();
        tracker.close();
    }

    @Test
    void shouldAgreeWithTheModelAfterEachRound() throws Exception {
        simulate(Long.getLong("hereabouts.agreement.seed", 1));
    }

    static LongStream seeds() {
        return LongStream.rangeClosed(2, Long.getLong("hereabouts.agreement.seeds", 3));
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    @Tag("extended")
    void shouldAgreeForFurtherSeeds(long seed) throws Exception {
        simulate(seed);
    }

    private void simulate(long seed) throws Exception {
        Town town = new Town(seed);
        Random faults = new Random(seed);
        long start = now().getEpochSecond();
        for (String kind : List.of(TownFeed.CARS, TownFeed.BIKES)) {
            TownFeed feed = new TownFeed(kind, seed);
            feeds.put(
                    new FeedAgreement(feed, agreement, this, feed.hasOwnTimes() ? MAX_AGE : ITEM_AGE),
                    new SourceWithoutKafka(feed.mapping(), rules()));
        }
        nextPoll = start + FIRST_POLL;
        for (int round = 1; round <= ROUNDS; round++) {
            long end = start + (long) round * Town.ROUND;
            if (round % 3 == 0) {
                String entity = town.forget();
                tracker.publish(entity, tracker.message(TrackerTopics.FORGET, ""));
                model.forget(entity);
            }
            for (Arrival arrival : town.round(end - Town.ROUND)) {
                passUntil(arrival.time());
                tracker.publish(arrival.message().entity(), publication(arrival.message()));
                model.add(arrival.message(), arrival.time());
                if (faults.nextInt(100) == 0) {
                    // The driver of the new task has none of the unread output.
                    passUntil(now().getEpochSecond() + 1);
                    tracker.failOver();
                }
            }
            if (round == ROUNDS / 2) {
                stateAlarms = Town.LATER_STATE_ALARMS;
                tracker.useRules(Town.rules(MAX_AGE, ITEM_AGE, stateAlarms));
            }
            catchUp(end - 2);
            try {
                agreement.check(start, now().getEpochSecond(), now().getEpochSecond(), stateAlarms);
                for (FeedAgreement feed : feeds.keySet()) {
                    feed.check(start, now().getEpochSecond(), nextPoll - TownFeed.INTERVAL, now().getEpochSecond());
                }
            } catch (AssertionError e) {
                throw new AssertionError("Seed " + seed + ", round " + round + ": " + e.getMessage(), e);
            }
        }
        for (FeedAgreement feed : feeds.keySet()) {
            feed.checkPast();
        }
    }

    @Test
    void shouldAgreeOnTheListsOfALoggerWhoseClockIsFast() throws Exception {
        FastClocks clocks = new FastClocks();
        Random random = new Random(1);
        long start = now().getEpochSecond();
        for (int round = 0; round < 4; round++) {
            List<Message> fixes = trip(start + (long) round * Town.ROUND, 8, random);
            String list =
                    fixes.stream().map(fix -> itemOf(fix, fix.time() + 120)).collect(Collectors.joining(",", "[", "]"));
            fixes.forEach(fix -> model.add(fix, fixes.getLast().time()));
            // The list is sent again, as after a lost PUBACK.
            for (int delay : List.of(0, 5)) {
                passUntil(fixes.getLast().time() + delay);
                PublishRule.Match rule = match(list);
                publish(clocks.correct(rule, rule.derive(), item -> false));
            }
            catchUp(start + (round + 1L) * Town.ROUND - 2);
            agreement.check(start, now().getEpochSecond(), now().getEpochSecond(), stateAlarms);
        }
    }

    @Test
    void shouldAgreeOnLocalTimesThatARuleReadsAsUtc() throws Exception {
        ZoneErrors errors = new ZoneErrors();
        long start = now().getEpochSecond();
        List<Message> fixes = trip(start, 16, new Random(1));
        for (Message fix : fixes) {
            passUntil(fix.time());
            LocalDateTime local = LocalDateTime.ofEpochSecond(fix.time(), 0, ZoneOffset.ofHours(-6));
            PublishRule.Match rule = match("[" + itemOf(fix, local) + "]");
            publish(errors.correct(rule, rule.derive(), item -> false, error -> {}));
            model.add(fix, fix.time());
        }
        catchUp(start + 2L * Town.ROUND - 2);

        agreement.check(start, now().getEpochSecond(), now().getEpochSecond(), stateAlarms);
    }

    @Test
    void shouldGiveReplayedFixesThatAreOlderThanTheirMessagesTheLiveTrack() throws Exception {
        RecordMapper replay = new RecordMapper(RowMapping.parseForRecords("""
                to: town/van/{payload.id}/main
                entity: van/{payload.id}
                time: payload.time
                location: {lon: payload.lon, lat: payload.lat, time: payload.fixed}
                fields: {temp: payload.temp}
                """), UserPropertyNames.DEFAULT);
        List<UserProperty> mark = List.of(ReplayedProperty.mark(UserPropertyNames.DEFAULT));
        long start = now().getEpochSecond();
        // The van is parked during three of its messages, which repeat one fix.
        List<Integer> fixed = List.of(0, 10, 10, 10, 60);
        for (int i = 0; i < fixed.size(); i++) {
            long time = start + 15L * i;
            long fix = start + fixed.get(i);
            double lon = 13.405 + fixed.get(i) / 1e5;
            passUntil(time);
            var message = new Message(
                    "van/1", "town/van/1/main", time, Optional.of(lon), Map.of("temp", Optional.of(i)), false, false);
            tracker.publish(
                    "van/1", publication(message).setLocation(new LonLat(lon, Town.LATITUDE, 0f, true, fix * 1_000)));
            // Van 1 has sent the rows live before, and van 2 has not.
            for (int id : List.of(1, 2)) {
                byte[] row = """
                        {"id": %d, "time": %d, "fixed": %d, "lon": %s, "lat": %s, "temp": %d}""".formatted(id, time, fix, lon, Town.LATITUDE, i).getBytes(UTF_8);
                replay.map(new ConsumerRecord<>("log", 0, i, null, row), row, mark)
                        .publications()
                        .forEach(each -> tracker.write(each.entity().value(), Framing.encode(each.publication())));
            }
        }
        catchUp(start + 70);

        for (String van : List.of("van/1", "van/2")) {
            assertThat(new HistoryQueries(database)
                            .track(EntityId.of(van), TimeRange.ALL, null, 100)
                            .items())
                    .as(van)
                    .map(point -> point.time().getEpochSecond() - start)
                    .containsExactly(0L, 10L, 60L);
            assertThat(series(List.of(van), "temp", "sample", start, start + 70).findValues("count").stream()
                            .mapToInt(JsonNode::asInt)
                            .sum())
                    .as(van)
                    .isEqualTo(fixed.size());
        }
    }

    @Test
    void shouldCountEqualItemsOfAListButNotItsDuplicate() throws Exception {
        long start = now().getEpochSecond();
        String item = itemOf(trip(start, 1, new Random(1)).getFirst(), start);
        for (int copy = 0; copy < 2; copy++) {
            publish(match("[" + item + "," + item + "]").derive());
        }
        catchUp(start + 10);

        assertThat(series(List.of("van/2"), "temp", "sample", start, start + 10).findValuesAsText("count"))
                .containsExactly("2");
    }

    @Test
    void shouldAgreeWithTheStateOnTheAlarmOfASlowSensor() throws Exception {
        tracker.useRules("alarms: {hot: {topic: 'town/#', raise: payload.temp > 5}}");
        long start = now().getEpochSecond();
        for (int minute = 0; minute < 7; minute++) {
            boolean isSlow = minute % 6 == 0;
            String topic = "town/garage/1/" + (isSlow ? "aux" : "main");
            tracker.publish("garage/1", tracker.message(topic, "{\"temp\": " + (isSlow ? 9 : 1) + "}"));
            catchUp(start + 60L * (minute + 1));

            assertThat(state(Map.of("filter", "topic.endsWith('/aux') && payload.temp > 5")))
                    .hasSize(1);
            assertThat(agreement.events("rule", "hot", "garage/1")).containsExactly("raised");
        }
    }

    @Test
    void shouldAgreeWithTheTripWithoutItsStrayFixes() throws Exception {
        tracker.detectStrayFixes();
        String rules = Town.rules(MAX_AGE, ITEM_AGE, stateAlarms).replaceAll(",\\s+max-speed: off", "");
        tracker.useRules(rules);
        RecorderWithoutKafka.useCollections(database, RuleSet.parse(rules, DescriptorLimits.DEFAULT));
        Random random = new Random(1);
        long start = now().getEpochSecond();
        List<Long> times = new ArrayList<>();
        for (int round = 0; round < 4; round++) {
            long begin = start + (long) round * Town.ROUND;
            for (Message fix : trip(begin, 4, random)) {
                // The next fix comes before the wait of the stray fix has ended.
                Message stray = moved(fix, 10, Optional.of(13.43));
                boolean isLast = fix.time() == begin + 45;
                // The last jump is a real one, and no fix follows it.
                Message counted = isLast ? stray : moved(fix, 10, Optional.empty());
                for (Message sent : List.of(fix, stray)) {
                    passUntil(sent.time());
                    tracker.publish(sent.entity(), publication(sent));
                }
                for (Message each : List.of(fix, counted)) {
                    model.add(each, each.time());
                    each.lon().ifPresent(lon -> times.add(each.time()));
                }
            }
            catchUp(begin + Town.ROUND - 2);

            agreement.check(start, now().getEpochSecond(), now().getEpochSecond(), stateAlarms);
            assertThat(new HistoryQueries(database)
                            .track(EntityId.of("van/2"), TimeRange.ALL, null, 100)
                            .items())
                    .map(point -> point.time().getEpochSecond())
                    .isEqualTo(times);
            // The stray fix of this second was at 13.43.
            String atStray = Instant.ofEpochSecond(begin + 10).toString();
            assertThat(state(Map.of("at", atStray, "prefix", "van/2"))
                            .findValue("coordinates")
                            .get(0)
                            .asDouble())
                    .isIn(13.405, 13.408);
        }
    }

    private static Message moved(Message fix, int seconds, Optional<Double> lon) {
        return new Message(fix.entity(), fix.topic(), fix.time() + seconds, lon, fix.fields(), false, false);
    }

    /** Returns fixes of {@code van/2} in and around the depot, 15 s apart. */
    private static List<Message> trip(long start, int fixes, Random random) {
        return LongStream.range(0, fixes)
                .mapToObj(i -> new Message(
                        "van/2",
                        "town/van/2/main",
                        start + 15 * i,
                        Optional.of(random.nextBoolean() ? 13.405 : 13.408),
                        Map.of("temp", Optional.<Object>of(random.nextInt(12))),
                        false,
                        false))
                .toList();
    }

    /** Returns the JSON that {@link #VAN_RULE} reads. */
    private static String itemOf(Message fix, Object time) {
        return "{\"time\": \"%s\", \"lon\": %s, \"lat\": %s, \"values\": %s}"
                .formatted(time, fix.lon().orElseThrow(), Town.LATITUDE, fix.payload());
    }

    private PublishRule.Match match(String payload) throws Exception {
        return Objects.requireNonNull(PublishRule.parse(VAN_RULE)
                .match(new DeviceMessage("van", UTF_8.encode(payload), "c", "", tracker.now())));
    }

    private void publish(Derivation derivation) {
        for (Derivation.Derived item : derivation.publications()) {
            ByteBuffer payload = item.payload().duplicate();
            ReportedLocation at = Objects.requireNonNull(item.metadata().location());
            tracker.publish(
                    "van/2",
                    tracker.message(item.topic().value(), UTF_8.decode(payload).toString())
                            .setLocation(at.toRecord(/* shown= */ true)));
        }
    }

    private void catchUp(long second) throws Exception {
        passUntil(second);
        console.update(tracker.states());
        recorder.catchUp(tracker.publications(), events);
    }

    private Instant now() {
        return Instant.ofEpochMilli(tracker.now());
    }

    private void passUntil(long second) throws Exception {
        while (now().getEpochSecond() < second) {
            runSources();
            aggregator
                    .pass(Duration.ofSeconds(Math.min(5, Math.min(second, nextPoll) - now().getEpochSecond())))
                    .forEach(result -> observe(result.value));
            for (Publication event : tracker.events()) {
                observe(event);
                events.add(recordOf(event));
            }
            tracker.readStateRecords();
        }
    }

    /** Polls the feeds if that is due, and publishes their changes and refreshes. */
    private void runSources() throws Exception {
        if (now().getEpochSecond() == nextPoll) {
            for (Map.Entry<FeedAgreement, SourceWithoutKafka> each : feeds.entrySet()) {
                TownFeed.Answer answer = each.getKey().feed.answer(nextPoll);
                each.getKey().remember(now().minusMillis(1));
                each.getKey().model.add(answer, nextPoll);
                each.getValue().poll(answer.bodies(), tracker.now());
            }
            nextPoll += TownFeed.INTERVAL;
        }
        for (SourceWithoutKafka source : feeds.values()) {
            source.publish(tracker.now())
                    .forEach(each -> tracker.write(each.entity().value(), Framing.encode(each.publication())));
        }
    }

    /** Returns the record of the Kafka topic {@code events} for an event that the tracker has just written. */
    private ConsumerRecord<byte[], byte[]> recordOf(Publication event) throws Exception {
        return new ConsumerRecord<>(
                "events",
                0,
                events.size(),
                tracker.now(),
                TimestampType.LOG_APPEND_TIME,
                0,
                0,
                TrackerDriver.payload(event).path("entity").asText().getBytes(UTF_8),
                Framing.encode(event),
                new RecordHeaders(),
                Optional.empty());
    }

    private void observe(Publication publication) {
        agreement.onPublication(
                publication.getTopic(),
                UTF_8.decode(publication.getPayload().duplicate()).toString(),
                ReplayedProperty.isIn(publication, UserPropertyNames.DEFAULT));
    }

    /** Returns the record that an edge writes for a message. */
    private Publication.Builder publication(Message message) {
        long time = message.time() * 1_000;
        Publication.Builder publication = TrackerDriver.dated(tracker.message(message.topic(), message.payload()), time)
                .setPublicationId(UUID.randomUUID().toString().replace("-", ""));
        message.lon().ifPresent(lon -> publication.setLocation(new LonLat(lon, Town.LATITUDE, 0f, true, time)));
        List<UserProperty> properties = new ArrayList<>(publication.getUserProperties());
        if (message.replayed()) {
            properties.add(ReplayedProperty.mark(UserPropertyNames.DEFAULT));
        }
        return publication.setUserProperties(properties);
    }

    @Override
    public JsonNode state(Map<String, String> parameters) throws Exception {
        String at = parameters.get("at");
        return asSent(
                at == null
                        ? console.search(parameters, now())
                        : console.search(parameters, new HistoryQueries(database), Instant.parse(at)));
    }

    @Override
    public JsonNode ogc() throws Exception {
        return asSent(OgcWithoutHttp.features(console.states()));
    }

    @Override
    public JsonNode series(List<String> entities, String field, String kind, long from, long to) throws Exception {
        TimeRange range = new TimeRange(Instant.ofEpochSecond(from), Instant.ofEpochSecond(to));
        Duration maxAge = kind.equals("level") ? Duration.ofSeconds(MAX_AGE) : null;
        return asSent(new HistoryQueries(database)
                .series(
                        new MessageSelection(
                                range, entities.stream().map(EntityId::of).toList(), null, null),
                        new Measure(field, SeriesKind.parse(kind), maxAge, null, null),
                        new Steps(Duration.ofSeconds(Agreement.STEP), ZoneOffset.UTC),
                        now())
                .steps());
    }

    private static JsonNode asSent(Object answer) throws Exception {
        return Request.JSON.readTree(Request.JSON.writeValueAsString(answer));
    }
}
