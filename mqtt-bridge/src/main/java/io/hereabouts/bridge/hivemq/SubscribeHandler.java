package io.hereabouts.bridge.hivemq;

import com.hivemq.mqtt.message.disconnect.DISCONNECT;
import com.hivemq.mqtt.message.mqtt5.Mqtt5UserProperties;
import com.hivemq.mqtt.message.publish.PUBLISH;
import com.hivemq.mqtt.message.subscribe.SUBSCRIBE;
import com.hivemq.mqtt.message.subscribe.Topic;
import com.hivemq.mqtt.message.unsubscribe.UNSUBSCRIBE;
import io.hereabouts.bridge.connection.SubscribeIntake;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Passes the SUBSCRIBE and UNSUBSCRIBE packets of a connection to the edge. Until such a packet is answered, this handler
 * holds the client's later requests, so that they take effect in order. For example, a client that subscribes and
 * publishes without waiting receives its own message. PINGREQ and acknowledgements are not held. Confined to the
 * connection's event loop.
 */
final class SubscribeHandler extends ChannelInboundHandlerAdapter {

    /** The handler stops reading from the socket while the held packets take about this much memory. */
    private static final long MAX_HELD_BYTES = 1 << 20;

    private static final long OBJECT_BYTES = 128;

    private record Held(Object packet, long bytes) {}

    private final SubscribeIntake intake;
    private final Deque<Held> held = new ArrayDeque<>(0);
    private long heldBytes;
    private boolean awaitsAnswer;

    SubscribeHandler(SubscribeIntake intake) {
        this.intake = intake;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object packet) {
        boolean keepsOrder = packet instanceof PUBLISH
                || packet instanceof SUBSCRIBE
                || packet instanceof UNSUBSCRIBE
                || packet instanceof DISCONNECT;
        if (awaitsAnswer && keepsOrder) {
            held.add(new Held(packet, weigh(packet)));
            heldBytes += held.getLast().bytes();
            applyBackpressure(ctx);
        } else {
            process(ctx, packet);
        }
    }

    private void process(ChannelHandlerContext ctx, Object packet) {
        if (!(packet instanceof SUBSCRIBE || packet instanceof UNSUBSCRIBE)) {
            ctx.fireChannelRead(packet);
        } else if (HiveMqInternals.isOpen(ctx.channel())) {
            awaitsAnswer = true;
            if (packet instanceof SUBSCRIBE subscribe) {
                intake.subscribe(
                        Packets.decode(subscribe), answer -> answer(ctx, () -> Packets.suback(subscribe, answer)));
            } else if (packet instanceof UNSUBSCRIBE unsubscribe) {
                intake.unsubscribe(
                        Packets.decode(unsubscribe),
                        answer -> answer(ctx, () -> Packets.unsuback(unsubscribe.getPacketIdentifier(), answer)));
            }
        }
    }

    /** May be called on any thread. */
    private void answer(ChannelHandlerContext ctx, Supplier<Object> acknowledgement) {
        HiveMqInternals.executeIfOpen(ctx.channel(), () -> {
            var unused = ctx.writeAndFlush(acknowledgement.get());
            processHeld(ctx);
        });
    }

    private void processHeld(ChannelHandlerContext ctx) {
        awaitsAnswer = false;
        while (!awaitsAnswer && !held.isEmpty()) {
            heldBytes -= held.element().bytes();
            process(ctx, held.remove().packet());
        }
        applyBackpressure(ctx);
    }

    private void applyBackpressure(ChannelHandlerContext ctx) {
        ctx.channel().config().setAutoRead(heldBytes < MAX_HELD_BYTES);
    }

    /** A client may close its socket without waiting for a SUBACK. Its messages and its DISCONNECT still count. */
    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        processHeld(ctx);
        ctx.fireChannelInactive();
    }

    private static long weigh(Object packet) {
        if (packet instanceof PUBLISH publish) {
            return publish.getEstimatedSizeInMemory();
        } else if (packet instanceof SUBSCRIBE subscribe) {
            return weigh(subscribe.getTopics().stream().map(Topic::getTopic), subscribe.getUserProperties());
        } else if (packet instanceof UNSUBSCRIBE unsubscribe) {
            return weigh(unsubscribe.getTopics().stream(), unsubscribe.getUserProperties());
        }
        // Reading stops at a DISCONNECT. Otherwise the end of the stream would cancel the SUBSCRIBE that is pending.
        return MAX_HELD_BYTES;
    }

    private static long weigh(Stream<String> filters, Mqtt5UserProperties properties) {
        return OBJECT_BYTES * (1 + properties.asList().size())
                + properties.encodedLength()
                + filters.mapToLong(filter -> OBJECT_BYTES + filter.length()).sum();
    }
}
