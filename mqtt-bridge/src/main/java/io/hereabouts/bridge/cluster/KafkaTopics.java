package io.hereabouts.bridge.cluster;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.kafka.TopicRefusedException;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.DeleteTopicsOptions;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks the Kafka topics that all edges share, and creates and deletes the one for an edge's deliveries. */
final class KafkaTopics {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaTopics.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private KafkaTopics() {}

    /** Checks the Kafka topics of the current generation; see {@link ClusterMember#checkTopics}. */
    static Generations check(EdgeConfig config) throws InterruptedException {
        try {
            Generations generations = GenerationsTopic.read(config.kafka(), config.topics(), TIMEOUT);
            TopicCatalogue topics = config.topics().at(generations.current());
            try (TopicAdmin admin = new TopicAdmin(config.kafka(), topics)) {
                admin.require(topics.fixed());
            }
            return generations;
        } catch (ExecutionException e) {
            throw new IllegalStateException("Cannot check Kafka topics: " + e.getCause(), e);
        } catch (TimeoutException e) {
            throw new IllegalStateException("Edge " + config.edge() + ": " + e.getMessage(), e);
        }
    }

    /**
     * Creates the Kafka topic for the edge's deliveries if it is missing, and checks its settings and that it accepts
     * writes. The caller must hold the edge's lease, and must not have requested an interest yet.
     *
     * @return whether the Kafka topic had to be created
     */
    static boolean create(KafkaConnection kafka, TopicCatalogue topics, EdgeId edge) throws InterruptedException {
        List<TopicSpec> deliveries = List.of(topics.deliveriesOf(edge));
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            boolean isCreated = !admin.create(deliveries).isEmpty();
            if (!isCreated) {
                admin.require(deliveries);
            }
            return isCreated;
        } catch (TopicRefusedException e) {
            throw new IllegalStateException(e.getMessage(), e);
        } catch (ExecutionException e) {
            throw new IllegalStateException(
                    "Kafka topic " + topics.deliveries(edge) + " cannot be created: " + e.getCause(), e);
        }
    }

    /**
     * Deletes the Kafka topic for the edge's deliveries. A failure is only logged. The caller must hold the edge's
     * lease.
     */
    static void delete(EdgeConfig config, Duration timeout) throws InterruptedException {
        String topic = config.topics().deliveries(config.edge());
        try (Admin admin = Admin.create(config.kafka().base("hereabouts-edge-" + config.edge() + "-leave"))) {
            admin.deleteTopics(List.of(topic), new DeleteTopicsOptions().timeoutMs((int) timeout.toMillis()))
                    .all()
                    .get();
        } catch (ExecutionException e) {
            if (!(e.getCause() instanceof UnknownTopicOrPartitionException)) {
                LOG.warn("Failed to delete Kafka topic {}: {}", topic, String.valueOf(e.getCause()));
            }
        }
    }
}
