package io.hereabouts.runtime.kafka;

import static java.util.Objects.requireNonNull;

import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Finds settings with which Kafka can lose acknowledged records, such as a replication factor of 1. It checks all Kafka
 * topics with the prefix of Hereabouts, Kafka's internal topics for offsets and transactions, and the settings of
 * Hereabouts itself. It changes nothing. Thread-safe.
 */
public final class Durability {

    private static final String MIN_ISR = TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG;
    private static final String UNCLEAN_ELECTION = TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG;

    /**
     * An internal topic that Kafka creates on first use.
     *
     * @param replicationFactor the name of the broker setting that determines its replication factor
     * @param minIsr the name of the broker setting that determines its minimum number of in-sync replicas
     */
    private record InternalTopic(String name, String replicationFactor, String minIsr) {}

    private static final List<InternalTopic> INTERNAL_TOPICS = List.of(
            new InternalTopic("__consumer_offsets", "offsets.topic.replication.factor", MIN_ISR),
            new InternalTopic(
                    "__transaction_state",
                    "transaction.state.log.replication.factor",
                    "transaction.state.log.min.isr"));

    private final Admin admin;
    private final List<Node> brokers;
    private final Map<String, List<String>> topicsByWarning = new LinkedHashMap<>();

    private Durability(Admin admin) throws InterruptedException, ExecutionException {
        this.admin = admin;
        this.brokers = List.copyOf(admin.describeCluster().nodes().get());
    }

    /**
     * Returns one warning for each setting that endangers acknowledged records, with its effect and the remedy. A
     * setting that cannot be read, for example without authorization, also causes a warning.
     */
    public static List<String> warnings(KafkaConnection kafka, TopicCatalogue catalogue) throws InterruptedException {
        List<String> warnings = new ArrayList<>(ignoredSettings(kafka));
        try (Admin admin = Admin.create(kafka.base("hereabouts-durability"))) {
            warnings.addAll(new Durability(admin).ofCluster(catalogue));
        } catch (ExecutionException e) {
            warnings.add("cannot check the replication of the Kafka topics: " + e.getMessage());
        }
        return warnings;
    }

    private static List<String> ignoredSettings(KafkaConnection kafka) {
        return new TreeMap<>(kafka.settings())
                .entrySet().stream()
                        .filter(setting -> (setting.getKey() + "="
                                        + setting.getValue().strip())
                                .matches("(producer\\.)?(acks=[01]|enable\\.idempotence=(?i:false))"))
                        .map(setting -> "kafka.settings." + setting.getKey() + " is " + setting.getValue()
                                + ", which is ignored: producers are idempotent and use acks=all; remove it")
                        .toList();
    }

    private List<String> ofCluster(TopicCatalogue catalogue) throws InterruptedException, ExecutionException {
        Set<String> topics = new TreeSet<>(admin.listTopics().names().get());
        topics.removeIf(topic -> !topic.startsWith(catalogue.prefix()));
        INTERNAL_TOPICS.forEach(internal -> topics.add(internal.name()));
        for (String topic : topics) {
            try {
                examine(topic);
            } catch (ExecutionException e) {
                if (!(e.getCause() instanceof AuthorizationException)) {
                    throw e;
                }
                warn(topic, "not checked: not authorized; allow Describe and DescribeConfigs");
            }
        }
        List<String> lines = new ArrayList<>();
        if (brokers.size() == 1) {
            lines.add("Kafka has one broker: acknowledged data is lost if its disk fails; use three"
                    + " brokers in production");
        } else if (TopicAdmin.replicationOfNewTopics(admin, catalogue) == 1) {
            lines.add("new Kafka topics get one replica, and are lost if one broker is lost; set topics.replication"
                    + " to 3");
        }
        topicsByWarning.forEach((warning, names) -> lines.add(String.join(", ", names) + ": " + warning));
        return lines;
    }

    private void examine(String topic) throws InterruptedException, ExecutionException {
        try {
            examine(requireNonNull(
                    admin.describeTopics(List.of(topic)).allTopicNames().get().get(topic)));
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) {
                throw e;
            }
            for (InternalTopic internal : INTERNAL_TOPICS) {
                if (internal.name().equals(topic)) {
                    examineDefaults(internal);
                }
            }
        }
    }

    private void examine(TopicDescription description) throws InterruptedException, ExecutionException {
        String topic = description.name();
        Config config = config(ConfigResource.Type.TOPIC, topic);
        if (DurableTopics.replicasOf(description) == 1) {
            if (!value(config, TopicConfig.FLUSH_MESSAGES_INTERVAL_CONFIG).equals("1")) {
                warn(
                        topic,
                        "flush.messages is not 1: acknowledged data is lost in a power cut; run 'hereabouts topics"
                                + " init' with topics.sync=true, or set log.flush.interval.messages=1 on the broker");
            }
            warnOfOneReplica(topic, "the replication factor", "reassign the partitions to 3 replicas");
        } else {
            examineReplicated(topic, config, MIN_ISR);
        }
        String bytes = value(config, TopicConfig.RETENTION_BYTES_CONFIG);
        // The Kafka topics of deliveries are exempt. Operators set retention.bytes there to limit the queues of
        // sessions, and each session is notified of the messages that it loses.
        if (value(config, TopicConfig.CLEANUP_POLICY_CONFIG).contains(TopicConfig.CLEANUP_POLICY_DELETE)
                && !topic.contains("deliveries.")
                && bytes.matches("\\d+")) {
            warn(topic, "retention.bytes is " + bytes + ": a backlog beyond it is deleted unread; set it to -1");
        }
    }

    private void examineDefaults(InternalTopic topic) throws InterruptedException, ExecutionException {
        Config config = config(ConfigResource.Type.BROKER, brokers.get(0).idString());
        if (value(config, topic.replicationFactor()).equals("1")) {
            warnOfOneReplica(topic.name(), topic.replicationFactor(), "set it to 3 on the brokers");
        } else {
            examineReplicated(topic.name(), config, topic.minIsr());
        }
    }

    private void warnOfOneReplica(String topic, String setting, String remedy) {
        // A cluster with a single broker gets one general warning, instead of a warning for each Kafka topic.
        if (brokers.size() > 1) {
            warn(topic, setting + " is 1: acknowledged data is lost if one broker is lost; " + remedy);
        }
    }

    private void examineReplicated(String topic, Config config, String minIsr) {
        if (value(config, minIsr).equals("1")) {
            warn(
                    topic,
                    minIsr
                            + " is 1: a write that only one broker has acknowledged is lost if that"
                            + " broker fails; set it to 2");
        }
        if (value(config, UNCLEAN_ELECTION).equals("true")) {
            warn(
                    topic,
                    UNCLEAN_ELECTION + " is true: a replica that lacks acknowledged writes can become the leader;"
                            + " set it to false");
        }
    }

    private void warn(String topic, String warning) {
        topicsByWarning.computeIfAbsent(warning, first -> new ArrayList<>()).add(topic);
    }

    private Config config(ConfigResource.Type type, String name) throws InterruptedException, ExecutionException {
        ConfigResource resource = new ConfigResource(type, name);
        return requireNonNull(
                admin.describeConfigs(List.of(resource)).all().get().get(resource));
    }

    /** Returns the value of a setting, or an empty string if Kafka reports no value. */
    private static String value(Config config, String name) {
        ConfigEntry entry = config.get(name);
        return entry == null || entry.value() == null ? "" : entry.value();
    }
}
