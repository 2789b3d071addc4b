package io.hereabouts.connectors;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.Causes;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Kafka topic that belongs to the user and not to Hereabouts. A sink writes to it, or a source reads from it.
 *
 * @param create whether to create the Kafka topic if it is missing. It then gets the same number of partitions and the
 *     same replication factor and durability as the Kafka topics of Hereabouts, or in another cluster that cluster's
 *     default factor.
 * @param cluster the cluster of the Kafka topic, or null for the cluster of Hereabouts
 */
public record UserTopic(
        String name, boolean create, @Nullable OtherCluster cluster) {

    private static final Logger LOG = LoggerFactory.getLogger(UserTopic.class);

    /**
     * The configuration of a newly created Kafka topic: it keeps 1 GiB per partition, regardless of age. Kafka measures
     * age from the record timestamp, so retention by time would delete replayed history at once.
     */
    private static final Map<String, String> RETENTION_BY_SIZE =
            Map.of(TopicConfig.RETENTION_MS_CONFIG, "-1", TopicConfig.RETENTION_BYTES_CONFIG, String.valueOf(1L << 30));

    /**
     * Makes sure that the Kafka topic exists, and returns whether it had to be created. Unlike for the Kafka topics of
     * Hereabouts, no probe records are written to test a new topic, because the user's consumers would read them.
     *
     * @param kafka the {@linkplain UserCluster#connection connection} to the cluster of this Kafka topic
     * @throws ConnectorException if the Kafka topic is missing and {@code create} is false
     */
    public boolean require(KafkaConnection kafka, TopicCatalogue topics)
            throws ConnectorException, InterruptedException {
        try (Admin admin = Admin.create(kafka.base("hereabouts-connect"))) {
            if (TopicAdmin.partitionsOf(admin, name).isPresent()) {
                return false;
            }
            if (!create) {
                throw new ConnectorException(this + " does not exist; create it, or add --create");
            }
            Optional<Short> replication =
                    cluster == null ? Optional.of(TopicAdmin.replicationOfNewTopics(admin, topics)) : Optional.empty();
            create(
                    admin,
                    new NewTopic(name, Optional.of(topics.partitions()), replication),
                    durability(admin, replication, topics));
            LOG.warn(
                    "{} did not exist; created it with {} {}",
                    this,
                    topics.partitions(),
                    topics.partitions() == 1 ? "partition" : "partitions");
            return true;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof TopicExistsException) {
                return true;
            }
            throw unusable(e);
        }
    }

    /** @param replication empty for the cluster's default, which is known only if the cluster has one broker */
    private static Map<String, String> durability(Admin admin, Optional<Short> replication, TopicCatalogue topics)
            throws InterruptedException, ExecutionException {
        if (replication.isPresent()) {
            return topics.durability(replication.get());
        }
        return admin.describeCluster().nodes().get().size() == 1 ? topics.durability(1) : Map.of();
    }

    private void create(Admin admin, NewTopic topic, Map<String, String> durability)
            throws ConnectorException, InterruptedException, ExecutionException {
        Map<String, String> settings = new HashMap<>(RETENTION_BY_SIZE);
        settings.putAll(durability);
        try {
            admin.createTopics(List.of(topic.configs(settings))).all().get();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof AuthorizationException) {
                throw new ConnectorException(
                        this + " does not exist, and this Kafka user is not authorized to create it; have it created");
            }
            if (!(e.getCause() instanceof PolicyViolationException
                    || e.getCause() instanceof InvalidConfigurationException)) {
                throw e;
            }
            admin.createTopics(List.of(topic.configs(Map.of()))).all().get();
            LOG.warn(
                    "Kafka topic {} has the broker's retention, which may delete records with old event times at"
                            + " once, because Kafka refuses the settings {}: {}",
                    name,
                    settings,
                    Causes.rootOf(e).getMessage());
        }
    }

    public ConnectorException unusable(ExecutionException e) {
        return new ConnectorException(this + " cannot be used: " + e.getMessage());
    }

    /** Returns the name of the Kafka topic, and of its cluster if that is another one, for logs and errors. */
    @Override
    public String toString() {
        return "Kafka topic " + name + (cluster == null ? "" : " of " + cluster);
    }
}
