package io.hereabouts.bridge.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

class RecordCacheTest {
    private static final TopicPartition LOG = new TopicPartition("deliveries", 0);

    private final RecordCache cache = new RecordCache(1_000);

    @Test
    void shouldReturnOnlyTheRecordThatIsMeant() {
        DeliveryLog.Batch earlier = batch(2, 8);
        earlier.records().get(1).headers().add("rerouted", new byte[1]);
        cache.add(LOG, batch(5, 9));
        cache.add(LOG, earlier);

        assertThat(cached()).containsExactly(2L, 4L, 5L, 6L, 7L, 8L);
        assertThat(cache.find(ref(7)).orElseThrow()).usingRecursiveComparison().isEqualTo(batch(7, 8));
        assertThat(cache.find(new RecordRef(LOG, 7, 0, 0, 0))).isEmpty();
    }

    @Test
    void shouldAcceptNothingWhileItIsFull() {
        cache.add(LOG, batch(0, 40));
        cache.add(LOG, batch(40, 41));
        assertThat(cached()).hasSize(40);

        cache.clear();
        cache.add(LOG, batch(40, 41));
        assertThat(cached()).containsExactly(40L);
    }

    private List<Long> cached() {
        return LongStream.range(0, 50)
                .filter(offset -> cache.find(ref(offset)).isPresent())
                .boxed()
                .toList();
    }

    private static RecordRef ref(long offset) {
        return new RecordRef(LOG, offset, 100 + offset, 0, 0);
    }

    private static DeliveryLog.Batch batch(long from, long next) {
        return new DeliveryLog.Batch(
                from,
                next,
                LongStream.range(from, next)
                        .mapToObj(
                                at -> ScriptedLog.record(LOG, at, 100 + at, new byte[] {(byte) at}, new byte[(int) at]))
                        .toList());
    }
}
