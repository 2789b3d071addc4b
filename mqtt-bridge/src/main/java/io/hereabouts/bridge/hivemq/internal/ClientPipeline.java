package io.hereabouts.bridge.hivemq.internal;

import com.hivemq.bootstrap.netty.ChannelHandlerNames;
import com.hivemq.codec.decoder.MQTTMessageDecoder;
import com.hivemq.extension.sdk.api.client.parameter.ConnectionInformation;
import com.hivemq.extension.sdk.api.packets.disconnect.DisconnectPacket;
import com.hivemq.mqtt.message.pubcomp.PUBCOMP;
import com.hivemq.mqtt.message.pubrel.PUBREL;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.ChannelPromise;
import java.time.Clock;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The Netty pipeline of one connection, which HiveMQ's SDK does not offer. An outbound interceptor of the SDK costs a
 * task, two changes of thread and a system call for each message, because HiveMQ then flushes each message by itself. A
 * handler costs none of these (docs/design/bridge-throughput.md). Thread-safe.
 */
public final class ClientPipeline {

    private static final String DELIVERIES = "hereabouts-deliveries";

    private final Channel channel;

    private ClientPipeline(Channel channel) {
        this.channel = channel;
    }

    /** The pipeline of a connection. */
    public static ClientPipeline of(ConnectionInformation connection) {
        return new ClientPipeline((Channel) Fields.get(connection.getConnectionAttributeStore(), "channel"));
    }

    /**
     * Adds handlers between HiveMQ's interceptors and its handling of QoS, so that other extensions' interceptors see
     * what clients see; and one where HiveMQ reports expired messages.
     */
    public void trackDeliveries(DeliveryEvents events, Clock clock) {
        change(pipeline -> pipeline.addAfter(
                        ChannelHandlerNames.INTERCEPTOR_HANDLER, DELIVERIES, new DeliveryHandler(events, clock))
                .addAfter(DELIVERIES, "hereabouts-qos-2", new Qos2Handler())
                .addAfter(
                        ChannelHandlerNames.MESSAGE_EXPIRY_HANDLER, "hereabouts-expired", new ExpiredHandler(events)));
    }

    /** See {@link LineBreakDecoder}. */
    public void acceptLineBreaksInSubscribe() {
        Optional.ofNullable(channel.pipeline().get(MQTTMessageDecoder.class)).ifPresent(LineBreakDecoder::install);
    }

    /** Passes the client's DISCONNECT to the listener as soon as it is read, ahead of HiveMQ's interceptors. */
    public void onDisconnect(Consumer<DisconnectPacket> listener) {
        change(pipeline -> pipeline.addBefore(
                ChannelHandlerNames.INTERCEPTOR_HANDLER, "hereabouts-disconnect", new DisconnectHandler(listener)));
    }

    private void change(Consumer<ChannelPipeline> change) {
        try {
            change.accept(channel.pipeline());
        } catch (NoSuchElementException e) {
            // a connection that has ended has no handlers any more
            if (channel.isOpen()) {
                throw e;
            }
        }
    }

    /**
     * Makes HiveMQ forget the packet id of a QoS 2 PUBLISH, before anything that it is asked to do for the connection
     * after this call. Does nothing if the connection has ended. HiveMQ forgets a packet id on a PUBREL, so it is given
     * one as if the client had sent it; the PUBCOMP that it answers is kept from the client.
     */
    public void forget(int packetId) {
        channel.eventLoop().execute(() -> {
            if (channel.pipeline().context(ChannelHandlerNames.INTERCEPTOR_HANDLER) != null) {
                NoPubcomp noPubcomp = new NoPubcomp();
                channel.pipeline().addAfter(ChannelHandlerNames.INTERCEPTOR_HANDLER, null, noPubcomp);
                channel.pipeline().context(noPubcomp).fireChannelRead(new PUBREL(packetId));
                channel.pipeline().remove(noPubcomp);
            }
        });
    }

    /** Keeps a PUBCOMP from the client. It is there for a moment only, because HiveMQ answers a PUBREL at once. */
    private static final class NoPubcomp extends ChannelOutboundHandlerAdapter {
        @Override
        public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
            if (message instanceof PUBCOMP) {
                promise.setSuccess();
            } else {
                var unused = ctx.write(message, promise);
            }
        }
    }
}
