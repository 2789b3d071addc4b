package io.hereabouts.router;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.streams.errors.StreamsException;
import org.junit.jupiter.api.Test;

class ThreadRestartPolicyTest {

    private static final long SECOND = Duration.ofSeconds(1).toNanos();
    private final Throwable cause = new StreamsException("broker went away");

    private final ThreadRestartPolicy restarts = new ThreadRestartPolicy(1, "publications");

    @Test
    void shouldReplaceAFewAndGiveUpWhenTheyRecur() {
        assertThat(restarts.shouldReplace(cause, -SECOND)).isTrue();
        assertThat(restarts.shouldReplace(cause, 0)).isTrue();
        assertThat(restarts.shouldReplace(cause, SECOND)).isTrue();
        assertThat(restarts.shouldReplace(cause, 2 * SECOND)).isFalse();
    }

    @Test
    void shouldReplaceAThreadThatMeetsATruncationOnlyOfThePublications() {
        assertThat(restarts.shouldReplace(truncationOf("publications"), 0)).isTrue();
        assertThat(restarts.shouldReplace(truncationOf("filters"), SECOND)).isFalse();
    }

    private static Throwable truncationOf(String topic) {
        return new StreamsException(new LogTruncationException(Map.of(new TopicPartition(topic, 0), 9L), Map.of()));
    }

    @Test
    void shouldReplaceAllThreadsThatDieOfOneCause() {
        ThreadRestartPolicy ofMany = new ThreadRestartPolicy(8, "publications");
        for (int death = 0; death < 3 * 8; death++) {
            assertThat(ofMany.shouldReplace(cause, death)).isTrue();
        }
        assertThat(ofMany.shouldReplace(cause, SECOND)).isFalse();
    }

    @Test
    void shouldGiveUpWhenOneOfManyThreadsDiesAgainAndAgain() {
        ThreadRestartPolicy ofMany = new ThreadRestartPolicy(256, "publications");
        long restarts = IntStream.range(0, 60)
                .takeWhile(second -> ofMany.shouldReplace(cause, second * SECOND))
                .count();
        assertThat(restarts).isBetween(3L, 40L);
    }

    @Test
    void shouldNeverGiveUpBecauseOfAnOutageOrOfClockSteps() {
        Throwable expired = new StreamsException(new TimeoutException("Expiring 29 record(s)"));
        for (int second = 0; second < 10; second++) {
            assertThat(restarts.shouldReplace(expired, second * SECOND)).isTrue();
        }
    }

    @Test
    void shouldForgetDeathsOfLongAgo() {
        for (int i = 0; i < 20; i++) {
            assertThat(restarts.shouldReplace(cause, i * 25L * SECOND)).isTrue();
        }
    }

    @Test
    void shouldNotReplaceWhereAnotherThreadWouldDieOfTheSame() {
        Throwable gap = new StreamsException(new OffsetOutOfRangeException(Map.of(new TopicPartition("t", 0), 1L)));
        assertThat(restarts.shouldReplace(gap, 0)).isFalse();
        assertThat(restarts.shouldReplace(new OutOfMemoryError(), 0)).isFalse();
    }
}
