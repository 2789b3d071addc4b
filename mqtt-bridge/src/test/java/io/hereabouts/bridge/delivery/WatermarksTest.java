package io.hereabouts.bridge.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.runtime.truncation.Truncation;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class WatermarksTest {

    private final Watermarks seen = new Watermarks();

    @Test
    void shouldDetectDuplicatesByTheirSource() {
        assertThat(advance(1, 1, 5)).isTrue();
        assertThat(advance(1, 1, 5)).isFalse();
        assertThat(advance(1, 1, 4)).isFalse();
        assertThat(advance(2, 1, 4)).isTrue();
        assertThat(advance(1, 0, 0)).isTrue();
        assertThat(advance(1, 1, 6)).isTrue();

        assertThat(seen.toList()).containsExactly(1L, 0L, 0L, 1L, 1L, 6L, 2L, 1L, 4L);
        assertThat(Watermarks.of(seen.toList()).toList()).isEqualTo(seen.toList());
        assertThat(seen.covers(1, 1, 6)).isTrue();
        assertThat(seen.covers(1, 1, 7)).isFalse();
        assertThat(seen.covers(1, 2, 0)).isFalse();
    }

    @Test
    void shouldMergeToTheHigherOffsetsAndLeaveBothAsTheyAre() {
        advance(1, 0, 5);
        advance(1, 1, 5);

        Watermarks merged = seen.merged(Watermarks.of(List.of(1L, 0L, 9L, 1L, 1L, 2L, 1L, 2L, 3L)));

        assertThat(merged.toList()).containsExactly(1L, 0L, 9L, 1L, 1L, 5L, 1L, 2L, 3L);
        assertThat(seen.toList()).containsExactly(1L, 0L, 5L, 1L, 1L, 5L);
    }

    @Test
    void shouldAcceptOffsetsThatALaterLeaderUsesAgain() {
        seen.advance(inEpoch(3, 200));
        Watermarks stored = Watermarks.of(seen.toList());
        TopicCatalogue topics = TopicCatalogue.withPartitions(2);

        assertThat(stored.truncationBefore(inEpoch(3, 100), topics)).isEmpty();
        assertThat(stored.truncationBefore(inEpoch(5, 201), topics)).isEmpty();
        assertThat(stored.truncationBefore(inEpoch(5, 100), topics))
                .contains(new Truncation(new TopicPartition(topics.publications(), 1), 3, 100, 201));
        assertThat(stored.advance(inEpoch(3, 100))).isFalse();
        assertThat(stored.advance(inEpoch(5, 100))).isTrue();
        assertThat(stored.advance(inEpoch(3, 99))).isFalse();
        assertThat(seen.merged(stored).covers(inEpoch(5, 100))).isTrue();
        assertThat(stored.merged(seen).covers(inEpoch(5, 101))).isFalse();
    }

    private static Delivery inEpoch(int leaderEpoch, long offset) {
        return new Delivery(1, 1, 0L, leaderEpoch, offset, List.of(), ByteBuffer.allocate(0));
    }

    private boolean advance(int generation, int partition, long offset) {
        return seen.advance(new Delivery(generation, partition, 0L, 0, offset, List.of(), ByteBuffer.allocate(0)));
    }
}
