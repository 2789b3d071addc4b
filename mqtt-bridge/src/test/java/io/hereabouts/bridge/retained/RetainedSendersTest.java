package io.hereabouts.bridge.retained;

import static io.hereabouts.bridge.retained.RetainedRecord.kept;
import static io.hereabouts.bridge.retained.RetainedRecord.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.delivery.ScriptedLog;
import io.hereabouts.bridge.outbox.OutboxFixture;
import io.hereabouts.bridge.outbox.RecordingLink;
import io.hereabouts.bridge.subscription.RetainedSource;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RetainedSendersTest {

    private static final NeighborhoodId HERE = NeighborhoodId.of("1".repeat(32));
    private static final NeighborhoodId THERE = NeighborhoodId.of("2".repeat(32));

    private final OutboxFixture edge = new OutboxFixture(config -> config);
    private final SubscriptionTable subscriptions = edge.table();
    private final RecordingLink link = edge.connect("s", "never", "elsewhere", "publisher");
    private final Queue<Runnable> loop = new ArrayDeque<>();
    private List<Retained> snapshot = List.of();
    private final RetainedSenders senders = new RetainedSenders(
            subscriptions,
            edge.outboxes(),
            edge.fanOut(),
            new RecentCopies(edge.clients(), Routed::position, () -> Instant.EPOCH),
            loop::add,
            () -> Instant.EPOCH,
            (subscription, among) -> CompletableFuture.completedFuture(snapshot));
    private final Retained retained = kept("a", "e", 10);

    private static Subscription subscription(String client, NeighborhoodId neighborhood, int qos, int handling) {
        return new Subscription(
                client,
                TopicFilter.parse("a"),
                ShareName.NONE,
                Constraint.of("n", neighborhood, "{}"),
                new Subscription.Options(qos, false, false, handling, 7));
    }

    private void runLoop() {
        while (!loop.isEmpty()) {
            loop.remove().run();
        }
    }

    private RetainedSource.Matches serve(Subscription subscription) {
        RetainedSource.Matches matches = senders.create(served -> snapshot);
        subscriptions.put(subscription);
        matches.served(subscription);
        return matches;
    }

    @Test
    void shouldOfferOnlyToTheSubscriptionsOfTheNeighborhoodThatWantRetainedMessages() {
        subscriptions.put(subscription("s", HERE, 2, 0));
        subscriptions.put(subscription("never", HERE, 1, 2));
        subscriptions.put(subscription("elsewhere", THERE, 1, 0));
        subscriptions.put(new Subscription(
                "publisher",
                TopicFilter.parse("a"),
                ShareName.NONE,
                Constraint.of("n", HERE, "{}"),
                new Subscription.Options(1, true, false, 0, null)));

        senders.offerToMatching(retained, List.of(HERE.handle()), any -> true);
        senders.flush();

        assertThat(link.publishes()).singleElement().satisfies(m -> {
            assertThat(m.recipient().client()).isEqualTo("s");
            assertThat(m.retain()).isTrue();
            assertThat(m.recipient().qos()).isEqualTo(1);
            assertThat(m.recipient().names().stream().map(Constraint.Name::value))
                    .containsExactly("n");
            assertThat(m.recipient().subscriptionIdentifiers()).containsExactly(7);
        });
    }

    @Test
    void shouldWantRetainedMessagesByRetainHandling() {
        Subscription earlier = subscription("s", HERE, 1, 0);
        assertThat(RetainedSenders.wantsRetained(subscription("s", HERE, 1, 0), earlier))
                .isTrue();
        assertThat(RetainedSenders.wantsRetained(subscription("s", HERE, 1, 1), null))
                .isTrue();
        assertThat(RetainedSenders.wantsRetained(subscription("s", HERE, 1, 1), earlier))
                .isFalse();
        assertThat(RetainedSenders.wantsRetained(subscription("s", THERE, 1, 1), earlier))
                .isTrue();
        assertThat(RetainedSenders.wantsRetained(subscription("s", HERE, 1, 2), null))
                .isFalse();
    }

    @ParameterizedTest
    @CsvSource({"AS_PUBLISHED, true", "CLEARED, false"})
    void shouldSetRetainOnWhatComesAsPublishedOnlyWhereThatIsAskedFor(RetainFlag flag, boolean retain) {
        Recipient recipient = new Recipient("c", 1, List.of(), List.of(), flag, null);
        Message message = new Message("e", retained.message().publication(), 0, null, null);
        assertThat(new Outbound.Publish(recipient, message, 1, false, 0, UserPropertyNames.DEFAULT).retain())
                .isEqualTo(retain);
    }

    @ParameterizedTest
    @CsvSource({"0, 0", "0, 1", "1, 0", "1, 1"})
    void shouldSendAllRetainedMessagesBetweenEarlierAndLaterCopies(int retainedQos, int liveQos) {
        RecordingLink slow = edge.connect("slow");
        LongStream.range(0, 150).forEach(number -> offerLive(number, liveQos));
        snapshot = LongStream.range(150, 1_300)
                .mapToObj(number -> kept("a", "e" + number, number))
                .toList();
        RetainedSource.Matches matches = serve(subscription("slow", HERE, retainedQos, 0));
        offerLive(1_300, liveQos);
        var sent = matches.send();

        for (int acknowledged = 0; acknowledged < slow.publishes().size(); acknowledged++) {
            edge.acknowledge(slow, slow.publishes().get(acknowledged));
            runLoop();
        }

        assertThat(sent).isDone();
        assertThat(ids(slow))
                .isEqualTo(LongStream.rangeClosed(0, 1_300)
                        .mapToObj(number -> "id-" + number)
                        .toList());
        assertThat(edge.outboxes().bufferedBytes()).isZero();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldSendTheRestOfASnapshotAfterAReconnect(boolean isRestored) throws Exception {
        edge.connect("slow");
        RecordingLink first = edge.reconnect("slow", loop);
        snapshot = numbered(0, 1_200);
        var _ = serve(subscription("slow", HERE, 0, 0)).send();
        while (first.publishes().isEmpty()) {
            loop.remove().run();
        }

        // While the client is away, message 700 is replaced by 1,200. Message 1,201 is retained after its return.
        snapshot = new ArrayList<>(numbered(0, 1_201));
        snapshot.remove(700);
        snapshot.add(Retained.of(
                new RetainedKey("a", "new"),
                version(1_201),
                ScriptedLog.record(
                        new TopicPartition("retained", 0),
                        0,
                        7_000,
                        new byte[0],
                        kept("a", "new", 1_201).framed())));
        edge.setTime(6_000);
        if (isRestored) {
            edge.restore("slow", edge.store("slow"));
            senders.restore("slow");
            runLoop();
        }
        RecordingLink second = edge.reconnect("slow", loop);
        offerLive(1_201, 0);
        runLoop();

        assertThat(ids(first)).isEqualTo(idsOf(LongStream.range(0, 500)));
        assertThat(ids(second))
                .isEqualTo(idsOf(LongStream.rangeClosed(500, 1_201).filter(number -> number != 700)));
        assertThat(edge.store("slow").queue().getPlaceholders()).isEmpty();
        assertThat(edge.outboxes().bufferedBytes()).isZero();
    }

    @Test
    void shouldNotSendARetainedMessageAfterARestoreIfItsLiveMessageIsQueued() throws Exception {
        edge.connect("slow");
        snapshot = numbered(0, 3);
        serve(subscription("slow", HERE, 1, 0));
        snapshot = numbered(1, 4);

        edge.restore("slow", edge.store("slow"));
        senders.restore("slow");
        RecordingLink back = edge.reconnect("slow", loop);
        offerLive(3, 1);
        runLoop();

        assertThat(ids(back)).containsExactly("id-1", "id-2", "id-3");
    }

    @Test
    void shouldStoreTheProgressOfASnapshotBeforeSendingAtQos0() {
        edge.connect("slow");
        Queue<Runnable> writes = new ArrayDeque<>();
        RecordingLink persistent = edge.reconnect("slow", writes);
        snapshot = numbered(0, 3);

        var _ = serve(subscription("slow", HERE, 0, 0)).send();
        runLoop();

        assertThat(persistent.publishes()).isEmpty();
        assertThat(edge.store("slow").queue().getPlaceholders()).isEmpty();
        writes.remove().run();
        assertThat(persistent.publishes()).hasSize(3);
    }

    @Test
    void shouldReserveNoMemoryForTheSnapshotOfAnOfflineSession() {
        edge.connect("offline");
        edge.disconnect("offline");
        snapshot = numbered(0, 1_000);

        var sent = serve(subscription("offline", HERE, 0, 0)).send();
        runLoop();

        assertThat(edge.outboxes().bufferedBytes()).isLessThan(1_000);
        RecordingLink back = edge.reconnect("offline", loop);
        runLoop();
        assertThat(sent).isDone();
        assertThat(ids(back)).isEqualTo(idsOf(LongStream.range(0, 1_000)));
        assertThat(edge.outboxes().bufferedBytes()).isZero();
    }

    @Test
    void shouldNotStoreTheSnapshotOfASubscriptionThatHasChanged() {
        edge.connect("slow");
        snapshot = numbered(0, 3);
        serve(subscription("slow", HERE, 1, 0));
        assertThat(edge.store("slow").queue().getPlaceholders()).hasSize(1);

        subscriptions.put(subscription("slow", THERE, 1, 2));

        assertThat(edge.store("slow").queue().getPlaceholders()).isEmpty();
    }

    private static List<Retained> numbered(long from, long end) {
        return LongStream.range(from, end)
                .mapToObj(number -> kept("a", "e" + number, number))
                .toList();
    }

    private static List<String> idsOf(LongStream numbers) {
        return numbers.mapToObj(number -> "id-" + number).toList();
    }

    private void offerLive(long number, int qos) {
        Retained message = kept("a", "e", number);
        edge.outboxes()
                .offer(
                        new Recipient("slow", qos, List.of(), List.of(), RetainFlag.CLEARED, null),
                        message.ref(),
                        message.message(),
                        0);
        edge.outboxes().flush();
    }

    private static List<String> ids(RecordingLink of) {
        return of.publishes().stream()
                .map(each -> each.message().publication().getPublicationId())
                .toList();
    }
}
