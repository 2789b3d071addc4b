package io.hereabouts.tracker;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThatCode;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityProperties;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.event.StrayRule;
import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.text.Timestamps;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.event.CollectionRule;
import io.hereabouts.rules.store.RuleTimes;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.geometry.GeometryCodec;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.CorrectionRequest;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.docs.AsyncApi;
import io.hereabouts.tracker.entity.EntityQuota;
import io.hereabouts.tracker.geofence.MovingEntities;
import io.hereabouts.tracker.rules.RuleResolver;
import io.hereabouts.tracker.time.ClockSetBack;
import io.hereabouts.tracker.time.TimerClock;
import io.hereabouts.tracker.time.Uptime;
import io.hereabouts.tracker.world.WorldEntities;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.TopologyTestDriver;
import org.apache.kafka.streams.processor.api.Processor;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.Stores;
import org.apache.kafka.streams.test.TestRecord;
import org.jspecify.annotations.Nullable;

/** Runs the tracker's topology on an in-memory world model, with a clock that the test advances. */
public final class TrackerDriver implements TimerClock, AutoCloseable {

    /** A time long before the tests, in milliseconds since 1970. */
    public static final long HISTORY = Instant.parse("2020-01-01T00:00:00Z").toEpochMilli();

    public static final Instant START = Instant.parse("2026-05-04T10:00:00Z");
    public static final Duration RETENTION = Duration.ofDays(30);
    public static final int MAX_ENTITIES = 2_000;
    static final int MAX_GEOFENCES = 100_000;

    private static final TopicCatalogue TOPICS = TopicCatalogue.withPartitions(1);

    public final InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);
    public final RuleResolver resolver;
    public final SimpleMeterRegistry metrics = new SimpleMeterRegistry();

    public MovingEntities.Limits movingLimits =
            new MovingEntities.Limits(10_000_000, 20_000_000, /* timeout= */ Duration.ZERO);
    public boolean canReadPositions = true;

    private final Path directory;
    private final ThreadLocal<Commits> commits = ThreadLocal.withInitial(Commits::new);
    private final Map<String, EntityState> states = new HashMap<>();
    private final List<ConsumerRecord<byte[], byte[]>> publications = new ArrayList<>();
    private int positionsRead;
    private int backlogStart = -1;
    private TopologyTestDriver driver;
    private RuleSet document = RuleSet.NONE;
    private RuleTimes times = RuleTimes.NONE;
    private boolean detectsStrayFixes;
    private long now = START.toEpochMilli();
    private Uptime latest = Uptime.NONE.plus(0, now);
    private long processedUntil = now;

    public TrackerDriver(Path directory) throws Exception {
        this.directory = directory;
        this.resolver = new RuleResolver(world, entitiesOf(world), this::loadPositions, MAX_GEOFENCES, rules -> false);
        resolver.update(document, Duration.ZERO);
        this.driver = open(Map.of());
    }

    /** Returns the view of a world model in memory, which needs no directory. */
    public static WorldEntities entitiesOf(InMemoryWorld world) {
        return new WorldEntities(world, Path.of("unused"), 1 << 20);
    }

    private TopologyTestDriver open(Map<String, byte[]> stored) throws Exception {
        TrackerConfig config = TrackerConfig.of(
                Settings.load(Optional.empty(), Map.of(), Map.of()),
                KafkaConnection.to("unused:1"),
                TopicCatalogue.withPartitions(12));
        Properties settings = new Properties();
        settings.put(StreamsConfig.STATE_DIR_CONFIG, directory.toString());
        EntityQuota quota = new EntityQuota(MAX_ENTITIES, 1 << 30, 1);
        TrackerMetrics counters = new TrackerMetrics(metrics);
        return new TopologyTestDriver(
                TrackerTopology.build(
                        TOPICS,
                        // The test driver would flush RocksDB to disk after every record.
                        Stores.inMemoryKeyValueStore(TrackerTopology.STORE),
                        () -> restoring(
                                stored,
                                new TrackProcessor(
                                        config, Generation.first(1), resolver::rules, this, quota, counters, commits))),
                settings,
                Instant.ofEpochMilli(now));
    }

    /** Wraps a processor, so that it finds these records in its state store when it starts. */
    private static Processor<byte[], byte[], byte[], byte[]> restoring(
            Map<String, byte[]> stored, TrackProcessor processor) {
        return new Processor<>() {
            @Override
            public void init(ProcessorContext<byte[], byte[]> context) {
                stored.forEach(context.<KeyValueStore<String, byte[]>>getStateStore(TrackerTopology.STORE)::put);
                processor.init(context);
            }

            @Override
            public void process(Record<byte[], byte[]> record) {
                processor.process(record);
            }

            @Override
            public void close() {
                processor.close();
            }
        };
    }

    /** Publishes the request to undo a replay. */
    public void undo(String replay) {
        publish(
                new String(Keys.forgetPrefix(), UTF_8),
                message(TrackerTopics.ERASE, CorrectionRequest.NO_ENTITY)
                        .setCorrelationData(CorrectionRequest.undo("1", replay).encode()));
    }

    /** Starts a new task on a copy of the state store, as another tracker does after a failover. */
    public void failOver() throws Exception {
        restartWith(stored());
    }

    /** Returns a copy of the records in the state store. */
    public Map<String, byte[]> stored() {
        Map<String, byte[]> stored = new HashMap<>();
        try (var all =
                driver.<String, byte[]>getKeyValueStore(TrackerTopology.STORE).all()) {
            all.forEachRemaining(entry -> stored.put(entry.key, entry.value));
        }
        return stored;
    }

    /** Starts a new task whose state store has exactly these records. */
    public void restartWith(Map<String, byte[]> stored) throws Exception {
        driver.close();
        driver = open(stored);
    }

    private MovingEntities loadPositions(List<CollectionRule> rules) {
        MovingEntities moving = new MovingEntities(rules, Duration.ofMinutes(5), movingLimits, now);
        publications.forEach(record -> applyPosition(moving, record));
        moving.onComplete(now);
        positionsRead = publications.size();
        return moving;
    }

    private static void applyPosition(MovingEntities moving, ConsumerRecord<byte[], byte[]> record) {
        assertThatCode(() -> moving.apply(record, 1, UserPropertyNames.DEFAULT)).doesNotThrowAnyException();
    }

    private void readPositions() {
        MovingEntities moving = resolver.rules().geofences().moving();
        if (canReadPositions && !moving.collections().isEmpty()) {
            publications.subList(positionsRead, publications.size()).forEach(record -> applyPosition(moving, record));
            positionsRead = publications.size();
            moving.onComplete(now);
        }
    }

    /** Lets the following publications wait in Kafka until {@link #processBacklog}. */
    public void beginBacklog() {
        backlogStart = publications.size();
    }

    /** Processes the waiting publications as the tasks of several partitions can: one partition after the other. */
    public void processBacklog(int partitions) {
        publications.subList(backlogStart, publications.size()).stream()
                .sorted(Comparator.comparingInt(record -> Partitions.partitionOf(record.key(), partitions)))
                .forEach(this::process);
        backlogStart = -1;
    }

    /** Processes the first of the waiting publications. */
    public void processNext() {
        process(publications.get(backlogStart++));
    }

    public void useRules(String yaml) throws Exception {
        changeRules(yaml, /* changedAt= */ 0);
    }

    /** Like {@link #useRules}, but the previous rules still apply to the publications before a time. */
    public void changeRules(String yaml, long changedAt) throws Exception {
        document = parse(yaml);
        resolver.update(document, times, changedAt, Duration.ZERO);
    }

    /** Like {@link #useRules}, but the rules with these paths, such as {@code alarms.sos}, were added at a time. */
    public void addRules(String yaml, long addedAt, String... paths) throws Exception {
        times = new RuleTimes(Stream.of(paths).collect(Collectors.toMap(path -> path, path -> addedAt)));
        useRules(yaml);
    }

    /**
     * Gives the rules from now on the default {@code max-speed}. Otherwise it is off unless a collection sets it,
     * because most tests move their entities in jumps.
     */
    public void detectStrayFixes() {
        detectsStrayFixes = true;
    }

    private RuleSet parse(String yaml) throws Exception {
        RuleSet rules = RuleSet.parse(yaml, DescriptorLimits.DEFAULT);
        return detectsStrayFixes
                ? rules
                : new RuleSet(
                        rules.digest(),
                        rules.devices(),
                        rules.collections().stream()
                                .map(TrackerDriver::allowingJumps)
                                .toList(),
                        rules.silenceRules(),
                        rules.aggregates(),
                        rules.alarms(),
                        rules.webhooks(),
                        rules.history());
    }

    private static CollectionRule allowingJumps(CollectionRule rule) {
        Detection wanted = rule.detection();
        double maxSpeed = wanted.maxSpeed() == Detection.UNSET ? StrayRule.OFF.maxSpeed() : wanted.maxSpeed();
        return new CollectionRule(
                rule.name(),
                rule.geofences(),
                rule.distance(),
                rule.topic(),
                new Detection(wanted.events(), wanted.dwell(), wanted.hysteresis(), maxSpeed),
                rule.properties(),
                rule.payload());
    }

    public void useNoRules() throws Exception {
        document = RuleSet.NONE;
        resolver.update(document, Duration.ZERO);
    }

    public static PhysicalEntity site(String id, String wkt, Map<String, String> properties) {
        return new PhysicalEntity(
                EntityId.of(id),
                GeometryCodec.readWkt(wkt),
                new TreeSet<>(Set.of(Category.of(id.substring(0, id.indexOf('/'))))),
                new EntityProperties(properties));
    }

    public void change(ChangeSet changes) throws Exception {
        world.apply(changes);
        resolver.update(document, times, /* changedAt= */ 0, Duration.ZERO);
    }

    public void addSite(String id, String wkt) throws Exception {
        change(ChangeSet.upsert(List.of(site(id, wkt, Map.of("tier", "gold", "name", "Depot")))));
    }

    public long now() {
        return now;
    }

    /** Advances the time while edges run and the tracker has no backlog. */
    public void pass(Duration time) {
        processedUntil = now + time.toMillis();
        passWithBacklog(time);
    }

    /** Advances the time while edges run, but the tracker does not read their publications. */
    public void passWithBacklog(Duration time) {
        if (ClockSetBack.isBetween(latest.until(), now)) {
            latest = latest.setBackTo(now);
        }
        latest = latest.plus(now, now + time.toMillis());
        passWithoutHeartbeat(time);
    }

    /** Advances the time since the last heartbeat of an edge. */
    public void passWithoutHeartbeat(Duration time) {
        now += time.toMillis();
        readPositions();
        driver.advanceWallClockTime(time);
        commits.get().prepare();
    }

    /** Sets Kafka's clock back. The timers learn of it only when time passes with heartbeats. */
    public void setClockBack(Duration step) {
        now -= step.toMillis();
    }

    /** Advances the time while no edge runs. */
    public void passWithoutEdges(Duration time) {
        passWithoutHeartbeat(time);
        latest = latest.plus(now, now);
    }

    @Override
    public Uptime latest() {
        return latest;
    }

    @Override
    public long processedUntil(int partition) {
        return processedUntil;
    }

    /** Returns a publication that an edge has received just now. */
    public Publication.Builder message(String topic, String payload) {
        return Publication.newBuilder()
                .setTopic(topic)
                .setPublicationId("0".repeat(32))
                .setPublisher("gateway")
                .setEdge("east")
                .setQos(0)
                .setRetain(false)
                .setEventTime(now)
                .setUserProperties(List.of())
                .setPayload(UTF_8.encode(payload));
    }

    public Publication.Builder fix(double lon, double lat) {
        return message("fleet/gps", "{}").setLocation(new LonLat(lon, lat, 0f, false, null));
    }

    /** Makes a publication part of a replay, with a time after {@link #HISTORY}. */
    public static Publication.Builder replayed(Publication.Builder publication, long secondsIntoHistory) {
        return replayedAt(publication, HISTORY + 1_000 * secondsIntoHistory);
    }

    private static Publication.Builder replayedAt(Publication.Builder publication, long time) {
        return publication
                .setEdge("")
                .setEventTime(time)
                .setUserProperties(List.of(ReplayedProperty.mark(UserPropertyNames.DEFAULT)));
    }

    /** Gives a publication the time of its device, in milliseconds since 1970. */
    public static Publication.Builder dated(Publication.Builder publication, long time) {
        return publication.setUserProperties(
                List.of(new UserProperty(UserPropertyNames.DEFAULT.eventTime(), Timestamps.format(time))));
    }

    /** Returns a fix that a replay has written to Kafka, with its event time in milliseconds since 1970. */
    public Publication.Builder replayed(double lon, double lat, long time) {
        return replayedAt(fix(lon, lat), time);
    }

    public void publish(String key, Publication.Builder publication, Header... headers) {
        write(key, Framing.encode(publication.build()), headers);
    }

    public void write(@Nullable String key, byte @Nullable [] value, Header... headers) {
        ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>(
                TOPICS.publications(),
                0,
                publications.size(),
                now,
                TimestampType.LOG_APPEND_TIME,
                0,
                0,
                key == null ? null : key.getBytes(UTF_8),
                value,
                new RecordHeaders(headers),
                Optional.empty());
        publications.add(record);
        readPositions();
        if (backlogStart < 0) {
            process(record);
        }
    }

    /** Returns all records of the Kafka topic {@code publications}. */
    public List<ConsumerRecord<byte[], byte[]>> publications() {
        return List.copyOf(publications);
    }

    private void process(ConsumerRecord<byte[], byte[]> record) {
        driver.createInputTopic(TOPICS.publications(), new ByteArraySerializer(), new ByteArraySerializer())
                .pipeInput(new TestRecord<>(record));
        // The test driver has a producer of its own, which does not flush the caches.
        commits.get().prepare();
    }

    private List<TestRecord<String, byte[]>> read(String topic) {
        return driver.createOutputTopic(topic, new StringDeserializer(), new ByteArrayDeserializer())
                .readRecordsToList();
    }

    /** Returns the events since the previous call. */
    public List<Publication> events() throws Exception {
        return eventRecords().stream()
                .filter(event -> TrackerTopics.isEvent(event.getTopic()))
                .toList();
    }

    /**
     * Like {@link #events}, but includes the records that are meant only for the recorder. Forwards expiries to the
     * publications, as the {@link EventForwarder} does.
     */
    public List<Publication> eventRecords() throws Exception {
        List<Publication> events = new ArrayList<>();
        for (TestRecord<String, byte[]> record : read(TOPICS.events())) {
            Publication event = Framing.decode(record.value(), Publication.class);
            if (TrackerTopics.isEvent(event.getTopic())) {
                AsyncApi.verify(event.getTopic(), Map.of(), payload(event).toString());
            }
            if (TrackerTopics.isExpiry(event)) {
                write(record.key(), record.value());
            }
            events.add(event);
        }
        return events;
    }

    /** Returns the topic names of the events since the previous call, without {@code $hereabouts/events/}. */
    public List<String> eventTopics() throws Exception {
        return events().stream()
                .map(event -> event.getTopic().replace("$hereabouts/events/", ""))
                .toList();
    }

    public static JsonNode payload(Publication event) throws Exception {
        return new ObjectMapper()
                .readTree(UTF_8.decode(event.getPayload().duplicate()).toString());
    }

    /** Applies the new records of the Kafka topic {@code state} to {@link #states}, and returns their number. */
    public int readStateRecords() throws Exception {
        List<TestRecord<String, byte[]>> records = read(TOPICS.state());
        for (TestRecord<String, byte[]> record : records) {
            if (record.value() == null) {
                states.remove(record.key());
            } else {
                states.put(record.key(), Framing.decode(record.value(), EntityState.class));
            }
        }
        return records.size();
    }

    /** Advances the time by a second, and returns the latest value of each key in the Kafka topic {@code state}. */
    public Map<String, EntityState> states() throws Exception {
        pass(Duration.ofSeconds(1));
        readStateRecords();
        return states;
    }

    /** Returns the records of the Kafka topic {@code contributions} since the previous call. */
    public List<TestRecord<String, byte[]>> contributions() {
        return read(TOPICS.contributions());
    }

    public List<String> deadLetterReasons() {
        return read(TOPICS.deadLetters()).stream()
                .map(record -> new String(record.headers().lastHeader("reason").value(), UTF_8))
                .toList();
    }

    @Override
    public void close() {
        driver.close();
    }
}
