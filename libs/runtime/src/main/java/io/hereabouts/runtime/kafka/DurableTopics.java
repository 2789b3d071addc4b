package io.hereabouts.runtime.kafka;

import static java.util.Objects.requireNonNull;

import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeTransactionsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives existing Kafka topics the {@linkplain TopicCatalogue#durability settings} with which an acknowledged write
 * lasts. They may lack these settings because an older release or another tool has created them.
 *
 * <p>With {@code flush.messages=1}, Kafka syncs a write while it holds the lock of the partition, and only then raises
 * the high watermark. So no consumer sees a record that a power cut can remove, and nothing that is derived from Kafka
 * gets ahead of it.
 *
 * <p>Kafka's internal topics need that setting too. A power cut could otherwise abort an import that was reported as
 * committed, or undo the offsets of a transaction whose output remains. An instance is used once, by one thread.
 */
public final class DurableTopics {

    /** The topics in which Kafka stores committed offsets and transactions. Kafka creates them on first use. */
    public static final List<String> INTERNAL = List.of("__consumer_offsets", "__transaction_state");

    private static final String FLUSH = TopicConfig.FLUSH_MESSAGES_INTERVAL_CONFIG;
    private static final String MIN_ISR = TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG;
    private static final int COORDINATOR_TIMEOUT_MILLIS = 15_000;
    private static final Logger LOG = LoggerFactory.getLogger(DurableTopics.class);

    private final Admin admin;
    private final TopicCatalogue catalogue;
    private final Map<String, List<String>> topicsByWarning = new LinkedHashMap<>();

    private DurableTopics(Admin admin, TopicCatalogue catalogue) {
        this.admin = admin;
        this.catalogue = catalogue;
    }

    /**
     * Changes the settings of all Kafka topics of Hereabouts, and of Kafka's internal topics, where that is needed.
     * Without {@link TopicCatalogue#sync}, it stops the syncing of our own Kafka topics, but not that of the internal
     * ones, on which other applications may rely. Kafka topics that the ACLs hide are skipped. Thread-safe.
     *
     * @param warnings receives a line for each reason for which Kafka refuses a change, such as an ACL or a policy,
     *     and one if the internal topics of a single broker are hidden
     * @throws ExecutionException if Kafka does not answer
     */
    public static void apply(KafkaConnection kafka, TopicCatalogue catalogue, Consumer<String> warnings)
            throws InterruptedException, ExecutionException {
        try (Admin admin = Admin.create(kafka.base("hereabouts-topics"))) {
            DurableTopics topics = new DurableTopics(admin, catalogue);
            topics.alter(topics.changes(topics.replicasByTopic()));
            topics.report(warnings);
        }
    }

    /**
     * Makes Kafka sync each write to a Kafka topic of the user's, if it has one replica and {@link TopicCatalogue#sync}
     * is on. The setting is never removed again, because the user may rely on it. Thread-safe.
     *
     * @param admin a client of the cluster that has the Kafka topic
     * @param warnings receives a line if the ACLs hide the setting, or if Kafka refuses the change
     * @throws ExecutionException if Kafka does not answer
     */
    public static void syncUserTopic(Admin admin, TopicCatalogue catalogue, String topic, Consumer<String> warnings)
            throws InterruptedException, ExecutionException {
        DurableTopics topics = new DurableTopics(admin, catalogue);
        if (!catalogue.sync() || !topics.describe(Set.of(topic)).containsValue(1)) {
            return;
        }
        Optional<Config> config = configOf(admin, resource(topic));
        if (config.isEmpty()) {
            warnings.accept(topic + ": cannot check flush.messages; unless it is 1, a power cut can lose data");
        } else if (!isOne(config.get(), FLUSH)) {
            topics.alter(Map.of(topic, set(FLUSH, "1")));
            topics.report(warnings);
        }
    }

    private void report(Consumer<String> warnings) {
        topicsByWarning.forEach((warning, names) -> warnings.accept(String.join(", ", names) + ": " + warning));
    }

    /**
     * Returns the settings for a new Kafka topic. Its {@code min.insync.replicas} is never lower than that of the
     * existing Kafka topics, or in a new system than that of the brokers. An existing system with two replicas keeps
     * the value 1, with which it tolerates a failed broker.
     */
    static Map<String, String> ofNewTopic(Admin admin, TopicCatalogue catalogue, int replicas)
            throws InterruptedException, ExecutionException {
        if (replicas == 1) {
            return catalogue.durability(replicas);
        }
        Optional<Integer> chosen = minIsrOf(admin, resource(catalogue.generations()));
        if (replicas == 2 && chosen.equals(Optional.of(1))) {
            return Map.of(MIN_ISR, "1");
        }
        if (chosen.isEmpty()) {
            String broker =
                    admin.describeCluster().nodes().get().iterator().next().idString();
            chosen = minIsrOf(admin, new ConfigResource(ConfigResource.Type.BROKER, broker));
        }
        return chosen.filter(value -> value > 2 && value <= replicas)
                .map(value -> Map.of(MIN_ISR, value.toString()))
                .orElse(catalogue.durability(replicas));
    }

    private static Optional<Integer> minIsrOf(Admin admin, ConfigResource resource)
            throws InterruptedException, ExecutionException {
        return configOf(admin, resource)
                .map(config -> config.get(MIN_ISR))
                .map(ConfigEntry::value)
                .map(Integer::valueOf);
    }

    private static Optional<Config> configOf(Admin admin, ConfigResource resource)
            throws InterruptedException, ExecutionException {
        return visible(
                requireNonNull(admin.describeConfigs(List.of(resource)).values().get(resource)));
    }

    /** Returns the lowest number of replicas that a partition of the Kafka topic has. */
    static int replicasOf(TopicDescription topic) {
        return topic.partitions().stream()
                .mapToInt(partition -> partition.replicas().size())
                .min()
                .orElseThrow();
    }

    private Map<String, Integer> replicasByTopic() throws InterruptedException, ExecutionException {
        Set<String> names = new TreeSet<>(admin.listTopics().names().get());
        names.removeIf(name -> !catalogue.owns(name));
        names.addAll(INTERNAL);
        Map<String, Integer> replicas = describe(names);
        if (catalogue.sync() && replicas.containsValue(1) && !replicas.keySet().containsAll(INTERNAL)) {
            createInternalTopics();
            replicas = describe(names);
        }
        return replicas;
    }

    private Map<String, Integer> describe(Set<String> names) throws InterruptedException, ExecutionException {
        Map<String, Integer> replicas = new TreeMap<>();
        for (var topic : admin.describeTopics(names).topicNameValues().entrySet()) {
            visible(topic.getValue()).ifPresent(found -> replicas.put(topic.getKey(), replicasOf(found)));
        }
        return replicas;
    }

    /** Asks for the coordinators of a group and of a transaction, which makes Kafka create its internal topics. */
    private void createInternalTopics() throws InterruptedException {
        String id = catalogue.trackerGroup();
        var offsets = new ListConsumerGroupOffsetsOptions().timeoutMs(COORDINATOR_TIMEOUT_MILLIS);
        var transactions = new DescribeTransactionsOptions().timeoutMs(COORDINATOR_TIMEOUT_MILLIS);
        for (KafkaFuture<?> answer : List.of(
                admin.listConsumerGroupOffsets(id, offsets).all(),
                admin.describeTransactions(List.of(id), transactions).all())) {
            try {
                answer.get();
            } catch (ExecutionException e) {
                // The answer is of no interest. That the transaction is unknown is even the normal outcome.
                LOG.debug("A coordinator of {} has answered with an error", id, e);
            }
        }
    }

    private Map<String, AlterConfigOp> changes(Map<String, Integer> replicas)
            throws InterruptedException, ExecutionException {
        Map<ConfigResource, KafkaFuture<Config>> configs = admin.describeConfigs(
                        replicas.keySet().stream().map(DurableTopics::resource).toList())
                .values();
        Map<String, AlterConfigOp> changes = new TreeMap<>();
        List<String> hidden = new ArrayList<>(INTERNAL);
        for (Map.Entry<String, Integer> topic : replicas.entrySet()) {
            Optional<Config> config = visible(requireNonNull(configs.get(resource(topic.getKey()))));
            if (config.isPresent()) {
                hidden.remove(topic.getKey());
                change(topic.getKey(), topic.getValue(), config.get())
                        .ifPresent(change -> changes.put(topic.getKey(), change));
            }
        }
        if (!hidden.isEmpty() && catalogue.sync() && replicas.containsValue(1)) {
            topicsByWarning.put(
                    "cannot check flush.messages, without which a power cut can undo an import; allow Describe and"
                            + " DescribeConfigs, and set log.flush.interval.messages=1 on the broker",
                    hidden);
        }
        return changes;
    }

    private Optional<AlterConfigOp> change(String topic, int replicas, Config config) {
        boolean isInternal = INTERNAL.contains(topic);
        if (replicas > 1) {
            // With two replicas, the change would take away the tolerance of a failed broker that the user has now.
            ConfigEntry minIsr = config.get(MIN_ISR);
            boolean isWeak = replicas > 2 && !isInternal && isOne(config, MIN_ISR) && !isOwn(minIsr);
            return isWeak ? Optional.of(set(MIN_ISR, "2")) : Optional.empty();
        }
        if (catalogue.sync()) {
            return isOne(config, FLUSH) ? Optional.empty() : Optional.of(set(FLUSH, "1"));
        }
        return isOne(config, FLUSH) && isOwn(config.get(FLUSH)) && !isInternal && !topic.equals(catalogue.logEnds())
                ? Optional.of(new AlterConfigOp(new ConfigEntry(FLUSH, ""), AlterConfigOp.OpType.DELETE))
                : Optional.empty();
    }

    private void alter(Map<String, AlterConfigOp> changes) throws InterruptedException, ExecutionException {
        Map<ConfigResource, Collection<AlterConfigOp>> request = new HashMap<>();
        changes.forEach((topic, change) -> request.put(resource(topic), List.of(change)));
        Map<ConfigResource, KafkaFuture<Void>> results =
                admin.incrementalAlterConfigs(request).values();
        for (Map.Entry<String, AlterConfigOp> change : changes.entrySet()) {
            ConfigEntry setting = change.getValue().configEntry();
            String text = setting.name() + "=" + (setting.value().isEmpty() ? "default" : setting.value());
            try {
                requireNonNull(results.get(resource(change.getKey()))).get();
                LOG.info("Set {} on Kafka topic {}", text, change.getKey());
            } catch (ExecutionException e) {
                Throwable cause = requireNonNull(e.getCause());
                if (cause instanceof RetriableException && !(cause instanceof UnknownTopicOrPartitionException)) {
                    throw e;
                }
                topicsByWarning
                        .computeIfAbsent(
                                "Kafka refuses " + text + ": " + cause.getMessage()
                                        + (setting.value().isEmpty()
                                                ? ""
                                                : "; without it, a power cut can lose acknowledged data"),
                                first -> new ArrayList<>())
                        .add(change.getKey());
            }
        }
    }

    /** Returns Kafka's answer about a topic, or empty if the topic is missing or the ACLs hide it. */
    private static <T> Optional<T> visible(KafkaFuture<T> answer) throws InterruptedException, ExecutionException {
        try {
            return Optional.of(answer.get());
        } catch (ExecutionException e) {
            if (e.getCause() instanceof UnknownTopicOrPartitionException
                    || e.getCause() instanceof AuthorizationException) {
                return Optional.empty();
            }
            throw e;
        }
    }

    private static boolean isOne(Config config, String name) {
        ConfigEntry entry = config.get(name);
        return entry != null && "1".equals(entry.value());
    }

    /** Tests whether the Kafka topic has the setting itself, and does not inherit it from the broker. */
    private static boolean isOwn(ConfigEntry entry) {
        return entry.source() == ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG;
    }

    private static AlterConfigOp set(String name, String value) {
        return new AlterConfigOp(new ConfigEntry(name, value), AlterConfigOp.OpType.SET);
    }

    private static ConfigResource resource(String topic) {
        return new ConfigResource(ConfigResource.Type.TOPIC, topic);
    }
}
