package io.hereabouts.schemas.kafka;

import io.hereabouts.model.interest.EdgeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;

/**
 * Our Kafka topics: names, partitions and settings, in one place. Immutable.
 *
 * @param prefix begins every name, {@code hereabouts.} by default
 * @param generation of {@code publications} and {@code filters}
 * @param entityPartitions of {@code entities}, {@code state} and {@code events}; at least 1
 * @param replicationFactor at least 1
 * @param retention how long publications are kept; see {@link #deliveryRetention}
 */
public record TopicCatalogue(
        String prefix, Generation generation, int entityPartitions, short replicationFactor, Duration retention) {

    private static final int MAX_DELIVERY_BATCH_BYTES = 4 << 20;

    /** The most bytes that a delivery may have; the rest of a batch is for what Kafka puts around it. */
    public static final int MAX_DELIVERY_BYTES = MAX_DELIVERY_BATCH_BYTES - 4_096;

    /** The most bytes that a value in {@code sessions} may have. */
    public static final int MAX_SESSION_RECORD_BYTES = 8 << 20;

    /** The largest record of {@code filters}, in bytes. */
    public static final int MAX_FILTER_RECORD_BYTES = 16 * 1024 * 1024;

    /** Offline sessions wait in the deliveries. Their edge deletes what no session needs much sooner. */
    private static final int DELIVERY_RETENTION_FACTOR = 7;

    private static final int INTEREST_PARTITIONS = 12;

    private static final int RETAINED_PARTITIONS = 12;

    /** Fits a publication and a key with a topic name of up to 65,535 bytes. */
    private static final String MAX_RETAINED_BYTES = String.valueOf(2_097_152 + 131_072);

    public TopicCatalogue {
        if (entityPartitions < 1) {
            throw new IllegalArgumentException("topics.partitions is " + entityPartitions + ", expected at least 1");
        }
        if (replicationFactor < 1) {
            throw new IllegalArgumentException("topics.replication is " + replicationFactor + ", expected at least 1");
        }
        if (retention.toMillis() < 1) {
            throw new IllegalArgumentException("topics.retention is " + retention + ", expected at least 1 ms");
        }
    }

    /**
     * The topics of a system whose partitions were never expanded.
     *
     * @param partitions of {@code publications}, {@code filters} and {@code entities}
     */
    public TopicCatalogue(String prefix, int partitions, short replicationFactor, Duration retention) {
        this(prefix, Generation.first(partitions), partitions, replicationFactor, retention);
    }

    /** Names with the default prefix; one replica, a day of retention. */
    public static TopicCatalogue withPartitions(int partitions) {
        return new TopicCatalogue("hereabouts.", partitions, (short) 1, Duration.ofDays(1));
    }

    /** The same with the {@code publications} and {@code filters} of another generation. */
    public TopicCatalogue at(Generation other) {
        return new TopicCatalogue(prefix, other, entityPartitions, replicationFactor, retention);
    }

    /** How many partitions {@code publications} and {@code filters} have. */
    public int partitions() {
        return generation.partitions();
    }

    public String publications() {
        return prefix + "publications" + generation.suffix();
    }

    public String interests() {
        return prefix + "interests";
    }

    public String filters() {
        return prefix + "filters" + generation.suffix();
    }

    /** The partitions of {@code filters} of these generations, each with the number of its generation. */
    public Map<TopicPartition, Integer> filterPartitions(Generations generations) {
        Map<TopicPartition, Integer> partitions = new HashMap<>();
        for (Generation each : generations.all()) {
            String filters = at(each).filters();
            for (int p = 0; p < each.partitions(); p++) {
                partitions.put(new TopicPartition(filters, p), each.number());
            }
        }
        return partitions;
    }

    /** The sessions of all edges. */
    public String sessions() {
        return prefix + "sessions";
    }

    /** The last retained publication for each topic name and entity. */
    public String retained() {
        return prefix + "retained";
    }

    public String edges() {
        return prefix + "edges";
    }

    public String entities() {
        return prefix + "entities";
    }

    /** The latest state of each entity, which trackers write in transactions. Read it with {@code read_committed}. */
    public String state() {
        return prefix + "state";
    }

    /** The events that trackers have decided, in transactions. Trackers forward them to {@link #publications}. */
    public String events() {
        return prefix + "events";
    }

    /** Says which generations there are. */
    public String generations() {
        return prefix + "generations";
    }

    public String deadLetters() {
        return prefix + "dead-letters";
    }

    /** The Kafka topic of one edge. */
    public String deliveries(EdgeId edge) {
        return prefix + "deliveries." + edge.value();
    }

    /** What the names of the routers' consumer groups begin with. */
    public String routerGroups() {
        return prefix + "router";
    }

    /** The consumer group of the routers of this generation. */
    public String routerGroup() {
        return routerGroups() + generation.suffix();
    }

    /** The consumer group of the trackers of this generation, which is also their Kafka Streams application id. */
    public String trackerGroup() {
        return prefix + "tracker" + generation.suffix();
    }

    /** The consumer group that forwards {@link #events} to {@link #publications}. */
    public String eventForwarderGroup() {
        return prefix + "tracker-events";
    }

    /** What the names of the consumer groups of the sources of a user's Kafka topic begin with. */
    public String sourceGroups(String topic) {
        return prefix + "source/" + topic + "/";
    }

    /** Whether a Kafka topic of this name is ours or could become so: all with the prefix, unless that is empty. */
    public boolean reserves(String topic) {
        return prefix.isEmpty()
                ? topic.startsWith("deliveries.")
                        || fixed().stream().map(TopicSpec::name).anyMatch(topic::startsWith)
                : topic.startsWith(prefix);
    }

    /** The topics that exist before anything starts, in the order they are reported. */
    public List<TopicSpec> fixed() {
        List<TopicSpec> all = new ArrayList<>(ofGeneration());
        all.addAll(List.of(
                new TopicSpec(interests(), INTEREST_PARTITIONS, compact(Map.of())),
                new TopicSpec(
                        entities(),
                        entityPartitions,
                        compact(Map.of(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, "16842752"))),
                new TopicSpec(
                        sessions(),
                        1,
                        compact(Map.of(
                                TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
                                String.valueOf(MAX_SESSION_RECORD_BYTES + 1_048_576),
                                // only closed segments are compacted, and each edge reads this topic when it starts
                                TopicConfig.SEGMENT_BYTES_CONFIG,
                                "67108864",
                                TopicConfig.SEGMENT_MS_CONFIG,
                                "3600000",
                                TopicConfig.DELETE_RETENTION_MS_CONFIG,
                                "3600000"))),
                new TopicSpec(
                        retained(),
                        RETAINED_PARTITIONS,
                        compact(Map.of(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, MAX_RETAINED_BYTES))),
                new TopicSpec(
                        state(),
                        entityPartitions,
                        // Kafka compacts only closed segments, and a console reads this topic when it starts.
                        compact(Map.of(
                                TopicConfig.SEGMENT_BYTES_CONFIG,
                                "67108864",
                                TopicConfig.SEGMENT_MS_CONFIG,
                                "3600000"))),
                new TopicSpec(events(), entityPartitions, delete(Map.of())),
                new TopicSpec(edges(), 1, compact(Map.of())),
                generationsTopic(),
                new TopicSpec(
                        deadLetters(),
                        1,
                        delete(Map.of(
                                TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
                                String.valueOf(MAX_FILTER_RECORD_BYTES + 65_536))))));
        return all;
    }

    /** {@code publications} and {@code filters}. */
    public List<TopicSpec> ofGeneration() {
        return List.of(
                new TopicSpec(
                        publications(), partitions(), delete(Map.of(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, "2097152"))),
                new TopicSpec(
                        filters(),
                        partitions(),
                        compact(Map.of(
                                TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
                                String.valueOf(MAX_FILTER_RECORD_BYTES + 65_536),
                                TopicConfig.SEGMENT_BYTES_CONFIG,
                                "67108864"))));
    }

    /** The topic that says which of the others there are. */
    public TopicSpec generationsTopic() {
        return new TopicSpec(generations(), 1, compact(Map.of()));
    }

    /** Says that a topic has another number of partitions than it should have, and what to do. */
    public String wrongPartitions(TopicSpec topic, int found) {
        String wrong = "has " + found + " partitions, expected " + topic.partitions();
        boolean isSet = List.of(publications(), filters(), entities()).contains(topic.name());
        String set = wrong + ": set topics.partitions=" + found;
        String expand = "run 'hereabouts topics expand --partitions " + Math.max(found, topic.partitions()) + "'";
        if (isSet && found > 0 && found < topic.partitions()) {
            return set + " and " + expand;
        }
        boolean mayExpand =
                isSet && !topic.name().equals(entities()) && generation().number() == 1;
        return mayExpand && found > topic.partitions()
                ? set + " if it was made so; if partitions were added to it, which misroutes, recreate it"
                        + " (docs/guides/disaster-recovery.md) and " + expand
                : wrong;
    }

    /** How long a delivery can wait for an offline session. */
    public Duration deliveryRetention() {
        return retention.multipliedBy(DELIVERY_RETENTION_FACTOR);
    }

    /** The topic that an edge creates for itself. */
    public TopicSpec deliveriesOf(EdgeId edge) {
        return new TopicSpec(
                deliveries(edge),
                1,
                delete(Map.of(
                        TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
                        String.valueOf(MAX_DELIVERY_BATCH_BYTES),
                        TopicConfig.RETENTION_MS_CONFIG,
                        String.valueOf(deliveryRetention().toMillis()),
                        // Kafka deletes whole segments
                        TopicConfig.SEGMENT_BYTES_CONFIG,
                        "134217728")));
    }

    private Map<String, String> delete(Map<String, String> more) {
        Map<String, String> settings = new TreeMap<>(more);
        settings.put(TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_DELETE);
        settings.put(TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG, "LogAppendTime");
        settings.putIfAbsent(TopicConfig.RETENTION_MS_CONFIG, String.valueOf(retention.toMillis()));
        return settings;
    }

    private static Map<String, String> compact(Map<String, String> more) {
        Map<String, String> settings = new TreeMap<>(more);
        settings.put(TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_COMPACT);
        settings.put(TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG, "LogAppendTime");
        settings.put(TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG, "600000");
        settings.putIfAbsent(TopicConfig.DELETE_RETENTION_MS_CONFIG, "86400000");
        return settings;
    }

    /**
     * One Kafka topic as it should be.
     *
     * @param settings the topic settings that {@code topics check} compares
     */
    public record TopicSpec(String name, int partitions, Map<String, String> settings) {
        public TopicSpec {
            settings = Map.copyOf(settings);
        }
    }
}
