package io.hereabouts.history;

import io.hereabouts.rules.history.HistoryRule;
import java.util.List;
import org.apache.kafka.common.TopicPartition;

/**
 * A Kafka topic, and the rules by which it is recorded. Immutable.
 *
 * @param id the id that Kafka has given to the topic
 * @param group the consumer group of the recorders
 * @param rules at least one rule, each with a different topic filter
 */
record RecordedTopic(String name, String id, int partitions, String group, List<HistoryRule> rules) {

    /** Returns true for the Kafka topic {@code events}, and false for {@code publications}. */
    boolean isEvents() {
        return rules.get(0).topic().equals(Recording.EVENTS);
    }

    TopicPartition partition(int number) {
        return new TopicPartition(name, number);
    }
}
