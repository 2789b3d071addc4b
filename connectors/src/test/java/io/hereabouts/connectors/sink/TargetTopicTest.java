package io.hereabouts.connectors.sink;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TargetTopicTest {

    /** If the event time were kept as the timestamp, Kafka would reject the record, and with it the whole batch. */
    @ParameterizedTest
    @CsvSource({
        "9500, 1000, 9500",
        "8000, 1000, 10000",
        "0, 9223372036854775807, 0",
        "-1, 9223372036854775807, 10000",
        "10001, 1000, 10000"
    })
    void shouldTakeThePresentForAnEventTimeThatKafkaRefuses(long eventTime, String acceptedAge, long timestamp) {
        TargetTopic topic = new TargetTopic("t", Map.of("message.timestamp.before.max.ms", acceptedAge));

        assertThat(topic.timestamp(eventTime, 10_000)).isEqualTo(timestamp);
    }

    @ParameterizedTest
    @CsvSource({"delete, 0, 10000", "delete, 9050, 10000", "delete, 9200, 9200", "compact, 0, 0"})
    void shouldTakeThePresentForAnEventTimeThatRetentionWouldDelete(String policy, long eventTime, long timestamp) {
        TargetTopic topic = new TargetTopic(
                "t", Map.of("message.timestamp.type", "CreateTime", "cleanup.policy", policy, "retention.ms", "1000"));

        assertThat(topic.timestamp(eventTime, 10_000)).isEqualTo(timestamp);
    }

    @ParameterizedTest
    @CsvSource({"0, 20000", "10000, 20000", "10500, 20000", "11500, 11500"})
    void shouldTakeThePresentForEventTimesThatAreNearlyAsOldAsARefusedOne(long eventTime, long timestamp) {
        TargetTopic topic = new TargetTopic("t", Map.of());

        topic.refused(10_000, 20_000, new InvalidTimestampException("too old"));

        assertThat(topic.timestamp(eventTime, 20_000)).isEqualTo(timestamp);
    }
}
