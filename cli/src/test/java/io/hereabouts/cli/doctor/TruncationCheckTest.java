package io.hereabouts.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.runtime.truncation.Truncation;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class TruncationCheckTest {

    @Test
    void shouldNameEachKafkaTopicOnce() {
        List<Truncation> lost = List.of(
                new Truncation(new TopicPartition("publications", 3), 0, 10, 20),
                new Truncation(new TopicPartition("rules", 0), 0, 1, 3),
                new Truncation(new TopicPartition("publications", 7), 0, 30, 40));

        assertThat(TruncationCheck.summarize(lost))
                .isEqualTo("publications (2 partitions), rules-0 (at least offsets 1 to 2)");
    }
}
