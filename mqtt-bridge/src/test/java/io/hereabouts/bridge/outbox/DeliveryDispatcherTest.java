package io.hereabouts.bridge.outbox;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.TestPublications;
import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.delivery.ScriptedLog;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.Grants;
import io.hereabouts.bridge.subscription.Subscribing;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the dispatcher of a restarted edge. The first two records of its deliveries count as written before the start.
 */
class DeliveryDispatcherTest {

    private static final EdgeId EDGE = OutboxFixture.EDGE;
    private static final EdgeId OLD = EdgeId.of("old");
    private static final NeighborhoodId NORTH = NeighborhoodId.of("a".repeat(32));
    private static final NeighborhoodId SOUTH = NeighborhoodId.of("b".repeat(32));
    private static final long START = 2;

    private final OutboxFixture edge = new OutboxFixture(config -> config);
    private final ClientTable sessions = edge.sessions;
    private final Subscriptions subscriptions = edge.subscriptions;
    private final List<Boolean> live = new ArrayList<>();
    private final DeliveryDispatcher dispatcher = new DeliveryDispatcher(
            sessions,
            subscriptions,
            edge.activations,
            edge.interests.routers(),
            edge.fanOut(),
            edge.outboxes(),
            edge.metrics,
            edge.log,
            List.of((routed, handles, isLive, now) -> {
                live.add(isLive);
                return handles;
            }),
            new DeliveryDispatcher.Start(new LogPosition(EDGE, 0, /* leaderEpoch= */ 0, new Watermarks()), START));

    @Test
    void shouldGiveWhatCameBeforeTheStartOnlyToSessionsFromBeforeIt() {
        RecordingLink old = connect(caughtUp("old"), 1);
        RecordingLink fresh = connect(dispatcher.open("new"), 1);

        receive(10, 11, 12);

        assertThat(old.take()).containsExactly("10", "11", "12");
        assertThat(fresh.take()).containsExactly("12");
        assertThat(live).containsExactly(false, false, true);
    }

    @Test
    void shouldNotDeliverAtQos0WhatAnEarlierRunMayHaveDelivered() {
        RecordingLink link = connect(caughtUp("old"), 0);

        receive(10, 11, 12);

        assertThat(link.take()).containsExactly("12");
        assertThat(edge.dropped(DropReason.OFFLINE)).isEqualTo(2);
    }

    @Test
    void shouldDeliverOnceWhatARouterSendsAgain() {
        RecordingLink link = connect(caughtUp("old"), 1);

        receive(10, 11, 10, 11, 12);

        assertThat(link.take()).containsExactly("10", "11", "12");
    }

    @Test
    void shouldRewindACursorThatLiesBeyondTheEndOfATruncatedLog() {
        Outbox restored = edge.outboxes().newOutbox("old", new SessionProgress(EDGE, START + 100, new Watermarks()));
        resume(restored);
        RecordingLink link = connect(restored, 1);
        dispatcher.catchUp();

        receive(10);

        assertThat(link.lossReports()).containsExactly("1");
        assertThat(link.take()).containsExactly("10");
    }

    @Test
    void shouldReportAPossibleLossOnceAndOnlyToEarlierSessions() {
        RecordingLink earlier = connect(caughtUp("old"), 1);
        Outbox later = dispatcher.open("new");

        dispatcher.possibleLoss(0);
        dispatcher.possibleLoss(1);
        receive(10);

        assertThat(earlier.lossReports()).containsExactly("1");
        assertThat(later.losses.count()).isZero();
    }

    @Test
    void shouldLeaveNobodyOutWhereOffsetsBeginAnew() {
        dispatcher.dispatchedUpTo(100);
        RecordingLink link = connect(dispatcher.open("new"), 1);

        dispatcher.gap(0);
        receive(10);

        assertThat(link.lossReports()).containsExactly("1");
        assertThat(link.take()).containsExactly("10");
    }

    @Test
    void shouldNotDeliverAtQos0WhatTheOldEdgeOfASessionHasDelivered() {
        Watermarks seen = new Watermarks();
        seen.advance(edge.log
                .append(OLD, 12, ScriptedLog.publication("12", 1, 0), 1L)
                .delivery());
        Outbox moved = edge.outboxes().newOutbox("moved", new SessionProgress(OLD, 1, seen));
        resume(moved);
        RecordingLink link = connect(moved, 0);
        activate(1);

        receive(10, 11, 12, 13);

        assertThat(link.take()).containsExactly("13");
    }

    @Test
    void shouldNotDeliverAtQos0WithoutANeighborhoodThatIsNotActiveYetAfterAMove() {
        RecordingLink link = moveHere(near(NORTH, "a", 0), near(SOUTH, "#", 0));
        activate(1);

        receive(EDGE, 10, NORTH);
        activate(2);
        receive(EDGE, 11, NORTH, SOUTH);

        assertThat(link.publishes())
                .extracting(copy -> copy.recipient().names().size())
                .containsExactly(2);
        assertThat(link.take()).containsExactly("11");
        assertThat(edge.dropped(DropReason.OFFLINE)).isEqualTo(1);
    }

    @Test
    void shouldNotDeliverAtQos0WhatAMovedSessionGetsAtQos2FromItsOldEdge() {
        RecordingLink link = moveHere(near(NORTH, "a", 0), near(SOUTH, "a", 2));
        activate(1);

        receive(EDGE, 10, NORTH);
        receive(OLD, 10, NORTH, SOUTH);
        dispatcher.catchUp();
        edge.log.answer();

        assertThat(link.publishes()).extracting(copy -> copy.recipient().qos()).containsExactly(2);
    }

    @Test
    void shouldDeliverAtQos0AfterAMoveWhileOnlyAnotherTopicFilterIsNotActive() {
        RecordingLink link = moveHere(near(NORTH, "a", 0), near(SOUTH, "b", 0));
        activate(1);

        receive(EDGE, 10, NORTH);

        assertThat(link.take()).containsExactly("10");
    }

    @Test
    void shouldKeepTheDeliveriesAtWhichAMovedSessionWillGoOn() {
        receive(10, 11);
        Outbox moved = edge.outboxes().newOutbox("moved", new SessionProgress(OLD, 0, new Watermarks()));
        resume(moved);
        receive(12, 13);

        assertThat(dispatcher.lowestNeeded()).isEqualTo(2);
        dispatcher.end(moved);
        assertThat(dispatcher.lowestNeeded()).isEqualTo(Long.MAX_VALUE);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldQueueQos0ForARestoredSessionThatAskedForAnUpgrade(boolean hasMoved) throws Exception {
        EdgeId from = hasMoved ? OLD : EDGE;
        Outbox before =
                new OutboxFixture(config -> config).outboxes().newOutbox("moved", new SessionProgress(from, 0, null));
        RecordingLink link = new RecordingLink(10);
        link.upgradesQos = true;
        before.connected(link, null, 0);
        StoredOutbox stored = dispatcher.encode(before, false, false);
        for (int i = 0; i < 2; i++) {
            edge.log.append(from, i, ScriptedLog.publication("m" + i, 0, 0), NORTH.handle());
        }
        dispatcher.dispatchedUpTo(hasMoved ? 0 : 2);

        subscriptions.restore(near(NORTH, "a", 1), 0);
        Outbox restored = dispatcher.decode("moved", stored, new LogPosition(from, hasMoved ? 0 : 1, new Watermarks()));
        resume(restored);
        dispatcher.catchUp();
        edge.log.answer();
        restored.connected(link, null, 0);
        edge.log.answer();

        assertThat(link.take()).isEqualTo(hasMoved ? List.of("m0", "m1") : List.of("m1"));
    }

    @Test
    void shouldKeepTheDeliveriesThatASlowClientWithoutAStoredSessionNeeds() {
        receive(1, 2);
        Outbox outbox = dispatcher.open("slow");
        RecordingLink link = connect(outbox, 1);
        receive(LongStream.range(10, 10_010).toArray());

        while (!link.packets.isEmpty()) {
            var acknowledgements = link.packets.stream()
                    .map(packet -> new Acknowledgement(Acknowledgement.Kind.COMPLETED, packet.packetId()))
                    .toList();
            link.packets.clear();
            outbox.acknowledged(link, acknowledgements, 0);
            edge.log.deleteBefore(EDGE, dispatcher.lowestNeeded());
            link.write();
            edge.log.answer();
        }

        assertThat(edge.count("delivered")).isEqualTo(10_000);
        assertThat(dispatcher.lowestNeeded()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void shouldLetSessionsCatchUpWhileOthersKeepArriving() {
        int crowd = 500;
        for (int i = 0; i < 4 * crowd; i++) {
            Publication publication =
                    TestPublications.publication("t/" + i % crowd, "id", 1, "").build();
            edge.log.append(OLD, i, publication, NeighborhoodId.EVERYWHERE.handle());
        }
        List<Outbox> moved = new ArrayList<>();

        // One session arrives during each read, and the log is 20 reads long.
        for (int i = 0; i < crowd; i++) {
            subscriptions.restore(
                    Subscription.plain(
                            "c" + i,
                            SubscribedFilter.parse("t/" + i),
                            new Subscription.Options(1, false, false, 0, null)),
                    0);
            activate(i + 1L);
            moved.add(edge.outboxes().newOutbox("c" + i, new SessionProgress(OLD, i % 7, new Watermarks())));
            resume(moved.get(i));
            dispatcher.catchUp();
            edge.log.answerWaiting();
        }

        assertThat(moved.subList(0, crowd - 100))
                .noneMatch(Outbox::isCatchingUp)
                .allMatch(outbox -> outbox.waiting.size() == 4);
        assertThat(Subscribing.listed(subscriptions)).isLessThan(5L * crowd);
    }

    private Outbox caughtUp(String client) {
        Outbox outbox = edge.outboxes().newOutbox(client, new SessionProgress(EDGE, 0, new Watermarks()));
        outbox.progress.catchingUp = false;
        edge.outboxes().add(outbox);
        return outbox;
    }

    private RecordingLink connect(Outbox outbox, int qos) {
        subscriptions.restore(
                Subscription.plain(
                        outbox.client,
                        SubscribedFilter.parse("a"),
                        new Subscription.Options(qos, false, false, 0, null)),
                0);
        RecordingLink link = new RecordingLink(100);
        outbox.connected(link, null, 0);
        return link;
    }

    /**
     * Restores a connected session that has moved here and still reads its old edge's deliveries, and returns its link.
     * The session's interests are requested with the request ids 1, 2 and so on.
     */
    private void resume(Outbox outbox) {
        sessions.add(outbox.client, null, null);
        sessions.grant(outbox.client, Grants.ALL);
        dispatcher.resume(outbox);
    }

    private RecordingLink moveHere(Subscription... restored) {
        receive(1, 2);
        List.of(restored).forEach(subscription -> subscriptions.restore(subscription, 0));
        Outbox moved = edge.outboxes().newOutbox("moved", new SessionProgress(OLD, 0, new Watermarks()));
        resume(moved);
        RecordingLink link = new RecordingLink(100);
        moved.connected(link, null, 0);
        return link;
    }

    private static Subscription near(NeighborhoodId id, String filter, int qos) {
        return new Subscription(
                "moved",
                TopicFilter.parse(filter),
                ShareName.NONE,
                Constraint.of(id.value(), id, "{}"),
                new Subscription.Options(qos, false, false, 0, null));
    }

    private void activate(long requestId) {
        edge.interests.resolved(requestId, 1, ReasonCode.SUCCESS, "", Map.of());
    }

    /**
     * Appends a delivery at QoS 2 for these neighborhoods to an edge's deliveries, as a router would. If that edge is
     * the one under test, also dispatches the delivery.
     */
    private void receive(EdgeId at, long source, NeighborhoodId... neighborhoods) {
        Long[] handles = Stream.of(neighborhoods).map(NeighborhoodId::handle).toArray(Long[]::new);
        Routed routed = edge.log.append(at, source, ScriptedLog.publication(String.valueOf(source), 2, 0), handles);
        if (at.equals(EDGE)) {
            dispatcher.dispatch(routed, 0);
            dispatcher.dispatchedUpTo(routed.ref().offset() + 1);
        }
    }

    private void receive(long... sources) {
        for (long source : sources) {
            receive(EDGE, source, NeighborhoodId.EVERYWHERE);
        }
    }
}
