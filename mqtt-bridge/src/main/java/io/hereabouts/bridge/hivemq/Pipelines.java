package io.hereabouts.bridge.hivemq;

import com.hivemq.bootstrap.netty.ChannelHandlerNames;
import com.hivemq.extension.sdk.api.client.parameter.ConnectionInformation;
import com.hivemq.extension.sdk.api.packets.disconnect.DisconnectPacket;
import com.hivemq.extensions.client.parameter.ConnectionAttributeStoreImpl;
import com.hivemq.mqtt.message.pubcomp.PUBCOMP;
import com.hivemq.mqtt.message.pubrel.PUBREL;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.lang.reflect.Field;
import java.time.Clock;
import java.util.NoSuchElementException;
import java.util.function.Consumer;

/**
 * Adds handlers to the pipelines of HiveMQ's connections, which its SDK does not offer. An outgoing interceptor of the
 * SDK costs a task, two changes of thread and a system call for each message, because HiveMQ then flushes each message
 * by itself. A handler costs none of these (docs/design/bridge-throughput.md). This relies on internals of HiveMQ CE
 * 2025.5, which may change in the next version, so the class is only loaded when it is asked for. Thread-safe.
 */
final class Pipelines {

    private final Field channel;

    private Pipelines(Field channel) {
        this.channel = channel;
    }

    /**
     * Opens the pipelines of this HiveMQ. Tries first what a connection will need of them, so that another version is
     * noticed at the start.
     *
     * @throws ReflectiveOperationException if this is another HiveMQ; so do {@link LinkageError} and RuntimeException
     */
    static Pipelines open() throws ReflectiveOperationException {
        DeliveryHandler.rehearse();
        GoodbyeHandler.rehearse();
        if (new PUBREL(1).getPacketIdentifier() != new PUBCOMP(1).getPacketIdentifier()) {
            throw new IllegalStateException("a PUBREL has another packet id than its PUBCOMP");
        }
        Field channel = ConnectionAttributeStoreImpl.class.getDeclaredField("channel");
        channel.setAccessible(true);
        return new Pipelines(channel);
    }

    /**
     * Puts handlers between HiveMQ's interceptors and its handling of QoS, so that other extensions' interceptors see
     * what clients see; one where HiveMQ tells of messages that have expired; and one ahead of the interceptors.
     *
     * @param goodbye is told the client's DISCONNECT as soon as it is read
     * @throws ReflectiveOperationException if this is another HiveMQ; so does RuntimeException
     */
    void add(
            ConnectionInformation connection,
            DeliveryHandler.Reports reports,
            Consumer<DisconnectPacket> goodbye,
            Clock clock)
            throws ReflectiveOperationException {
        Channel of = of(connection);
        try {
            of.pipeline()
                    .addAfter(
                            ChannelHandlerNames.INTERCEPTOR_HANDLER,
                            "hereabouts-deliveries",
                            new DeliveryHandler(reports, clock))
                    .addAfter("hereabouts-deliveries", "hereabouts-qos-2", new Qos2Handler())
                    .addAfter(
                            ChannelHandlerNames.MESSAGE_EXPIRY_HANDLER,
                            "hereabouts-expired",
                            new ExpiredHandler(reports))
                    .addBefore(
                            ChannelHandlerNames.INTERCEPTOR_HANDLER, "hereabouts-goodbye", new GoodbyeHandler(goodbye));
        } catch (NoSuchElementException e) {
            // a connection that has ended has no handlers any more
            if (of.isOpen()) {
                throw e;
            }
        }
    }

    private Channel of(ConnectionInformation connection) throws IllegalAccessException {
        return (Channel) channel.get(connection.getConnectionAttributeStore());
    }

    /**
     * Makes HiveMQ forget the packet id of a QoS 2 PUBLISH, before anything that it is told to do for the connection
     * after this call. Does nothing if the connection has ended. HiveMQ forgets a packet id on a PUBREL, so it is given
     * one as if the client had sent it; the PUBCOMP that it answers is kept from the client.
     */
    void forget(ConnectionInformation connection, int packetId) {
        Channel of;
        try {
            of = of(connection);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
        of.eventLoop().execute(() -> {
            if (of.pipeline().context(ChannelHandlerNames.INTERCEPTOR_HANDLER) != null) {
                NoPubcomp noPubcomp = new NoPubcomp();
                of.pipeline().addAfter(ChannelHandlerNames.INTERCEPTOR_HANDLER, null, noPubcomp);
                of.pipeline().context(noPubcomp).fireChannelRead(new PUBREL(packetId));
                of.pipeline().remove(noPubcomp);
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
