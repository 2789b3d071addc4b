package io.hereabouts.bridge.subscription;

import static io.hereabouts.bridge.subscription.SampleSubscriptions.plain;
import static io.hereabouts.bridge.subscription.SampleSubscriptions.wanted;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class SubscribeQueueTest {

    @Test
    void shouldExecuteTenThousandPacketsInElevenBatches() {
        assertThat(batchSizes(IntStream.range(0, 10_000).mapToObj(i -> plain("c", "t/" + i))))
                .hasSize(11)
                .startsWith(1, 1_000);
    }

    @Test
    void shouldExecuteAReplacementAfterTheSubscriptionThatItReplaces() {
        assertThat(batchSizes(Stream.of("a", "b", "c", "b", "d").map(topic -> plain("c", topic))))
                .containsExactly(1, 2, 2);
    }

    @Test
    void shouldLetOnlyAFewNeighborhoodsShareADeadline() {
        assertThat(batchSizes(
                        IntStream.range(0, 12).mapToObj(Integer::toHexString).map(id -> wanted("c", "t", id, id))))
                .containsExactly(1, 8, 3);
    }

    @Test
    void shouldSplitAPacketWithManyNeighborhoods() {
        List<Subscription> packet = IntStream.rangeClosed(1, 12)
                .mapToObj(Integer::toHexString)
                .flatMap(id -> Stream.of(wanted("c", "a", id, id), wanted("c", "b", id, id)))
                .toList();

        assertThat(batchSizesOfPackets(Stream.of(packet))).containsExactly(16, 8);
    }

    /** Sends each subscription in a packet of its own. */
    private static List<Integer> batchSizes(Stream<Subscription> subscriptions) {
        return batchSizesOfPackets(subscriptions.map(List::of));
    }

    /**
     * Returns the sizes of the batches that the queue forms. Also checks that the packets get their own verdicts in
     * order.
     */
    private static List<Integer> batchSizesOfPackets(Stream<List<Subscription>> packets) {
        Deque<SubscribeQueue.Request> batches = new ArrayDeque<>();
        var queue = new SubscribeQueue(batches::add);
        List<List<SubscribeResult>> expected = new ArrayList<>();
        List<List<SubscribeResult>> answered = new ArrayList<>();
        packets.forEach(each -> {
            expected.add(each.stream().map(SubscribeQueueTest::verdictOn).toList());
            queue.add(new SubscribeQueue.Request(each, answered::add));
        });
        List<Integer> sizes = new ArrayList<>();
        while (!batches.isEmpty()) {
            SubscribeQueue.Request batch = batches.remove();
            sizes.add(batch.wanted().size());
            batch.suback()
                    .accept(batch.wanted().stream()
                            .map(SubscribeQueueTest::verdictOn)
                            .toList());
        }
        assertThat(answered).isEqualTo(expected);
        return sizes;
    }

    private static SubscribeResult verdictOn(Subscription subscription) {
        return new SubscribeResult(ReasonCode.SUCCESS, subscription.key().toString());
    }
}
