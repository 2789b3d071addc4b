package io.hereabouts.bridge.hivemq.internal;

import com.google.common.collect.ImmutableList;
import com.google.common.primitives.ImmutableIntArray;
import com.hivemq.mqtt.event.PublishDroppedEvent;
import com.hivemq.mqtt.message.mqtt5.Mqtt5UserProperties;
import com.hivemq.mqtt.message.mqtt5.MqttUserProperty;
import com.hivemq.mqtt.message.puback.PUBACK;
import com.hivemq.mqtt.message.publish.PUBLISH;
import com.hivemq.mqtt.message.publish.PUBLISHFactory;
import com.hivemq.mqtt.message.pubrec.PUBREC;
import io.hereabouts.bridge.delivery.Expiry;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import java.time.Clock;
import java.util.Optional;

/**
 * Handles the edge's deliveries on their way out of HiveMQ: removes the {@link DeliveryTag}, restores subscription
 * identifiers, RETAIN and expiry, and reports writes and acknowledgements. Runs on the connection's event loop.
 */
final class DeliveryHandler extends ChannelDuplexHandler {

    private final DeliveryEvents events;
    private final Clock clock;

    DeliveryHandler(DeliveryEvents events, Clock clock) {
        this.events = events;
        this.clock = clock;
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
            Optional<String> text = tagIn(publish);
            if (text.isEmpty()) {
                return Optional.of(publish);
            }
            Optional<DeliveryTag> parsed = DeliveryTag.parse(text.get());
            int qos = publish.getQoS().getQosNumber();
            long now = clock.millis();
            if (parsed.isPresent()
                    && publish.isDuplicateDelivery()
                    && events.isUnwritten(parsed.get().token())) {
                // To HiveMQ what has only waited for an earlier connection's Receive Maximum is a duplicate, too.
                // Changed in place, because Qos2Handler looks at this very message if it is dropped.
                publish.setDuplicateDelivery(false);
            }
            // HiveMQ looks at the expiry before a message waits for the client's Receive Maximum, not after that
            if (parsed.isPresent()
                    && Expiry.isTooLate(parsed.get().expiresAt(), qos, publish.isDuplicateDelivery(), now)) {
                events.expired(parsed.get().token(), qos);
                return Optional.empty();
            }
            PUBLISH restored = restored(publish, parsed, now);
            parsed.ifPresent(tag -> events.written(tag.token(), qos, publish.getPacketIdentifier()));
            return Optional.of(restored);
        } catch (RuntimeException | LinkageError e) {
            events.failed(e);
            return Optional.empty();
        }
    }

    /** The delivery note in the message; empty if the message is not from the edge. */
    static Optional<String> tagIn(PUBLISH publish) {
        ImmutableList<MqttUserProperty> properties = publish.getUserProperties().asList();
        for (int i = properties.size() - 1; i >= 0; i--) {
            if (properties.get(i).getName().equals(DeliveryTag.PROPERTY)) {
                return Optional.of(properties.get(i).getValue());
            }
        }
        return Optional.empty();
    }

    private static PUBLISH restored(PUBLISH publish, Optional<DeliveryTag> parsed, long now) {
        ImmutableList.Builder<MqttUserProperty> left = ImmutableList.builder();
        for (MqttUserProperty property : publish.getUserProperties().asList()) {
            if (!property.getName().equals(DeliveryTag.PROPERTY)) {
                left.add(property);
            }
        }
        PUBLISHFactory.Mqtt5Builder builder = new PUBLISHFactory.Mqtt5Builder()
                .fromPublish(publish)
                .withUserProperties(Mqtt5UserProperties.of(left.build()));
        parsed.ifPresent(
                tag -> builder.withSubscriptionIdentifiers(ImmutableIntArray.copyOf(tag.subscriptionIdentifiers()))
                        .withRetain(tag.retain()));
        parsed.filter(tag -> tag.expiresAt() != Long.MAX_VALUE)
                .ifPresent(tag -> builder.withMessageExpiryInterval(Expiry.interval(tag.expiresAt(), now)));
        return builder.build();
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (message instanceof PUBACK puback) {
            events.acknowledged(puback.getPacketIdentifier());
        } else if (message instanceof PUBREC pubrec) {
            events.acknowledged(pubrec.getPacketIdentifier());
        }
        ctx.fireChannelRead(message);
    }

    /** HiveMQ fires this event for a message that is too large, or that another extension keeps from its client. */
    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof PublishDroppedEvent dropped) {
            PUBLISH publish = dropped.getMessage();
            // the encoder has tried to make it fit
            if (publish.getOmittedProperties() > 0) {
                events.tooLarge(publish.getPacketIdentifier(), publish.getQoS().getQosNumber());
            } else {
                events.prevented(publish.getPacketIdentifier());
            }
        }
        ctx.fireUserEventTriggered(event);
    }
}
