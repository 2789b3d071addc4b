package io.hereabouts.bridge.hivemq.internal;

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
final class DisconnectHandler extends ChannelInboundHandlerAdapter {

    private final Consumer<DisconnectPacket> onRead;
    private @Nullable DisconnectPacket received;

    DisconnectHandler(Consumer<DisconnectPacket> onRead) {
        this.onRead = onRead;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
        if (received == null && message instanceof DISCONNECT disconnect) {
            received = new DisconnectPacketImpl(disconnect);
            onRead.accept(received);
        }
        ctx.fireChannelRead(message);
    }

    /** Notifies HiveMQ right before it looks, because an extension that disconnects a client overwrites both. */
    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        if (received != null) {
            ClientConnectionContext connection = ClientConnectionContext.of(ctx.channel());
            // a session that the edge has ended meanwhile stays ended
            if (!Objects.equals(connection.getClientSessionExpiryInterval(), 0L)) {
                received.getSessionExpiryInterval().ifPresent(connection::setClientSessionExpiryInterval);
            }
            if (received.getReasonCode() == DisconnectReasonCode.NORMAL_DISCONNECTION) {
                connection.setPreventLwt(true);
            }
        }
        ctx.fireChannelInactive();
    }
}
