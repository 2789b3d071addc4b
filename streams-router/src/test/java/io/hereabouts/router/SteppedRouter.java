package io.hereabouts.router;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.avro.Owner;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.micrometer.core.instrument.Measurement;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.StreamSupport;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.streams.TestInputTopic;
import org.apache.kafka.streams.TopologyTestDriver;
import org.apache.kafka.streams.test.TestRecord;
import org.jspecify.annotations.Nullable;

/**
 * Runs the production topology on one partition, record by record. By default, the router's own owner record is at
 * offset 0.
 */
final class SteppedRouter implements AutoCloseable {

    private static final class Loaded {
        private final byte[] key;
        private final byte @Nullable [] value;

        Loaded(byte[] key, byte @Nullable [] value) {
            this.key = key;
            this.value = value;
        }
    }

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final LaggingFeed feed = new LaggingFeed();
    private final List<Loaded> toLoad = new ArrayList<>();
    private final Set<String> gone = new HashSet<>();
    private final Set<String> expired = new HashSet<>();
    private final Map<String, EdgeDeliveries> logs = new HashMap<>();
    private final Map<EdgeId, EdgeTopic> edgeTopics = new HashMap<>();
    private TopicCatalogue topics = TopicCatalogue.withPartitions(1);
    private long ownerOffset;
    private long nextFilter;
    private String identity = "";
    private @Nullable TopologyTestDriver driver;
    private @Nullable TestInputTopic<byte[], byte[]> filters;
    private @Nullable TestInputTopic<byte[], byte[]> publications;

    void partitions(int count) {
        topics = TopicCatalogue.withPartitions(count);
    }

    void ownerIsAt(long offset) {
        ownerOffset = offset;
    }

    void loads(byte[] key, byte @Nullable [] value) {
        toLoad.add(new Loaded(key, value));
    }

    void edgeIsGone(String edge) {
        gone.add(edge);
    }

    void expireEdge(String edge) {
        expired.add(edge);
    }

    /** Starts the router, and feeds it its own owner record as the first record of {@code filters}. */
    void start() {
        startAt(0);
        filters(Keys.owner(), ownOwnerRecord());
    }

    /**
     * Starts the router. The next publication gets the given offset, and the next record of {@code filters} gets offset
     * 0.
     */
    void startAt(int publicationOffset) {
        RouterConfig config = RouterConfig.defaults(KafkaConnection.to("nowhere:9092"), topics);
        EdgeTopics edges = new StandInTopics();
        RouterMetrics metrics = new RouterMetrics(meters);
        driver = new TopologyTestDriver(
                RouterTopology.build(
                        config, new FilterLoads(new StandInLoader(), feed, edges, metrics), feed, edges, metrics),
                StreamsSettings.of(config));
        ByteArraySerializer bytes = new ByteArraySerializer();
        filters = driver.createInputTopic(topics.filters(), bytes, bytes);
        publications = driver.createInputTopic(topics.publications(), bytes, bytes);
        for (int i = 0; i < publicationOffset; i++) {
            publications(Keys.probe(), null);
        }
    }

    TopicCatalogue topics() {
        return topics;
    }

    String identity() {
        return identity;
    }

    /** Feeds a slice to the router, and returns its offset in {@code filters}. */
    long slice(NeighborhoodId id, long version, String... entities) {
        return filters(Keys.slice(id), FilterWriter.slice(1, version, entities.length, List.of(entities)));
    }

    long interest(NeighborhoodId id, String filter, String edge, long version) {
        return interestOf(id, filter, edge).isDirect()
                ? barrier(request(id, filter, edge), edge)
                : filters(key(id, filter, edge), FilterWriter.interest(1, version));
    }

    /** Writes a direct interest to {@code interests}, and returns the end offset there. */
    long request(NeighborhoodId id, String filter, String edge) {
        return feed.request(interestOf(id, filter, edge));
    }

    long barrier(long endOffset, String... edges) {
        return filters(Keys.barrier(), FilterWriter.barrier(0, endOffset, edges));
    }

    void removeInterest(NeighborhoodId id, String filter, String edge, long version) {
        RecordHeaders headers = new RecordHeaders();
        headers.add("epoch", FilterWriter.bytes(1)).add("version", FilterWriter.bytes(version));
        Objects.requireNonNull(filters).pipeInput(new TestRecord<>(key(id, filter, edge), null, headers, 0L));
        nextFilter++;
    }

    void passMinutes(int minutes) {
        for (int i = 0; i < minutes; i++) {
            Objects.requireNonNull(driver).advanceWallClockTime(Duration.ofMinutes(1));
        }
    }

    void owner(String who) {
        filters(Keys.owner(), Framing.encode(Owner.newBuilder().setOwner(who).build()));
    }

    long ownerOffset() {
        return ownerOffset;
    }

    /** Returns the value of the owner record that the production loader would have written. */
    byte[] ownOwnerRecord() {
        return Framing.encode(Owner.newBuilder().setOwner(identity).build());
    }

    /** Returns an interest. The topic filter may begin with {@code $share/name/}. */
    static Interest interestOf(NeighborhoodId id, String filter, String edge) {
        SubscribedFilter parsed = SubscribedFilter.parse(filter);
        return new Interest(id, parsed.topicFilter(), parsed.share(), EdgeId.of(edge));
    }

    private static byte[] key(NeighborhoodId id, String filter, String edge) {
        return Keys.filterInterest(interestOf(id, filter, edge));
    }

    long filters(byte @Nullable [] key, byte @Nullable [] value) {
        Objects.requireNonNull(filters).pipeInput(new TestRecord<>(key, value));
        return nextFilter++;
    }

    void publish(String entity, String topic, String payload) {
        publications(entity.getBytes(StandardCharsets.UTF_8), TestPublisher.publication(topic, payload));
    }

    void publications(byte @Nullable [] key, byte @Nullable [] value) {
        Objects.requireNonNull(publications).pipeInput(new TestRecord<>(key, value));
    }

    void publication(byte[] key, byte[] value, Headers headers, long timestamp) {
        Objects.requireNonNull(publications).pipeInput(new TestRecord<>(key, value, headers, timestamp));
    }

    /** Returns the records that were sent to the edge since the previous call. */
    List<TestRecord<byte[], byte[]>> sent(String edge) {
        return read(topics.deliveries(EdgeId.of(edge)));
    }

    /** Returns all deliveries that the edge has received so far. */
    EdgeDeliveries readEdge(String edge) {
        EdgeDeliveries log = logs.computeIfAbsent(edge, e -> new EdgeDeliveries());
        sent(edge).forEach(record -> log.take(record.key(), record.value()));
        return log;
    }

    List<TestRecord<byte[], byte[]>> deadLetters() {
        return read(topics.deadLetters());
    }

    Set<String> topicsWritten() {
        return Objects.requireNonNull(driver).producedTopicNames();
    }

    private List<TestRecord<byte[], byte[]>> read(String topic) {
        TopologyTestDriver from = Objects.requireNonNull(driver);
        if (!from.producedTopicNames().contains(topic)) {
            return List.of();
        }
        ByteArrayDeserializer bytes = new ByteArrayDeserializer();
        return from.createOutputTopic(topic, bytes, bytes).readRecordsToList();
    }

    double count(String counter) {
        return meters.get(counter).meters().stream()
                .flatMap(meter -> StreamSupport.stream(meter.measure().spliterator(), false))
                .mapToDouble(Measurement::getValue)
                .sum();
    }

    double count(String counter, String reason) {
        return meters.get(counter).tag("reason", reason).counter().count();
    }

    /** Returns the id of an entity that belongs to the given partition. */
    static String entityOf(int partition, int partitions) {
        int i = 0;
        while (Partitions.partitionOf(EntityId.of("entity-" + i), partitions) != partition) {
            i++;
        }
        return "entity-" + i;
    }

    @Override
    public void close() {
        if (driver != null) {
            driver.close();
        }
    }

    private final class StandInLoader implements FilterLoader {
        @Override
        public long read(int partition, RecordSink sink) {
            toLoad.forEach(record -> sink.accept(record.key, record.value, new RecordHeaders()));
            return 0;
        }

        @Override
        public long takeOver(int partition, String owner, long from, RecordSink sink) {
            identity = owner;
            return ownerOffset;
        }
    }

    private final class StandInTopics implements EdgeTopics {
        @Override
        public EdgeTopic of(EdgeId edge) {
            return edgeTopics.computeIfAbsent(edge, e -> new EdgeTopic(topics.deliveries(e)));
        }

        @Override
        public boolean checkExists(EdgeTopic topic) {
            boolean exists = gone.stream().noneMatch(e -> topic.name().endsWith("." + e));
            if (exists) {
                topic.seen();
            }
            return exists;
        }

        @Override
        public boolean isAlive(EdgeId edge) {
            return !expired.contains(edge.value());
        }

        @Override
        public void clearNegativeCache() {}
    }
}
