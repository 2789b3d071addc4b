package io.hereabouts.history;

import static io.hereabouts.history.Publications.event;
import static io.hereabouts.history.Publications.fix;
import static io.hereabouts.history.Publications.item;
import static io.hereabouts.history.Publications.replayed;
import static io.hereabouts.history.Publications.unlocated;
import static io.hereabouts.history.SeriesKind.COUNTER;
import static io.hereabouts.history.SeriesKind.LEVEL;
import static io.hereabouts.schemas.mqtt.FeedMark.CHANGE;
import static io.hereabouts.schemas.mqtt.FeedMark.REFRESH;
import static io.hereabouts.schemas.mqtt.TrackerTopics.AGGREGATES;
import static io.hereabouts.schemas.mqtt.TrackerTopics.ERASE;
import static io.hereabouts.schemas.mqtt.TrackerTopics.EVENTS;
import static io.hereabouts.schemas.mqtt.TrackerTopics.VISITS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;
import static org.assertj.core.api.Assertions.tuple;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.common.base.Splitter;
import com.google.common.collect.Maps;
import io.hereabouts.history.HistoryException.Reason;
import io.hereabouts.history.HistoryQueries.EventSelection;
import io.hereabouts.history.HistoryQueries.ListedEvent;
import io.hereabouts.history.HistoryQueries.Presence;
import io.hereabouts.history.HistoryQueries.Visit;
import io.hereabouts.history.HistoryQueries.VisitSelection;
import io.hereabouts.history.MessageSegment.Kind;
import io.hereabouts.history.Series.CounterStep;
import io.hereabouts.history.Series.LevelStep;
import io.hereabouts.history.Series.SampleStep;
import io.hereabouts.history.Series.Step;
import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.history.HistoryRule;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.StateAlarm;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.geometry.ReportedLocation;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TaskHeader;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.state.Measured;
import io.hereabouts.schemas.state.Values;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The behavior of the tables and queries in both databases. The tests choose the times at which records arrive. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class HistoryContract {

    static final Instant NOON = Instant.parse("2026-05-04T12:00:00Z");
    static final String VAN = "van/7";
    static final String GARAGE = "garage/1";
    static final HistoryRule FLEET = rule("fleet/#", 3);
    static final HistoryRule ALL_EVENTS = new HistoryRule("events", Recording.EVENTS, 3);
    static final HistoryRule POSITIONS = new HistoryRule("positions", Recording.POSITIONS, 30);
    static final Measure DISTANCE = measure("", SeriesKind.DISTANCE, null);
    private static final double KILOMETRES_PER_DEGREE = Math.toRadians(6_378.137);
    private static final Instant LONG_AGO = Instant.parse("2017-03-01T08:00:00Z");
    private static final Steps HOURS = new Steps(Duration.ofHours(1), ZoneOffset.UTC);
    private static final MessageSelection ALL_MESSAGES = new MessageSelection(TimeRange.ALL, null, null, null);

    private final List<String> deadLetters = new ArrayList<>();
    private Dialect dialect;
    private HistoryQueries queries;
    HistoryDatabase database;

    abstract Dialect newDialect(Path directory);

    /** Returns a query for the bytes that the database's tables and indexes take on disk. */
    abstract Select bytesOnDisk();

    @BeforeAll
    void open(@TempDir Path directory) {
        dialect = newDialect(directory);
        database = new HistoryDatabase(dialect, Duration.ofMinutes(1));
        queries = new HistoryQueries(database);
    }

    @BeforeEach
    void clear() throws Exception {
        deadLetters.clear();
        Recorder.deleteExpired(database, TimeRange.ALL.to());
        database.write(sql -> {
            for (String table : List.of(
                    "recordings",
                    "checkpoints",
                    "gaps",
                    "max_speeds",
                    "erasures",
                    "removals",
                    "visits",
                    "moving_geofences",
                    "event_sizes")) {
                sql.update("DELETE FROM " + table);
            }
        });
    }

    @AfterAll
    void close() {
        database.close();
    }

    @Test
    void shouldAnswerWhileASegmentExpires() throws Exception {
        Partition log = new Partition();
        log.add(day(0), VAN, fix("fleet/7", day(0), 1, "{}"));
        log.add(day(9), VAN, fix("fleet/7", day(9), 2, "{}"));
        log.recordWith(FLEET);

        List<Instant> times = database.read(sql -> {
            List<MessageSegment> segments = MessageSegment.during(sql, TimeRange.ALL);
            assertThatNoException().isThrownBy(() -> Recorder.deleteExpired(database, day(9)));
            List<Instant> found = new ArrayList<>();
            for (MessageSegment segment : segments) {
                found.addAll(sql.list(new Select("time", segment.table()), row -> sql.time(row, 1)));
            }
            return found;
        });

        assertThat(times).contains(day(9));
        assertThat(queries.track(EntityId.of(VAN), TimeRange.ALL, null, 9).items())
                .hasSize(1);
        assertThatThrownBy(() -> database.read(sql -> sql.list(new Select("1", "missing"), row -> 1)))
                .isInstanceOf(HistoryException.class);
    }

    @ParameterizedTest
    @CsvSource({"10, 5", "10, 250", "2100, 10"})
    void shouldCountWhatMessagesTakeOnDisk(int payloadBytes, int idBytes) throws Exception {
        Random random = new Random(1);
        Partition log = new Partition();
        for (int i = 0; i < 2_000_000 / (1_000 + payloadBytes); i++) {
            String payload = incompressibleText(random, payloadBytes);
            String id = "v".repeat(idBytes) + i % 100;
            log.add(NOON, id, fix("fleet/" + id, NOON.minusSeconds(100_000 - i), 1, payload));
        }
        long before = number(bytesOnDisk());

        log.recordWith(FLEET);

        assertThat(number(new Select("sum(bytes)", "segments")))
                .isCloseTo(number(bytesOnDisk()) - before, withinPercentage(10));
    }

    private static String incompressibleText(Random random, int length) {
        return random.ints(length, 'a', 'z' + 1)
                .mapToObj(Character::toString)
                .collect(Collectors.joining("", "\"", "\""));
    }

    private long number(Select query) throws HistoryException {
        return database.read(sql -> sql.number(query));
    }

    @Test
    void shouldDeleteOnlyTheOldestMessagesOfAFloodAtTheSizeLimit() throws Exception {
        Partition log = new Partition().add(day(-1), "boat", fix("boats/1", day(-1), 1, "1"));
        String payload = incompressibleText(new Random(1), 60_000);
        for (int second = 0; second < 30; second++) {
            Instant time = NOON.plusSeconds(second);
            log.add(time, VAN, fix("fleet/7", time, 1, payload)).recordWith(FLEET, rule("boats/#", 3));
            Recorder.trim(database, 1_000_000);
        }

        List<TrackPoint> kept = track(VAN, TimeRange.ALL, 100);
        // Each message fills a segment, whose overhead depends on the database.
        assertThat(kept).hasSizeBetween(5, 16);
        Instant oldest = NOON.plusSeconds(30 - kept.size());
        assertThat(kept.get(0).time()).isEqualTo(oldest);
        assertThat(payloads("boat")).containsExactly("1");
        assertThat(queries.messageCoverage(null, List.of("fleet/7"), new TimeRange(NOON, day(1)), day(1))
                        .notRecorded())
                .containsExactly(new TimeRange(NOON, oldest.minusMillis(999)));
    }

    @Test
    void shouldDeleteTheOldestEventsAndVisitsAtTheSizeLimit() throws Exception {
        Partition log = new Partition();
        for (int n = 0; n < 3; n++) {
            log.add(
                    day(n),
                    VAN,
                    Publications.event(TrackerTopics.EVENTS, "exit", "site/" + n, day(n).minusSeconds(9), day(n), ""));
        }
        log.recordWith(ALL_EVENTS);

        assertThat(Recorder.trim(database, 2_000)).isTrue();

        assertThat(events(null)).containsExactlyInAnyOrder("exit site/1", "exit site/2");
        assertThat(visits(TimeRange.ALL)).hasSize(2);
        assertThat(queries.eventCoverage(new TimeRange(NOON, day(2)), day(2)).notRecorded())
                .containsExactly(new TimeRange(NOON, NOON.plusSeconds(3_600)));
    }

    @Test
    void shouldDeleteTheOldestRemovalsAtTheSizeLimit() throws Exception {
        Partition log = new Partition();
        for (int n = 0; n < 300; n++) {
            log.add(day(n / 100), "bike/" + n, fix(TrackerTopics.FORGET, NOON, 0, ""));
        }
        log.recordWith(FLEET);

        assertThat(Recorder.trim(database, 20_000)).isTrue();

        List<Instant> kept = database.read(sql -> sql.list(new Select("arrived", "removals"), row -> sql.time(row, 1)));
        assertThat(kept).hasSize(100).containsOnly(day(2));
    }

    @Test
    void shouldNotReviveARemovedEntityAtTheSizeLimit() throws Exception {
        Partition log = new Partition().add(NOON, "bike/0", fix("fleet/0", NOON, 1, "1"));
        for (int n = 0; n < 1_500; n++) {
            log.add(minute(1), "bike/" + n, fix(TrackerTopics.FORGET, NOON, 0, ""));
        }
        log.recordWith(FLEET);

        assertThat(Recorder.trim(database, 100_000)).isTrue();

        assertThat(stateAt(NOON.plusSeconds(1))).containsOnlyKeys("bike/0");
        assertThat(stateAt(minute(2))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void shouldDeleteARemovalEarlyOnlyIfNoMessageCountsFromBeforeIt(boolean isItem) throws Exception {
        // The item of a feed counts from its arrival, and the message of a device from its own time.
        new Partition()
                .add(minute(1), VAN, fix(TrackerTopics.FORGET, NOON, 0, ""))
                .add(minute(3), VAN, isItem ? item(CHANGE, NOON, "1") : Publications.dated("fleet/7", NOON, 1, "1"))
                .recordWith(FLEET);

        boolean hasDeleted = database.writeAndGet(sql -> Removals.deleteEarly(sql, minute(60)));

        assertThat(stateAt(minute(2))).isEmpty();
        assertThat(hasDeleted).isEqualTo(isItem);
    }

    @Test
    @Tag("extended")
    void shouldRefuseALevelOfMoreEntitiesThanFitIntoMemory() throws Exception {
        MessageSegment.Key segment = MessageSegment.Key.of(List.of(FLEET), NOON, Kind.LIVE);
        List<Change.Message> messages = IntStream.rangeClosed(0, SnapshotSearch.MAX_ENTITIES)
                .mapToObj(n -> new Change.Message(
                        segment, "e" + n, NOON, 0, 0, n, NOON, null, "fleet/7", "1", null, false, 0, null))
                .toList();
        database.write(sql -> MessageTables.insert(sql, messages));
        MessageSelection all = new MessageSelection(new TimeRange(NOON, minute(1)), null, null, null);

        assertThatThrownBy(() -> queries.series(all, measure(".", SeriesKind.LEVEL, null), HOURS, day(1)))
                .hasMessageContaining("at most 250000 entities");
    }

    @Test
    void shouldFindTheLastTimeOfAnEntityWhoseMessagesArriveLate() throws Exception {
        Partition log = new Partition();
        log.add(day(0), VAN, fix("fleet/7", day(0), 1, "{}"));
        log.add(day(1), VAN, fix("fleet/7", LONG_AGO, 2, "{}"));
        log.add(day(1), "van/8", fix("fleet/8", day(1), 3, "{}"));
        log.recordWith(FLEET);

        assertThat(queries.lastTime(EntityId.of(VAN))).contains(day(0));
        assertThat(queries.lastTime(EntityId.of("van/9"))).isEmpty();
    }

    @Test
    void shouldAnswerLikeBruteForceForLateAndDuplicateMessagesOfSeveralDays() throws Exception {
        record Sent(String entity, Instant time, double lon, int speed, Publication publication) {}
        Random random = new Random(17);
        List<Sent> sent = new ArrayList<>();
        Partition log = new Partition();
        for (int i = 0; i < 900; i++) {
            Instant time = NOON.minusSeconds(60L * random.nextInt(300));
            // Within 111 m, no fix is a stray fix.
            double lon = random.nextDouble() / 1_000;
            Publication publication = fix(i % 2 == 0 ? "fleet/a" : "fleet/b", time, lon, "{\"speed\": " + i + "}");
            sent.add(new Sent("van/" + i % 5, time, lon, i, i % 3 == 0 ? replayed(publication, "") : publication));
            Sent next = sent.get(i);
            if (i % 7 == 6) {
                // The duplicate replaces the original, so it also takes its place among messages with the same time.
                sent.add(sent.remove(random.nextInt(i)));
                log.add(day(i / 250), next.entity, next.publication);
                next = sent.get(i);
            }
            log.add(day(i / 250), next.entity, next.publication);
            if (i % 300 == 299) {
                log.recordWith(FLEET, rule("fleet/a", 9));
            }
        }
        TimeRange range = new TimeRange(NOON.minusSeconds(4 * 3_600), NOON.minusSeconds(3_600));
        sent.removeIf(each -> each.time.isBefore(range.from()) || !each.time.isBefore(range.to()));
        sent.sort(Comparator.comparing(Sent::time));

        assertThat(track("van/1", range, 13))
                .extracting(point -> point.location().lon())
                .isEqualTo(sent.stream()
                        .filter(each -> each.entity.equals("van/1"))
                        .map(Sent::lon)
                        .toList());

        Circle circle = new Circle(new Location(0.0005, 0.00025), 40);
        sent.removeIf(each -> !circle.covers(new Location(each.lon, 0)));
        HistoryPage<Presence> inside = queries.entities(circle, range, "van/0", 3);
        assertThat(inside.hasMore()).isTrue();
        assertThat(inside.items())
                .isEqualTo(Stream.of("van/1", "van/2", "van/3")
                        .map(id -> {
                            List<Sent> own = sent.stream()
                                    .filter(each -> each.entity.equals(id))
                                    .toList();
                            return new Presence(id, own.get(0).time, own.getLast().time, own.size());
                        })
                        .toList());

        List<EntityId> members = IntStream.range(-2_000, 3)
                .mapToObj(i -> EntityId.of("van/" + i))
                .toList();
        List<Step> hours = new ArrayList<>();
        sent.stream()
                .filter(each -> each.speed % 5 < 3 && each.speed % 2 == 0)
                .collect(Collectors.groupingBy(
                        each -> each.time.truncatedTo(ChronoUnit.HOURS),
                        TreeMap::new,
                        Collectors.summarizingInt(Sent::speed)))
                .forEach((hour, all) -> hours.add(new SampleStep(
                        hour,
                        all.getCount(),
                        all.getAverage(),
                        all.getMin(),
                        all.getMax(),
                        all.getSum(),
                        all.getCount())));
        assertThat(queries.series(
                                new MessageSelection(range, members, circle, TopicFilter.parse("+/a")),
                                Measure.of("speed"),
                                HOURS,
                                NOON)
                        .steps())
                .hasSize(3)
                .isEqualTo(hours);
    }

    @Test
    void shouldSummarizeOnlyTheMessagesThatPassTheFilter() throws Exception {
        recordAtNoon("{'speed': 83}", "{'speed': -1}", "{'speed': 17, 'ok': true, 'note': '\\u0000'}");

        assertThat(speeds("payload.speed >= 0", null).steps())
                .containsExactly(new SampleStep(NOON, 2, 50, 17, 83, 100, 2));
        assertThat(speeds("payload.ok", null).steps()).extracting("sum").containsExactly(17.0);
        assertThat(speeds("topic == 'fleet/1' && entity == 'van/7'", null).steps())
                .extracting("sum")
                .containsExactly(-1.0);
    }

    @Test
    void shouldWeightTheMeanAndOmitMessagesWithoutAPositiveWeight() throws Exception {
        recordAtNoon(
                "{'speed': 80, 'vehicles': 1}",
                "{'speed': 10, 'vehicles': 13}",
                "{'speed': -1, 'vehicles': 0}",
                "{'speed': 200, 'vehicles': -1}",
                "{'speed': 300}",
                "{'vehicles': 5}");

        assertThat(speeds(null, "vehicles").steps()).containsExactly(new SampleStep(NOON, 2, 15, 10, 80, 90, 14));
    }

    @Test
    void shouldKeepTheMeanAmongTheValuesWhateverTheirMagnitude() throws Exception {
        recordAtNoon(
                "{'speed': 9e99, 'huge': 9e99}",
                "{'speed': -9e99, 'huge': 9e99}",
                "{'speed': 1e199, 'huge': 1e199}",
                "{'speed': 0.1, 'tiny': 5e-324, 'three': 3}");

        assertThat(speeds(null, "huge").steps()).extracting("mean").containsExactly(0.0);
        assertThat(speeds(null, "tiny").steps()).extracting("mean").containsExactly(0.1);
        assertThat(speeds(null, "three").steps()).extracting("mean").containsExactly(0.1);
    }

    @Test
    void shouldSayWhetherTheFilterOrTheWeightHasOmittedAllValues() throws Exception {
        recordAtNoon("{'speed': -1, 'vehicles': 0}");

        assertThat(speeds("payload.speed >= 0", "vehicles").warning())
                .contains("filter: no message with a number in 'speed' passes; for example, payload.speed is -1");
        assertThat(speeds("payload.speed < 0", "vehicles"))
                .isEqualTo(new Series(
                        SeriesKind.SAMPLE,
                        List.of(),
                        Optional.of("weight: no selected message has a positive number in 'vehicles'")));
        assertThat(queries.series(
                                ALL_MESSAGES,
                                new Measure("sped", null, null, ContentFilter.compile("false"), "vehicles"),
                                HOURS,
                                NOON)
                        .warning())
                .isEmpty();
    }

    @Test
    void shouldCountABooleanAsZeroOrOne() throws Exception {
        recordAtNoon("{'open': true}", "{'open': false}", "{'open': true}", "{'open': true}");

        assertThat(queries.series(ALL_MESSAGES, Measure.of("open"), HOURS, NOON).steps())
                .containsExactly(new SampleStep(NOON, 4, 0.75, 0, 1, 3, 4));
    }

    @Test
    void shouldSummarizeALocalDayOf25HoursInOneStep() throws Exception {
        Instant midnight = Instant.parse("2024-10-26T22:00:00Z");
        Partition log = new Partition();
        for (int hour = -1; hour <= 25; hour++) {
            log.add(NOON, VAN, fix("fleet/7", midnight.plus(Duration.ofHours(hour)), 1, "1"));
        }
        log.recordWith(FLEET);

        Steps days = new Steps(Duration.ofDays(1), ZoneId.of("Europe/Berlin"));
        assertThat(queries.series(ALL_MESSAGES, Measure.of("."), days, NOON).steps())
                .extracting("time", "count")
                .containsExactly(
                        tuple(midnight.minus(Duration.ofHours(24)), 1L),
                        tuple(midnight, 25L),
                        tuple(midnight.plus(Duration.ofHours(25)), 1L));
    }

    @Test
    void shouldStopACostlyFilterAtTheDeadline() throws Exception {
        String payload = "{'speed': 1, 'text': '" + "a".repeat(60_000) + "'}";
        recordAtNoon(Collections.nCopies(200, payload).toArray(String[]::new));
        Measure costly =
                new Measure("speed", null, null, ContentFilter.compile("payload.text.matches('[ab]{200}[cd]')"), null);

        try (HistoryDatabase impatient = new HistoryDatabase(dialect, Duration.ofSeconds(1))) {
            assertThatThrownBy(() -> new HistoryQueries(impatient).series(ALL_MESSAGES, costly, HOURS, NOON))
                    .isInstanceOfSatisfying(
                            HistoryException.class, e -> assertThat(e.reason()).isEqualTo(Reason.TIMED_OUT));
        }
    }

    @Test
    void shouldCountQuotedNumbersAndTheValuesBesideAFailedSensor() throws Exception {
        recordAtNoon("{'speed': '400'}", "{'speed': 10, 'vehicles': '2', 'hum': nan}", "{'speed': 'fast'}");

        assertThat(speeds(null, null).steps()).extracting("sum").containsExactly(410.0);
        assertThat(speeds(null, null).warning()).isEmpty();
        assertThat(speeds(null, "vehicles").steps()).extracting("weight").containsExactly(2.0);
    }

    @Test
    void shouldReturnAPayloadWithAFailedSensorAsItWasPublished() throws Exception {
        new Partition().add(NOON, VAN, fix("fleet/7", NOON, 1, "[nan]")).recordWith(FLEET);

        assertThat(track(VAN, TimeRange.ALL, 10))
                .extracting(TrackPoint::json, TrackPoint::rawPayload)
                .containsExactly(tuple(null, UTF_8.encode("[nan]")));
    }

    @Test
    void shouldAverageALevelOverTime() throws Exception {
        Partition log = new Partition();
        report(log, "fleet/bay", -600, "{'occupied': true}");
        report(log, "fleet/bay", 10, "{'occupied': false}");
        report(log, "fleet/bay", 13, "{'occupied': true}");
        report(log, "fleet/bay", 20, "{'battery': 80}");
        log.recordWith(FLEET);

        assertThat(series(0, 120, measure("occupied", LEVEL, null), HOURS).steps())
                .containsExactly(new LevelStep(NOON, 0.95, 0, 1, 3_600), new LevelStep(minute(60), 1, 1, 1, 3_600));
        assertThat(series(0, 120, measure("occupied", LEVEL, Duration.ofMinutes(17)), HOURS)
                        .steps())
                .containsExactly(new LevelStep(NOON, 0.85, 0, 1, 1_200));
    }

    @Test
    void shouldEndALevelAtANullOnAnotherTopicNameButNotAtAPlainPayload() throws Exception {
        Partition log = new Partition();
        report(log, "fleet/a", 0, "{'free': 4}");
        report(log, "fleet/b", 10, "7");
        report(log, "fleet/b", 20, "{'free': null}");
        log.recordWith(FLEET);

        assertThat(series(0, 60, measure("free", LEVEL, null), HOURS).steps())
                .containsExactly(new LevelStep(NOON, 4, 4, 4, 1_200));
    }

    @Test
    void shouldEndALevelInAnAreaAtANullWithoutALocation() throws Exception {
        Partition log = new Partition();
        report(log, "fleet/7", 0, "{'knots': 18.5}");
        log.add(minute(10), VAN, unlocated("fleet/7", minute(10), "{\"knots\": 3}"));
        log.add(minute(20), VAN, unlocated("fleet/7", minute(20), "{\"knots\": null}"));
        log.recordWith(FLEET);

        var inArea =
                new MessageSelection(new TimeRange(NOON, minute(60)), null, new Circle(new Location(1, 0), 500), null);
        assertThat(queries.series(inArea, measure("knots", LEVEL, null), HOURS, day(99))
                        .steps())
                .containsExactly(new LevelStep(NOON, 18.5, 18.5, 18.5, 1_200));
    }

    @Test
    void shouldSpreadTheIncreaseOfACounter() throws Exception {
        Partition log = new Partition();
        for (int i = -4; i < 8; i++) {
            report(log, "fleet/meter", 60 + 360 * i, "{'kwh': " + (500 + 10 * i) + "}");
        }
        log.recordWith(FLEET);

        Steps days = new Steps(Duration.ofDays(1), ZoneOffset.UTC);
        assertThat(series(-720, 2_160, measure("kwh", COUNTER, null), days).steps())
                .containsExactly(new CounterStep(minute(-720), 40), new CounterStep(minute(720), 40));
    }

    @ParameterizedTest
    @CsvSource({
        "13423.5 13423.7 13423.6 13424.5, 1",
        "13423.5 13423.7 0 13424.5, 1",
        "100 160 30 40, 100",
        "100 160 30, 90",
        "100 90 90 101, 1",
        "100 89 89 101, 101",
        "100 110 101 102 103 104 105 106 107 108 109 111, 11",
        "100 0 101 5 102 0 103, 3",
        "-10 -9.5 -9.4, 0.6"
    })
    void shouldGiveACounterTheSameIncreaseWhereverTheRangeIsCut(String readings, double increase) throws Exception {
        Partition log = new Partition();
        int end = 0;
        for (String reading : Splitter.on(' ').split(readings)) {
            report(log, "fleet/meter", end, "{'kwh': " + reading + "}");
            end += 2;
        }
        log.recordWith(FLEET);

        for (int cut = 0; cut < end; cut++) {
            assertThat(increase(-1, cut) + increase(cut, end))
                    .as("cut at minute %d", cut)
                    .isCloseTo(increase, within(1e-9));
        }
    }

    private double increase(int fromMinute, int toMinute) throws HistoryException {
        Steps steps = new Steps(Duration.ofMinutes(3), ZoneOffset.UTC);
        return series(fromMinute, toMinute, measure("kwh", COUNTER, null), steps).steps().stream()
                .mapToDouble(step -> ((CounterStep) step).increase())
                .sum();
    }

    @Test
    void shouldGiveATrackTheSameDistanceWhateverTheStepsAndWhereverTheRangeIsCut() throws Exception {
        Partition log = new Partition();
        for (int i = 0; i <= 10; i++) {
            drive(log, VAN, 7 * i, i == 5 ? 900 : i, "{}");
        }
        log.add(minute(80), VAN, fix("fleet/7", minute(1), 0, "{}"));
        log.add(minute(80), VAN, Publications.unlocated("fleet/7", minute(2), "{}"));
        log.recordWith(FLEET);

        for (int seconds : List.of(1, 97, 3_600, 86_400)) {
            Steps steps = new Steps(Duration.ofSeconds(seconds), ZoneOffset.UTC);
            assertThat(kilometres(series(0, 70, DISTANCE, steps))).isCloseTo(10, within(1e-6));
        }
        for (int cut = 0; cut <= 70; cut += 5) {
            assertThat(kilometres(series(0, cut, DISTANCE, HOURS))).isCloseTo(cut / 7.0, within(1e-6));
            assertThat(kilometres(series(cut, 70, DISTANCE, HOURS))).isCloseTo(10 - cut / 7.0, within(1e-6));
        }
    }

    @Test
    void shouldAddTheDistancesOfTheSelectedFixesOfAFleet() throws Exception {
        Partition log = new Partition();
        for (int i = 0; i <= 10; i++) {
            for (int van = 0; van < 7; van++) {
                drive(log, "van/" + van, i, i, "{\"loaded\": " + (i < 2 || i == 8) + "}");
            }
        }
        log.recordWith(FLEET);
        TimeRange hour = new TimeRange(NOON, minute(60));
        MessageSelection all = new MessageSelection(hour, null, null, null);
        MessageSelection start = new MessageSelection(hour, null, new Circle(new Location(1, 0), 3_500), null);
        MessageSelection other = new MessageSelection(hour, null, null, TopicFilter.parse("fleet/other"));
        Measure loaded = new Measure("", SeriesKind.DISTANCE, null, ContentFilter.compile("payload.loaded"), null);

        assertThat(kilometres(queries.series(all, DISTANCE, HOURS, day(1)))).isCloseTo(70, within(1e-6));
        assertThat(kilometres(queries.series(start, DISTANCE, HOURS, day(1)))).isCloseTo(28, within(1e-6));
        assertThat(kilometres(queries.series(all, loaded, HOURS, day(1)))).isCloseTo(21, within(1e-6));
        assertThat(queries.series(other, DISTANCE, HOURS, day(1)).steps()).isEmpty();
    }

    @Test
    void shouldCountAReplayedDistanceOnlyInAGapOfTheLiveTrack() throws Exception {
        Partition log = new Partition();
        for (int minute : List.of(0, 10, 20, 200, 210)) {
            drive(log, VAN, minute, minute / 10.0, "{}");
        }
        for (int minute : List.of(5, 6, 7, 100, 101, 102)) {
            Publication fix = fix("fleet/7", minute(minute), 50 + minute / KILOMETRES_PER_DEGREE, "{}");
            log.add(minute(300), VAN, Publications.replayed(fix, ""));
        }
        log.recordWith(FLEET);

        assertThat(kilometres(series(0, 240, DISTANCE, HOURS))).isCloseTo(2 + 2 + 1, within(1e-6));
    }

    private static void drive(Partition log, String entity, int minute, double kilometre, String payload) {
        log.add(minute(minute), entity, fix("fleet/7", minute(minute), 1 + kilometre / KILOMETRES_PER_DEGREE, payload));
    }

    static double kilometres(Series series) {
        return series.steps().stream()
                .mapToDouble(step -> ((Series.DistanceStep) step).distance() / 1_000)
                .sum();
    }

    @Test
    void shouldFindTheFieldsThatNoMessageHas() throws Exception {
        recordAtNoon("{'speed': 1, 'fuel': null}", "no JSON", "{'air': {'pm10': 7}, 'label': 'a\\u0000'}");
        var all = new MessageSelection(TimeRange.ALL, null, null, null);
        List<String> fields = List.of("speed", "fuel", "air", "air.pm10", "label", "sped");

        assertThat(queries.missingFields(all, new FieldSearch(fields, /* needsNumber= */ false)))
                .containsExactly("fuel", "sped");
        assertThat(queries.missingFields(all, new FieldSearch(fields, /* needsNumber= */ true)))
                .containsExactly("fuel", "air", "label", "sped");
    }

    @Test
    void shouldWarnOfTwoCountersInOneField() throws Exception {
        Partition log = new Partition();
        report(log, "fleet/meter/0", 1, "{'kwh': 5000}");
        report(log, "fleet/meter/1", 2, "{'kwh': 20}");
        log.recordWith(FLEET);

        assertThat(series(0, 60, measure("kwh", COUNTER, null), new Steps(Duration.ofDays(1), ZoneOffset.UTC))
                        .warning())
                .hasValueSatisfying(text -> assertThat(text).contains("several counters"));
        assertThat(series(3, 60, measure("kwh", COUNTER, null), HOURS).warning().orElse(""))
                .doesNotContain("several counters");
    }

    @Test
    void shouldTakeTheResultsOfAnAggregateForALevelThatNoOtherAggregateOrReplayChanges() throws Exception {
        String parking = AGGREGATES + "parking/van/7";
        Partition log = new Partition();
        report(log, parking, -90, "{'free': 400}");
        report(log, AGGREGATES + "buses/van/7", -5, "{'reporting': 3}");
        log.add(day(1), VAN, replayed(fix(parking, minute(10), 1, "{\"free\": 7}"), ""));
        report(log, parking, 30, "{'reporting': 0}");
        report(log, parking, 60, "{'free': 10}");
        report(log, parking, 75, "");
        log.recordWith(FLEET, rule(AGGREGATES + "#", 3));

        assertThat(series(0, 180, Measure.of("free"), HOURS).steps())
                .containsExactly(new LevelStep(NOON, 400, 400, 400, 1_800), new LevelStep(minute(60), 10, 10, 10, 900));
        assertThat(series(-60, -30, Measure.of("free"), HOURS).kind()).isEqualTo(LEVEL);
    }

    @Test
    void shouldBeginALevelWithItsLastValueBeforeTheRange() throws Exception {
        Partition log = new Partition();
        for (int day = 1; day < 90; day++) {
            report(log, "fleet/7", -1_440 * day, "{'near': '1'}");
        }
        report(log, "fleet/7", -30, "{'near': 8}");
        log.recordWith(FLEET);

        assertThat(series(0, 60, measure("near", LEVEL, Duration.ofDays(90)), HOURS))
                .isEqualTo(new Series(LEVEL, List.of(new LevelStep(NOON, 8, 8, 8, 3_600)), Optional.empty()));
    }

    @Test
    void shouldShareTheBoundOnEarlierReadingsAmongTheEntitiesOfASeries() throws Exception {
        Partition log = new Partition();
        log.add(day(-1), VAN, fix("fleet/meter", day(-300), 1, "{\"kwh\": 1050}"));
        for (int minute = -10; minute <= 0; minute++) {
            report(log, "fleet/meter", minute, "{'kwh': 1000}");
        }
        report(log, "fleet/meter", 60, "{'kwh': 1001}");
        log.recordWith(FLEET);
        List<EntityId> many = new ArrayList<>(List.of(EntityId.of(VAN)));
        IntStream.range(0, 8_000).forEach(i -> many.add(EntityId.of("meter/" + i)));
        Measure kwh = measure("kwh", COUNTER, null);

        assertThat(series(0, 60, kwh, HOURS).steps()).containsExactly(new CounterStep(NOON, 0));
        var all = new MessageSelection(new TimeRange(NOON, minute(60)), many, null, null);
        assertThat(queries.series(all, kwh, HOURS, day(99)).steps()).containsExactly(new CounterStep(NOON, 1));
    }

    @Test
    void shouldComputeLevelsAndCountersLikeBruteForce() throws Exception {
        Random random = new Random(101);
        SeriesOracle oracle = new SeriesOracle(NOON);
        Partition log = new Partition();
        for (int i = 0; i < 500; i++) {
            SeriesOracle.Sent sent = oracle.send(random);
            Publication publication = fix(sent.topic(), minute(sent.minute()), sent.lon(), sent.payload());
            log.add(day(3 + i / 200), sent.entity(), sent.replayed() ? replayed(publication, "") : publication);
        }
        log.recordWith(FLEET, rule("fleet/a", 9), rule(AGGREGATES + "#", 3));

        int compared = 0;
        for (int i = 0; i < 80; i++) {
            compared += assertSameSeries(oracle, oracle.ask(random)).size();
        }
        assertThat(compared).isGreaterThan(300);
    }

    @Test
    void shouldGiveEachHourOfACounterTheSameIncreaseAloneAsWithinALongerRange() throws Exception {
        SeriesOracle oracle = new SeriesOracle(NOON);
        Partition log = new Partition();
        for (SeriesOracle.Sent sent : oracle.sendMeter(new Random(7))) {
            Instant time = minute(sent.minute());
            log.add(time, sent.entity(), fix(sent.topic(), time, sent.lon(), sent.payload()));
        }
        log.recordWith(FLEET);

        List<Step> hours = assertSameSeries(oracle, oracle.askMeter(0, 30));
        for (int hour = 0; hour < 30; hour++) {
            assertThat(answer(oracle.askMeter(hour, hour + 1))).containsExactly(hours.get(hour));
        }
    }

    private List<Step> answer(SeriesOracle.Question question) throws HistoryException {
        return queries.limitedTo(question.scope())
                .series(question.messages(), question.measure(), question.steps(), question.now())
                .steps();
    }

    /** Asserts that the history answers a question as the oracle does, and returns the history's answer. */
    private List<Step> assertSameSeries(SeriesOracle oracle, SeriesOracle.Question question) throws HistoryException {
        List<Step> steps = answer(question);
        assertThat(steps)
                .as("%s", question)
                .usingRecursiveComparison()
                .withEqualsForType((a, b) -> Math.abs(a - b) < 1e-9, Double.class)
                .isEqualTo(oracle.answer(question));
        return steps;
    }

    /** Adds a live message of the van, whose JSON is written with single quotes. */
    private static void report(Partition log, String topic, int minute, String payload) {
        log.add(
                Collections.max(List.of(NOON, minute(minute))),
                VAN,
                fix(topic, minute(minute), 1, payload.replace('\'', '"')));
    }

    private Series series(int fromMinute, int toMinute, Measure measure, Steps steps) throws HistoryException {
        TimeRange range = new TimeRange(minute(fromMinute), minute(toMinute));
        return queries.series(
                new MessageSelection(range, List.of(EntityId.of(VAN)), null, null), measure, steps, day(99));
    }

    private static Measure measure(String field, SeriesKind kind, @Nullable Duration maxAge) {
        return new Measure(field, kind, maxAge, null, null);
    }

    /** Records JSON payloads, written with single quotes, on the topic names fleet/0, fleet/1 and so on. */
    private void recordAtNoon(String... payloads) throws Exception {
        Partition log = new Partition();
        for (int i = 0; i < payloads.length; i++) {
            log.add(NOON, VAN, fix("fleet/" + i, NOON, 1, payloads[i].replace('\'', '"')));
        }
        log.recordWith(FLEET);
    }

    private Series speeds(@Nullable String filter, @Nullable String weight) throws HistoryException {
        Measure measure =
                new Measure("speed", null, null, filter == null ? null : ContentFilter.compile(filter), weight);
        return queries.series(ALL_MESSAGES, measure, HOURS, NOON);
    }

    @Test
    void shouldStoreAReplayOverMqttOnceButKeepEqualLiveMessages() throws Exception {
        Partition log = new Partition();
        for (int day = 0; day < 2; day++) {
            log.add(day(day), VAN, replayed(Publications.dated("fleet/7", LONG_AGO, 1, "1"), "edge"));
            log.add(day(day), VAN, fix("fleet/7", NOON, 1, "2")).recordWith(FLEET);
        }
        assertThat(payloads(VAN)).containsExactly("1", "2", "2");
    }

    @Test
    void shouldStoreAReadingOnceHoweverOftenAndLateItIsRepeated() throws Exception {
        Instant later = NOON.plusSeconds(10);
        new Partition()
                .add(later, VAN, Publications.dated("fleet/7", NOON, 1, "90"))
                .add(later, VAN, Publications.dated("fleet/7", NOON, 1, "90"))
                .add(later, VAN, Publications.dated("fleet/7", later, 1, "0"))
                .add(later, VAN, Publications.dated("fleet/7", later, 1, "1"))
                .add(day(2), VAN, Publications.dated("fleet/7", NOON, 1, "90"))
                .recordWith(FLEET);

        assertThat(payloads(VAN)).containsExactly("90", "0", "1");
    }

    @Test
    void shouldStoreEqualReadingsOfADeviceWithoutAClockAtTheirArrivals() throws Exception {
        Partition log = new Partition();
        for (Instant arrival : List.of(NOON, NOON.plusSeconds(10))) {
            Publication reading = Publications.dated("fleet/7", Instant.EPOCH, 1, "90");
            reading.put("eventTime", arrival.toEpochMilli());
            log.add(arrival, VAN, reading);
        }
        log.recordWith(FLEET);

        assertThat(track(VAN, TimeRange.ALL, 9)).map(TrackPoint::time).containsExactly(NOON, NOON.plusSeconds(10));
    }

    @Test
    void shouldAddNoPointToATrackForALocationThatAMessageHasBorrowed() throws Exception {
        Publication status = fix("fleet/7", minute(1), 1, "2");
        status.put("location", new LonLat(1.0, 0.0, 0f, /* shown= */ false, NOON.toEpochMilli()));
        String anHourAgo = NOON.minusSeconds(3_600).toString();
        status.put("userProperties", List.of(new UserProperty(Publications.NAMES.eventTime(), anHourAgo)));
        new Partition()
                .add(NOON, VAN, Publications.dated("fleet/7", NOON, 1, "1"))
                .add(minute(1), VAN, status)
                .recordWith(FLEET);

        assertThat(track(VAN, TimeRange.ALL, 9)).map(TrackPoint::time).containsExactly(NOON);
    }

    @Test
    void shouldNotSearchAReplayThatIsDatedAheadForDuplicatesOfLiveMessages() throws Exception {
        new Partition()
                .add(NOON, VAN, replayed(fix("fleet/7", LONG_AGO, 1, "1"), ""))
                .add(NOON, VAN, replayed(fix("fleet/7", day(9_000), 1, "2"), ""))
                .recordWith(FLEET);
        MessageSegment replay =
                database.read(sql -> MessageSegment.during(sql, TimeRange.ALL)).get(0);

        assertThat(replay.mayContain(messageAt(day(1), /* isReplayed= */ false)))
                .isFalse();
        assertThat(replay.mayContain(messageAt(day(1), /* isReplayed= */ true))).isTrue();
        assertThat(replay.mayContain(messageAt(NOON.plusSeconds(30), /* isReplayed= */ false)))
                .isTrue();
    }

    @Test
    void shouldGiveThePastStateThatAllMessagesAddUpTo() throws Exception {
        record Sent(String entity, Instant time, Publication publication) {}
        List<String> payloads = List.of("{}", "{\"a\":%d}", "{\"b\":%d}", "{\"b\":%d,\"c\":1}", "{\"a\":null}");
        Random random = new Random(23);
        List<Sent> sent = new ArrayList<>();
        Partition log = new Partition();
        for (int i = 0; i < 3_000; i++) {
            // Messages are up to three hours late, and many have the same time.
            boolean isObject = random.nextInt(50) > 0;
            Instant time =
                    NOON.plusSeconds(600L * (i / 10 - random.nextInt(18))).plusMillis(isObject ? 0 : 1);
            String payload = isObject ? payloads.get(random.nextInt(5)).formatted(i) : "off";
            // Within 334 m, no fix is a stray fix.
            Publication publication = fix("fleet/" + random.nextInt(2), time, i / 1e6, payload);
            if (random.nextInt(9) > 0) {
                publication.put("location", null);
            }
            sent.add(new Sent("van/" + random.nextInt(6), time, publication));
            log.add(NOON.plusSeconds(60L * i + 1), sent.get(i).entity, publication);
        }
        log.recordWith(FLEET);

        for (int round = 0; round < 20; round++) {
            Instant at = sent.get(random.nextInt(sent.size())).time;
            Map<String, Values> values = new TreeMap<>();
            Map<String, Double> lons = new TreeMap<>();
            sent.stream()
                    .filter(each -> !each.time.isAfter(at) && !each.time.isBefore(at.minus(Duration.ofDays(1))))
                    .sorted(Comparator.comparing(Sent::time))
                    .forEachOrdered(each -> {
                        Publication message = each.publication;
                        Measured measured = new Measured(each.time.toEpochMilli(), 0);
                        values.put(
                                each.entity,
                                values.getOrDefault(each.entity, Values.NONE)
                                        .after(message.getTopic(), message.getPayload(), measured));
                        if (message.getLocation() != null) {
                            lons.put(each.entity, message.getLocation().getLon());
                        }
                    });

            Map<String, EntityState> states = stateAt(at);
            assertThat(Maps.transformValues(states, state -> fieldsOf(state.getPayloads())))
                    .containsExactlyEntriesOf(Maps.transformValues(values, each -> fieldsOf(each.payloads())));
            assertThat(Maps.transformValues(
                            Maps.filterValues(states, state -> state.getFix() != null),
                            state -> state.getFix().getLon()))
                    .isEqualTo(lons);
        }
    }

    @Test
    void shouldKeepAPastReadingThroughAnyNumberOfHeartbeats() throws Exception {
        Partition log = new Partition().add(NOON, VAN, fix("fleet/7", NOON, 1, "{\"free\":400}"));
        for (int second = 1; second <= 2_000; second++) {
            Instant time = NOON.plusSeconds(second);
            log.add(time, VAN, fix("fleet/7", time, 1, "{\"battery\":" + second + "}"));
        }
        log.recordWith(FLEET);

        assertThat(valuesAt(NOON.minusMillis(1))).isEmpty();
        assertThat(valuesAt(NOON)).containsExactly("{\"free\":400}");
        assertThat(valuesAt(NOON.plusSeconds(1_900))).containsExactly("{\"free\":400,\"battery\":1900}");
        assertThat(valuesAt(day(1).plusSeconds(1))).containsExactly("{\"battery\":2000}");
        assertThat(valuesAt(day(2))).isEmpty();
        assertThat(stateAt(queries, day(2), Duration.ofDays(2), null)).containsOnlyKeys(VAN);
    }

    @Test
    void shouldUseAReplayInAPastStateOnlyForAnEntityWithoutLiveMessages() throws Exception {
        Instant later = NOON.plusSeconds(600);
        new Partition()
                .add(NOON, VAN, fix("fleet/7", NOON, 1, "{\"live\":1}"))
                .add(day(1), VAN, Publications.replayed(fix("fleet/7", later, 2, "{\"log\":1}"), ""))
                .recordWith(FLEET);

        assertThat(valuesAt(later)).containsExactly("{\"live\":1}");
        assertThat(stateAt(queries, later, Duration.ofMinutes(5), null)).isEmpty();
        assertThat(valuesAt(day(1).plusSeconds(1))).containsExactly("{\"log\":1}");
    }

    @Test
    void shouldTakeTheLastResultOfAnAggregateAsComplete() throws Exception {
        String topic = TrackerTopics.AGGREGATES + "flow/road/7";
        new Partition()
                .add(NOON, VAN, fix(topic, NOON, 1, "{\"speed\":40,\"reporting\":1}"))
                .add(NOON.plusSeconds(1), VAN, fix(topic, NOON.plusSeconds(1), 1, "{\"reporting\":0}"))
                .add(NOON.plusSeconds(2), VAN, fix(topic, NOON.plusSeconds(2), 1, ""))
                .recordWith(rule(TrackerTopics.AGGREGATES + "#", 3));

        assertThat(valuesAt(NOON.plusSeconds(1))).containsExactly("{\"reporting\":0}");
        assertThat(stateAt(NOON.plusSeconds(2))).isEmpty();
    }

    @Test
    void shouldForgetInPastStatesWhatTheTrackerHasForgotten() throws Exception {
        Instant removed = NOON.plusSeconds(10);
        Instant returned = NOON.plusSeconds(20);
        new Partition()
                .add(NOON, VAN, fix("fleet/7", NOON, 1, "{\"old\":1}"))
                .add(NOON, "van/8", fix("fleet/8", NOON, 1, "1"))
                .add(NOON, "bus/1", fix("fleet/1", NOON, 1, "1"))
                .add(removed, VAN, fix(TrackerTopics.FORGET, NOON, 0, ""))
                .add(removed, new String(Keys.forgetPrefix(), UTF_8), fix(TrackerTopics.FORGET, NOON, 0, "bus/"))
                .add(returned, VAN, fix("fleet/7", returned, 2, "{\"new\":1}"))
                .recordWith(FLEET);
        new Partition().add(NOON, VAN, alert("raised", "hot", NOON)).recordWith(ALL_EVENTS);

        assertThat(stateAt(removed.minusMillis(1))).containsOnlyKeys(VAN, "van/8", "bus/1");
        assertThat(requireNonNull(stateAt(removed.minusMillis(1)).get(VAN)).getAlarms())
                .hasSize(1);
        assertThat(stateAt(removed)).containsOnlyKeys("van/8");
        assertThat(valuesAt(returned)).containsExactly("{\"new\":1}", "1");
        assertThat(requireNonNull(stateAt(returned).get(VAN)).getAlarms()).isEmpty();
    }

    @Test
    void shouldNotReviveTheAlertsOfAnExpiredEntityThatReturns() throws Exception {
        // The tracker lags, so the van has returned before the expiry is in Kafka.
        Publication expiry = Publication.newBuilder(fix(TrackerTopics.FORGET, day(30), 0, ""))
                .setPublisher(TrackerTopics.EXPIRY_PUBLISHER)
                .build();
        new Partition()
                .add(day(31), VAN, fix("fleet/7", day(31), 1, "1"))
                .add(day(31).plusSeconds(1), VAN, expiry)
                .recordWith(FLEET);
        new Partition()
                .add(NOON, VAN, alert("raised", "hot", NOON))
                .add(NOON, VAN, alert("silent", "lost", NOON))
                .add(day(31).plusSeconds(1), VAN, expiry)
                .recordWith(ALL_EVENTS);

        EntityState van = requireNonNull(stateAt(day(31).plusSeconds(2)).get(VAN));

        assertThat(van.getAlarms()).isEmpty();
        assertThat(van.getSilent()).isEmpty();
    }

    @Test
    void shouldKeepThePastPositionOfAParkedVanThatOnlySendsHeartbeats() throws Exception {
        Partition log = new Partition().add(NOON, VAN, fix("fleet/7", NOON, 1, "{}"));
        for (int n = 1; n <= 9; n++) {
            log.add(day(n), VAN, unlocated("fleet/7", day(n), "{}"));
        }
        log.recordWith(FLEET);

        assertThat(requireNonNull(stateAt(day(3)).get(VAN)).getFix().getTime()).isEqualTo(NOON.toEpochMilli());
        assertThat(stateAt(queries, day(3), Duration.ofMinutes(15), null)).isEmpty();
        assertThat(requireNonNull(stateAt(day(9)).get(VAN)).getFix()).isNull();
    }

    @Test
    void shouldNotRestoreARemovedFieldTogetherWithAnOldFix() throws Exception {
        new Partition()
                .add(NOON, VAN, fix("fleet/7", NOON, 1, "{\"knots\":18.5,\"draft\":4}"))
                .add(day(1), VAN, unlocated("fleet/7", day(1), "{\"knots\":null}"))
                .add(day(4), VAN, unlocated("fleet/7", day(4), "{}"))
                .recordWith(FLEET);

        assertThat(List.of(day(1), day(4)))
                .allSatisfy(
                        at -> assertThat(requireNonNull(stateAt(at).get(VAN)).getPayloads())
                                .map(each -> UTF_8.decode(each.getPayload()).toString())
                                .containsExactly("{\"draft\":4}"));
    }

    @Test
    void shouldShowARemovedEntityAgainThatReturnsUnchanged() throws Exception {
        new Partition()
                .add(NOON, VAN, Publications.dated("fleet/7", NOON, 1, "1"))
                .add(NOON.plusSeconds(10), VAN, fix(TrackerTopics.FORGET, NOON, 0, ""))
                .add(NOON.plusSeconds(20), VAN, Publications.dated("fleet/7", NOON, 1, "1"))
                .recordWith(FLEET);

        assertThat(stateAt(NOON.plusSeconds(19))).isEmpty();
        assertThat(stateAt(NOON.plusSeconds(20))).containsOnlyKeys(VAN);
    }

    @Test
    void shouldNeverHaveAnItemOfAFeedAndTheItemThatReplacedIt() throws Exception {
        Partition log = new Partition();
        for (int poll = 0; poll < 3; poll++) {
            Instant now = NOON.plusSeconds(20L * poll);
            for (int n = 0; n < 10; n++) {
                log.add(now, "scooter/" + (poll - 1) + "-" + n, fix(TrackerTopics.FORGET, now, 0, ""));
                log.add(now, "scooter/" + poll + "-" + n, item(CHANGE, now.minusSeconds(15), "{}"));
            }
        }
        log.recordWith(FLEET);

        assertThat(stateAt(NOON.minusMillis(1))).isEmpty();
        for (int second = 0; second < 60; second += 5) {
            String prefix = "scooter/" + second / 20;
            assertThat(stateAt(NOON.plusSeconds(second)).keySet()).hasSize(10).allMatch(id -> id.startsWith(prefix));
        }
    }

    @ParameterizedTest
    @CsvSource({"-2", "-2000"})
    void shouldHaveAnItemOfAFeedWhileItIsListedHoweverOldItsOwnTimeIs(int days) throws Exception {
        Partition log = new Partition().add(NOON, GARAGE, item(CHANGE, day(days), "{\"free\":4}"));
        for (int minutes = 5; minutes <= 2 * 24 * 60; minutes += 5) {
            log.add(minute(minutes), GARAGE, item(REFRESH, day(days), "{\"free\":4}"));
            if (minutes % 100 == 0) {
                log.recordWith(FLEET);
            }
        }
        log.recordWith(FLEET);

        assertThat(stateAt(NOON.minusMillis(1))).isEmpty();
        assertThat(List.of(NOON, day(1).plusSeconds(1), day(2), day(3)))
                .allSatisfy(at -> assertThat(valuesAt(at)).containsExactly("{\"free\":4}"));
        // The source has stopped a day ago. As in the latest state, max-age counts from the item's own time.
        assertThat(stateAt(day(3).plusSeconds(1))).isEmpty();
        assertThat(stateAt(queries, day(4), Duration.ofDays(4 - days), null)).containsOnlyKeys(GARAGE);
        assertThat(stateAt(queries, day(2), Duration.ofDays(1 - days), null)).isEmpty();
        assertThat(track(GARAGE, TimeRange.ALL, 9)).map(TrackPoint::time).containsExactly(day(days));
        assertThat(storedMessages())
                .as("the reading, and one refresh for each hour")
                .isEqualTo(1 + 48);
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void shouldGiveAnItemOfAFeedTheValuesThatHadArrived(boolean isOneBatch) throws Exception {
        Instant own = day(-2);
        Publication removal = fix(TrackerTopics.FORGET, NOON, 0, "");
        record Arrival(Publication publication, List<String> values) {}
        List<Arrival> arrivals = List.of(
                new Arrival(item(CHANGE, own, "{\"a\":1,\"b\":1}"), List.of("{\"a\":1,\"b\":1}")),
                new Arrival(item(CHANGE, own, "{\"a\":1,\"b\":null}"), List.of("{\"a\":1}")),
                new Arrival(item(CHANGE, own, "{\"a\":1,\"b\":1}"), List.of("{\"a\":1,\"b\":1}")),
                new Arrival(item(CHANGE, own, "{\"a\":2,\"b\":1}"), List.of("{\"a\":2,\"b\":1}")),
                new Arrival(item(CHANGE, day(-3), "{\"a\":3,\"b\":1}"), List.of("{\"a\":2,\"b\":1}")),
                new Arrival(removal, List.of()),
                new Arrival(item(CHANGE, day(-3), "{\"a\":3,\"b\":1}"), List.of("{\"a\":3,\"b\":1}")),
                new Arrival(item(CHANGE, own, "{\"a\":1,\"b\":1}"), List.of("{\"a\":1,\"b\":1}")),
                new Arrival(removal, List.of()),
                new Arrival(item(REFRESH, own, "{\"a\":1,\"b\":1}"), List.of("{\"a\":1,\"b\":1}")));
        Partition log = new Partition();
        for (int i = 0; i < arrivals.size(); i++) {
            log.add(minute(i), GARAGE, arrivals.get(i).publication());
            if (!isOneBatch || i == arrivals.size() - 1) {
                log.recordWith(FLEET);
            }
        }

        for (int i = 0; i < arrivals.size(); i++) {
            assertThat(valuesAt(minute(i)))
                    .as("arrival " + i)
                    .containsExactlyElementsOf(arrivals.get(i).values());
        }
        assertThat(payloads(GARAGE)).hasSize(4).endsWith("{\"a\":1,\"b\":1}");
    }

    @Test
    void shouldGiveAnItemOfAFeedTheAlarmsAndVisitsThatHadArrived() throws Exception {
        Instant entered = day(-2);
        Instant left = entered.plusSeconds(1);
        new Partition()
                .add(NOON, GARAGE, item(CHANGE, day(-3), "1"))
                .add(minute(1), GARAGE, item(CHANGE, entered, "2"))
                .add(minute(2), GARAGE, item(CHANGE, left, "3"))
                .recordWith(FLEET);
        new Partition()
                .add(minute(1), GARAGE, alert("raised", "full", entered))
                .add(
                        minute(1),
                        GARAGE,
                        Publications.event(TrackerTopics.EVENTS, "enter", "site/1", entered, entered, ""))
                .add(minute(2), GARAGE, alert("cleared", "full", left))
                .add(minute(2), GARAGE, Publications.event(TrackerTopics.EVENTS, "exit", "site/1", entered, left, ""))
                .recordWith(ALL_EVENTS);

        assertThat(List.of(NOON, minute(1), minute(2)))
                .flatMap(at -> stateAt(queries, at, null, EntityId.of("site/1")).values())
                .extracting(
                        state -> state.getAlarms().size(),
                        state -> state.getGeofences().size())
                .containsExactly(tuple(0, 0), tuple(1, 1), tuple(0, 0));
    }

    @Test
    void shouldEndALevelWhenAnItemReturnsToItsFeedWithoutTheField() throws Exception {
        new Partition()
                .add(NOON, GARAGE, item(CHANGE, NOON, "{\"free\":4}"))
                .add(minute(1), GARAGE, fix(TrackerTopics.FORGET, NOON, 0, ""))
                .add(minute(1).plusSeconds(1), GARAGE, item(CHANGE, minute(1), "{}"))
                .recordWith(FLEET);

        Series level = queries.series(
                new MessageSelection(new TimeRange(NOON, minute(9)), List.of(EntityId.of(GARAGE)), null, null),
                new Measure("free", SeriesKind.LEVEL, null, null, null),
                HOURS,
                day(1));

        assertThat(level.steps()).singleElement().extracting("seconds").isEqualTo(60.0);
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void shouldGiveAnItemTheLevelOfItsPastStatesThroughRemovals(boolean isOneBatch) throws Exception {
        Publication removal = fix(TrackerTopics.FORGET, NOON, 0, "");
        Instant older = NOON.minus(Duration.ofHours(5));
        record Arrival(Publication publication, List<Double> level) {}
        List<Arrival> arrivals = List.of(
                new Arrival(item(CHANGE, NOON, "4"), List.of(4.0)),
                new Arrival(removal, List.of()),
                new Arrival(item(CHANGE, NOON, "4"), List.of(4.0)),
                new Arrival(item(CHANGE, older, "3"), List.of(4.0)),
                new Arrival(removal, List.of()),
                new Arrival(item(CHANGE, older, "3"), List.of(3.0)),
                new Arrival(removal, List.of()),
                new Arrival(item(REFRESH, older, "3"), List.of(3.0)),
                new Arrival(item(CHANGE, NOON, "4"), List.of(4.0)),
                new Arrival(item(CHANGE, minute(9), "5"), List.of(5.0)),
                new Arrival(removal, List.of()));
        Partition log = new Partition();
        for (int i = 0; i < arrivals.size(); i++) {
            log.add(minute(i), GARAGE, arrivals.get(i).publication());
            if (!isOneBatch || i == arrivals.size() - 1) {
                log.recordWith(FLEET);
            }
        }

        for (int i = 0; i < arrivals.size(); i++) {
            List<Double> level = arrivals.get(i).level();
            assertThat(valuesAt(minute(i))).map(Double::valueOf).containsExactlyElementsOf(level);
            assertThat(levelOfAll(minute(i), minute(i + 1), null))
                    .as("arrival " + i)
                    .extracting("mean")
                    .containsExactlyElementsOf(level);
        }
        assertThat(levelOfAll(NOON, minute(60), null)).extracting("seconds").containsExactly(7 * 60.0);
        // The age of an item that has returned still counts from its own time.
        assertThat(levelOfAll(NOON, minute(60), Duration.ofSeconds(150)))
                .extracting("seconds")
                .containsExactly(60.0 + 30 + 60);
    }

    @Test
    void shouldEndOnlyTheLevelOfTheItemIfItsEntityRemains() throws Exception {
        Instant older = NOON.minus(Duration.ofHours(5));
        String topic = item(CHANGE, NOON, "4").getTopic();
        new Partition()
                .add(NOON, GARAGE, item(CHANGE, NOON, "4"))
                .add(minute(2), GARAGE, item(CHANGE, older, "3"))
                .add(minute(4), GARAGE, item(CHANGE, minute(4), "5"))
                .add(minute(5), GARAGE, fix(topic, minute(5), 0, "6"))
                .recordWith(FLEET);
        var key = new EntityPattern(Removals.keyOfItem(GARAGE, topic), /* prefix= */ false);
        database.write(sql -> Removals.insert(
                sql,
                Stream.of(1, 3, 6)
                        .map(at -> new Change.Removal(key, minute(at)))
                        .toList()));

        List<List<Double>> levels =
                List.of(List.of(4.0), List.of(), List.of(3.0), List.of(), List.of(5.0), List.of(6.0), List.of(6.0));
        for (int i = 0; i < levels.size(); i++) {
            assertThat(levelOfAll(minute(i), minute(i + 1), null))
                    .as("minute " + i)
                    .extracting("mean")
                    .containsExactlyElementsOf(levels.get(i));
        }
    }

    @Test
    void shouldEndTheLevelOfAnItemThatIsForgottenByItsPrefixBeforeItsOwnTime() throws Exception {
        Partition log = new Partition()
                .add(NOON, GARAGE, item(CHANGE, NOON, "4"))
                .add(minute(1), GARAGE, item(CHANGE, minute(1).plusSeconds(20), "5"));
        log.recordWith(FLEET);
        var garages =
                new Change.Removal(EntityPattern.parse("garage/*"), minute(1).plusSeconds(10));
        database.write(sql -> Removals.insert(sql, List.of(garages)));

        assertThat(levelOfAll(NOON, minute(60), null)).extracting("seconds").containsExactly(70.0);
    }

    @Test
    void shouldKeepTheOtherFieldsOfAnItemWhenItsSourceRemovesOneOfAnOutdatedVersion() throws Exception {
        Publication removal = item(REFRESH, NOON, "{\"speed\":null}");
        removal.put("location", null);
        new Partition()
                .add(NOON, GARAGE, item(CHANGE, NOON, "{\"load\":5}"))
                .add(minute(1), GARAGE, removal)
                .add(minute(1), GARAGE, item(CHANGE, minute(-1), "{\"load\":4,\"speed\":30}"))
                .recordWith(FLEET);

        MessageSelection all = new MessageSelection(new TimeRange(NOON, minute(5)), null, null, null);
        assertThat(queries.series(all, new Measure("load", SeriesKind.LEVEL, null, null, null), HOURS, day(1))
                        .steps())
                .extracting("mean", "seconds")
                .containsExactly(tuple(5.0, 300.0));
        assertThat(valuesAt(minute(2))).containsExactly("{\"load\":5}");
    }

    private List<Step> levelOfAll(Instant from, Instant to, @Nullable Duration maxAge) throws HistoryException {
        MessageSelection all = new MessageSelection(new TimeRange(from, to), null, null, null);
        return queries.series(all, new Measure(".", SeriesKind.LEVEL, maxAge, null, null), HOURS, day(1))
                .steps();
    }

    @Test
    void shouldNotCountTheItemsThatAFeedDidNotListTowardTheLimitOfAPastState() throws Exception {
        new Partition().add(NOON, GARAGE, item(CHANGE, NOON, "1")).recordWith(FLEET);
        database.write(sql -> {
            String table = MessageSegment.all(sql).get(0).table();
            String insert = """
                    WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < ?)
                    INSERT INTO %1$s (entity, time, hash, kafka_offset, arrived, replayed, topic, shape)
                    SELECT 'scooter/' || n, time, hash, 0, ?, replayed, topic, shape FROM numbers, %1$s""".formatted(table);
            sql.update(insert, SnapshotSearch.MAX_ENTITIES, minute(1));
            sql.update(
                    "INSERT INTO removals SELECT false, entity, ? FROM " + table + " WHERE arrived > ?", day(1), NOON);
            // These statistics say that no removal is early enough, which favors the index of the arrival times.
            sql.update("ANALYZE removals");
            sql.update("UPDATE removals SET arrived = ?", minute(2));
        });

        assertThat(stateAt(NOON)).containsOnlyKeys(GARAGE);
        assertThatThrownBy(() -> stateAt(minute(1))).isInstanceOf(TooComplexException.class);
        assertThat(stateAt(minute(2))).containsOnlyKeys(GARAGE);
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void shouldDateAnItemByItsArrivalIfItsOwnTimeGoesBackByOverAYear(boolean isOneBatch) throws Exception {
        Partition log = new Partition().add(NOON, GARAGE, item(CHANGE, NOON, "1"));
        if (!isOneBatch) {
            log.recordWith(FLEET);
        }
        log.add(minute(1), GARAGE, item(CHANGE, day(-364), "2"))
                .add(minute(2), GARAGE, item(CHANGE, day(-366), "3"))
                .add(minute(3), GARAGE, item(REFRESH, day(-366), "3"))
                .add(minute(4), GARAGE, fix(TrackerTopics.FORGET, NOON, 0, ""))
                .add(minute(5), GARAGE, item(CHANGE, day(-366), "3"))
                .recordWith(FLEET);

        assertThat(List.of(minute(1), minute(2))).flatMap(this::valuesAt).containsExactly("1", "3");
        assertThat(List.of(minute(1), minute(2), minute(3), minute(5)))
                .flatMap(at -> stateAt(at).values())
                .map(state -> Instant.ofEpochMilli(state.getFix().getTime()))
                .containsExactly(NOON, minute(2), minute(3), day(-366));
    }

    @Test
    void shouldContinueAnItemOfAFeedThatWasRecordedWithoutItsMark() throws Exception {
        Publication ofOlderVersion = item(CHANGE, NOON, "1");
        ofOlderVersion.put("userProperties", List.of());
        Partition log = new Partition().add(day(2), GARAGE, ofOlderVersion);
        log.recordWith(FLEET);
        log.add(day(2).plusSeconds(1), GARAGE, item(REFRESH, NOON, "1")).recordWith(FLEET);

        assertThat(List.of(NOON, day(2).plusSeconds(1)))
                .allSatisfy(at -> assertThat(stateAt(at)).containsOnlyKeys(GARAGE));
        assertThat(payloads(GARAGE)).containsExactly("1");
    }

    @Test
    void shouldHideEraseAndExpireTheRefreshesOfAFeed() throws Exception {
        Partition log = new Partition();
        for (String entity : List.of(GARAGE, VAN)) {
            log.add(NOON, entity, item(CHANGE, LONG_AGO, "1"));
        }
        for (String entity : List.of(GARAGE, VAN)) {
            log.add(day(2), entity, item(REFRESH, LONG_AGO, "1"));
        }
        log.recordWith(FLEET);
        HistoryQueries ofVans = queries.limitedTo(EntityScope.of(List.of(EntityPattern.parse("van/*"))));
        assertThat(stateAt(ofVans, day(2), null, null)).containsOnlyKeys(VAN);

        log.add(day(3), VAN, fix(TrackerTopics.ERASE, day(3), 0, "")).recordWith(FLEET);
        assertThat(stateAt(day(2))).containsOnlyKeys(GARAGE);

        Recorder.deleteExpired(database, day(5));
        assertThat(stateAt(day(2))).containsOnlyKeys(GARAGE);
        assertThat(storedMessages()).isOne();

        assertThat(Recorder.trim(database, 1)).isTrue();
        assertThat(storedMessages()).isZero();
    }

    private int storedMessages() throws HistoryException {
        return database.read(sql -> {
            int rows = 0;
            for (MessageSegment segment : MessageSegment.all(sql)) {
                rows += sql.list(new Select("1", segment.table()), row -> 1).size();
            }
            return rows;
        });
    }

    @Test
    void shouldReportAPastStateAsIncompleteIfAnEntityHadTooManyAlarms() throws Exception {
        new Partition().add(NOON, VAN, fix("fleet/7", NOON, 1, "1")).recordWith(FLEET);
        Partition events = new Partition();
        for (int rule = 0; rule < 200; rule++) {
            events.add(NOON, VAN, alert("raised", "rule-" + rule, NOON));
        }
        events.recordWith(ALL_EVENTS);
        var selection = new SnapshotSelection(NOON, null, EntityPattern.parse(VAN), null);

        assertThat(queries.snapshot(selection, NOON, (id, state) -> {}).incomplete())
                .isOne();
    }

    @Test
    void shouldGiveTheAlarmsSilencesAndVisitsOfAPastState() throws Exception {
        Instant raised = NOON.minus(Duration.ofDays(40));
        new Partition().add(NOON, VAN, fix("fleet/7", NOON, 1, "1")).recordWith(FLEET);
        Partition events = new Partition()
                .add(NOON, VAN, alert("raised", "hot", raised))
                .add(NOON, VAN, Publications.event(TrackerTopics.EVENTS, "enter", "site/1", raised, raised, ""));
        for (int second = 1; second < 400; second++) {
            events.add(NOON, VAN, alert(second % 2 == 1 ? "raised" : "cleared", "fast", NOON.plusSeconds(second)));
        }
        Instant left = NOON.plusSeconds(500);
        events.add(NOON, VAN, alert("silent", "lost", left))
                .add(NOON, VAN, Publications.event(TrackerTopics.EVENTS, "exit", "site/1", raised, left, ""))
                .recordWith(ALL_EVENTS);

        assertThat(List.of(NOON.plusSeconds(300), NOON.plusSeconds(301), left))
                .flatMap(at -> stateAt(queries, at, null, EntityId.of("site/1")).values())
                .extracting(
                        state -> state.getAlarms().stream()
                                .map(StateAlarm::getRule)
                                .sorted()
                                .toList(),
                        EntityState::getSilent,
                        state -> state.getGeofences().size())
                .containsExactly(
                        tuple(List.of("hot"), List.of(), 1),
                        tuple(List.of("fast", "hot"), List.of(), 1),
                        tuple(List.of("fast", "hot"), List.of("lost"), 0));
    }

    @Test
    void shouldReadTheNewestMessagesIfTopicNamesKeepChangingOrASegmentIsOfVersion4() throws Exception {
        Partition log = new Partition();
        for (int second = 0; second < 500; second++) {
            Instant time = NOON.plusSeconds(second);
            log.add(time, VAN, fix("fleet/" + second, time, second / 10.0, "{}"));
            log.add(time, "van/8", fix("fleet/8", time, second / 10.0, "{}"));
        }
        log.recordWith(FLEET);
        var selection = new SnapshotSelection(NOON.plusSeconds(400), null, new EntityPattern("van/", true), null);

        for (int incomplete = 1; incomplete <= 2; incomplete++) {
            List<Double> lons = new ArrayList<>();
            SnapshotCoverage snapshot = queries.snapshot(
                    selection, day(1), (id, state) -> lons.add(state.getFix().getLon()));
            assertThat(lons).containsExactly(40.0, 40.0);
            assertThat(snapshot.incomplete()).isEqualTo(incomplete);
            if (incomplete == 1) {
                database.write(HistoryContract::downgradeSegments);
            }
        }
    }

    private static void downgradeSegments(Sql sql) throws SQLException {
        for (MessageSegment segment : MessageSegment.during(sql, TimeRange.ALL)) {
            sql.update("DROP INDEX " + segment.table() + "_by_shape");
            sql.update("ALTER TABLE " + segment.table() + " DROP COLUMN shape");
        }
        sql.update("UPDATE segments SET has_shapes = false");
    }

    @Test
    void shouldRefuseASnapshotOfTooManyEntitiesBeforeReadingAny() throws Exception {
        new Partition().add(NOON, VAN, fix("fleet/7", NOON, 1, "1")).recordWith(FLEET);
        String insert = """
                WITH RECURSIVE numbers (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM numbers WHERE n < ?)
                INSERT INTO %1$s (entity, time, hash, kafka_offset, arrived, replayed, topic)
                SELECT 'bike/' || n, time, hash, 0, arrived, replayed, topic FROM numbers, %1$s""";
        database.write(sql -> sql.update(
                insert.formatted(
                        MessageSegment.during(sql, TimeRange.ALL).get(0).table()),
                SnapshotSearch.MAX_ENTITIES));
        var all = new SnapshotSelection(NOON, null, new EntityPattern("", true), null);

        assertThatThrownBy(() -> queries.snapshot(all, NOON, (id, state) -> fail("has read " + id)))
                .isInstanceOf(TooComplexException.class)
                .hasMessageContaining("more than 250000 entities");
        assertThat(stateAt(queries.limitedTo(EntityScope.of(List.of(EntityPattern.parse("van/*")))), NOON, null, null))
                .containsOnlyKeys(VAN);
    }

    private static Publication alert(String kind, String rule, Instant time) {
        String json = "{\"event\":\"%s\",\"rule\":\"%s\",\"time\":\"%s\"}".formatted(kind, rule, time);
        return fix(TrackerTopics.EVENTS + rule + "/" + kind, time, 1, json);
    }

    private Map<String, EntityState> stateAt(Instant at) throws HistoryException {
        return stateAt(queries, at, null, null);
    }

    private static Map<String, EntityState> stateAt(
            HistoryQueries history, Instant at, @Nullable Duration maxAge, @Nullable EntityId inside)
            throws HistoryException {
        Map<String, EntityState> states = new TreeMap<>();
        var _ = history.snapshot(
                new SnapshotSelection(at, maxAge, new EntityPattern("", true), inside), day(9), states::put);
        return states;
    }

    private List<String> valuesAt(Instant at) throws HistoryException {
        return stateAt(at).values().stream()
                .flatMap(state -> state.getPayloads().stream())
                .map(each -> UTF_8.decode(each.getPayload().duplicate()).toString())
                .toList();
    }

    /** Describes values without the order of their fields, and without their times of arrival. */
    private static Set<String> fieldsOf(List<StatePayload> payloads) {
        Set<String> fields = new TreeSet<>();
        for (StatePayload each : payloads) {
            fields.add(each.getTopic() + " at " + each.getTime());
            Stream.of(UTF_8.decode(each.getPayload().duplicate()).toString().split("[{,}]", -1))
                    .forEach(field -> fields.add(each.getTopic() + " " + field));
            each.getFieldTimes().stream()
                    .filter(field -> field.getTime() < each.getTime())
                    .forEach(field -> fields.add(each.getTopic() + " " + field.getName() + field.getTime()));
        }
        return fields;
    }

    private static Change.Message messageAt(Instant time, boolean isReplayed) {
        MessageSegment.Key segment =
                MessageSegment.Key.of(List.of(FLEET), time, isReplayed ? Kind.REPLAYED : Kind.LIVE);
        return new Change.Message(segment, VAN, time, 0, 0, 0, time, null, "fleet/7", "1", null, false, 0, null);
    }

    @Test
    void shouldAddOnlyTheMissingReadingsOfAReplayedLog() throws Exception {
        Partition log =
                new Partition().add(NOON, VAN, Publications.dated("fleet/7", NOON, 1, "{\"a\": 1.0, \"b\": 2}"));
        log.recordWith(FLEET);

        log.add(day(1), VAN, replayed(fix("fleet/7", NOON, 1, "{\"b\":2,\"a\":1}"), ""))
                .add(day(1), VAN, replayed(fix("fleet/7", NOON.plusSeconds(1), 1, "{}"), ""))
                .recordWith(FLEET);

        assertThat(track(VAN, TimeRange.ALL, 9)).map(TrackPoint::replayed).containsExactly(false, true);
    }

    @Test
    void shouldAddOnlyTheMissingVisitsOfAReplayedLog() throws Exception {
        Partition log = new Partition().add(NOON, VAN, event(EVENTS, "exit", "site/1", minute(2), minute(5), ""));
        for (int start : List.of(1, 5)) {
            log.add(
                    day(1),
                    VAN,
                    event(EVENTS, "enter", "site/1", minute(start), minute(start), ", \"replayed\": true"));
            log.add(
                    day(1),
                    VAN,
                    event(EVENTS, "exit", "site/1", minute(start), minute(start + 3), ", \"replayed\": true"));
        }
        log.recordWith(ALL_EVENTS);

        assertThat(visits(TimeRange.ALL))
                .extracting(Visit::entered, Visit::replayed)
                .containsExactly(tuple(minute(2), false), tuple(minute(5), true));
    }

    @Test
    void shouldCorrectAndAddVisitsByLateEvents() throws Exception {
        String late = ", \"late\": true, \"until\": \"" + minute(20) + '"';
        new Partition()
                .add(NOON, VAN, event(EVENTS, "exit", "site/1", NOON, minute(25), ""))
                .add(NOON, VAN, event(EVENTS, "exit", "site/1", NOON, minute(5), late))
                .add(NOON, VAN, event(EVENTS, "enter", "site/2", minute(7), minute(7), late))
                .add(NOON, VAN, event(EVENTS, "exit", "site/2", minute(7), minute(9), late))
                .add(NOON, VAN, event(VISITS, "enter", "site/1", minute(12), minute(12), late))
                .add(NOON, VAN, event(EVENTS, "enter", "site/3", minute(19), minute(19), late))
                .add(NOON, VAN, event(EVENTS, "exit", "site/3", minute(19), minute(20), late))
                .recordWith(ALL_EVENTS);

        assertThat(visits(TimeRange.ALL))
                .extracting(Visit::geofence, Visit::entered, Visit::left)
                .containsExactly(
                        tuple("site/1", NOON, minute(5)),
                        tuple("site/2", minute(7), minute(9)),
                        tuple("site/1", minute(12), minute(25)),
                        tuple("site/3", minute(19), minute(20)));
        EventSelection all = new EventSelection(TimeRange.ALL, null, null, null, null);
        assertThat(queries.events(all, null, 2).items())
                .map(each -> each.event().late())
                .containsExactly(false, true);
    }

    private static Instant minute(int number) {
        return NOON.plusSeconds(60L * number);
    }

    @Test
    void shouldRecordNoMessageWithAGeofenceAndDateAMessageFromTheFutureByItsArrival() throws Exception {
        Publication fenced = fix("fleet/7", NOON, 1, "1");
        fenced.put("geofence", "AROUND (5)");
        new Partition()
                .add(NOON, VAN, fenced)
                .add(NOON, VAN, fix("other", NOON, 1, "2"))
                .add(NOON, Keys.ofPublisher("client"), fix("fleet/7", NOON, 1, "3"))
                .add(NOON, VAN, fix("fleet/7", day(900), 1, "4"))
                .recordWith(FLEET);

        assertThat(track(VAN, TimeRange.ALL, 9))
                .extracting(TrackPoint::json, TrackPoint::time)
                .containsExactly(tuple("4", NOON));
        assertThat(deadLetters).isEmpty();
    }

    @Test
    void shouldDropWholeDaysOfArrivalByTheLongestCurrentKeep() throws Exception {
        Partition log = new Partition()
                .add(day(0), VAN, replayed(fix("fleet/7", LONG_AGO, 1, "1"), ""))
                .add(day(0), VAN, fix("fleet/valuable", day(0), 1, "2"))
                .add(day(1), VAN, fix("fleet/7", day(1), 1, "3"));
        log.recordWith(FLEET);
        log.recordWith(FLEET, rule("+/valuable", 400));

        Recorder.deleteExpired(database, day(3));
        assertThat(payloads(VAN)).containsExactly("1", "2", "3");
        log.recordWith(rule("+/valuable", 400));
        Recorder.deleteExpired(database, day(4));
        assertThat(payloads(VAN)).containsExactly("2", "3");
        Recorder.deleteExpired(database, day(5));
        assertThat(payloads(VAN)).containsExactly("2");
        log.recordWith(rule("+/valuable", 1));
        Recorder.deleteExpired(database, day(5));
        assertThat(database.<List<MessageSegment>>read(sql -> MessageSegment.during(sql, TimeRange.ALL)))
                .isEmpty();
    }

    @Test
    void shouldEraseOnlyEarlierHistoryAndNotRecordItAgainForANewRule() throws Exception {
        String byPrefix = new String(Keys.forgetPrefix(), UTF_8);
        Partition log = new Partition();
        List.of(VAN, "van/70", "bus/ä", "busy").forEach(id -> log.add(day(0), id, fix("fleet/x", day(0), 1, "1")));
        log.add(day(1), VAN, fix(ERASE, day(1), 0, ""))
                .add(day(1), byPrefix, fix(ERASE, day(1), 0, "bus/"))
                .add(day(2), VAN, fix("fleet/x", day(0), 1, "2"))
                .recordWith(FLEET);
        // The new rule is removed again before it has read the requests.
        var erased = log.records.subList(0, 4);
        log.writer(FLEET, rule("#", 3)).write(erased, BatchWriter.progressAfter(erased));
        assertThat(payloads(VAN)).containsExactly("2");
        assertThat(payloads("bus/ä")).isEmpty();
        assertThat(payloads("van/70")).isEqualTo(payloads("busy")).hasSize(1);

        int own = Partitions.partitionOf(EntityId.of(VAN), 2);
        // The tracker lags, so its event and its tasks' copies of a request arrive after the entity's next message.
        new Partition()
                .add(day(3), VAN, event(EVENTS, "enter", "site/1", NOON, NOON, ""))
                .add(day(3), byPrefix, fix(ERASE, day(1), 0, "van/7"), new TaskHeader(own, 2).toHeaders())
                .add(day(3), VAN, event(EVENTS, "enter", "site/2", NOON, NOON, ""))
                .add(day(4), byPrefix, fix(ERASE, day(1), 0, "van/7"), new TaskHeader(1 - own, 2).toHeaders())
                .recordWith(ALL_EVENTS);

        assertThat(payloads(VAN)).containsExactly("2");
        assertThat(payloads("van/70")).isEmpty();
        assertThat(visits(TimeRange.ALL)).extracting(Visit::geofence).containsExactly("site/2");
        assertThat(events(null)).containsExactly("enter site/2");
    }

    @Test
    void shouldNotRecordTheExitOfAnErasedEntityThatFollowsTheRequest() throws Exception {
        new Partition()
                .add(day(1), VAN, fix(ERASE, day(1), 0, ""), new TaskHeader(0, 1).toHeaders())
                .add(day(2), VAN, event(EVENTS, "exit", "site/1", NOON, NOON, ", \"erased\": true"))
                .add(day(2), VAN, event(EVENTS, "exit", "site/2", NOON, NOON, ""))
                .recordWith(ALL_EVENTS);

        assertThat(visits(TimeRange.ALL)).extracting(Visit::geofence).containsExactly("site/2");
        assertThat(events(null)).containsExactly("exit site/2");
    }

    @Test
    void shouldGoOnRecordingBeforeALargeErasureIsComplete() throws Exception {
        String lastVan = "van/" + Character.toString(Character.MAX_CODE_POINT) + "x";
        Partition log = new Partition();
        IntStream.range(0, Erasures.ROWS_PER_STEP).forEach(i -> log.add(day(0), VAN, fix("fleet/7", day(0), 1, "1")));
        log.add(day(1), lastVan, fix("fleet/7", day(1), 1, "2"))
                .add(day(2), new String(Keys.forgetPrefix(), UTF_8), fix(ERASE, day(2), 0, "van/"))
                .add(day(3), lastVan, fix("fleet/7", day(3), 1, "3"))
                .recordWith(FLEET);
        assertThat(payloads(lastVan)).containsExactly("2", "3");

        database.write(sql -> Erasures.expire(sql, day(9)));
        Recorder.finishErasures(database);

        assertThat(payloads(lastVan)).containsExactly("3");
        assertThat(payloads(VAN)).isEmpty();
    }

    @Test
    void shouldLetNoOddPayloadHideAValueOrAnEvent() throws Exception {
        new Partition()
                .add(NOON, VAN, fix("fleet/7", NOON, 1, "{\"name\": \"a\\u0000\", \"speed\": 7}"))
                .add(NOON, VAN, fix("fleet/7", NOON, 1, "{\"speed\": 1, \"cut"))
                .recordWith(FLEET);
        String longName = ", \"payload\": {\"" + "€".repeat(20_000) + "\": 1}";
        new Partition()
                .add(NOON, VAN, event(EVENTS, "enter", "site/1", NOON, NOON, longName))
                .recordWith(ALL_EVENTS);

        assertThat(speeds(null, null).steps()).containsExactly(new SampleStep(NOON, 1, 7, 7, 7, 7, 1));
        assertThat(events(null)).containsExactly("enter site/1");
    }

    @Test
    void shouldAnswerALimitedReaderAsIfNoOtherEntityHadBeenRecorded() throws Exception {
        Partition messages = new Partition();
        Partition events = new Partition();
        for (String van : List.of("van/a", "van/a/1", "van/a/\uD83D\uDE90", "van/a0", "van/b", "van/b/1")) {
            messages.add(day(0), van, fix("fleet/a", NOON, 1, "{\"speed\": 1}"));
            events.add(day(0), van, event(EVENTS, "enter", "van/b", NOON, NOON, ", \"distance\": 5"));
            events.add(day(0), van, event(EVENTS, "enter", "site/7", NOON.plusSeconds(1), NOON.plusSeconds(1), ""));
            events.add(day(0), van, event(VISITS, "enter", "van/c", NOON, NOON, ", \"distance\": 5"));
            events.add(day(0), van, event(EVENTS, "exit", "van/c", NOON, NOON.plusSeconds(2), ""));
        }
        events.recordWith(ALL_EVENTS);
        messages.recordWith(FLEET);
        List<EntityPattern> patterns =
                new ArrayList<>(List.of(EntityPattern.parse("van/a/*"), EntityPattern.parse("van/b")));
        IntStream.range(0, 2_000).forEach(i -> patterns.add(EntityPattern.parse("bus/" + i)));
        IntStream.range(0, 60).forEach(i -> patterns.add(EntityPattern.parse("tram/" + i + "/*")));
        EntityScope scope = EntityScope.of(patterns);
        HistoryQueries limited = queries.limitedTo(scope);
        VisitSelection visits = new VisitSelection(TimeRange.ALL, null, null, null);
        EventSelection all = new EventSelection(TimeRange.ALL, null, null, null, null);

        assertThat(limited.visits(visits, null, 99).items())
                .hasSize(6)
                .extracting(Visit::entity)
                .containsOnly("van/a/1", "van/a/\uD83D\uDE90", "van/b");
        assertThat(limited.events(all, null, 99).items())
                .extracting(each -> each.event().geofence())
                .hasSize(6)
                .containsOnly("site/7", "van/b");
        assertThat(limited.track(EntityId.of("van/b"), TimeRange.ALL, null, 9).items())
                .hasSize(1);
        assertThat(limited.track(EntityId.of("van/b/1"), TimeRange.ALL, null, 9).items())
                .isEmpty();
        assertThat(allPages(after -> limited.events(all, after, 2), ListedEvent::cursor))
                .isEqualTo(queries.events(all, null, 99).items().stream()
                        .filter(each -> scope.contains(each.event().entity())
                                && !"van/c".equals(each.event().geofence()))
                        .toList());
        assertThat(limited.lastTime(EntityId.of("van/a"))).isEmpty();
        assertThat(queries.limitedTo(EntityScope.NONE).events(all, null, 99).items())
                .isEmpty();
    }

    @Test
    void shouldGiveALimitedReaderTheSamePagesAndCursorsWithAndWithoutOtherEntities() throws Exception {
        List<Publication> fixes = List.of(
                fix("fleet/7", NOON, 1, "1"),
                fix("fleet/7", NOON, 2, "2"),
                replayed(fix("fleet/7", LONG_AGO, 3, "3"), ""));
        List<Publication> events = List.of(
                event(EVENTS, "enter", "site/1", NOON, NOON, ""),
                event(EVENTS, "enter", "site/2", NOON, NOON, ""),
                event(EVENTS, "exit", "site/1", NOON, NOON.plusSeconds(1), ""));
        List<List<Object>> answers = new ArrayList<>();
        for (List<String> others : List.of(List.<String>of(), List.of("rival/1", "rival/2"))) {
            clear();
            Partition messageLog = new Partition();
            Partition eventLog = new Partition();
            for (int i = 0; i < fixes.size(); i++) {
                for (String other : others) {
                    messageLog.add(day(0), other, replayed(fix("fleet/8", LONG_AGO.plusSeconds(999), i, "4"), ""));
                    eventLog.add(day(0), VAN, event(EVENTS, "enter", other, NOON, NOON, ", \"distance\": 5"));
                    eventLog.add(day(0), other, event(EVENTS, "enter", VAN, NOON, NOON, ", \"distance\": 5"));
                }
                messageLog.add(day(0), VAN, fixes.get(i));
                eventLog.add(day(0), VAN, events.get(i));
            }
            messageLog.recordWith(FLEET, ALL_EVENTS);
            eventLog.recordWith(ALL_EVENTS);
            answers.add(allAnswers(queries.limitedTo(EntityScope.of(List.of(EntityPattern.parse("van/*"))))));
        }

        assertThat(answers.get(1)).containsExactlyElementsOf(answers.get(0));
    }

    @Test
    void shouldOmitNoItemOfTheSameTimeIfTheLastItemOfAPageIsErased() throws Exception {
        Partition log = new Partition();
        List.of("van/1", "van/2", "van/3")
                .forEach(van -> log.add(day(0), van, event(EVENTS, "enter", "site/1", NOON, NOON, "")));
        log.recordWith(ALL_EVENTS);
        VisitSelection visits = new VisitSelection(TimeRange.ALL, null, null, null);
        EventSelection events = new EventSelection(TimeRange.ALL, null, null, null, null);
        String visit = queries.visits(visits, null, 1).items().get(0).cursor().toString();
        String event = queries.events(events, null, 1).items().get(0).cursor().toString();

        List.of("van/1", "van/3")
                .forEach(van -> log.add(day(1), van, fix(ERASE, day(1), 0, ""), new TaskHeader(0, 1).toHeaders()));
        log.recordWith(ALL_EVENTS);

        assertThat(queries.visits(visits, Cursor.Token.parse(visit), 9).items())
                .extracting(Visit::entity)
                .containsExactly("van/2");
        assertThat(queries.events(events, Cursor.Token.parse(event), 9).items())
                .extracting(each -> each.event().entity())
                .containsExactly("van/2");
    }

    /** Returns all that the console passes on to a reader, with one item on each page. */
    private static List<Object> allAnswers(HistoryQueries reader) throws HistoryException {
        EntityId van = EntityId.of(VAN);
        VisitSelection visits = new VisitSelection(TimeRange.ALL, null, null, null);
        List<Object> answers = new ArrayList<>();
        allPages(after -> reader.track(van, TimeRange.ALL, after, 1), TrackPoint::cursor)
                .forEach(each -> answers.add(each.cursor() + " " + each.json()));
        allPages(after -> reader.visits(visits, after, 1), Visit::cursor)
                .forEach(each -> answers.add(each.cursor() + " " + each.geofence() + " " + each.left()));
        for (EventSelection events : List.of(
                new EventSelection(TimeRange.ALL, null, null, null, null),
                new EventSelection(TimeRange.ALL, van, null, null, 1))) {
            allPages(after -> reader.events(events, after, 1), ListedEvent::cursor)
                    .forEach(each -> answers.add(each.cursor() + " " + each.event()));
        }
        assertThat(answers).hasSize(3 + 2 + 3 + 2);
        answers.add(reader.entities(new Circle(new Location(1, 0), 500_000), TimeRange.ALL, null, 1));
        for (SeriesKind kind : SeriesKind.values()) {
            answers.add(reader.series(ALL_MESSAGES, measure(".", kind, null), HOURS, day(1)));
        }
        answers.add(reader.messageCoverage(null, List.of(), TimeRange.ALL, day(1)));
        answers.add(reader.messageCoverage(van, List.of(), TimeRange.ALL, day(1)));
        answers.add(reader.eventCoverage(TimeRange.ALL, day(1)));
        return answers;
    }

    @Test
    void shouldEraseTheEncountersOfOthersWithAnErasedVehicleButNotTheVisitsToAnErasedSite() throws Exception {
        String near = ", \"distance\": 5";
        Headers task = new TaskHeader(0, 1).toHeaders();
        Partition log = new Partition()
                .add(day(0), VAN, event(EVENTS, "enter", "site/1", day(0), day(0), ""))
                .add(day(0), VAN, event(EVENTS, "enter", "truck/1", day(0), day(0), near))
                .add(day(0), VAN, event(EVENTS, "enter", "truck/2", day(0), day(0), near))
                .add(day(1), "truck/1", fix(ERASE, day(1), 0, ""), task)
                .add(day(1), "site/1", fix(ERASE, day(1), 0, ""), task);
        log.recordWith(ALL_EVENTS);
        assertThat(events(null)).containsExactly("enter truck/2", "enter site/1");

        log.add(day(2), VAN, event(EVENTS, "exit", "truck/1", day(0), day(2), ""))
                .add(day(2), VAN, event(EVENTS, "exit", "site/1", day(0), day(2), ""))
                .add(day(2), VAN, event(EVENTS, "enter", "truck/1", day(2), day(2), near))
                .recordWith(ALL_EVENTS);

        assertThat(events(null)).containsExactly("enter truck/1", "exit site/1", "enter truck/2", "enter site/1");
        assertThat(visits(TimeRange.ALL))
                .extracting(Visit::geofence, Visit::entered)
                .containsExactly(tuple("site/1", day(0)), tuple("truck/2", day(0)), tuple("truck/1", day(2)));
    }

    @Test
    void shouldDeleteTheIdOfAMovingGeofenceWhenNoEventOrVisitCanReferToIt() throws Exception {
        String near = ", \"distance\": 5";
        Partition log = new Partition();
        for (String truck : List.of("ended", "erased", "migrated", "open")) {
            log.add(day(0), VAN, event(EVENTS, "enter", truck, day(0), day(0), near));
        }
        log.add(day(0), VAN, event(EVENTS, "exit", "ended", day(0), day(0).plusSeconds(1), ""))
                .add(day(2), "erased", fix(ERASE, day(2), 0, ""), new TaskHeader(0, 1).toHeaders())
                .add(day(2), VAN, event(EVENTS, "exit", "migrated", day(0), day(2), ""))
                .recordWith(ALL_EVENTS);
        database.write(sql -> {
            sql.update("DELETE FROM moving_geofences WHERE moving_entity = 'migrated'");
            sql.update("INSERT INTO moving_geofences (moving_entity) VALUES ('migrated')");
        });

        Recorder.deleteExpired(database, day(4));
        assertThat(movingGeofences()).containsExactly("erased", "migrated", "open");
        Recorder.deleteExpired(database, day(9));
        assertThat(movingGeofences()).containsExactly("open");
    }

    private List<String> movingGeofences() throws HistoryException {
        return database.read(sql ->
                sql.list(new Select("moving_entity", "moving_geofences").then("ORDER BY 1"), row -> row.getString(1)));
    }

    @Test
    void shouldDeriveVisitsFromEventsAndKeepAnOpenVisitBeyondTheEvents() throws Exception {
        Instant later = NOON.plusSeconds(60);
        new Partition()
                .add(day(0), VAN, event(EVENTS, "enter", "site/0", LONG_AGO, LONG_AGO, ", \"replayed\": true"))
                .add(day(0), VAN, event(EVENTS, "enter", "site/0", LONG_AGO, LONG_AGO, ", \"replayed\": true"))
                .add(day(0), VAN, event(VISITS, "enter", "site/1", NOON, NOON, ""))
                .add(day(0), VAN, event(EVENTS, "exit", "site/1", NOON, later, ", \"distance\": 5"))
                .add(day(1), VAN, event(EVENTS, "enter", "site/2", later, later, ""))
                .recordWith(ALL_EVENTS);

        assertThat(events(null)).containsExactly("enter site/2", "exit site/1", "enter site/0");
        EventSelection newestOfEachKind = new EventSelection(TimeRange.ALL, null, null, null, 1);
        assertThat(allPages(after -> queries.events(newestOfEachKind, after, 1), ListedEvent::cursor))
                .extracting(each -> each.event().geofence())
                .containsExactly("site/2", "site/1");
        assertThat(events(day(1))).containsExactly("enter site/2");
        assertThat(visits(new TimeRange(NOON.plusSeconds(30), day(1))))
                .extracting(Visit::geofence, Visit::entered, Visit::left)
                .containsExactly(tuple("site/1", NOON, later), tuple("site/2", later, null));
        assertThat(queries.eventCoverage(new TimeRange(LONG_AGO, LONG_AGO.plusSeconds(60)), day(1)))
                .extracting(Coverage::until, Coverage::rules, Coverage::notRecorded)
                .containsExactly(day(1), List.of(), List.of());

        Recorder.deleteExpired(database, day(4));
        assertThat(events(null)).containsExactly("enter site/2");
        Recorder.deleteExpired(database, day(5));
        assertThat(events(null)).isEmpty();
        assertThat(visits(TimeRange.ALL)).extracting(Visit::geofence).containsExactly("site/2");
    }

    @Test
    void shouldBeginAVisitAtItsArrivalIfTheDeviceHasSetItsClockMeanwhile() throws Exception {
        new Partition()
                .add(day(0), VAN, event(EVENTS, "enter", "site/1", Instant.EPOCH, Instant.EPOCH, ""))
                .add(day(1), VAN, event(EVENTS, "exit", "site/1", Instant.EPOCH, day(1), ""))
                .recordWith(ALL_EVENTS);

        assertThat(visits(TimeRange.ALL))
                .extracting(Visit::entered, Visit::left)
                .containsExactly(tuple(day(0), day(1)));
    }

    @Test
    void shouldMakeDeadLettersOfOnlyTheRecordsThatCannotBeStored() throws Exception {
        Partition log = new Partition().add(NOON, VAN, fix("fleet/7", NOON, 1, "0"));
        log.recordWith(FLEET);
        database.write(sql -> {
            String table = MessageSegment.during(sql, TimeRange.ALL).get(0).table();
            sql.update("ALTER TABLE " + table + " ADD COLUMN extra integer CHECK (lon <> 2)");
        });
        for (int i = 1; i < 9; i++) {
            log.add(NOON, VAN, fix("fleet/7", NOON, i == 1 ? 999 : i % 3 == 1 ? 2 : 1, "" + i));
        }
        log.recordWith(FLEET);
        log.recordWith(FLEET);

        assertThat(deadLetters).containsExactly("1 undecodable", "4 refused", "7 refused");
        assertThat(payloads(VAN)).containsExactly("0", "2", "3", "5", "6", "8");
    }

    @Test
    void shouldFenceAWriterWhoseCheckpointHasMoved() throws Exception {
        Partition log = new Partition().add(NOON, VAN, fix("fleet/7", NOON, 1, "1"));
        BatchWriter zombie = log.writer(FLEET);
        var read = List.copyOf(log.records);
        log.add(day(1), VAN, fix(ERASE, day(1), 0, "")).recordWith(FLEET);

        assertThatThrownBy(() -> zombie.write(read, BatchWriter.progressAfter(read)))
                .hasFieldOrPropertyWithValue("reason", Reason.CONFLICT);
        assertThat(payloads(VAN)).isEmpty();
    }

    @Test
    void shouldRecordOnlyReportedPositionsWithoutARule() throws Exception {
        Publication placed = fix("fleet/7", NOON, 1, "1");
        placed.put("location", new LonLat(1.0, 0.0, 0f, false, ReportedLocation.NOT_MEASURED));
        Publication fenced = fix("fleet/7", NOON, 1, "3");
        fenced.put("geofence", "AROUND (5)");
        new Partition()
                .add(NOON, VAN, placed)
                .add(NOON, VAN, fenced)
                .add(NOON, VAN, unlocated("fleet/7", NOON, "4"))
                .add(NOON, VAN, fix("fleet/7", NOON, 0, "5"))
                .add(NOON, VAN, fix(EVENTS + "sites/enter/site/1", NOON, 1, "6"))
                .add(NOON, VAN, fix(TrackerTopics.DOCTOR + "1", NOON, 1, "7"))
                .add(NOON, VAN, fix("fleet/7", NOON, 1, "8"))
                .add(NOON, VAN, replayed(fix("old/7", LONG_AGO, 1, "9"), ""))
                .recordWith(POSITIONS);

        assertThat(payloads(VAN)).containsExactly("9", "8");
        assertThat(countMessages()).isEqualTo(2);
        assertThat(queries.positionCoverage(null, List.of("fleet/7"), new TimeRange(NOON, day(1)), day(1)))
                .isEqualTo(new Coverage(NOON, NOON, List.of(), /* positions= */ true, List.of()));
        Recorder.deleteExpired(database, day(30));
        assertThat(countMessages()).isEqualTo(2);
        Recorder.deleteExpired(database, day(31));
        assertThat(countMessages()).isZero();
    }

    @Test
    void shouldLetARuleOverrideTheRecordingOfPositionsOnItsTopics() throws Exception {
        Partition log = new Partition()
                .add(day(0), VAN, fix("fleet/7", day(0), 1, "0"))
                .add(day(1), VAN, fix("fleet/7", day(1), 1, "1"))
                .add(day(2), "bike/1", fix("bikes/1", day(2), 1, "1"));
        log.recordWith(POSITIONS);
        log.start = 1;
        log.add(day(2), VAN, fix("fleet/7", day(2), 1, "2")).recordWith(POSITIONS, FLEET);
        EntityId van = EntityId.of(VAN);
        TimeRange range = new TimeRange(day(0), day(2));

        assertThat(payloads(VAN)).containsExactly("0", "1", "2");
        assertThat(queries.positionCoverage(van, List.of("fleet/7"), range, day(2))
                        .notRecorded())
                .isEmpty();
        assertThat(queries.messageCoverage(van, List.of("fleet/7"), range, day(2))
                        .notRecorded())
                .as("the readings from before the rule")
                .containsExactly(new TimeRange(day(0), day(1)));
        var selection = new SnapshotSelection(day(1), null, new EntityPattern("", /* prefix= */ true), null);
        SnapshotCoverage past = queries.snapshot(selection, day(2), (id, state) -> {});
        assertThat(past.periods().notRecorded()).isEmpty();
        assertThat(past.readings().notRecorded()).containsExactly(new TimeRange(day(0), day(1)));

        Recorder.deleteExpired(database, day(10));
        assertThat(payloads(VAN)).as("recorded before the rule was added").containsExactly("0", "1");
        assertThat(payloads("bike/1")).containsExactly("1");
        assertThat(queries.positionCoverage(van, List.of("fleet/7"), new TimeRange(day(0), day(3)), day(9))
                        .notRecorded())
                .as("only the time since the rule was added")
                .containsExactly(new TimeRange(day(2), day(3)));
        assertThat(queries.positionCoverage(null, List.of("bikes/1"), range, day(9))
                        .notRecorded())
                .isEmpty();
        Recorder.deleteExpired(database, day(32));
        assertThat(payloads(VAN)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void shouldReportAnExpiredRuleAsAGapInPositionsOnlyIfItHasPositions(boolean hasPositions) throws Exception {
        Partition log = new Partition().add(day(0), "bike/1", fix("bikes/1", day(0), 1, "1"));
        for (Instant time : List.of(day(0), day(9))) {
            log.add(time, VAN, hasPositions ? fix("fleet/7", time, 1, "0") : unlocated("fleet/7", time, "0"));
        }
        log.recordWith(POSITIONS, FLEET);
        Recorder.deleteExpired(database, day(9));
        TimeRange range = new TimeRange(day(0), day(2));

        assertThat(queries.positionCoverage(null, List.of(), range, day(9)).notRecorded())
                .isEqualTo(hasPositions ? List.of(range) : List.of());
        assertThat(queries.messageCoverage(null, List.of(), range, day(9)).notRecorded())
                .containsExactly(range);
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void shouldRecordAFixFromAnotherTimeThanItsMessageOnceAtItsOwnTime(boolean hasRule) throws Exception {
        Partition log = new Partition().add(NOON, VAN, Publications.dated("fleet/7", NOON, 1, "0"));
        // The first two messages repeat the fix of the message before, and the others share a new fix.
        for (int minute = 1; minute <= 4; minute++) {
            Instant time = NOON.plusSeconds(60L * minute);
            Instant fixed = minute <= 2 ? NOON : NOON.plusSeconds(150);
            Publication message = fix("fleet/7", time, 1, String.valueOf(minute));
            message.put("location", new LonLat(minute <= 2 ? 1.0 : 1.001, 0.0, 0f, true, fixed.toEpochMilli()));
            message.put("userProperties", List.of(new UserProperty(Publications.NAMES.eventTime(), time.toString())));
            log.add(time, VAN, message)
                    .recordWith(hasRule ? new HistoryRule[] {POSITIONS, FLEET} : new HistoryRule[] {POSITIONS});
        }

        assertThat(queries.track(EntityId.of(VAN), TimeRange.ALL, null, 10).items())
                .extracting(
                        point -> point.cursor().time(),
                        point -> point.location().lon())
                .containsExactly(tuple(NOON, 1.0), tuple(NOON.plusSeconds(150), 1.001));
        assertThat(countMessages()).isEqualTo(hasRule ? 6 : 2);
        List<EntityState> states = new ArrayList<>();
        var all = new SnapshotSelection(NOON.plusSeconds(160), null, new EntityPattern("", /* prefix= */ true), null);
        queries.snapshot(all, day(1), (_, state) -> states.add(state));
        assertThat(states).singleElement().satisfies(state -> {
            assertThat(state.getFix()).isEqualTo(new StateFix(1.001, 0.0, 0f, NOON.toEpochMilli() + 150_000));
            assertThat(state.getPayloads())
                    .extracting(StatePayload::getPayload)
                    .containsExactly(UTF_8.encode(hasRule ? "2" : "0"));
        });
    }

    @Test
    void shouldNotRepeatTheLocationOfAClientNorBringItBackAfterAnErasure() throws Exception {
        Partition log = new Partition().add(NOON, VAN, fix("fleet/7", NOON.plusMillis(500), 1, "0"));
        Publication status = fix("status/7", day(1), 1, "1");
        status.put("location", new LonLat(1.0, 0.0, 0f, false, NOON.toEpochMilli()));

        log.add(day(1), VAN, status).recordWith(POSITIONS, FLEET);
        assertThat(countMessages()).isEqualTo(1);

        log.add(day(2), VAN, unlocated(ERASE, day(2), ""))
                .add(day(3), VAN, status)
                .recordWith(POSITIONS, FLEET);
        assertThat(countMessages()).isZero();
    }

    @Test
    void shouldKeepRecordedPositionsThroughSeveralNewRules() throws Exception {
        Partition log = new Partition().add(NOON, VAN, fix("fleet/7", NOON, 1, "0"));
        log.recordWith(POSITIONS);
        log.recordWith(POSITIONS, FLEET);
        log.recordWith(POSITIONS, FLEET, new HistoryRule("van", TopicFilter.parse("fleet/7"), 1));

        Recorder.deleteExpired(database, day(30));

        assertThat(payloads(VAN)).containsExactly("0");
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void shouldNotKeepThePositionsOfAShortRuleLongerAfterANewRule(boolean isReplaced) throws Exception {
        HistoryRule van = rule("fleet/7", 1);
        Partition log = new Partition().add(NOON, VAN, fix("fleet/7", NOON, 1, "before"));
        log.recordWith(POSITIONS);
        log.add(NOON, VAN, fix("fleet/7", NOON.minusSeconds(60), 1, "1")).recordWith(POSITIONS, van);
        log.recordWith(isReplaced ? new HistoryRule[] {POSITIONS, FLEET} : new HistoryRule[] {POSITIONS, van, FLEET});

        Recorder.deleteExpired(database, day(4));

        assertThat(track(VAN, TimeRange.ALL, 10)).map(TrackPoint::time).containsExactly(NOON);
    }

    @Test
    void shouldKeepAnOlderFixAsLongAsANewRuleKeepsItsMessage() throws Exception {
        Partition log = new Partition();
        for (int minute = 1; minute <= 2; minute++) {
            Publication status = fix("fleet/7", NOON.plusSeconds(60L * minute), 1, "1");
            status.put("location", new LonLat(1.0, 0.0, 0f, false, NOON.toEpochMilli()));
            log.add(NOON.plusSeconds(60L * minute), VAN, status);
        }
        log.recordWith(POSITIONS);
        log.recordWith(POSITIONS, rule("fleet/#", 90));

        Recorder.deleteExpired(database, day(60));

        assertThat(track(VAN, TimeRange.ALL, 10)).map(TrackPoint::time).containsExactly(NOON);
    }

    @Test
    void shouldDeleteThePositionsOfANewRuleFirstOnceThatRuleNoLongerKeepsThem() throws Exception {
        Partition log = new Partition().add(day(0), VAN, fix("fleet/7", day(0), 1, "0"));
        log.recordWith(POSITIONS);
        for (int day = 7; day < 9; day++) {
            log.add(day(day), "bike/1", fix("bikes/1", day(day), 1, "1"));
        }
        log.recordWith(POSITIONS, FLEET, rule("bikes/#", 90));
        Recorder.deleteExpired(database, day(9));
        assertThat(payloads(VAN)).hasSize(1);

        // The first segment is the one from which the new rule has taken the position.
        trimOneSegment();
        trimOneSegment();

        assertThat(payloads(VAN)).isEmpty();
        assertThat(payloads("bike/1")).hasSize(2);
    }

    @Test
    void shouldReportOnlyTheTopicsOfANewRuleAsAGapWhenItsOldestPositionsGiveWay() throws Exception {
        Partition log = new Partition()
                .add(day(0), "bike/1", fix("bikes/1", day(0), 1, "1"))
                .add(day(1), VAN, fix("fleet/7", day(1), 1, "1"));
        log.recordWith(POSITIONS);
        // The rule must be large, because positions give way first while they take a tenth of the limit.
        String large = "\"" + "x".repeat(1_000) + "\"";
        IntStream.range(0, 3_000).forEach(i -> log.add(day(2), "van/8", fix("fleet/8", day(2), 1, large)));
        log.recordWith(POSITIONS, FLEET);

        trimOneSegment();

        assertThat(payloads(VAN)).isEmpty();
        assertThat(countMessages()).isEqualTo(3_001);
        TimeRange range = new TimeRange(day(0), day(1));
        assertThat(queries.positionCoverage(null, List.of("bikes/1"), range, day(2))
                        .notRecorded())
                .isEmpty();
        assertThat(queries.positionCoverage(null, List.of("fleet/7"), range, day(2))
                        .notRecorded())
                .containsExactly(range);
    }

    private void trimOneSegment() throws HistoryException {
        long bytes = database.read(sql -> sql.number(new Select("sum(bytes)", "segments")));
        assertThat(Recorder.trim(database, bytes - 1)).isTrue();
    }

    @Test
    void shouldEraseAndLimitPositionsLikeOtherMessages() throws Exception {
        new Partition()
                .add(day(0), VAN, fix("fleet/7", day(0), 1, "0"))
                .add(day(0), "bike/1", fix("bikes/1", day(0), 1, "1"))
                .add(day(1), VAN, unlocated(ERASE, day(1), ""))
                .recordWith(POSITIONS);

        assertThat(payloads(VAN)).isEmpty();
        assertThat(payloads("bike/1")).containsExactly("1");
        assertThat(Recorder.trim(database, 1)).isTrue();
        assertThat(countMessages()).isZero();
    }

    @Test
    void shouldDeletePositionsBeforeTheLargerHistoryOfARule() throws Exception {
        Partition log = new Partition().add(day(3), "bike/1", fix("bikes/1", day(3), 1, "1"));
        for (int day = 0; day < 3; day++) {
            log.add(day(day), VAN, fix("fleet/7", day(day), 1, "1"));
        }
        log.recordWith(POSITIONS, FLEET);

        trimOneSegment();

        assertThat(payloads(VAN)).hasSize(3);
        assertThat(payloads("bike/1")).isEmpty();
    }

    private long countMessages() throws HistoryException {
        return database.read(sql -> {
            long rows = 0;
            for (MessageSegment segment : MessageSegment.all(sql)) {
                rows += sql.number(new Select("count(*)", segment.table()));
            }
            return rows;
        });
    }

    @Test
    void shouldNameTheRangesThatAreNotRecorded() throws Exception {
        HistoryRule rule = rule("fleet/#", 10);
        Partition log = new Partition().add(day(0), VAN, replayed(fix("fleet/7", LONG_AGO, 1, "1"), ""));
        for (int day = 1; day <= 4; day++) {
            log.add(day(day), VAN, fix("fleet/7", day(day), 1, "1"));
            if (day == 1) {
                log.recordWith(rule);
            }
        }
        log.start = 3;
        log.recordWith(rule);
        EntityId van = EntityId.of(VAN);
        TimeRange week = new TimeRange(day(-1), day(6));
        TimeRange morning = new TimeRange(LONG_AGO.minusSeconds(3_600), LONG_AGO.plusSeconds(3_600));

        assertThat(queries.messageCoverage(van, List.of("fleet/7"), week, day(6)))
                .isEqualTo(new Coverage(
                        day(0),
                        day(4),
                        List.of(rule.name()),
                        /* positions= */ false,
                        List.of(new TimeRange(day(-1), day(0)), new TimeRange(day(1), day(3)))));
        assertThat(queries.messageCoverage(van, List.of("other"), week, day(6)))
                .isEqualTo(new Coverage(null, null, List.of(), /* positions= */ false, List.of(week)));
        assertThat(queries.messageCoverage(van, List.of(), new TimeRange(day(2), day(4)), day(6))
                        .since())
                .isEqualTo(day(0));

        assertThat(queries.messageCoverage(van, List.of(), morning, day(6)).notRecorded())
                .isEmpty();
        assertThat(queries.messageCoverage(EntityId.of("van/8"), List.of(), morning, day(6))
                        .notRecorded())
                .containsExactly(morning);
        database.write(sql -> Recording.replaceAll(sql, List.of()));
        assertThat(queries.messageCoverage(van, List.of(), week, day(6)).notRecorded())
                .endsWith(new TimeRange(day(4), day(6)));

        Partition nextGeneration = new Partition().add(day(5), VAN, fix("fleet/7", day(5), 1, "1"));
        nextGeneration.recordWith(rule);
        assertThat(queries.messageCoverage(null, List.of(), week, day(6)).notRecorded())
                .endsWith(new TimeRange(day(4), day(5)));
        assertThat(queries.messageCoverage(null, List.of(), morning, day(6)).notRecorded())
                .isEmpty();

        Recorder.deleteExpired(database, day(30));
        nextGeneration.recordWith(rule("fleet/#", 90));
        assertThat(queries.messageCoverage(van, List.of(), week, day(30)).notRecorded())
                .containsExactly(week);
    }

    @Test
    void shouldReportNoGapForAReplayThatIsRecordedWhileAnAnswerIsRead() throws Exception {
        Partition log = new Partition().add(day(0), VAN, fix("fleet/7", day(0), 1, "0"));
        log.recordWith(FLEET);
        TimeRange morning = new TimeRange(LONG_AGO, LONG_AGO.plusSeconds(3_600));
        Coverage.Query query = () -> queries.positionCoverage(EntityId.of(VAN), List.of(), morning, day(1));
        Coverage before = query.read();

        log.add(day(1), VAN, replayed(fix("fleet/7", LONG_AGO, 1, "1"), "")).recordWith(FLEET);

        assertThat(before.notRecorded()).containsExactly(morning);
        assertThat(before.afterAnswer(query))
                .extracting(Coverage::until, Coverage::notRecorded)
                .containsExactly(day(0), List.of());
    }

    @Test
    void shouldCountTheQuietTimeBetweenTwoCompleteGenerationsAsRecorded() throws Exception {
        Partition older = new Partition()
                .add(day(0), VAN, fix("fleet/7", day(0), 1, "0"))
                .add(day(1), VAN, fix("fleet/7", day(1), 1, "1"));
        Partition newer = new Partition().add(day(2), VAN, fix("fleet/7", day(2), 1, "2"));
        older.recordWith(FLEET);
        newer.recordWith(FLEET);

        database.write(sql -> Checkpoint.join(sql, older.id, newer.id));

        assertThat(queries.messageCoverage(null, List.of(), new TimeRange(day(-1), day(3)), day(3))
                        .notRecorded())
                .containsExactly(new TimeRange(day(-1), day(0)));
    }

    @Test
    void shouldOmitAStrayFixFromATrackWithAnySizeOfPages() throws Exception {
        Partition log = new Partition();
        int[] longitudes = {1, 1, 2, 1, 3, 3};
        for (int i = 0; i < longitudes.length; i++) {
            Instant time = NOON.plusSeconds(10L * i);
            log.add(time, VAN, fix("fleet/7", time, longitudes[i], String.valueOf(i)));
        }
        log.recordWith(FLEET);

        for (int limit : List.of(1, 2, 3, 100)) {
            assertThat(track(VAN, TimeRange.ALL, limit)).map(TrackPoint::json).containsExactly("0", "1", "3", "4", "5");
        }
    }

    @ParameterizedTest
    @CsvSource({"true", "false"})
    void shouldGiveAPastStateThePositionOfTheTrackAndTheValuesOfAStrayFix(boolean isReplayed) throws Exception {
        Partition log = new Partition();
        int[] longitudes = {1, 1, 2, -1, 1, 3, 3, 9};
        for (int i = 0; i < longitudes.length; i++) {
            Instant time = NOON.plusSeconds(10L * i);
            // Two sensors send each fix, and the second one a little later.
            for (int millis : List.of(0, 5)) {
                Publication fix = fix("fleet/7", time.plusMillis(millis), longitudes[i], String.valueOf(i));
                log.add(time, VAN, isReplayed ? replayed(fix, "") : fix);
            }
        }
        log.recordWith(FLEET);

        assertThat(IntStream.range(0, longitudes.length).boxed())
                .map(i -> requireNonNull(stateAt(NOON.plusSeconds(10L * i + 1)).get(VAN))
                        .getFix()
                        .getLon())
                .containsExactly(1.0, 1.0, 1.0, 1.0, 1.0, 3.0, 3.0, 9.0);
        assertThat(valuesAt(NOON.plusSeconds(21))).containsExactly("2");

        useCollections("max-speed: off", "max-speed: off");
        assertThat(requireNonNull(stateAt(NOON.plusSeconds(21)).get(VAN))
                        .getFix()
                        .getLon())
                .isEqualTo(2);
    }

    @Test
    void shouldListNoEntityInAnAreaForItsStrayFixes() throws Exception {
        Map<String, List<Integer>> longitudes = Map.of(
                "van/1", List.of(1, 1, 2, 1),
                "van/2", List.of(1, 2, 1, 1, 2, 2, 1, 1, 2, 1),
                "van/3",
                        IntStream.range(0, 61).mapToObj(i -> i % 3 == 2 ? 2 : 1).toList(),
                "van/4", List.of(2));
        Partition log = new Partition();
        longitudes.forEach((van, track) -> {
            for (int i = 0; i < track.size(); i++) {
                log.add(minute(i), van, fix("fleet/7", minute(i), track.get(i), "{}"));
            }
        });
        log.recordWith(FLEET);
        Circle yard = new Circle(new Location(2, 0), 100);
        Presence second = new Presence("van/2", minute(4), minute(5), 2);
        Presence fourth = new Presence("van/4", NOON, NOON, 1);

        assertThat(queries.entities(yard, TimeRange.ALL, null, 9).items()).containsExactly(second, fourth);
        assertThat(queries.entities(yard, TimeRange.ALL, null, 1)).isEqualTo(new HistoryPage<>(List.of(second), true));
        assertThat(queries.entities(yard, TimeRange.ALL, "van/2", 1))
                .isEqualTo(new HistoryPage<>(List.of(fourth), false));
    }

    @Test
    void shouldKeepTheWholeTrackOfAnAircraftByTheLowestSpeedOfItsCollections() throws Exception {
        Partition log = new Partition();
        List<Integer> kilometres = List.of(0, 12, 24, 36, 24, 12, 0);
        for (int i = 0; i < kilometres.size(); i++) {
            drive(log, VAN, i, kilometres.get(i), "{}");
        }
        log.recordWith(FLEET);

        for (String fast : List.of("max-speed: off", "max-speed: 900")) {
            useCollections(fast, "topic: 'bikes/#'");
            assertThat(payloads(VAN)).hasSize(7);
            assertThat(kilometres(series(0, 60, DISTANCE, HOURS))).isCloseTo(72, within(1e-6));

            useCollections(fast, "topic: 'fleet/#'");
            assertThat(payloads(VAN)).hasSize(6);
            assertThat(kilometres(series(0, 60, DISTANCE, HOURS))).isCloseTo(48, within(1e-6));
        }
    }

    /** One record can have two rows, and the offsets of a history that was moved to another Kafka begin again. */
    @Test
    void shouldListMessagesWithTheSameTimeAndOffsetOnceInPagesOfAnySize() throws Exception {
        List<Change.Message> rows = new ArrayList<>();
        for (int hash : List.of(10, -3, 9, 100, -20, 0)) {
            Instant arrived = day(rows.size() % 2);
            MessageSegment.Key segment = MessageSegment.Key.of(List.of(FLEET), arrived, Kind.LIVE);
            rows.add(new Change.Message(
                    segment,
                    VAN,
                    NOON,
                    hash,
                    0,
                    7,
                    arrived,
                    null,
                    "fleet/7",
                    String.valueOf(hash),
                    null,
                    false,
                    0,
                    null));
        }
        database.write(sql -> MessageTables.insert(sql, rows));
        EntityId van = EntityId.of(VAN);

        for (int limit : List.of(1, 2, 4, 100)) {
            assertThat(allPages(after -> queries.messages(van, TimeRange.ALL, after, limit), RecordedMessage::cursor))
                    .map(RecordedMessage::json)
                    .containsExactly("-20", "-3", "0", "9", "10", "100");
        }
        assertThat(queries.messages(van, TimeRange.ALL, new Cursor.Token(NOON, "de1e7ed"), 100)
                        .items())
                .hasSize(6);
    }

    @Test
    void shouldListMessagesWithAndWithoutALocationAndMarkTheStrayFixes() throws Exception {
        Partition log = new Partition();
        int[] longitudes = {1, 0, 1, 2, 1, 0};
        for (int i = 0; i < longitudes.length; i++) {
            Instant time = NOON.plusSeconds(10L * i);
            String payload = String.valueOf(i);
            log.add(
                    time,
                    VAN,
                    longitudes[i] == 0
                            ? Publications.unlocated("fleet/7", time, payload)
                            : fix("fleet/7", time, longitudes[i], payload));
        }
        log.recordWith(FLEET);
        EntityId van = EntityId.of(VAN);

        for (int limit : List.of(1, 4, 100)) {
            assertThat(allPages(after -> queries.messages(van, TimeRange.ALL, after, limit), RecordedMessage::cursor))
                    .map(each -> each.json() + (each.isStray() ? " stray" : each.location() == null ? " nowhere" : ""))
                    .containsExactly("0", "1 nowhere", "2", "3 stray", "4", "5 nowhere");
        }
        assertThat(queries.lastFix(van, TimeRange.ALL)).hasValue(NOON.plusSeconds(40));
        assertThat(queries.lastFix(van, new TimeRange(NOON, NOON.plusSeconds(35))))
                .hasValue(NOON.plusSeconds(20));
        assertThat(queries.lastFix(van, new TimeRange(NOON.plusSeconds(25), NOON.plusSeconds(35))))
                .isEmpty();
    }

    @Test
    void shouldListTheIdsOfAllSegmentsInPagesAndWithinAScope() throws Exception {
        List<String> ids = List.of("a", "van/1", "van/10", "van/Z", "van/\uFF21", "van/\uD83D\uDE9A", "z");
        Partition log = new Partition();
        for (int i = 0; i < 2 * ids.size(); i++) {
            log.add(day(i / 5), ids.get(i * 3 % ids.size()), fix("fleet/7", day(i / 5), 1, "" + i));
        }
        log.recordWith(FLEET);
        HistoryQueries limited =
                queries.limitedTo(EntityScope.of(List.of(EntityPattern.parse("van/1"), EntityPattern.parse("z*"))));

        for (int limit : List.of(1, 2, 100)) {
            assertThat(ids(queries, limit)).isEqualTo(ids);
            assertThat(ids(queries.about(EntityPattern.parse("van/*")), limit)).isEqualTo(ids.subList(1, 6));
            assertThat(ids(limited, limit)).containsExactly("van/1", "z");
            assertThat(ids(limited.about(EntityPattern.parse("van/*")), limit)).containsExactly("van/1");
            assertThat(ids(limited.about(EntityPattern.parse("a")), limit)).isEmpty();
        }
    }

    private static List<String> ids(HistoryQueries queries, int limit) throws HistoryException {
        List<String> ids = new ArrayList<>();
        for (boolean hasMore = true; hasMore; ) {
            HistoryPage<EntityId> page = queries.ids(TimeRange.ALL, ids.isEmpty() ? "" : ids.getLast(), limit);
            page.items().forEach(id -> ids.add(id.value()));
            hasMore = page.hasMore();
        }
        return ids;
    }

    @ParameterizedTest
    @CsvSource({"SAMPLE", "LEVEL", "COUNTER"})
    void shouldCountTheReadingsOfASensorThatStandsInTheArea(SeriesKind kind) throws Exception {
        Partition log = new Partition();
        for (int i = 0; i < 6; i++) {
            log.add(
                    minute(i),
                    i % 2 == 0 ? GARAGE : VAN,
                    Publications.unlocated("fleet/7", minute(i), "{\"a\":" + i + "}"));
        }
        log.recordWith(FLEET);
        TimeRange hour = new TimeRange(NOON, minute(60));
        Measure measure = new Measure("a", kind, null, null, null);
        var inArea = new MessageSelection(hour, null, new Circle(new Location(0, 0), 100), Set.of(GARAGE), null);
        var byId = new MessageSelection(hour, List.of(EntityId.of(GARAGE)), null, null);

        assertThat(queries.series(inArea, measure, HOURS, day(1)).steps())
                .isNotEmpty()
                .isEqualTo(queries.series(byId, measure, HOURS, day(1)).steps());
    }

    /** Stores the speeds of two collections that have these keys. */
    private void useCollections(String first, String second) throws Exception {
        String text = "collections: {a: {%1$s, %2$s}, b: {%1$s, %3$s}}"
                .formatted("geofences: {stages: [{categories: [site]}]}", first, second);
        RuleSet rules = RuleSet.parse(text, DescriptorLimits.DEFAULT);
        database.write(sql -> MaxSpeeds.replaceAll(sql, rules.collections()));
    }

    @Test
    void shouldBoundAPageOfATrackWithTheLargestPayloads() throws Exception {
        Partition log = new Partition().add(NOON, VAN, fix("fleet/7", NOON, 1, "x".repeat(2_000_000)));
        IntStream.range(0, 80).forEach(i -> log.add(NOON, VAN, fix("fleet/7", NOON, 1, "x".repeat(65_536))));
        log.recordWith(FLEET);

        List<TrackPoint> page =
                queries.track(EntityId.of(VAN), TimeRange.ALL, null, 10_000).items();
        assertThat(page).hasSize(64);
        assertThat(page.get(0).rawPayload()).isNull();
        assertThat(track(VAN, TimeRange.ALL, 10_000)).hasSize(81);
    }

    @Test
    void shouldRecordDuringAnEndlessQueryAndEndThatQueryAtItsDeadline() throws Exception {
        Select endless = new Select(
                "count(*)", "(WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i FROM n) SELECT i FROM n) AS ones");
        Partition log = new Partition().add(day(0), VAN, fix("fleet/7", NOON, 1, "1"));
        log.recordWith(FLEET);
        String table = database.read(sql -> MessageSegment.during(sql, TimeRange.ALL))
                .get(0)
                .table();
        try (HistoryDatabase impatient = new HistoryDatabase(dialect, Duration.ofMillis(500))) {
            assertThatThrownBy(() -> impatient.read(sql -> {
                        // This transaction now has a snapshot, and a lock on the segment.
                        sql.update("SELECT * FROM " + table);
                        log.add(day(0), VAN, fix("fleet/7", NOON, 1, "2"))
                                .add(day(1), VAN, fix("fleet/7", NOON, 1, "3"));
                        assertThatCode(() -> log.recordWith(FLEET)).doesNotThrowAnyException();
                        return sql.list(endless, row -> row.getLong(1));
                    }))
                    .hasFieldOrPropertyWithValue("reason", Reason.TIMED_OUT);
        }
        assertThat(payloads(VAN)).containsExactly("1", "2", "3");
    }

    private List<TrackPoint> track(String entity, TimeRange range, int limit) throws HistoryException {
        return allPages(after -> queries.track(EntityId.of(entity), range, after, limit), TrackPoint::cursor);
    }

    private List<String> payloads(String entity) throws HistoryException {
        return track(entity, TimeRange.ALL, 100).stream()
                .map(point -> String.valueOf(point.json()))
                .toList();
    }

    private List<Visit> visits(TimeRange range) throws HistoryException {
        VisitSelection visits = new VisitSelection(range, EntityId.of(VAN), null, "sites");
        return allPages(after -> queries.visits(visits, after, 1), Visit::cursor);
    }

    private List<String> events(@Nullable Instant arrivedSince) throws HistoryException {
        EventSelection events = new EventSelection(TimeRange.ALL, EntityId.of(VAN), "sites", arrivedSince, null);
        return allPages(after -> queries.events(events, after, 1), ListedEvent::cursor).stream()
                .map(each -> each.event().event() + " " + each.event().geofence())
                .toList();
    }

    private interface Pages<T> {
        HistoryPage<T> after(Cursor.@Nullable Token cursor) throws HistoryException;
    }

    private static <T> List<T> allPages(Pages<T> pages, Function<T, Cursor> cursor) throws HistoryException {
        HistoryPage<T> page = pages.after(null);
        List<T> all = new ArrayList<>(page.items());
        while (page.hasMore()) {
            page = pages.after(Cursor.Token.parse(cursor.apply(all.getLast()).toString()));
            all.addAll(page.items());
        }
        return all;
    }

    private static HistoryRule rule(String filter, int keepDays) {
        return new HistoryRule("rule for " + filter, TopicFilter.parse(filter), keepDays);
    }

    private static Instant day(int number) {
        return NOON.plus(Duration.ofDays(number));
    }

    /** The input of a {@link BatchWriter}: the records of a Kafka topic that has one partition. */
    final class Partition implements BatchWriter.Listener {

        private final String id = UUID.randomUUID().toString();
        private final List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>();
        private int start;

        Partition add(Instant arrived, String key, Publication value) {
            return add(arrived, key, value, new RecordHeaders());
        }

        Partition add(Instant arrived, String key, Publication value, Headers headers) {
            records.add(new ConsumerRecord<>(
                    id,
                    0,
                    records.size(),
                    arrived.toEpochMilli(),
                    TimestampType.LOG_APPEND_TIME,
                    0,
                    0,
                    key.getBytes(UTF_8),
                    Framing.encode(value),
                    headers,
                    Optional.empty()));
            return this;
        }

        /** Replaces the rules, and writes the records after the stored checkpoints. */
        void recordWith(HistoryRule... rules) throws Exception {
            database.write(sql -> Recording.replaceAll(sql, List.of(rules)));
            BatchWriter writer = writer(rules);
            var rest =
                    records.subList(Collections.min(writer.offsets().values()).intValue(), records.size());
            writer.write(rest, BatchWriter.progressAfter(rest));
        }

        private BatchWriter writer(HistoryRule... rules) throws HistoryException {
            var available = new BatchWriter.Available(
                    start, 0, Map.of(), Instant.ofEpochMilli(records.get(start).timestamp()));
            RecordedTopic topic = new RecordedTopic(id, id, 1, "group", List.of(rules));
            return new BatchWriter(database, topic, Map.of(0, available), new Changes(Publications.NAMES), this);
        }

        @Override
        public void onStored(int rows) {}

        @Override
        public void onDeadLetter(ConsumerRecord<byte[], byte[]> record, String reason, @Nullable String detail) {
            deadLetters.add(record.offset() + " " + reason);
        }
    }
}
