package io.hereabouts.bridge.hivemq;

import com.hivemq.bootstrap.ClientConnectionContext;
import com.hivemq.extension.sdk.api.packets.disconnect.DisconnectPacket;
import com.hivemq.extension.sdk.api.packets.disconnect.DisconnectReasonCode;
import com.hivemq.extensions.packets.disconnect.DisconnectPacketImpl;
import com.hivemq.mqtt.message.disconnect.DISCONNECT;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Makes a client's DISCONNECT count from the moment in which it is read (MQTT 5 §3.14.4). HiveMQ acts on it only after
 * the acknowledgements that are held for the client. If something else ends the connection meanwhile, it would publish
 * the will and keep the session as the CONNECT asked. One thread.
 */
final class GoodbyeHandler extends ChannelInboundHandlerAdapter {

    private final Consumer<DisconnectPacket> onRead;
    private @Nullable DisconnectPacket goodbye;

    GoodbyeHandler(Consumer<DisconnectPacket> onRead) {
        this.onRead = onRead;
    }

    /** Fails unless HiveMQ has what this handler needs. */
    static void rehearse() throws NoSuchMethodException {
        ClientConnectionContext.class.getMethod("setPreventLwt", boolean.class);
        ClientConnectionContext.class.getMethod("setClientSessionExpiryInterval", Long.class);
        var unused = DisconnectPacketImpl.class.getConstructor(DISCONNECT.class);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (goodbye == null && message instanceof DISCONNECT disconnect) {
            goodbye = new DisconnectPacketImpl(disconnect);
            onRead.accept(goodbye);
        }
        ctx.fireChannelRead(message);
    }

    /** Tells HiveMQ right before it looks, because an extension that disconnects a client overwrites both. */
    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        if (goodbye != null) {
            ClientConnectionContext connection = ClientConnectionContext.of(ctx.channel());
            // a session that the edge has ended meanwhile stays ended
            if (!Objects.equals(connection.getClientSessionExpiryInterval(), 0L)) {
                goodbye.getSessionExpiryInterval().ifPresent(connection::setClientSessionExpiryInterval);
            }
            if (goodbye.getReasonCode() == DisconnectReasonCode.NORMAL_DISCONNECTION) {
                connection.setPreventLwt(true);
            }
        }
        ctx.fireChannelInactive();
    }
}
