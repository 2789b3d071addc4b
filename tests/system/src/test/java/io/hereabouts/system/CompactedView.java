package io.hereabouts.system;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Reads the last value of each key of a compacted Kafka topic, without tombstones, probe records, owner records and
 * barriers.
 */
public final class CompactedView {

    private CompactedView() {}

    /** Returns the hash code of each last value, keyed by {@code partition/key}. */
    public static Map<String, Integer> of(KafkaConnection kafka, String topic) {
        Map<String, Integer> view = new TreeMap<>();
        TopicReader.readAll(kafka, topic, record -> apply(record, view));
        return view;
    }

    /** Returns the keys in {@code sessions} whose {@linkplain SessionKey#part part} begins with the given text. */
    public static List<String> sessions(KafkaConnection kafka, TopicCatalogue topics, String part) {
        return of(kafka, topics.sessions()).keySet().stream()
                .filter(key -> key.contains("\0" + part))
                .toList();
    }

    private static void apply(ConsumerRecord<byte[], byte[]> record, Map<String, Integer> view) {
        if (Keys.isOwner(record.key()) || Keys.isBarrier(record.key())) {
            return;
        }
        String key = record.partition() + "/" + new String(record.key(), StandardCharsets.UTF_8);
        if (record.value() == null) {
            view.remove(key);
        } else {
            view.put(key, Arrays.hashCode(record.value()));
        }
    }
}
