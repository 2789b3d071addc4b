package io.hereabouts.schemas.kafka;

import io.hereabouts.model.interest.EdgeId;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** An interest or a subscription that an edge has in Kafka. */
public record EdgeStateRecord(String topic, int partition, ByteBuffer key, ByteBuffer value) {

    /**
     * Reads {@code interests} and {@code subscriptions} to their ends and returns the edge's current records.
     *
     * @throws org.apache.kafka.common.KafkaException if Kafka does not answer
     */
    public static List<EdgeStateRecord> find(KafkaConnection kafka, TopicCatalogue topics, EdgeId edge) {
        return Stream.concat(
                        find(kafka, topics.interests(), key -> key.endsWith("|" + edge.value())),
                        find(kafka, topics.subscriptions(), key -> key.startsWith(edge.value() + "\0")))
                .toList();
    }

    private static Stream<EdgeStateRecord> find(KafkaConnection kafka, String topic, Predicate<String> isOwnKey) {
        Map<ByteBuffer, EdgeStateRecord> found = new HashMap<>();
        TopicReader.readAll(kafka, topic, record -> {
            ByteBuffer key = ByteBuffer.wrap(record.key());
            if (record.value() == null) {
                found.remove(key);
            } else if (isOwnKey.test(new String(record.key(), StandardCharsets.UTF_8))) {
                found.put(key, new EdgeStateRecord(topic, record.partition(), key, ByteBuffer.wrap(record.value())));
            }
        });
        return found.values().stream();
    }
}
