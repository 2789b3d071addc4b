package io.hereabouts.tracker.store;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.KafkaException;

/**
 * Prepares the changelog of the trackers' state store. Kafka Streams would create it too, but gives up if a topic
 * policy refuses its tuning, and accepts an existing changelog that is not compacted.
 */
public final class TrackerChangelog {

    private TrackerChangelog() {}

    /**
     * Creates the changelog if it is missing, and otherwise checks it.
     *
     * @throws KafkaException if the changelog cannot be created, or has a setting that endangers the state
     */
    public static void prepare(KafkaConnection kafka, TopicCatalogue topics) throws InterruptedException {
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            // Kafka Streams needs as many partitions as its input has, even if topics.partitions says otherwise.
            int partitions = admin.partitionsOf(topics.publications()).orElse(topics.partitions());
            List<TopicSpec> changelog =
                    List.of(topics.at(new Generation(topics.generation().number(), partitions))
                            .trackerChangelog());
            if (admin.create(changelog).isEmpty()) {
                admin.require(changelog);
            }
        } catch (ExecutionException | IllegalStateException e) {
            throw new KafkaException(e);
        }
    }
}
