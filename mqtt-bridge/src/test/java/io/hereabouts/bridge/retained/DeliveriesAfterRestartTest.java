package io.hereabouts.bridge.retained;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.BackpressureBudget;
import io.hereabouts.bridge.delivery.ClientDeliveries;
import io.hereabouts.bridge.delivery.DeliveryDispatcher;
import io.hereabouts.bridge.delivery.InboundRecord;
import io.hereabouts.bridge.delivery.OutboundPublish;
import io.hereabouts.bridge.delivery.SilentOutput;
import io.hereabouts.bridge.neighborhood.StatusTopics;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.runtime.SessionTable;
import io.hereabouts.bridge.subscription.NoEffects;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.DropReason;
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
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What an edge that was started again does with the publications that it finds in Kafka. */
class DeliveriesAfterRestartTest {

    private static final EdgeId EDGE = EdgeId.of("e");
    private static final long NOW = 1_000_000;
    private static final long START = 100;
    private static final byte[] PUBLICATION = Framing.encode(new Publication(
            "a", "id", "p", "other", 1, true, 0L, null, null, null, null, null, List.of(), ByteBuffer.allocate(3)));

    private final List<String> sent = new ArrayList<>();
    private final List<String> dropped = new ArrayList<>();
    private final EdgeRuntime runtime = new EdgeRuntime(
            EdgeConfig.builder(EDGE, KafkaConnection.to("unused:0"), TopicCatalogue.withPartitions(1))
                    .build(),
            new SimpleMeterRegistry(),
            Clock.fixed(Instant.ofEpochMilli(NOW), ZoneOffset.UTC));
    private final SessionTable sessions = new SessionTable();
    private final Subscriptions subscriptions;
    private final ClientDeliveries deliveries;
    private final RetainedDeliveries retainedDeliveries;
    private final DeliveryDispatcher incoming;

    DeliveriesAfterRestartTest() {
        subscriptions = new Subscriptions(EDGE, new NoEffects(), List.of(1), 1_000, 0);
        BackpressureBudget staging = new BackpressureBudget(1 << 20);
        deliveries = SilentOutput.queues(
                new SilentOutput() {
                    @Override
                    public void send(OutboundPublish message, long token) {
                        sent.add(message.recipient().client() + (message.retained() ? " retained" : ""));
                    }

                    @Override
                    public void dropped(OutboundPublish message, DropReason reason) {
                        dropped.add(reason.tag());
                    }
                },
                10,
                10_000,
                staging);

        RetainedDeliveries.Requests unheard = new RetainedDeliveries.Requests() {
            @Override
            public void subscribed(RetainedRequest wanted) {}

            @Override
            public void follow(Set<NeighborhoodId> neighborhoods) {}
        };
        retainedDeliveries =
                new RetainedDeliveries(subscriptions.table(), new RetainedTable(1_000), deliveries, unheard);
        StatusTopics statuses = new StatusTopics(
                runtime, subscriptions, (client, topic, id, json) -> CompletableFuture.completedStage(true));
        incoming = new DeliveryDispatcher(
                runtime,
                sessions,
                subscriptions,
                statuses,
                deliveries,
                List.of((routed, handles, now) -> retainedDeliveries.intercept(routed, handles)));
        incoming.opened(START);
    }

    @AfterEach
    void close() {
        runtime.close();
    }

    private Subscription connect(String client, boolean newSession) {
        return connect(client, newSession, 1);
    }

    private Subscription connect(String client, boolean newSession, int qos) {
        Subscription plain = Subscription.plain(
                client, SubscribedFilter.parse("a"), new Subscription.Options(qos, false, false, 0, null));
        sessions.connect(client, 1);
        if (newSession) {
            sessions.end(client);
        }
        deliveries.connected(client, 1 << 20, NOW);
        subscriptions.addPlain(plain, NOW);
        retainedDeliveries.subscribed(plain, null);
        return plain;
    }

    private void receive(long offset) {
        byte[] delivery = Framing.encode(new Delivery(1, 0, 0L, offset, List.of(0L), ByteBuffer.wrap(PUBLICATION)));
        incoming.received(
                List.of(new InboundRecord("entity".getBytes(StandardCharsets.UTF_8), delivery, NOW, 0, offset)));
    }

    @Test
    void shouldGiveWhatCameBeforeTheStartOnlyToSessionsFromBeforeIt() {
        sessions.restore(Set.of("goes on", "ended"));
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
        sessions.restore(Set.of("back at once"));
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

        retainedDeliveries.deliver(List.of(new RetainedCandidate(retained, Set.of(subscription), Map.of())), NOW);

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
