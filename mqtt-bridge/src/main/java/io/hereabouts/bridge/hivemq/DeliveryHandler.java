package io.hereabouts.bridge.hivemq;

import com.google.common.collect.ImmutableList;
import com.google.common.primitives.ImmutableIntArray;
import com.google.common.util.concurrent.SettableFuture;
import com.hivemq.mqtt.event.PublishDroppedEvent;
import com.hivemq.mqtt.handler.publish.PublishStatus;
import com.hivemq.mqtt.message.QoS;
import com.hivemq.mqtt.message.mqtt5.Mqtt5UserProperties;
import com.hivemq.mqtt.message.mqtt5.MqttUserProperty;
import com.hivemq.mqtt.message.puback.PUBACK;
import com.hivemq.mqtt.message.publish.PUBLISH;
import com.hivemq.mqtt.message.publish.PUBLISHFactory;
import com.hivemq.mqtt.message.publish.PublishWithFuture;
import com.hivemq.mqtt.message.pubrec.PUBREC;
import io.hereabouts.bridge.delivery.Expiry;
import io.hereabouts.bridge.subscription.HiddenTopics;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import java.time.Clock;
import java.util.List;
import java.util.Optional;

/** Does what the interceptors of {@link DeliveryGate} do, on the event loop of its connection. One thread. */
final class DeliveryHandler extends ChannelDuplexHandler {

    /** Told what becomes of messages, on the connection's event loop. */
    interface Reports {
        /** The message with this note is about to be written. */
        void written(DeliveryNote note, int qos, int packetId);

        /** Whether it is known that no earlier connection of the client got the message with this note. */
        boolean isUnwritten(DeliveryNote note);

        /** The client has taken the message, or said that it does not want it. */
        void acknowledged(int packetId);

        /** A message that was reported as written is not, because another extension has prevented it. */
        void prevented(int packetId);

        /** A message that the broker had for the client expired before it was written, or before it was written again. */
        void expired(DeliveryNote note, int qos);

        /** A message is not delivered. */
        void failed(Throwable why);
    }

    private final Reports reports;
    private final Clock clock;

    DeliveryHandler(Reports reports, Clock clock) {
        this.reports = reports;
        this.clock = clock;
    }

    /**
     * Takes a test message through all that is done for each message, so that another HiveMQ version is noticed at the
     * start.
     *
     * @throws RuntimeException if HiveMQ's messages are not like those of 2025.5; so does {@link LinkageError}
     */
    static void rehearse() {
        String topic = HiddenTopics.hide("c", "rehearsal", "t");
        PUBLISH publish = new PUBLISHFactory.Mqtt5Builder()
                .withHivemqId("rehearsal")
                .withTopic(topic)
                .withQoS(QoS.AT_LEAST_ONCE)
                .withOnwardQos(QoS.AT_LEAST_ONCE)
                .withPayload(new byte[0])
                .withPacketIdentifier(1)
                .withUserProperties(Mqtt5UserProperties.of(ImmutableList.of(new MqttUserProperty(
                        DeliveryNote.PROPERTY, new DeliveryNote(1, List.of(2), true, 1_000).text()))))
                .build();
        publish.setDuplicateDelivery(false);
        PUBLISH restored = restored(publish, noteIn(publish).flatMap(DeliveryNote::parse), 0);
        if (!restored.getTopic().equals("t")
                || restored.isDuplicateDelivery()
                || !restored.isRetain()
                || restored.getPacketIdentifier() != new PUBACK(1).getPacketIdentifier()
                || new PUBREC(1).getPacketIdentifier() != 1
                || new PUBREC(1).getReasonCode().isError()
                || !new PublishDroppedEvent(publish).getMessage().equals(publish)
                || !new PublishWithFuture(publish, SettableFuture.create(), false)
                        .getFuture()
                        .set(PublishStatus.DELIVERED)) {
            throw new IllegalStateException("a message came out as " + restored);
        }
    }

    @Override
    @SuppressWarnings("FutureReturnValueIgnored") // the promise knows
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        if (!(message instanceof PUBLISH publish)) {
            ctx.write(message, promise);
            return;
        }
        Optional<PUBLISH> forClient = forClient(publish);
        if (forClient.isPresent()) {
            ctx.write(forClient.get(), promise);
        } else {
            promise.setSuccess();
            ctx.fireUserEventTriggered(new PublishDroppedEvent(publish));
        }
    }

    /** Reports what becomes of the message, and returns it as the client is to get it, if it is to get it. */
    private Optional<PUBLISH> forClient(PUBLISH publish) {
        try {
            Optional<String> text = noteIn(publish);
            if (text.isEmpty()) {
                return Optional.of(publish);
            }
            Optional<DeliveryNote> noted = DeliveryNote.parse(text.get());
            int qos = publish.getQoS().getQosNumber();
            long now = clock.millis();
            if (noted.isPresent() && reports.isUnwritten(noted.get())) {
                // To HiveMQ what has only waited for an earlier connection's Receive Maximum is a repeat, too.
                // Changed in place, because Qos2Handler looks at this very message if it is dropped.
                publish.setDuplicateDelivery(false);
            }
            // HiveMQ looks at the expiry before a message waits for the client's Receive Maximum, not after that
            if (noted.isPresent()
                    && Expiry.isTooLate(noted.get().expiresAt(), qos, publish.isDuplicateDelivery(), now)) {
                reports.expired(noted.get(), qos);
                return Optional.empty();
            }
            PUBLISH restored = restored(publish, noted, now);
            noted.ifPresent(note -> reports.written(note, qos, publish.getPacketIdentifier()));
            return Optional.of(restored);
        } catch (RuntimeException | LinkageError e) {
            reports.failed(e);
            return Optional.empty();
        }
    }

    /** The delivery note in the message; empty if the message is not from the edge. */
    static Optional<String> noteIn(PUBLISH publish) {
        ImmutableList<MqttUserProperty> properties = publish.getUserProperties().asList();
        for (int i = properties.size() - 1; i >= 0; i--) {
            if (properties.get(i).getName().equals(DeliveryNote.PROPERTY)) {
                return Optional.of(properties.get(i).getValue());
            }
        }
        return Optional.empty();
    }

    private static PUBLISH restored(PUBLISH publish, Optional<DeliveryNote> noted, long now) {
        ImmutableList.Builder<MqttUserProperty> left = ImmutableList.builder();
        for (MqttUserProperty property : publish.getUserProperties().asList()) {
            if (!property.getName().equals(DeliveryNote.PROPERTY)) {
                left.add(property);
            }
        }
        PUBLISHFactory.Mqtt5Builder builder = new PUBLISHFactory.Mqtt5Builder()
                .fromPublish(publish)
                .withTopic(HiddenTopics.restore(publish.getTopic()))
                .withUserProperties(Mqtt5UserProperties.of(left.build()));
        noted.ifPresent(
                note -> builder.withSubscriptionIdentifiers(ImmutableIntArray.copyOf(note.subscriptionIdentifiers()))
                        .withRetain(note.retain()));
        noted.filter(note -> note.expiresAt() != Long.MAX_VALUE)
                .ifPresent(note -> builder.withMessageExpiryInterval(Expiry.interval(note.expiresAt(), now)));
        return builder.build();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof PUBACK puback) {
            reports.acknowledged(puback.getPacketIdentifier());
        } else if (message instanceof PUBREC pubrec) {
            reports.acknowledged(pubrec.getPacketIdentifier());
        }
        ctx.fireChannelRead(message);
    }

    /** HiveMQ fires this event for a message that an interceptor of another extension keeps from its client. */
    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof PublishDroppedEvent dropped) {
            reports.prevented(dropped.getMessage().getPacketIdentifier());
        }
        ctx.fireUserEventTriggered(event);
    }
}
