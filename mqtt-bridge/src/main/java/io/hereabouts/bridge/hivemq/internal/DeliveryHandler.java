package io.hereabouts.bridge.hivemq.internal;

import com.google.common.collect.ImmutableList;
import com.google.common.primitives.ImmutableIntArray;
import com.hivemq.bootstrap.ClientConnectionContext;
import com.hivemq.codec.encoder.mqtt5.Mqtt5PayloadFormatIndicator;
import com.hivemq.configuration.entity.mqtt.MqttConfigurationDefaults;
import com.hivemq.mqtt.event.PublishDroppedEvent;
import com.hivemq.mqtt.message.MessageWithID;
import com.hivemq.mqtt.message.QoS;
import com.hivemq.mqtt.message.mqtt5.Mqtt5UserProperties;
import com.hivemq.mqtt.message.mqtt5.MqttUserProperty;
import com.hivemq.mqtt.message.puback.PUBACK;
import com.hivemq.mqtt.message.pubcomp.PUBCOMP;
import com.hivemq.mqtt.message.publish.PUBLISH;
import com.hivemq.mqtt.message.publish.PUBLISHFactory;
import com.hivemq.mqtt.message.pubrec.PUBREC;
import com.hivemq.mqtt.message.pubrel.PUBREL;
import io.hereabouts.bridge.delivery.Acknowledgement;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.delivery.Outbox;
import io.hereabouts.schemas.avro.Publication;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Writes the packets of a session's {@link Outbox}, and takes their acknowledgements from HiveMQ. HiveMQ sends messages
 * of its own on the same connection, so the PUBLISH packets of both are held here while the client's Receive Maximum is
 * used up (MQTT 5.0 §4.9). Runs on the connection's event loop.
 */
final class DeliveryHandler extends ChannelDuplexHandler {

    private static final String SENDER = "hereabouts";

    /** Never sent. With it, interceptors recognize the outbox's messages by their packet id at any QoS. */
    private static final int QOS_0_PACKET_ID = Outbox.FIRST_PACKET_ID;

    private record Held(PUBLISH publish, ChannelPromise promise) {}

    private final ClientPipeline.Listener listener;
    private final IntSupplier receiveMaximum;
    private final InstantSource clock;
    /** Not an open-addressing map: it would take linear time to remove one of consecutive packet ids. */
    private final Set<Integer> unacknowledged = new HashSet<>(2);

    private final Deque<Held> held = new ArrayDeque<>(0);
    private List<Acknowledgement> acknowledgements = new ArrayList<>(0);
    private @Nullable ChannelHandlerContext context;
    private int quota;

    DeliveryHandler(ClientPipeline.Listener listener, IntSupplier receiveMaximum, InstantSource clock) {
        this.listener = listener;
        this.receiveMaximum = receiveMaximum;
        this.clock = clock;
    }

    @Override
    public void handlerAdded(ChannelHandlerContext ctx) {
        context = ctx;
        quota = receiveMaximum.getAsInt();
    }

    void send(List<Outbound> packets, @Nullable Runnable written) {
        ChannelHandlerContext ctx = context;
        if (ctx == null || !isOpen(ctx)) {
            return;
        }
        long now = clock.millis();
        for (int i = 0; i < packets.size(); i++) {
            ChannelPromise promise = ctx.newPromise();
            if (written != null && i == packets.size() - 1) {
                promise.addListener(done -> written.run());
            }
            Outbound packet = packets.get(i);
            write(
                    ctx,
                    packet instanceof Outbound.Publish publish ? encode(publish, now) : new PUBREL(packet.packetId()),
                    promise);
        }
        ctx.flush();
    }

    /** Nothing may follow a DISCONNECT. */
    private static boolean isOpen(ChannelHandlerContext ctx) {
        return ctx.channel().isActive()
                && !ClientConnectionContext.of(ctx.channel()).getClientState().disconnectingOrDisconnected();
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        if (message instanceof PUBLISH publish && publish.getQoS() != QoS.AT_MOST_ONCE) {
            if (!held.isEmpty() || unacknowledged.size() >= quota) {
                held.add(new Held(publish, promise));
                return;
            }
            unacknowledged.add(publish.getPacketIdentifier());
        } else if (message instanceof PUBREL pubrel) {
            // after a reconnect it is the first packet of its exchange
            unacknowledged.add(pubrel.getPacketIdentifier());
        }
        var unused = ctx.write(message, promise);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        boolean own = false;
        if (message instanceof PUBREC pubrec && !pubrec.getReasonCode().isError()) {
            own = report(ctx, Acknowledgement.Kind.RECEIVED, pubrec.getPacketIdentifier());
        } else if (message instanceof PUBACK || message instanceof PUBREC || message instanceof PUBCOMP) {
            own = report(ctx, Acknowledgement.Kind.COMPLETED, ((MessageWithID) message).getPacketIdentifier());
        }
        if (!own) {
            ctx.fireChannelRead(message);
        }
    }

    /** HiveMQ fires this event for a message that is too large, or that another extension keeps from its client. */
    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof PublishDroppedEvent dropped) {
            PUBLISH publish = dropped.getMessage();
            boolean ownAtQos0 =
                    publish.getQoS() == QoS.AT_MOST_ONCE && publish.getPacketIdentifier() == QOS_0_PACKET_ID;
            if (!ownAtQos0 && report(ctx, Acknowledgement.Kind.PREVENTED, publish.getPacketIdentifier())) {
                return;
            }
            // the encoder has tried to make it fit
            if (publish.getOmittedProperties() > 0) {
                listener.tooLarge(publish.getQoS().getQosNumber());
            }
            if (ownAtQos0) {
                return;
            }
        }
        ctx.fireUserEventTriggered(event);
    }

    /** Returns whether the packet id is the outbox's. All that is read at once is reported together. */
    private boolean report(ChannelHandlerContext ctx, Acknowledgement.Kind kind, int packetId) {
        if (kind != Acknowledgement.Kind.RECEIVED && unacknowledged.remove(packetId) && !held.isEmpty()) {
            // not while HiveMQ is still encoding a message
            ctx.executor().execute(() -> writeHeld(ctx));
        }
        if (packetId < Outbox.FIRST_PACKET_ID) {
            return false;
        }
        if (acknowledgements.isEmpty()) {
            ctx.executor().execute(() -> {
                List<Acknowledgement> all = acknowledgements;
                acknowledgements = new ArrayList<>();
                listener.acknowledged(all);
            });
        }
        acknowledgements.add(new Acknowledgement(kind, packetId));
        return true;
    }

    private void writeHeld(ChannelHandlerContext ctx) {
        while (!held.isEmpty() && unacknowledged.size() < quota && isOpen(ctx)) {
            Held next = held.remove();
            unacknowledged.add(next.publish().getPacketIdentifier());
            var unused = ctx.write(next.publish(), next.promise());
        }
        ctx.flush();
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        held.forEach(each -> each.promise().tryFailure(new ClosedChannelException()));
        held.clear();
        ctx.fireChannelInactive();
    }

    /** A new object for each copy, because the encoder stores lengths in it. It serves MQTT 3, too. */
    private static PUBLISH encode(Outbound.Publish packet, long now) {
        Publication publication = packet.message().publication();
        ImmutableList.Builder<MqttUserProperty> properties = ImmutableList.builder();
        packet.forEachUserProperty((name, value) -> properties.add(new MqttUserProperty(name, value)));
        QoS qos = Objects.requireNonNull(QoS.valueOf(packet.recipient().qos()));
        Integer format = publication.getPayloadFormatIndicator();
        ByteBuffer correlation = publication.getCorrelationData();
        return new PUBLISHFactory.Mqtt5Builder()
                .withHivemqId(SENDER)
                .withPublishId(0)
                .withTopic(publication.getTopic())
                .withQoS(qos)
                .withOnwardQos(qos)
                .withPacketIdentifier(qos == QoS.AT_MOST_ONCE ? QOS_0_PACKET_ID : packet.packetId())
                .withDuplicateDelivery(packet.duplicate())
                .withRetain(packet.retain())
                .withPayload(bytes(publication.getPayload()))
                .withMessageExpiryInterval(
                        packet.expiryInterval(now).orElse(MqttConfigurationDefaults.MAX_EXPIRY_INTERVAL_DEFAULT))
                .withPayloadFormatIndicator(format == null ? null : Mqtt5PayloadFormatIndicator.fromCode(format))
                .withContentType(publication.getContentType())
                .withResponseTopic(publication.getResponseTopic())
                .withCorrelationData(correlation == null ? null : bytes(correlation))
                .withSubscriptionIdentifiers(
                        ImmutableIntArray.copyOf(packet.recipient().subscriptionIdentifiers()))
                .withUserProperties(Mqtt5UserProperties.of(properties.build()))
                .build();
    }

    /** Avro decodes into arrays of the exact size, which all copies can share. */
    @SuppressWarnings("ByteBufferBackingArray") // checked
    private static byte[] bytes(ByteBuffer buffer) {
        if (buffer.hasArray() && buffer.array().length == buffer.remaining()) {
            return buffer.array();
        }
        byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        return bytes;
    }
}
