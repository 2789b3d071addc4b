package io.hereabouts.runtime.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TopicComparisonTest {

    @ParameterizedTest
    @CsvSource({
        "sessions, max.message.bytes, 9437184, 0, 0",
        "state, max.message.bytes, 1048588, 0, 0",
        "state, max.message.bytes, 500000, 1, 0",
        "sessions, max.message.bytes, 1048588, 1, 0",
        "sessions, cleanup.policy, 'compact,delete', 1, 0",
        "publications, cleanup.policy, compact, 1, 0",
        "edges, message.timestamp.type, CreateTime, 1, 0",
        "publications, retention.ms, 3600000, 1, 0",
        "publications, retention.ms, 604800000, 0, 1",
        "publications, retention.ms, -1, 0, 1",
        "sessions, segment.bytes, 1073741824, 0, 1",
        "sessions, segment.ms, 604800000, 0, 1",
        "sessions, delete.retention.ms, 86400000, 0, 1",
        "filters, min.compaction.lag.ms, 0, 0, 1",
    })
    void shouldReportAnErrorOnlyIfADifferenceEndangersData(
            String name, String key, String value, int errors, int warnings) {
        TopicSpec topic = TopicCatalogue.withPartitions(1).fixed().stream()
                .filter(each -> each.name().equals("hereabouts." + name))
                .findAny()
                .orElseThrow();
        Map<String, String> actual = new HashMap<>(topic.settings());
        actual.put(key, value);

        TopicComparison comparison = TopicComparison.of(topic, actual);

        assertThat(comparison.errors()).hasSize(errors).allMatch(line -> line.startsWith(key + " is " + value));
        assertThat(comparison.warnings()).hasSize(warnings);
    }
}
