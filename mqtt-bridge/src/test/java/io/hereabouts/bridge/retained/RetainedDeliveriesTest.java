package io.hereabouts.bridge.retained;

import static io.hereabouts.bridge.retained.RetainedRecord.at;
import static io.hereabouts.bridge.retained.RetainedRecord.kept;
import static io.hereabouts.bridge.retained.RetainedRecord.version;
import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.delivery.ScriptedLog;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.outbox.OutboxFixture;
import io.hereabouts.bridge.outbox.RecordingLink;
import io.hereabouts.bridge.subscription.RetainedSource;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.mqtt.FeedMark;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RetainedDeliveriesTest {

    private static final NeighborhoodId HERE = NeighborhoodId.of("1".repeat(32));
    private static final NeighborhoodId THERE = NeighborhoodId.of("2".repeat(32));

    private final RetainedTable table = new RetainedTable(1_000_000);
    private final List<RetainedRequest> asked = new ArrayList<>();
    private final OutboxFixture edge = new OutboxFixture(config -> config);
    private final SubscriptionTable subscriptions = edge.table();
    private final RecordingLink link = edge.connect("s", "t", "never", "elsewhere", "later", "gone", "publisher");
    private final Queue<Runnable> loop = new ArrayDeque<>();
    private List<Retained> snapshot = List.of();
    private final RetainedSenders senders = new RetainedSenders(
            subscriptions,
            edge.clients(),
            edge.outboxes(),
            edge.fanOut(),
            loop::add,
            () -> Instant.EPOCH,
            () -> Instant.EPOCH,
            RetainedDeliveries.searchThrough(this::answer));

    private final LiveVersions versions =
            new LiveVersions(table.places(), edge.clients(), senders, Routed::position, () -> Instant.EPOCH);
    private final RetainedDeliveries deliveries = new RetainedDeliveries(
            subscriptions, table, edge.outboxes(), senders, versions, loop::add, () -> Instant.EPOCH, this::answer);
    private final Retained retained = kept("a", "e", 10);

    @BeforeEach
    void retain() {
        table.put(retained);
    }

    private static Subscription subscription(String client, NeighborhoodId neighborhood, int qos, int handling) {
        return new Subscription(
                client,
                TopicFilter.parse("a"),
                ShareName.NONE,
                Constraint.of("n", neighborhood, "{}"),
                new Subscription.Options(qos, false, false, handling, 7));
    }

    private void answer(RetainedLookup lookup) {
        RetainedRequest request = lookup.requests().get(0);
        asked.add(request);
        request.searchNumber = asked.size();
        Watermarks published = new Watermarks();
        snapshot.forEach(each -> published.advance(each.position()));
        lookup.result().complete(new RetainedLookup.Snapshot(Map.of(request, snapshot), published));
    }

    private CompletableFuture<RetainedSource.Matches> lookUp(List<Subscription> granted) {
        return deliveries.lookUp(granted, (request, isComplete) -> {});
    }

    private void runLoop() {
        while (!loop.isEmpty()) {
            loop.remove().run();
        }
    }

    private RetainedSource.Matches serve(Subscription subscription) {
        var matches = lookUp(List.of(subscription));
        runLoop();
        subscriptions.put(subscription);
        matches.join().served(subscription);
        return matches.join();
    }

    private Subscription subscribe(Subscription subscription) {
        var sent = serve(subscription).send();
        runLoop();
        assertThat(sent).isDone();
        return subscription;
    }

    private void handOut(Retained what, Set<Subscription> to, Map<NeighborhoodId, Long> neighborhoods) {
        var requests = asked.stream()
                .filter(request -> to.contains(request.subscription))
                .collect(Collectors.toSet());
        deliveries.deliver(List.of(new RetainedCandidate(what, requests, neighborhoods)));
    }

    private void live(long offset, NeighborhoodId... neighborhoods) {
        deliveries.live(
                "e",
                RetainedRecord.publication("a", String.valueOf(offset), null),
                at(offset),
                0,
                List.of(neighborhoods).stream().map(NeighborhoodId::handle).toList());
    }

    private List<String> clients() {
        return link.publishes().stream().map(m -> m.recipient().client()).toList();
    }

    @Test
    void shouldSendAnEmptyMessageOnlyForAClearingThatHasNotArrivedLive() {
        Subscription s = subscribe(subscription("s", HERE, 1, 0));
        live(11, HERE);
        Subscription later = subscribe(subscription("later", HERE, 1, 0));

        handOut(retained.clearedBy(RetainedRecord.version(11)), Set.of(s, later), Map.of());

        assertThat(clients()).containsExactly("later");
        Publication empty = link.publishes().getFirst().message().publication();
        assertThat(empty.getTopic()).isEqualTo("a");
        assertThat(empty.getPayload().remaining()).isZero();
        assertThat(empty.getPublicationId()).isNotEqualTo(retained.publication().getPublicationId());
    }

    @Test
    void shouldDeliverWithRetainAtTheLowerQos() {
        Subscription s = subscribe(subscription("s", HERE, 2, 0));
        Subscription t = subscribe(subscription("t", HERE, 0, 0));
        handOut(retained, Set.of(s), Map.of());
        assertThat(link.publishes()).singleElement().satisfies(m -> {
            assertThat(m.retain()).isTrue();
            assertThat(m.recipient().qos()).isEqualTo(1);
            assertThat(m.recipient().names().stream().map(Constraint.Name::value))
                    .containsExactly("n");
            assertThat(m.recipient().subscriptionIdentifiers()).containsExactly(7);
        });
        assertThat(t.options().qos()).isZero();
    }

    @Test
    void shouldAskByRetainHandling() {
        subscribe(subscription("s", HERE, 1, 0));
        subscribe(subscription("s", HERE, 1, 0));
        subscribe(subscription("t", HERE, 1, 1));
        subscribe(subscription("t", HERE, 1, 1));
        subscribe(subscription("t", THERE, 1, 1));
        subscribe(subscription("u", HERE, 1, 2));
        assertThat(asked)
                .extracting(request -> request.subscription.client() + " " + request.replaces)
                .containsExactly("s false", "s true", "t false", "t true");
    }

    @Test
    void shouldNotDuplicateALiveDeliveryNorDeliverAnOlderOne() {
        Subscription s = subscribe(subscription("s", HERE, 1, 0));
        live(10, HERE);
        handOut(retained, Set.of(s), Map.of());
        live(11, HERE);
        handOut(retained, Set.of(s), Map.of());
        assertThat(link.publishes()).isEmpty();
        handOut(kept("a", "e", 12), Set.of(s), Map.of());
        assertThat(link.publishes()).hasSize(1);
    }

    @Test
    void shouldDeliverARetainedItemAfterItsRefreshWhichNobodyReceives() {
        Subscription s = subscribe(subscription("s", HERE, 1, 0));
        Publication refresh = Publication.newBuilder(RetainedRecord.publication("a", "11", null))
                .setEdge("")
                .setRetain(false)
                .setUserProperties(List.of(FeedMark.REFRESH.toProperty()))
                .build();
        deliveries.live("e", refresh, at(11), 0, List.of(HERE.handle()));

        handOut(retained, Set.of(s), Map.of());

        assertThat(link.publishes()).hasSize(1);
    }

    @Test
    void shouldDeliverWhatCameForOthersOrBeforeTheSubscription() {
        live(10, HERE);
        Subscription s = subscribe(subscription("s", HERE, 1, 0));
        handOut(retained, Set.of(s), Map.of());
        assertThat(link.publishes()).hasSize(1);
        live(11, THERE);
        handOut(kept("a", "e", 11), Set.of(s), Map.of());
        assertThat(link.publishes()).hasSize(2);
    }

    @Test
    void shouldDeliverAgainToWhoSubscribesAgain() {
        Subscription s = subscribe(subscription("s", HERE, 1, 0));
        live(10, HERE);
        subscribe(s);
        handOut(retained, Set.of(s), Map.of());
        assertThat(link.publishes()).hasSize(1);
    }

    @Test
    void shouldDeliverToANeighborhoodsSubscriptionsButThoseThatNeverWantOrAreLater() {
        subscribe(subscription("s", HERE, 1, 0));
        subscribe(subscription("never", HERE, 1, 2));
        subscribe(subscription("elsewhere", THERE, 1, 0));
        long asOf = asked.size();
        subscribe(subscription("later", HERE, 1, 0));
        handOut(retained, Set.of(), Map.of(HERE, asOf));
        assertThat(clients()).containsExactly("s");
    }

    @Test
    void shouldDeliverAgainForAnEntityThatLeftAndCameBack() {
        subscribe(subscription("s", HERE, 1, 0));
        live(10, HERE, THERE);
        handOut(retained, Set.of(), Map.of(HERE, 9L));
        assertThat(link.publishes()).isEmpty();
        deliveries.left(HERE, List.of("e"));
        handOut(retained, Set.of(), Map.of(HERE, 9L));
        assertThat(link.publishes()).hasSize(1);
    }

    @Test
    void shouldDeliverNothingToWhoIsGoneOrWantsAnotherNeighborhoodOrNotItsOwn() {
        Subscription s = subscribe(subscription("s", HERE, 1, 0));
        subscribe(subscription("s", THERE, 1, 0));
        Subscription gone = subscription("gone", HERE, 1, 0);
        Subscription own = new Subscription(
                "publisher",
                TopicFilter.parse("a"),
                ShareName.NONE,
                Constraint.of("n", HERE, "{}"),
                new Subscription.Options(1, true, false, 0, null));
        subscribe(own);
        handOut(retained, Set.of(s, gone, own), Map.of());
        assertThat(link.publishes()).isEmpty();
    }

    @Test
    void shouldDeliverAsRetainedWhatWasRoutedBeforeTheEdgeStarted() {
        Subscription s = subscribe(subscription("s", HERE, 1, 0));
        Routed routed =
                new ScriptedLog().append(EdgeId.of("e"), 10, retained.message().publication());
        Routed ofEntity = new Routed(
                routed.delivery(),
                routed.ref(),
                new Message("e", retained.message().publication(), 0, null, null));

        deliveries.intercept(ofEntity, List.of(HERE.handle()), false, 0);
        handOut(retained, Set.of(s), Map.of());
        assertThat(clients()).containsExactly("s");

        deliveries.intercept(ofEntity, List.of(HERE.handle()), true, 0);
        handOut(retained, Set.of(s), Map.of());
        assertThat(clients()).as("not after a live delivery").containsExactly("s");
    }

    @ParameterizedTest
    @CsvSource({"AS_PUBLISHED, true", "CLEARED, false"})
    void shouldSetRetainOnWhatComesAsPublishedOnlyWhereThatIsAskedFor(RetainFlag flag, boolean retain) {
        Recipient recipient = new Recipient("c", 1, List.of(), List.of(), flag, null);
        Message message = new Message("e", retained.message().publication(), 0, null, null);
        assertThat(new Outbound.Publish(recipient, message, 1, false, 0, UserPropertyNames.DEFAULT).retain())
                .isEqualTo(retain);
    }

    @Test
    void shouldParseFewGeofencesInOneTaskOfTheEdgeLoop() throws Exception {
        byte[] framed = Framing.encode(Publication.newBuilder(RetainedRecord.publication("a", "x", null))
                .setGeofence("CIRCLE (0 0," + " ".repeat(20_000) + "1)")
                .build());
        Retained fenced = Retained.of(retained.key(), version(1), RetainedRecord.record(framed));
        List<Integer> sizes = new ArrayList<>();

        RetainedReader.inBatches(
                Collections.nCopies(5, new RetainedCandidate(fenced, Set.of(), Map.of())),
                Runnable::run,
                batch -> sizes.add(batch.size()));

        assertThat(sizes).containsExactly(2, 2, 1);
    }

    @Test
    void shouldSkipOnlyTheLiveMessagesThatAreOlderThanTheSnapshotOfANewSubscription() {
        Subscription replaced = subscribe(subscription("t", HERE, 1, 0));
        snapshot = List.of(retained);
        subscribe(replaced);
        Subscription fresh = subscribe(subscription("s", HERE, 1, 0));

        assertThat(deliveries.restrict(at(10), 0)).rejects(fresh).accepts(replaced);
        assertThat(deliveries.restrict(at(11), 0)).isNull();
        assertThat(deliveries.restrict(new SourcePosition(1, 1, 3), 0)).isNull();
    }

    @Test
    void shouldDeliverACandidateWhoseLiveMessageWasSkipped() {
        snapshot = List.of(kept("a", "other", 11));
        Subscription s = subscribe(subscription("s", HERE, 1, 0));
        live(10, HERE);
        handOut(retained, Set.of(s), Map.of());
        assertThat(ids(link)).containsExactly("id-11", "id-10");
    }

    @Test
    void shouldDropACandidateAfterALiveMessageOfAnotherPublisher() {
        Subscription s = subscribe(subscription("s", HERE, 1, 0));
        deliveries.live(
                Keys.ofPublisher("b"),
                RetainedRecord.publication("a", "b", null),
                new SourcePosition(1, 1, 3),
                0,
                List.of(HERE.handle()));
        handOut(kept("a", Keys.ofPublisher("a"), 10), Set.of(s), Map.of());
        assertThat(link.publishes()).isEmpty();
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

    @Test
    void shouldNotSendARetainedMessageAfterANewerOneThatCameDuringARepeatedSubscribe() {
        Subscription subscription = subscribe(subscription("s", HERE, 1, 0));
        snapshot = List.of(retained);

        var matches = lookUp(List.of(subscription));
        live(11, HERE);
        runLoop();
        matches.join().served(subscription);
        var sent = matches.join().send();
        runLoop();

        assertThat(sent).isDone();
        assertThat(clients()).isEmpty();
    }
}
