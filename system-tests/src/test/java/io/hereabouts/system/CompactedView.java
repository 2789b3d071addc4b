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

/** The last value of each key of a compacted Kafka topic, without tombstones, probes, owner records and barriers. */
public final class CompactedView {

    private CompactedView() {}

    /** By {@code partition/key}; values by their hash. */
    public static Map<String, Integer> of(KafkaConnection kafka, String topic) {
        Map<String, Integer> view = new TreeMap<>();
        TopicReader.readAll(kafka, topic, record -> apply(record, view));
        return view;
    }

    /** The keys in {@code sessions} whose {@linkplain SessionKey#part part} begins so. */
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
