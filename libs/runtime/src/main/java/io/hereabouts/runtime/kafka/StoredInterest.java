package io.hereabouts.runtime.kafka;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The partition and the key of an interest that is stored in the Kafka topic {@code interests} and has not been deleted
 * by a tombstone.
 */
public record StoredInterest(int partition, ByteBuffer key) {

    /**
     * Reads the whole Kafka topic {@code interests}, and returns the interests of one edge.
     *
     * @throws org.apache.kafka.common.KafkaException if Kafka does not answer
     */
    public static List<StoredInterest> find(KafkaConnection kafka, TopicCatalogue topics, EdgeId edge) {
        Map<ByteBuffer, StoredInterest> found = new HashMap<>();
        TopicReader.readAll(kafka, topics.interests(), record -> {
            ByteBuffer key = ByteBuffer.wrap(record.key());
            if (record.value() == null) {
                found.remove(key);
            } else if (new String(record.key(), StandardCharsets.UTF_8).endsWith("|" + edge.value())) {
                found.put(key, new StoredInterest(record.partition(), key));
            }
        });
        return List.copyOf(found.values());
    }
}
