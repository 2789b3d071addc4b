package io.hereabouts.bridge.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.subscription.Constraint;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongPredicate;
import org.junit.jupiter.api.Test;

class ClientDeliveriesTest {

    private static final int WINDOW = 3;
    private static final long MAX_BYTES = 1_000;
    private static final long ANY_SIZE = 268_435_460L;

    private final List<Long> sent = new ArrayList<>();
    private final List<OutboundPublish> given = new ArrayList<>();
    private final List<Long> handedOver = new ArrayList<>();
    private final List<OutboundPublish> leftMessages = new ArrayList<>();
    private final List<String> left = new ArrayList<>();
    private final List<String> overflowed = new ArrayList<>();
    private final Map<String, Integer> counted = new HashMap<>();
    private final ClientDeliveries.Output output = new SilentOutput() {
        @Override
        public void send(OutboundPublish message, long token) {
            sent.add(token);
            given.add(message);
        }

        @Override
        public void transmitted(OutboundPublish message, long now) {
            handedOver.add(now);
        }

        @Override
        public void delivered(int qos) {
            counted.merge("delivered " + qos, 1, Integer::sum);
        }

        @Override
        public void overflowed(String client) {
            overflowed.add(client);
        }

        @Override
        public void reassign(OutboundPublish message, DropReason reason, long now) {
            left.add(reason.tag() + " " + message.recipient().qos());
            leftMessages.add(message);
        }

        @Override
        public void dropped(OutboundPublish message, DropReason reason) {
            counted.merge(reason.tag() + " " + message.recipient().qos(), 1, Integer::sum);
        }
    };
    private final BackpressureBudget staging = new BackpressureBudget(MAX_BYTES);
    private final ClientDeliveries deliveries = new ClientDeliveries(
            output,
            new DeliveryBounds(WINDOW, MAX_BYTES, false, Optional.empty(), UserPropertyNames.DEFAULT),
            new BackpressureBudget(2 * MAX_BYTES),
            0);

    private ClientDeliveries keeping(int queue, int handing, long firstToken) {
        return new ClientDeliveries(
                output,
                new DeliveryBounds(
                        WINDOW,
                        MAX_BYTES,
                        false,
                        Optional.of(new DeliveryBounds.Persistent(queue, handing)),
                        UserPropertyNames.DEFAULT),
                staging,
                firstToken);
    }

    private ClientDeliveries keeping() {
        return keeping(2 * WINDOW, 100, 0);
    }

    private static OutboundPublish message(int qos, long expiresAt) {
        return message(qos, expiresAt, 0);
    }

    private static OutboundPublish message(int qos, long expiresAt, long offset) {
        Subscription via = Subscription.plain(
                "c", SubscribedFilter.parse("a"), new Subscription.Options(1, false, false, 0, null));
        Publication publication = new Publication(
                "a", "id", "p", "e", qos, false, 0L, null, null, null, null, null, List.of(), ByteBuffer.allocate(10));
        return new OutboundPublish(
                new Recipient("c", qos, List.of(), List.of(), via),
                "e",
                publication,
                expiresAt,
                100,
                new OutboundPublish.Origin(false, 0, offset));
    }

    private static OutboundPublish shared(int qos) {
        Subscription via = new Subscription(
                "c",
                TopicFilter.parse("a"),
                new ShareName("g"),
                new Constraint.Neighborhood("n", NeighborhoodId.ofCanonical("n"), ""),
                new Subscription.Options(2, false, false, 0, null));
        OutboundPublish message = message(qos, Long.MAX_VALUE);
        return message.to(new Recipient("c", qos, List.of(), List.of(), via));
    }

    @Test
    void shouldNotWaitForWhatExpiredUnacknowledgedWhileItsClientWasOffline() {
        deliveries.connected("c", ANY_SIZE, 0);
        List.of(message(1, 10), message(2, 10), message(1, 30)).forEach(each -> deliveries.offer(each, 0));
        List.copyOf(sent).forEach(token -> deliveries.written("c", 1, token, 0));
        deliveries.disconnected("c");

        deliveries.connected("c", ANY_SIZE, 20);

        assertThat(counted).containsOnly(Map.entry("expired 1", 1));
        assertThat(deliveries.inFlight()).isEqualTo(2);
    }

    @Test
    void shouldKnowOnlyOfItsOwnDeliveriesThatTheyWereNotWritten() {
        ClientDeliveries later = keeping(10, 100, 1_000);
        later.connected("c", ANY_SIZE, 0);
        List.of(2, 2, 1).forEach(qos -> later.offer(message(qos, Long.MAX_VALUE), 0));
        later.written("c", 2, 1_001, 0);

        LongPredicate unwritten = later.unwritten("c");

        assertThat(unwritten).accepts(1_002, 1_003).rejects(7, 1_001, 5_000);
    }

    @Test
    void shouldLeaveToOtherMembersWhatOneDidNotAcknowledge() {
        deliveries.connected("c", ANY_SIZE, 0);
        deliveries.offer(shared(2), 0);
        deliveries.offer(shared(2), 0);
        deliveries.offer(shared(1), 0);
        deliveries.offer(shared(1), 0);
        deliveries.offer(message(1, Long.MAX_VALUE), 0);
        deliveries.offer(shared(0), 0);
        deliveries.written("c", 2, 1, 0);
        deliveries.written("c", 2, 2, 0);
        deliveries.acknowledged("c", 1, 0);
        deliveries.written("c", 1, 3, 0);

        deliveries.sessionEnded("c", 0);

        assertThat(left)
                .as("what was written at QoS 2 is nobody else's")
                .containsExactly("session_ended 1", "session_ended 1");
        assertThat(counted)
                .isEqualTo(Map.of("delivered 2", 1, "session_ended 2", 1, "session_ended 1", 1, "session_ended 0", 1));
    }

    @Test
    void shouldLeaveToOtherMembersWhatTheBrokerDoesNotTake() {
        deliveries.connected("c", ANY_SIZE, 0);
        deliveries.offer(shared(1), 0);
        deliveries.rejected("c", 1, 1, 0);
        assertThat(left).containsExactly("not_subscribed 1");
        assertThat(counted).isEmpty();
    }

    @Test
    void shouldNotForgetWhatAnotherMemberMayWantWhileTheBrokerHasIt() {
        ClientDeliveries keeping = keeping();
        keeping.connected("c", ANY_SIZE, 0);
        keeping.offer(shared(1), 0);
        keeping.sessionEnded("c", 0);
        assertThat(leftMessages).singleElement().satisfies(message -> {
            assertThat(message.entity()).isEqualTo("e");
            assertThat(message.publication().getPayload().remaining()).isEqualTo(10);
        });
    }

    private void offer(int count, int qos) {
        for (int i = 0; i < count; i++) {
            deliveries.offer(message(qos, Long.MAX_VALUE), 0);
        }
    }

    @Test
    void shouldKeepTheWindowAndBoundWhatWaits() {
        deliveries.connected("c", ANY_SIZE, 0);
        offer(20, 1);
        assertThat(sent).containsExactly(1L, 2L, 3L);
        assertThat(deliveries.waitingBytes()).isEqualTo(MAX_BYTES);
        assertThat(counted).isEqualTo(Map.of("client_queue_full 1", 7));
        deliveries.acknowledged("c", 2, 0);
        assertThat(sent).containsExactly(1L, 2L, 3L, 4L);
        deliveries.acknowledged("c", 2, 0);
        assertThat(sent).hasSize(4);
        for (long token = 1; token <= 13; token++) {
            deliveries.acknowledged("c", token, 0);
        }
        assertThat(counted).isEqualTo(Map.of("client_queue_full 1", 7, "delivered 1", 13));
    }

    private ClientDeliveries discardingOldest(Optional<DeliveryBounds.Persistent> kept) {
        return new ClientDeliveries(
                output,
                new DeliveryBounds(WINDOW, MAX_BYTES, true, kept, UserPropertyNames.DEFAULT),
                new BackpressureBudget(2 * MAX_BYTES),
                0);
    }

    @Test
    void shouldGiveUpWhatWaitsLongestWhereThatIsWanted() {
        ClientDeliveries oldest = discardingOldest(Optional.empty());
        oldest.connected("c", ANY_SIZE, 0);
        for (int i = 0; i < 20; i++) {
            oldest.offer(message(1, Long.MAX_VALUE, i), 0);
        }
        assertThat(counted).isEqualTo(Map.of("client_queue_full 1", 7));
        assertThat(overflowed).containsExactly("c");
        for (long token = 1; token <= 13; token++) {
            oldest.acknowledged("c", token, 0);
        }
        assertThat(given)
                .extracting(message -> message.origin().offset())
                .as("what the broker has, and the last ones")
                .containsExactly(0L, 1L, 2L, 10L, 11L, 12L, 13L, 14L, 15L, 16L, 17L, 18L, 19L);
    }

    @Test
    void shouldLetTheBrokerGiveUpWhatItKeepsLongest() {
        ClientDeliveries oldest = discardingOldest(Optional.of(new DeliveryBounds.Persistent(4, 100)));
        for (int token = 1; token <= 9; token++) {
            oldest.offer(message(1, Long.MAX_VALUE, token), 0);
            oldest.enqueued("c", token, 0);
        }
        assertThat(sent).hasSize(9);
        assertThat(counted).isEqualTo(Map.of("broker_queue 1", 5));
        oldest.connected("c", ANY_SIZE, 0);
        oldest.written("c", 1, 6, 0);
        for (int token = 10; token <= 14; token++) {
            oldest.offer(message(1, Long.MAX_VALUE, token), 0);
            oldest.enqueued("c", token, 0);
        }
        assertThat(counted).as("not before it is sure").isEqualTo(Map.of("broker_queue 1", 5));
        oldest.sessionEnded("c", 0);
        assertThat(counted).isEqualTo(Map.of("broker_queue 1", 5, "session_ended 1", 9));
    }

    @Test
    void shouldGiveUpNewOnesWhereTheBrokerHasTooManyBytes() {
        ClientDeliveries oldest = discardingOldest(Optional.of(new DeliveryBounds.Persistent(100, 4)));
        for (int offset = 0; offset < 13; offset++) {
            oldest.offer(message(1, Long.MAX_VALUE, offset), 0);
        }
        assertThat(counted).isEqualTo(Map.of("client_queue_full 1", 3));
        for (long token = 1; token <= 10; token++) {
            oldest.enqueued("c", token, 0);
        }
        oldest.offer(message(1, Long.MAX_VALUE, 13), 0);
        assertThat(counted).isEqualTo(Map.of("client_queue_full 1", 4));
        assertThat(given)
                .extracting(message -> message.origin().offset())
                .containsExactly(0L, 1L, 2L, 3L, 7L, 8L, 9L, 10L, 11L, 12L);
    }

    @Test
    void shouldLeaveCapacityToOthersHoweverManyDoNotRead() {
        for (ClientDeliveries each : List.of(deliveries, discardingOldest(Optional.empty()))) {
            counted.clear();
            for (String stalled : List.of("1", "2", "3", "4", "5")) {
                for (int i = 0; i < 20; i++) {
                    each.offer(to(stalled), 0);
                }
                assertThat(each.backlog(stalled).waiting()).isPositive();
            }
            assertThat(each.waitingBytes()).isEqualTo(2 * MAX_BYTES);
            assertThat(counted).isEqualTo(Map.of("client_queue_full 1", 5 * (20 - WINDOW) - 20));
        }
    }

    @Test
    void shouldSayOnceThatAClientDoesNotKeepUp() {
        deliveries.connected("c", ANY_SIZE, 0);
        offer(30, 1);
        assertThat(overflowed).containsExactly("c");
        deliveries.disconnected("c");
        deliveries.connected("c", ANY_SIZE, 0);
        offer(30, 1);
        assertThat(overflowed).as("it had no time to read what had filled up").containsExactly("c");
        for (long token = 1; token <= 13; token++) {
            deliveries.acknowledged("c", token, 0);
        }
        offer(30, 1);
        assertThat(overflowed).containsExactly("c", "c");
    }

    @Test
    void shouldNotReportClientsThatAreOffline() {
        offer(30, 1);
        assertThat(overflowed).isEmpty();
    }

    @Test
    void shouldCountEachQosByItself() {
        deliveries.connected("c", ANY_SIZE, 0);
        offer(1, 2);
        offer(3, 1);
        offer(1, 2);
        assertThat(sent).as("one window").hasSize(3);
        deliveries.written("c", 2, 1, 0);
        deliveries.acknowledged("c", 1, 0);
        deliveries.written("c", 1, 3, 0);
        deliveries.sessionEnded("c", 0);
        assertThat(counted)
                .isEqualTo(Map.of("delivered 2", 1, "broker_queue 1", 1, "session_ended 1", 2, "session_ended 2", 1));
    }

    @Test
    void shouldCountWhatTheBrokerPassedOver() {
        deliveries.connected("c", ANY_SIZE, 0);
        offer(3, 1);
        deliveries.written("c", 1, 1, 10);
        deliveries.written("c", 1, 3, 30);
        assertThat(counted).isEqualTo(Map.of("broker_queue 1", 1));
        deliveries.written("c", 1, 1, 40);
        assertThat(handedOver).containsExactly(10L, 30L);
        deliveries.acknowledged("c", 1, 0);
        deliveries.acknowledged("c", 2, 0);
        deliveries.acknowledged("c", 3, 0);
        assertThat(counted).isEqualTo(Map.of("broker_queue 1", 1, "delivered 1", 2));
    }

    @Test
    void shouldDistinguishExpiryInTheBrokerFromQueueOverflow() {
        deliveries.connected("c", ANY_SIZE, 0);
        deliveries.offer(message(1, 20), 0);
        offer(2, 1);
        deliveries.written("c", 1, 3, 20);
        assertThat(counted).isEqualTo(Map.of("expired 1", 1, "broker_queue 1", 1));
    }

    @Test
    void shouldFindOutThatTheBrokerDroppedTheWholeWindow() {
        deliveries.connected("c", ANY_SIZE, 0);
        offer(5, 1);
        deliveries.tick(4_999);
        assertThat(sent).hasSize(3);
        deliveries.tick(5_000);
        assertThat(sent).containsExactly(1L, 2L, 3L, 4L);
        deliveries.written("c", 1, 4, 5_001);
        assertThat(counted).isEqualTo(Map.of("broker_queue 1", 3));
        assertThat(sent).containsExactly(1L, 2L, 3L, 4L, 5L);
    }

    @Test
    void shouldNotSpendTimeOnWhatHasExpiredWhereTheBrokerDroppedTheWholeWindow() {
        deliveries.connected("c", ANY_SIZE, 0);
        for (int i = 0; i < 9; i++) {
            deliveries.offer(message(1, 1_000), 0);
        }
        deliveries.disconnected("c");
        deliveries.connected("c", ANY_SIZE, 60_000);
        offer(1, 1);
        deliveries.tick(64_999);
        assertThat(sent).containsExactly(1L, 2L, 3L);
        deliveries.tick(65_000);
        assertThat(given).last().extracting(OutboundPublish::expiresAt).isEqualTo(Long.MAX_VALUE);
        assertThat(counted).isEqualTo(Map.of("expired 1", 6));
    }

    @Test
    void shouldFindOutThatQos0IsStalledWhileQos1IsNot() {
        deliveries.connected("c", ANY_SIZE, 0);
        offer(4, 0);
        offer(1, 1);
        deliveries.written("c", 1, 1, 4_000);
        deliveries.acknowledged("c", 1, 4_000);
        assertThat(sent).hasSize(4);
        deliveries.tick(5_000);
        assertThat(sent).hasSize(5);
    }

    @Test
    void shouldEvictWhatExpiredWhileItsClientWasOffline() {
        ClientDeliveries kept = keeping(3, 100, 0);
        for (int token = 1; token <= 3; token++) {
            kept.offer(message(1, 1_000), 0);
            kept.enqueued("c", token, 0);
        }
        kept.offer(message(1, Long.MAX_VALUE), 600_000);
        assertThat(counted).as("the broker may still have it").isEqualTo(Map.of("client_queue_full 1", 1));
        kept.offer(message(1, Long.MAX_VALUE), 1_201_000);
        assertThat(sent).hasSize(4);
        assertThat(counted).isEqualTo(Map.of("client_queue_full 1", 1, "expired 1", 3));
    }

    @Test
    void shouldEvictWhatExpiredInTheBuffer() {
        for (int i = 0; i < 20; i++) {
            deliveries.offer(message(1, 1_000), 0);
        }
        deliveries.offer(message(1, Long.MAX_VALUE), 60_000);
        assertThat(deliveries.backlog("c")).isEqualTo(new Backlog(WINDOW, 1, 100));
        assertThat(counted).isEqualTo(Map.of("client_queue_full 1", 7, "expired 1", 10));
    }

    @Test
    void shouldSendTheProbeHoweverLateItIsScheduled() {
        ClientDeliveries kept = keeping(1, 1, 0);
        kept.connected("c", ANY_SIZE, 0);
        kept.offer(message(1, Long.MAX_VALUE), 0);
        kept.enqueued("c", 1, 0);
        kept.tick(5_000);
        kept.offer(to("d"), 5_000);
        kept.offer(message(1, Long.MAX_VALUE), 5_000);
        kept.tick(10_000);
        assertThat(sent).hasSize(2);
        kept.enqueued("d", sent.get(1), 10_000);
        assertThat(sent).hasSize(3);
    }

    @Test
    void shouldKnowWhoIsOfflineUntilTheSessionEnds() {
        deliveries.connected("c", ANY_SIZE, 0);
        assertThat(deliveries.offlineClients()).isEmpty();
        deliveries.disconnected("c");
        assertThat(deliveries.offlineClients()).containsExactly("c");
        deliveries.sessionEnded("c", 0);
        assertThat(deliveries.offlineClients()).isEmpty();
    }

    @Test
    void shouldLetNothingOfAPersistentSessionWaitHere() {
        ClientDeliveries kept = keeping();
        for (int i = 0; i < 20; i++) {
            kept.offer(message(1, Long.MAX_VALUE), 0);
        }
        assertThat(sent).hasSize(2 * WINDOW);
        assertThat(kept.waitingBytes()).isZero();
        assertThat(kept.inFlight()).isEqualTo(2 * WINDOW);
        assertThat(counted).isEqualTo(Map.of("client_queue_full 1", 14));
        kept.connected("c", ANY_SIZE, 0);
        kept.written("c", 1, 1, 0);
        kept.acknowledged("c", 1, 0);
        kept.offer(message(1, Long.MAX_VALUE), 0);
        assertThat(sent).hasSize(2 * WINDOW + 1);
    }

    @Test
    void shouldHandTheBrokerSomeAtATimeAndSayWhatItLacks() {
        ClientDeliveries kept = keeping(2 * WINDOW, 2, 0);
        for (int offset = 10; offset < 20; offset++) {
            kept.offer(message(1, Long.MAX_VALUE, offset), 0);
        }
        assertThat(sent).containsExactly(1L, 2L);
        assertThat(kept.waitingBytes()).isEqualTo(400);
        assertThat(counted).as("what waits counts as what the broker has").isEqualTo(Map.of("client_queue_full 1", 4));
        assertThat(kept.lagging()).isEqualTo(Map.of("c", 10L));
        kept.enqueued("c", 2, 0);
        assertThat(kept.lagging()).isEqualTo(Map.of("c", 10L));
        kept.enqueued("c", 1, 0);
        assertThat(kept.lagging()).isEqualTo(Map.of("c", 12L));
        assertThat(sent).containsExactly(1L, 2L, 3L, 4L);
        kept.acknowledged("c", 3, 0);
        assertThat(kept.lagging()).as("it came before the answer").isEqualTo(Map.of("c", 13L));
        kept.rejected("c", 1, 4, 0);
        kept.enqueued("c", 5, 0);
        kept.enqueued("c", 6, 0);
        assertThat(kept.lagging()).isEmpty();
        kept.offer(message(1, Long.MAX_VALUE, OutboundPublish.NOT_READ), 0);
        assertThat(sent).hasSize(7);
        assertThat(kept.lagging()).as("what is not in Kafka holds nothing up").isEmpty();
        kept.sessionEnded("c", 0);
        assertThat(kept.lagging()).isEmpty();
        assertThat(staging.capacity()).isDone();
    }

    @Test
    void shouldWaitForCapacityWhereMuchWaitsForTheBroker() {
        ClientDeliveries kept = keeping(100, 1, 0);
        for (int i = 0; i < 10; i++) {
            kept.offer(message(1, Long.MAX_VALUE), 0);
            kept.offer(to("d"), 0);
        }
        CompletableFuture<Void> room = staging.capacity();
        assertThat(room).isNotDone();
        for (int taken = 0; taken < 8; taken++) {
            kept.enqueued(given.get(taken).recipient().client(), sent.get(taken), 0);
        }
        assertThat(room).isNotDone();
        kept.enqueued(given.get(8).recipient().client(), sent.get(8), 0);
        assertThat(room).isDone();
    }

    private static OutboundPublish to(String client) {
        OutboundPublish message = message(1, Long.MAX_VALUE);
        return message.to(new Recipient(
                client, 1, List.of(), List.of(), message.recipient().via()));
    }

    @Test
    void shouldDeliverNothingMoreAtTheEndAndWaitForWhatIsInFlight() {
        ClientDeliveries kept = keeping(100, 2, 0);
        for (int offset = 0; offset < 5; offset++) {
            kept.offer(message(1, Long.MAX_VALUE, offset), 0);
        }
        CompletableFuture<Void> end = kept.end();
        kept.enqueued("c", 1, 0);
        assertThat(end).isNotDone();
        kept.enqueued("c", 2, 0);
        assertThat(end).isDone();
        assertThat(sent).hasSize(2);
        assertThat(kept.lagging()).isEqualTo(Map.of("c", 2L));
    }

    @Test
    void shouldFindOutThatTheBrokerHadNoCapacityForAnyOfIt() {
        ClientDeliveries kept = keeping();
        kept.connected("c", ANY_SIZE, 0);
        for (int i = 0; i < 2 * WINDOW; i++) {
            kept.offer(message(1, Long.MAX_VALUE), 0);
        }
        kept.offer(message(1, Long.MAX_VALUE), 4_999);
        assertThat(counted).isEqualTo(Map.of("client_queue_full 1", 1));
        kept.tick(5_000);
        kept.offer(message(1, Long.MAX_VALUE), 5_001);
        kept.offer(message(1, Long.MAX_VALUE), 5_002);
        assertThat(sent).hasSize(2 * WINDOW + 1);
        kept.written("c", 1, 2 * WINDOW + 1, 5_003);
        assertThat(counted).isEqualTo(Map.of("client_queue_full 1", 2, "broker_queue 1", 2 * WINDOW));
        kept.offer(message(1, Long.MAX_VALUE), 5_004);
        assertThat(sent).hasSize(2 * WINDOW + 2);
    }

    @Test
    void shouldBoundTheBytesOfAPersistentSession() {
        ClientDeliveries kept = keeping(1_000, 1_000, 40);
        for (int i = 0; i < 20; i++) {
            kept.offer(message(1, Long.MAX_VALUE), 0);
        }
        assertThat(sent).hasSize(10).startsWith(41L);
        assertThat(counted).isEqualTo(Map.of("client_queue_full 1", 10));
    }

    @Test
    void shouldDropQos0ForWhoIsOfflineAndKeepQos1() {
        deliveries.connected("c", ANY_SIZE, 0);
        offer(2, 0);
        deliveries.written("c", 0, 1, 0);
        deliveries.disconnected("c");
        offer(1, 0);
        offer(1, 1);
        assertThat(counted).isEqualTo(Map.of("delivered 0", 1, "offline 0", 2));
        deliveries.sessionEnded("c", 0);
        assertThat(counted).containsEntry("session_ended 1", 1);
    }

    @Test
    void shouldDropWhatExpiredOrIsTooLargeOrHasNoSubscription() {
        deliveries.connected("c", 40, 0);
        offer(1, 1);
        deliveries.connected("c", ANY_SIZE, 0);
        deliveries.offer(message(1, 10), 10);
        offer(1, 1);
        deliveries.rejected("c", 1, sent.get(0), 0);
        assertThat(counted).isEqualTo(Map.of("packet_too_large 1", 1, "expired 1", 1, "not_subscribed 1", 1));
    }

    @Test
    void shouldFreeCapacityForTheNextWhenAnotherExtensionPreventsOne() {
        deliveries.connected("c", ANY_SIZE, 0);
        while (deliveries.backlog("c").waiting() == 0) {
            offer(1, 1);
        }
        int with = sent.size();
        deliveries.written("c", 1, sent.get(0), 0);
        deliveries.notWritten("c", sent.get(0), DropReason.PREVENTED, 0);
        deliveries.notWritten("c", sent.get(0), DropReason.PREVENTED, 0);
        assertThat(counted).isEqualTo(Map.of("prevented 1", 1));
        assertThat(sent).hasSize(with + 1);
    }

    @Test
    void shouldBalanceTheBooksWhateverHappens() {
        balance(deliveries);
        balance(keeping(2 * WINDOW, 2, 0));
        balance(discardingOldest(Optional.empty()));
        balance(discardingOldest(Optional.of(new DeliveryBounds.Persistent(2 * WINDOW, 2))));
    }

    private void balance(ClientDeliveries deliveries) {
        for (long seed : new long[] {1, 2, System.nanoTime()}) {
            Random random = new Random(seed);
            counted.clear();
            int offered = 0;
            for (int step = 0; step < 5_000; step++) {
                long token = random.nextInt(step / 4 + 1);
                long now = step * 1_000L;
                int qos = random.nextInt(3);
                switch (random.nextInt(10)) {
                    case 0 -> deliveries.connected("c", ANY_SIZE, now);
                    case 1 -> deliveries.written("c", qos, token, now);
                    case 2 -> deliveries.acknowledged("c", token, now);
                    case 3 -> deliveries.rejected("c", qos, token, now);
                    case 4 -> deliveries.tick(now);
                    case 6 -> deliveries.notWritten("c", token, DropReason.PREVENTED, now);
                    case 7 -> deliveries.enqueued("c", token, now);
                    case 5 -> {
                        if (random.nextInt(50) == 0) {
                            deliveries.sessionEnded("c", 0);
                        } else if (random.nextInt(10) == 0) {
                            deliveries.disconnected("c");
                        }
                    }
                    default -> {
                        long expiresAt = random.nextInt(3) == 0 ? now + random.nextInt(10_000) : Long.MAX_VALUE;
                        deliveries.offer(message(qos, expiresAt), now);
                        offered++;
                    }
                }
            }
            deliveries.sessionEnded("c", 0);
            assertThat(counted.values().stream().mapToInt(Integer::intValue).sum())
                    .as("seed " + seed)
                    .isEqualTo(offered);
            assertThat(deliveries.waitingBytes()).isZero();
            assertThat(deliveries.lagging()).isEmpty();
        }
    }
}
