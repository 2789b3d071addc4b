package io.hereabouts.connect;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.TopicExistsException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Kafka topic of the user's.
 *
 * @param create whether it is created if it is missing, with the partitions and the replication factor of ours
 */
public record UserTopic(String name, boolean create) {

    private static final Logger LOG = LoggerFactory.getLogger(UserTopic.class);

    /** Kafka measures retention time from the timestamp, and would delete replayed history at once. */
    private static final Map<String, String> RETENTION_BY_SIZE =
            Map.of(TopicConfig.RETENTION_MS_CONFIG, "-1", TopicConfig.RETENTION_BYTES_CONFIG, String.valueOf(1L << 30));

    /**
     * Returns whether it had to be created. Unlike ours it gets no probes, which the user's consumers would read.
     *
     * @throws ConnectorException if it is missing and not to be created
     */
    boolean require(KafkaConnection kafka, TopicCatalogue topics) throws ConnectorException, InterruptedException {
        try (TopicAdmin existing = new TopicAdmin(kafka, topics);
                Admin admin = Admin.create(kafka.base("hereabouts-connect"))) {
            if (existing.partitionsOf(name).isPresent()) {
                return false;
            }
            if (!create) {
                throw new ConnectorException("Kafka topic " + name + " does not exist; create it, or add --create");
            }
            NewTopic topic = new NewTopic(name, topics.partitions(), topics.replicationFactor());
            admin.createTopics(List.of(topic.configs(RETENTION_BY_SIZE))).all().get();
            LOG.warn("Kafka topic {} did not exist; created it with {} partitions", name, topics.partitions());
            return true;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof TopicExistsException) {
                return true;
            }
            throw unusable(e);
        }
    }

    ConnectorException unusable(ExecutionException e) {
        return new ConnectorException("Kafka topic " + name + " cannot be used: " + e.getMessage());
    }
}
