package io.hereabouts.schemas.kafka;

import io.hereabouts.model.interest.EdgeId;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.TopicConfig;

/**
 * The names, partition counts and settings of all Kafka topics of Hereabouts, and the names of its consumer groups.
 * Immutable.
 *
 * @param prefix the prefix of every name; {@code hereabouts.} by default
 * @param generation the generation of {@code publications} and {@code filters} to which this instance refers
 * @param entityPartitions the partition count of {@code entities}, {@code state} and {@code events}; at least 1
 * @param fixedPartitions the partition count of {@code interests} and {@code retained}, which no setting changes. It is
 *     12, except in tests.
 * @param replicationFactor at least 1
 * @param sync whether Kafka must sync a write to disk before it acknowledges it, if the Kafka topic has one replica
 * @param retention the retention with which Kafka topics are created or changed; deliveries get seven times as long.
 *     A running process must ask Kafka instead, because the retention of a Kafka topic can change at any time.
 */
public record TopicCatalogue(
        String prefix,
        Generation generation,
        int entityPartitions,
        int fixedPartitions,
        short replicationFactor,
        boolean sync,
        Duration retention) {

    /** The replication factor of a new system, if the cluster has that many brokers. */
    public static final short DEFAULT_REPLICATION = 3;

    /** The {@code max.message.bytes} of the Kafka topics for deliveries. */
    private static final int MAX_DELIVERY_BATCH_BYTES = 4 << 20;

    /** The bytes of a record batch that are reserved for the key and the headers of a delivery, and for Kafka. */
    private static final int DELIVERY_OVERHEAD_BYTES = 4_096;

    public static final int MAX_DELIVERY_BYTES = MAX_DELIVERY_BATCH_BYTES - DELIVERY_OVERHEAD_BYTES;

    /**
     * The highest {@code max.message.bytes} of any Kafka topic. It is 8 MiB, because managed Kafka services allow no
     * more.
     */
    public static final int MAX_BATCH_BYTES = 8 << 20;

    /**
     * The maximum size of a value in {@code sessions}, {@code filters} and {@code dead-letters}, in bytes. The rest of
     * {@link #MAX_BATCH_BYTES} is left for the key, the headers and Kafka's overhead.
     */
    public static final int MAX_VALUE_BYTES = 8_000_000;

    /**
     * The size limit of a producer's request, in bytes. It exceeds {@link #MAX_BATCH_BYTES}, so that an operator whose
     * Kafka allows larger records can raise the limit of {@code entities}.
     */
    public static final int MAX_REQUEST_BYTES = (16 << 20) + 65_536;

    /** The name of the trackers' state store, from which Kafka Streams derives the name of its changelog. */
    public static final String TRACKER_STORE = "entities";

    /** The name of the state store with the results of aggregates. */
    public static final String AGGREGATOR_STORE = "results";

    /**
     * The {@code max.message.bytes} that makes a Kafka topic refuse all writes. Redpanda does not allow the value 0.
     */
    public static final String CLOSED_BYTES = "1";

    private static final Pattern PREFIX = Pattern.compile("[a-zA-Z0-9._-]*");

    /**
     * The factor by which deliveries are kept longer than publications, because the queues of offline sessions refer to
     * them. An edge deletes the deliveries that no session needs much sooner.
     */
    private static final int DELIVERY_RETENTION_FACTOR = 7;

    private static final int FIXED_PARTITIONS = 12;

    /**
     * The {@code max.compaction.lag.ms} of all compacted topics. Without it, Kafka appends to a segment for up to a
     * week, and compacts a partition only when half of it is new, so that deleted data can stay on disk for ever.
     */
    private static final String MAX_COMPACTION_LAG_MILLIS = "86400000";

    /** The size limit in {@code retained}: the largest publication plus a key with a topic name of 65,535 bytes. */
    private static final String MAX_RETAINED_BYTES = String.valueOf(2_097_152 + 131_072);

    public TopicCatalogue {
        if (!PREFIX.matcher(prefix).matches()) {
            throw new IllegalArgumentException("topics.prefix is '" + prefix
                    + "', expected only the characters that Kafka allows in a topic name: a-z A-Z 0-9 . _ -");
        }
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
     * Creates the catalog of a system that has never had a partition expansion, with {@link #sync}.
     *
     * @param partitions the partition count of {@code publications}, {@code filters}, {@code entities}, {@code state}
     *     and {@code events}
     */
    public TopicCatalogue(String prefix, int partitions, short replicationFactor, Duration retention) {
        this(prefix, Generation.first(partitions), partitions, FIXED_PARTITIONS, replicationFactor, true, retention);
    }

    /** Returns a catalog with the default prefix, one replica, and a retention of one day. */
    public static TopicCatalogue withPartitions(int partitions) {
        return new TopicCatalogue("hereabouts.", partitions, (short) 1, Duration.ofDays(1));
    }

    /**
     * Returns a copy of this catalog that refers to the {@code publications} and {@code filters} of another generation.
     */
    public TopicCatalogue at(Generation other) {
        return new TopicCatalogue(prefix, other, entityPartitions, fixedPartitions, replicationFactor, sync, retention);
    }

    /** Returns a copy of this catalog with another value of {@link #sync}. */
    public TopicCatalogue withSync(boolean other) {
        return new TopicCatalogue(
                prefix, generation, entityPartitions, fixedPartitions, replicationFactor, other, retention);
    }

    /**
     * Returns the settings with which an acknowledged write survives the power cut of a broker. A second broker must
     * have the write, or else the only one must have synced it to disk.
     *
     * @param replicas the replication factor of the Kafka topic; at least 1
     */
    public Map<String, String> durability(int replicas) {
        if (replicas > 1) {
            return Map.of(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, "2");
        }
        return sync ? Map.of(TopicConfig.FLUSH_MESSAGES_INTERVAL_CONFIG, "1") : Map.of();
    }

    /** Returns the partition count of {@code publications} and {@code filters} in this catalog's generation. */
    public int partitions() {
        return generation.partitions();
    }

    /** Returns the name of this generation's Kafka topic to which all publications are written. */
    public String publications() {
        return prefix + "publications" + generation.suffix();
    }

    /** Returns the name of the Kafka topic to which edges write their interests. */
    public String interests() {
        return prefix + "interests";
    }

    /** Returns the name of this generation's Kafka topic in which the resolver publishes spatial filters to routers. */
    public String filters() {
        return prefix + "filters" + generation.suffix();
    }

    /** Returns all partitions of {@code filters} in these generations, each mapped to the number of its generation. */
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

    /** Returns the name of the Kafka topic that stores the sessions and checkpoints of all edges. */
    public String sessions() {
        return prefix + "sessions";
    }

    /** Returns the name of the Kafka topic that stores the retained message of each topic name and entity. */
    public String retained() {
        return prefix + "retained";
    }

    /** Returns the name of the Kafka topic that stores the leases of the edges. */
    public String edges() {
        return prefix + "edges";
    }

    /** Returns the name of the Kafka topic that stores the entities of the world model. */
    public String entities() {
        return prefix + "entities";
    }

    /**
     * Returns the name of the Kafka topic with the latest state of each entity. Trackers write it in transactions, so
     * read it with {@code read_committed}.
     */
    public String state() {
        return prefix + "state";
    }

    /**
     * Returns the name of the Kafka topic to which trackers write their events, in transactions. Trackers forward the
     * events from there to {@link #publications}.
     */
    public String events() {
        return prefix + "events";
    }

    /** Returns the name of the Kafka topic through which trackers regroup the values of members by their places. */
    public String contributions() {
        return prefix + "contributions";
    }

    /** Returns the name of the Kafka topic that stores the last versions of the document of rules. */
    public String rules() {
        return prefix + "rules";
    }

    /** Returns the name of the Kafka topic through which consoles ask trackers to send test events to webhooks. */
    public String webhookTests() {
        return prefix + "webhook-tests";
    }

    /** Returns the name of the Kafka topic that stores which {@link Generations} exist. */
    public String generations() {
        return prefix + "generations";
    }

    /** Returns the name of the Kafka topic with each release's schemas and stamp, and the running processes. */
    public String releases() {
        return prefix + "releases";
    }

    /** Returns the name of the Kafka topic in which sources store which items of their HTTP feeds are published. */
    public String feeds() {
        return prefix + "feeds";
    }

    /** Returns the name of the Kafka topic that stores the ends of all partitions, and their log truncations. */
    public String logEnds() {
        return prefix + "log-ends";
    }

    /** Returns the name of the Kafka topic for records that could not be processed. */
    public String deadLetters() {
        return prefix + "dead-letters";
    }

    /** Returns the name of the Kafka topic from which an edge reads its deliveries. */
    public String deliveries(EdgeId edge) {
        return deliveriesPrefix() + edge.value();
    }

    /** Returns the common prefix of the Kafka topics for the deliveries of all edges. */
    public String deliveriesPrefix() {
        return prefix + "deliveries.";
    }

    /** Returns the edge whose deliveries a Kafka topic contains, or empty for any other Kafka topic. */
    public Optional<EdgeId> edgeOf(String topic) {
        try {
            return topic.startsWith(deliveriesPrefix())
                    ? Optional.of(EdgeId.of(topic.substring(deliveriesPrefix().length())))
                    : Optional.empty();
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** Returns the common prefix of the routers' consumer groups in all generations. */
    public String routerGroups() {
        return prefix + "router";
    }

    /** Returns the consumer group of the routers of this generation. */
    public String routerGroup() {
        return routerGroups() + generation.suffix();
    }

    /** Returns the consumer group of the resolvers of this generation. */
    public String resolverGroup() {
        return prefix + "resolver" + generation.suffix();
    }

    /**
     * Returns the consumer group of the trackers of this generation, which is also their Kafka Streams application id.
     */
    public String trackerGroup() {
        return prefix + "tracker" + generation.suffix();
    }

    /** Returns the consumer group that computes aggregates, which is also its Kafka Streams application id. */
    public String aggregatorGroup() {
        return prefix + "tracker-aggregates";
    }

    /** Returns the consumer group that forwards {@link #events} to {@link #publications}. */
    public String eventForwarderGroup() {
        return prefix + "tracker-events";
    }

    /** Returns the consumer group that records the history of this generation's {@link #publications}. */
    public String recorderGroup() {
        return prefix + "tracker-history" + generation.suffix();
    }

    /** Returns the consumer group that records the history of {@link #events}. */
    public String eventRecorderGroup() {
        return prefix + "tracker-history-events";
    }

    /**
     * Returns the consumer group of a webhook.
     *
     * @param since when the webhook was added to the rules, in epoch milliseconds
     */
    public String webhookGroup(String name, long since) {
        return prefix + "tracker-webhook/" + name + "/" + since;
    }

    /** Returns the common prefix of the consumer groups of all sources that read this Kafka topic of a user. */
    public String sourceGroups(String topic) {
        return prefix + "source/" + topic + "/";
    }

    /**
     * Returns whether a Kafka topic name is reserved for Hereabouts, now or in the future. Every name with the prefix
     * is reserved. If the prefix is empty, only the names that begin with the name of a Hereabouts topic are reserved.
     */
    public boolean reserves(String topic) {
        return prefix.isEmpty()
                ? topic.startsWith("deliveries.")
                        || fixed().stream().map(TopicSpec::name).anyMatch(topic::startsWith)
                : topic.startsWith(prefix);
    }

    /**
     * Returns whether this system uses a Kafka topic, in any generation. Unlike {@link #reserves}, this excludes the
     * topics of other applications and systems that share the prefix.
     */
    public boolean owns(String topic) {
        String ofAnyGeneration = "(publications|filters)(\\.g\\d+)?|tracker(\\.g\\d+|-aggregates)?-[a-z]+-changelog";
        return edgeOf(topic).isPresent()
                || (topic.startsWith(prefix) && topic.substring(prefix.length()).matches(ofAnyGeneration))
                || fixed().stream().map(TopicSpec::name).anyMatch(topic::equals);
    }

    /**
     * Returns the Kafka topics that must exist before any service starts, in the order in which commands list them. The
     * topics for deliveries and the {@link #changelogs} are not included, because the process that needs one of these
     * creates it if it is missing.
     */
    public List<TopicSpec> fixed() {
        List<TopicSpec> all = new ArrayList<>(ofGeneration());
        all.addAll(List.of(
                new TopicSpec(interests(), fixedPartitions, compact(Map.of())),
                new TopicSpec(
                        entities(),
                        entityPartitions,
                        compact(Map.of(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, String.valueOf(MAX_BATCH_BYTES)))),
                new TopicSpec(
                        sessions(),
                        1,
                        compact(Map.of(
                                TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
                                String.valueOf(MAX_BATCH_BYTES),
                                // Segments are small because Kafka compacts only closed segments, and each edge reads
                                // this whole topic when it starts.
                                TopicConfig.SEGMENT_BYTES_CONFIG,
                                "67108864",
                                TopicConfig.SEGMENT_MS_CONFIG,
                                "3600000",
                                TopicConfig.DELETE_RETENTION_MS_CONFIG,
                                "3600000"))),
                new TopicSpec(
                        retained(),
                        fixedPartitions,
                        // Segments are small because replaced messages take disk space until their segment is closed.
                        compact(Map.of(
                                TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
                                MAX_RETAINED_BYTES,
                                TopicConfig.SEGMENT_BYTES_CONFIG,
                                "16777216"))),
                new TopicSpec(
                        state(),
                        entityPartitions,
                        // Segments are small because Kafka compacts only closed segments, and a console reads this
                        // whole topic when it starts.
                        compact(Map.of(
                                TopicConfig.SEGMENT_BYTES_CONFIG,
                                "67108864",
                                TopicConfig.SEGMENT_MS_CONFIG,
                                "3600000"))),
                new TopicSpec(events(), entityPartitions, delete(Map.of())),
                new TopicSpec(
                        contributions(),
                        entityPartitions,
                        // A tracker reads its partitions into memory when it starts.
                        compact(Map.of(
                                TopicConfig.SEGMENT_BYTES_CONFIG,
                                "67108864",
                                TopicConfig.SEGMENT_MS_CONFIG,
                                "3600000"))),
                // A source reads this whole topic when it starts.
                new TopicSpec(
                        feeds(),
                        1,
                        compact(Map.of(
                                TopicConfig.SEGMENT_BYTES_CONFIG,
                                "67108864",
                                TopicConfig.SEGMENT_MS_CONFIG,
                                "3600000"))),
                new TopicSpec(webhookTests(), 1, delete(Map.of())),
                new TopicSpec(edges(), 1, compact(Map.of())),
                // Kafka compacts only closed segments, and each starting process reads this whole topic.
                new TopicSpec(rules(), 1, compact(Map.of(TopicConfig.SEGMENT_MS_CONFIG, "3600000"))),
                generationsTopic(),
                // Heartbeats fill this topic, and each process and command reads all of it.
                new TopicSpec(releases(), 1, compact(Map.of(TopicConfig.SEGMENT_MS_CONFIG, "600000"))),
                // Kafka syncs each write to disk, so that it survives a power cut even if other topics lose data.
                new TopicSpec(
                        logEnds(),
                        1,
                        compact(Map.of(
                                TopicConfig.FLUSH_MESSAGES_INTERVAL_CONFIG,
                                "1",
                                TopicConfig.SEGMENT_MS_CONFIG,
                                "600000"))),
                new TopicSpec(
                        deadLetters(),
                        1,
                        delete(Map.of(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, String.valueOf(MAX_BATCH_BYTES))))));
        return all;
    }

    /** Returns the specifications of this generation's {@code publications} and {@code filters}. */
    public List<TopicSpec> ofGeneration() {
        return List.of(
                new TopicSpec(
                        publications(), partitions(), delete(Map.of(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, "2097152"))),
                new TopicSpec(
                        filters(),
                        partitions(),
                        compact(Map.of(
                                TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
                                String.valueOf(MAX_BATCH_BYTES),
                                TopicConfig.SEGMENT_BYTES_CONFIG,
                                "67108864"))));
    }

    /**
     * Returns the internal topics of all Kafka Streams topologies in this generation. {@code InternalTopicsTest} derives
     * this list from the topologies.
     */
    public List<TopicSpec> changelogs() {
        return List.of(trackerChangelog(), aggregatorChangelog());
    }

    /** Returns the specification of the changelog of the results of aggregates, which all generations share. */
    public TopicSpec aggregatorChangelog() {
        return changelog(aggregatorGroup(), AGGREGATOR_STORE, entityPartitions);
    }

    /** Returns the specification of the changelog of the trackers' state store in this generation. */
    public TopicSpec trackerChangelog() {
        return changelog(trackerGroup(), TRACKER_STORE, partitions());
    }

    private static TopicSpec changelog(String application, String store, int partitions) {
        return new TopicSpec(
                application + "-" + store + "-changelog",
                partitions,
                Map.of(
                        TopicConfig.CLEANUP_POLICY_CONFIG,
                        TopicConfig.CLEANUP_POLICY_COMPACT,
                        TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG,
                        MAX_COMPACTION_LAG_MILLIS,
                        // Segments are small because Kafka compacts only closed segments, and a compacted changelog is
                        // restored faster.
                        TopicConfig.SEGMENT_BYTES_CONFIG,
                        "67108864"));
    }

    public TopicSpec generationsTopic() {
        return new TopicSpec(generations(), 1, compact(Map.of()));
    }

    /**
     * Returns the error message for a Kafka topic that has {@code found} partitions instead of the expected number. The
     * message includes a remedy if one is known.
     */
    public String wrongPartitions(TopicSpec topic, int found) {
        String wrong = "has " + found + " partitions, expected " + topic.partitions();
        boolean isRouted = List.of(publications(), filters()).contains(topic.name());
        return isRouted && generation().number() == 1 && found > topic.partitions()
                ? wrong + ": if partitions were added, messages are misrouted, so recreate the topic"
                        + " (docs/guides/operations.md) and run 'hereabouts topics expand --partitions " + found + "'"
                : wrong;
    }

    public TopicSpec deliveriesOf(EdgeId edge) {
        return new TopicSpec(
                deliveries(edge),
                1,
                delete(Map.of(
                        TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
                        String.valueOf(MAX_DELIVERY_BATCH_BYTES),
                        TopicConfig.RETENTION_MS_CONFIG,
                        String.valueOf(retention.toMillis() * DELIVERY_RETENTION_FACTOR),
                        // Segments are smaller than the default because Kafka frees disk space only in whole segments.
                        TopicConfig.SEGMENT_BYTES_CONFIG,
                        "134217728")));
    }

    private Map<String, String> delete(Map<String, String> more) {
        Map<String, String> settings = new TreeMap<>(more);
        settings.put(TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_DELETE);
        settings.put(TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG, "LogAppendTime");
        settings.putIfAbsent(TopicConfig.RETENTION_MS_CONFIG, String.valueOf(retention.toMillis()));
        // Kafka deletes a segment only when its newest record has expired, and by default appends to it for a week.
        settings.put(TopicConfig.SEGMENT_MS_CONFIG, String.valueOf(Math.max(1_000, retention.toMillis() / 4)));
        return settings;
    }

    private static Map<String, String> compact(Map<String, String> more) {
        Map<String, String> settings = new TreeMap<>(more);
        settings.put(TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_COMPACT);
        settings.put(TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG, "LogAppendTime");
        settings.put(TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG, "600000");
        settings.put(TopicConfig.MAX_COMPACTION_LAG_MS_CONFIG, MAX_COMPACTION_LAG_MILLIS);
        settings.putIfAbsent(TopicConfig.DELETE_RETENTION_MS_CONFIG, "86400000");
        return settings;
    }

    /**
     * The expected name, partition count and settings of one Kafka topic.
     *
     * @param settings the settings with which the topic is created, and which {@code topics check} compares
     */
    public record TopicSpec(String name, int partitions, Map<String, String> settings) {

        private static final Set<String> REQUIRED = Set.of(
                TopicConfig.CLEANUP_POLICY_CONFIG,
                TopicConfig.MAX_MESSAGE_BYTES_CONFIG,
                TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG,
                TopicConfig.RETENTION_MS_CONFIG);

        public TopicSpec {
            settings = Map.copyOf(settings);
        }

        /** Returns the settings without which Kafka would reject or delete records that Hereabouts needs. */
        public SortedMap<String, String> required() {
            SortedMap<String, String> required = new TreeMap<>(settings);
            required.keySet().retainAll(REQUIRED);
            return required;
        }

        /** Returns the settings that are not {@link #required}, such as those of segments and compaction. */
        public SortedMap<String, String> tuning() {
            SortedMap<String, String> tuning = new TreeMap<>(settings);
            tuning.keySet().removeAll(REQUIRED);
            return tuning;
        }

        public TopicSpec with(Map<String, String> other) {
            return new TopicSpec(name, partitions, other);
        }

        /** Returns a copy that also has these settings, unless it has its own values for them. */
        public TopicSpec plus(Map<String, String> more) {
            Map<String, String> all = new HashMap<>(more);
            all.putAll(settings);
            return with(all);
        }
    }
}
