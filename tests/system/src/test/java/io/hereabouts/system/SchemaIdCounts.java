package io.hereabouts.system;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.Map;
import java.util.TreeMap;

/** Counts the records of a Kafka topic by schema id. */
public final class SchemaIdCounts {

    private SchemaIdCounts() {}

    public static Map<Integer, Integer> in(KafkaConnection kafka, String topic) {
        Map<Integer, Integer> ids = new TreeMap<>();
        TopicReader.readAll(kafka, topic, record -> ids.merge(id(record.value()), 1, Integer::sum));
        return ids;
    }

    private static int id(byte[] value) {
        try {
            return Framing.schemaId(value);
        } catch (UndecodableException e) {
            throw new AssertionError(e);
        }
    }
}
