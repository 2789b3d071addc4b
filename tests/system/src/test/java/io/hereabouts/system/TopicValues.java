package io.hereabouts.system;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Reads which records of a Kafka topic have a value, and which are tombstones. */
public final class TopicValues {

    private TopicValues() {}

    /** Returns for each key, in record order, whether each record has a value. Probe records are omitted. */
    public static Map<String, List<Boolean>> of(KafkaConnection kafka, String topic) {
        Map<String, List<Boolean>> values = new TreeMap<>();
        TopicReader.readAll(
                kafka,
                topic,
                record -> values.computeIfAbsent(
                                new String(record.key(), StandardCharsets.UTF_8), key -> new ArrayList<>())
                        .add(record.value() != null));
        return values;
    }
}
