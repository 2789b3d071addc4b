package io.hereabouts.runtime.kafka;

import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.kafka.common.config.TopicConfig;

/**
 * The differences between the settings of a Kafka topic and its specification. The texts do not name the Kafka topic.
 * Immutable.
 *
 * @param errors the differences with which Kafka would reject or delete records that Hereabouts needs
 * @param warnings the other differences, which affect only disk usage and speed
 */
record TopicComparison(List<String> errors, List<String> warnings) {

    /** The record size that every Kafka topic must accept. It is a little less than Kafka's default limit. */
    private static final String MIN_MESSAGE_BYTES = "1000000";

    /**
     * Compares the settings. A higher {@code max.message.bytes} than expected is no difference.
     *
     * @param actual the settings that Kafka reports; a setting that is absent here is not compared
     */
    static TopicComparison of(TopicSpec topic, Map<String, String> actual) {
        Map<String, String> expected = new TreeMap<>(topic.settings());
        expected.putIfAbsent(TopicConfig.MAX_MESSAGE_BYTES_CONFIG, MIN_MESSAGE_BYTES);
        List<String> errors = new ArrayList<>();
        List<String> warnings = new ArrayList<>();
        expected.forEach((key, wanted) -> {
            String value = actual.getOrDefault(key, wanted);
            if (value.equals(wanted)) {
                return;
            }
            String differs = key + " is " + value + ", expected ";
            if (key.equals(TopicConfig.MAX_MESSAGE_BYTES_CONFIG)) {
                if (Long.parseLong(value) < Long.parseLong(wanted)) {
                    errors.add(differs + "at least " + wanted + "; Kafka would reject large records");
                }
            } else if (key.equals(TopicConfig.RETENTION_MS_CONFIG)) {
                boolean isShorter = Long.parseLong(value) >= 0 && Long.parseLong(value) < Long.parseLong(wanted);
                (isShorter ? errors : warnings).add(differs + wanted);
            } else {
                (topic.tuning().containsKey(key) ? warnings : errors).add(differs + wanted);
            }
        });
        return new TopicComparison(List.copyOf(errors), List.copyOf(warnings));
    }
}
