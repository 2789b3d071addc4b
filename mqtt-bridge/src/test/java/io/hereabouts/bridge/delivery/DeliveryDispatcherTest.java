package io.hereabouts.bridge.delivery;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.runtime.SessionTable;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.schemas.mqtt.DropReason;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** An edge that was started again, and finds two records in its deliveries. */
class DeliveryDispatcherTest {

    private static final EdgeId EDGE = OutboxFixture.EDGE;
    private static final long START = 2;

    private final OutboxFixture edge = new OutboxFixture(config -> config);
    private final SessionTable sessions = edge.sessions;
    private final Subscriptions subscriptions = edge.subscriptions;
    private final List<Boolean> live = new ArrayList<>();
    private final DeliveryDispatcher dispatcher = new DeliveryDispatcher(
            sessions,
            subscriptions,
            edge.outboxes(),
            edge.log,
            List.of((routed, handles, isLive, now) -> {
                live.add(isLive);
                return handles;
            }),
            new DeliveryDispatcher.Start(new LogPosition(EDGE, 0, new Watermarks()), START));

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
    void shouldLeaveNobodyOutWhereOffsetsBeginAnew() {
        dispatcher.dispatchedUpTo(100);
        RecordingLink link = connect(dispatcher.open("new"), 1);

        dispatcher.gap(0);
        receive(10);

        assertThat(link.take()).containsExactly("10");
    }

    @Test
    void shouldNotDeliverAtQos0WhatTheOldEdgeOfASessionHasDelivered() {
        Watermarks seen = new Watermarks();
        seen.advance(edge.log
                .append(EdgeId.of("old"), 12, ScriptedLog.publication("12", 1, 0), 1L)
                .delivery());
        Outbox moved = new Outbox("moved", new Progress(EdgeId.of("old"), 1, seen), edge.outboxes());
        dispatcher.resume(moved);
        RecordingLink link = connect(moved, 0);

        receive(10, 11, 12, 13);

        assertThat(link.take()).containsExactly("13");
    }

    @Test
    void shouldKeepTheDeliveriesAtWhichAMovedSessionWillGoOn() {
        receive(10, 11);
        Outbox moved = new Outbox("moved", new Progress(EdgeId.of("old"), 0, new Watermarks()), edge.outboxes());
        dispatcher.resume(moved);
        receive(12, 13);

        assertThat(dispatcher.lowestNeeded()).isEqualTo(2);
        dispatcher.end(moved);
        assertThat(dispatcher.lowestNeeded()).isEqualTo(Long.MAX_VALUE);
    }

    private Outbox caughtUp(String client) {
        Outbox outbox = new Outbox(client, new Progress(EDGE, 0, new Watermarks()), edge.outboxes());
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

    private void receive(long... sources) {
        for (long source : sources) {
            Routed routed = edge.log.append(
                    EDGE,
                    source,
                    ScriptedLog.publication(String.valueOf(source), 1, 0),
                    NeighborhoodId.EVERYWHERE.handle());
            dispatcher.dispatch(routed, 0);
            dispatcher.dispatchedUpTo(routed.ref().offset() + 1);
        }
    }
}
