package io.hereabouts.connectors.source.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class SourceProgressTest {

    private static final TopicPartition FIRST = new TopicPartition("readings", 0);
    private static final TopicPartition SECOND = new TopicPartition("readings", 1);
    private static final Instant MARCH = Instant.parse("2024-03-01T00:00:00Z");
    private static final long SECOND_IN_NANOS = Duration.ofSeconds(1).toNanos();

    private final List<Map<TopicPartition, OffsetAndMetadata>> commits = new ArrayList<>();
    private final Queue<KafkaException> failures = new ArrayDeque<>();
    private final SourceProgress progress = since(null);

    @Test
    void shouldCommitTheOffsetAfterTheLastProcessedRecordOfEachPartitionOnce() {
        done(FIRST, 4);
        done(FIRST, 5);
        done(SECOND, 0);

        progress.commit();
        progress.commit();

        assertThat(commits).containsExactly(Map.of(FIRST, new OffsetAndMetadata(6), SECOND, new OffsetAndMetadata(1)));
    }

    @Test
    void shouldCommitAtMostOnceASecond() {
        done(FIRST, 0);
        progress.commitIfDue(SECOND_IN_NANOS);
        assertThat(commits).isEmpty();

        progress.commitIfDue(SECOND_IN_NANOS + 1);
        done(FIRST, 1);
        progress.commitIfDue(2 * SECOND_IN_NANOS);

        assertThat(commits).containsExactly(Map.of(FIRST, new OffsetAndMetadata(1)));
    }

    @Test
    void shouldKeepTheOffsetsOfAFailedCommitForTheNextCommit() {
        done(FIRST, 0);
        failures.add(new TimeoutException());
        progress.commit();
        assertThat(commits).isEmpty();

        progress.commit();

        assertThat(commits).containsExactly(Map.of(FIRST, new OffsetAndMetadata(1)));
    }

    @Test
    void shouldCommitDespiteTheWakeupThatStopsTheSource() {
        done(FIRST, 0);
        failures.add(new WakeupException());

        progress.commit();

        assertThat(commits).containsExactly(Map.of(FIRST, new OffsetAndMetadata(1)));
    }

    @Test
    void shouldNotCommitForALostPartition() {
        done(FIRST, 0);
        done(SECOND, 0);

        progress.forget(List.of(FIRST));
        progress.commit();

        assertThat(commits).containsExactly(Map.of(SECOND, new OffsetAndMetadata(1)));
    }

    @Test
    void shouldSeekOnceForEachSince() {
        SourceProgress first = since(MARCH);
        assertThat(first.resumesAt(new OffsetAndMetadata(9))).isFalse();

        first.startAt(FIRST, 3);
        first.done(record(SECOND, 0));
        first.commit();

        assertThat(commits.get(0).values()).hasSize(2).allSatisfy(committed -> {
            assertThat(since(MARCH).resumesAt(committed)).isTrue();
            assertThat(since(null).resumesAt(committed)).isTrue();
            assertThat(since(MARCH.minusSeconds(1)).resumesAt(committed)).isFalse();
        });
    }

    private SourceProgress since(@Nullable Instant time) {
        return new SourceProgress(time, this::commit, 0);
    }

    private void commit(Map<TopicPartition, OffsetAndMetadata> offsets) {
        if (!failures.isEmpty()) {
            throw failures.remove();
        }
        commits.add(offsets);
    }

    private void done(TopicPartition partition, long offset) {
        progress.done(record(partition, offset));
    }

    private static ConsumerRecord<byte[], byte[]> record(TopicPartition partition, long offset) {
        return new ConsumerRecord<>(partition.topic(), partition.partition(), offset, null, null);
    }
}
