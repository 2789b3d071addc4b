package io.hereabouts.bridge.loop;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.delivery.ClientDeliveries;
import io.hereabouts.bridge.delivery.DeliveryBounds;
import io.hereabouts.bridge.delivery.Outgoing;
import io.hereabouts.bridge.delivery.SilentOutput;
import io.hereabouts.bridge.delivery.Staging;
import io.hereabouts.bridge.kafka.HandingOn;
import io.hereabouts.bridge.retained.HandOut;
import io.hereabouts.bridge.retained.Retained;
import io.hereabouts.bridge.retained.RetainedDeliveries;
import io.hereabouts.bridge.retained.RetainedTable;
import io.hereabouts.bridge.retained.Wanted;
import io.hereabouts.bridge.status.StatusBoard;
import io.hereabouts.bridge.subscription.AppliedPositions;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** What an edge that was started again does with the publications that it finds in Kafka. */
class IncomingTest {

    private static final EdgeId EDGE = EdgeId.of("e");
    private static final long NOW = 1_000_000;
    private static final long START = 100;
    private static final byte[] PUBLICATION = Framing.encode(new Publication(
            "a", "id", "p", "other", 1, true, 0L, null, null, null, null, null, List.of(), ByteBuffer.allocate(3)));

    private final List<String> sent = new ArrayList<>();
    private final List<String> dropped = new ArrayList<>();
    private final EdgeState state;
    private final Incoming incoming;

    IncomingTest() {
        EdgeMetrics metrics = new EdgeMetrics(new SimpleMeterRegistry());
        Clock clock = Clock.fixed(Instant.ofEpochMilli(NOW), ZoneOffset.UTC);
        Subscriptions subscriptions =
                new Subscriptions(EDGE, new SharingTest.NoEffects(), new AppliedPositions(), List.of(1), 1_000, 0);
        Staging staging = new Staging(1 << 20);
        ClientDeliveries deliveries = new ClientDeliveries(
                new SilentOutput() {
                    @Override
                    public void send(Outgoing message, long token) {
                        sent.add(message.copy().client() + (message.retained() ? " retained" : ""));
                    }

                    @Override
                    public void dropped(Outgoing message, String reason) {
                        dropped.add(reason);
                    }
                },
                new DeliveryBounds(10, 10_000, false, Optional.empty(), UserPropertyNames.DEFAULT),
                staging,
                0);
        DeliveryOutput output = new DeliveryOutput(Runnable::run, metrics, clock, true, false);
        RetainedDeliveries.Requests unheard = new RetainedDeliveries.Requests() {
            @Override
            public void subscribed(Wanted wanted) {}

            @Override
            public void follow(Set<NeighborhoodId> neighborhoods) {}
        };
        state = new EdgeState(
                EDGE,
                NOW,
                subscriptions,
                deliveries,
                new StatusBoard(subscriptions.table(), output),
                new RetainedDeliveries(subscriptions.table(), new RetainedTable(1_000), deliveries, unheard),
                output,
                staging,
                new HandingOn((qos, entity, publication, header) -> new CompletableFuture<>(), Runnable::run),
                metrics);
        incoming = new Incoming(state, staging, metrics, Runnable::run, clock);
        incoming.startsAt(START);
    }

    private Subscription connect(String client, boolean newSession) {
        return connect(client, newSession, 1);
    }

    private Subscription connect(String client, boolean newSession, int qos) {
        Subscription plain = Subscription.plain(
                client, TopicFilter.parse("a"), new Subscription.Options(qos, false, false, 0, null));
        state.connected(client, 1, newSession, 1 << 20, NOW);
        state.addPlain(plain, NOW);
        return plain;
    }

    private void receive(long offset) {
        byte[] delivery = Framing.encode(new Delivery(1, 0, 0L, offset, List.of(0L), ByteBuffer.wrap(PUBLICATION)));
        incoming.received(List.of(new Received("entity".getBytes(StandardCharsets.UTF_8), delivery, NOW, 0, offset)));
    }

    @Test
    void shouldGiveWhatCameBeforeTheStartOnlyToSessionsFromBeforeIt() {
        state.restored(Set.of("goes on", "ended"));
        connect("goes on", false);
        connect("ended", true);
        connect("new", true);

        receive(START - 1);
        assertThat(sent).containsExactly("goes on");

        sent.clear();
        receive(START);
        assertThat(sent).containsExactlyInAnyOrder("goes on", "ended", "new");
    }

    @Test
    void shouldNotDeliverAtQos0WhatAnEarlierRunMayHaveDelivered() {
        state.restored(Set.of("back at once"));
        connect("back at once", false, 0);

        receive(START - 1);
        assertThat(sent).isEmpty();
        assertThat(dropped).containsExactly("offline");

        receive(START);
        assertThat(sent).containsExactly("back at once");
    }

    @Test
    void shouldGiveANewSessionAsRetainedWhatCameBeforeTheStart() throws Exception {
        Subscription subscription = connect("new", true);
        receive(START - 1);
        Retained retained =
                Retained.of(new RetainedKey("a", "entity"), new SourcePosition(1, START - 1), PUBLICATION, NOW);

        state.retained().handOut(List.of(new HandOut(retained, Set.of(subscription), Map.of())), NOW);

        assertThat(sent).containsExactly("new retained");
    }

    @Test
    void shouldLeaveNobodyOutWhereOffsetsBeginAnew() {
        connect("new", true);
        incoming.gap();

        receive(0);

        assertThat(sent).containsExactly("new");
    }
}
