package io.hereabouts.bridge.hivemq.internal;

import com.hivemq.bootstrap.ClientConnectionContext;
import com.hivemq.codec.decoder.MQTTMessageDecoder;
import com.hivemq.mqtt.handler.connack.MqttConnacker;
import com.hivemq.mqtt.message.connack.CONNACK;
import com.hivemq.mqtt.message.disconnect.DISCONNECT;
import com.hivemq.mqtt.message.reason.Mqtt5ConnAckReasonCode;
import com.hivemq.mqtt.message.reason.Mqtt5DisconnectReasonCode;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.nio.channels.ClosedChannelException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Holds the CONNACK of a connection that HiveMQ has accepted until the edge has decided on its session, and reports the
 * connection's end. HiveMQ's own report waits for a pending SUBSCRIBE, and may come after that of the next connection.
 * Runs on the connection's event loop.
 */
final class ConnectionHandler extends ChannelDuplexHandler {

    private record Held(ChannelHandlerContext ctx, CONNACK connack, ChannelPromise promise) {}

    private final ClientPipeline.Listener listener;
    private @Nullable Held held;
    private @Nullable DISCONNECT disconnect;
    private long sessionExpirySeconds;
    private boolean accepted;
    private boolean endsSession;

    ConnectionHandler(ClientPipeline.Listener listener) {
        this.listener = listener;
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
        if (message instanceof CONNACK connack
                && connack.getReasonCode() == Mqtt5ConnAckReasonCode.SUCCESS
                && ctx.channel().isActive()) {
            held = new Held(ctx, connack, promise);
            // HiveMQ may have lowered what the CONNECT asked for
            sessionExpirySeconds = Objects.requireNonNull(
                    ClientConnectionContext.of(ctx.channel()).getClientSessionExpiryInterval());
            listener.authenticated(connack.isSessionPresent(), sessionExpirySeconds);
        } else {
            var unused = ctx.write(message, promise);
        }
    }

    void accept(boolean sessionPresent) {
        Held waiting = held;
        held = null;
        if (waiting != null) {
            accepted = true;
            Fields.set(waiting.connack(), "sessionPresent", sessionPresent);
            var unused = waiting.ctx().writeAndFlush(waiting.connack(), waiting.promise());
        }
    }

    boolean holdsConnack() {
        return held != null;
    }

    boolean isAccepted() {
        return accepted;
    }

    void refuse(ReasonCode code, String reason) {
        Held waiting = held;
        held = null;
        if (waiting != null) {
            ChannelHandlerContext ctx = waiting.ctx();
            ClientConnectionContext.of(ctx.channel()).setPreventLwt(true);
            waiting.promise().tryFailure(new ClosedChannelException());
            ((MqttConnacker) Fields.get(ctx.pipeline().get(MQTTMessageDecoder.class), "mqttConnacker"))
                    .connackError(
                            ctx.channel(),
                            null,
                            reason,
                            ReasonCodes.as(Mqtt5ConnAckReasonCode.UNSPECIFIED_ERROR, code),
                            reason);
        }
    }

    /** The session ends with the connection, whatever a DISCONNECT says. */
    void endsSession() {
        endsSession = true;
    }

    /**
     * A handler that makes a client's DISCONNECT count from the moment in which it is read (MQTT 5 §3.14.4). HiveMQ
     * acts on it only after its interceptors, and something else may end the connection meanwhile.
     */
    ChannelInboundHandlerAdapter disconnects() {
        return new ChannelInboundHandlerAdapter() {
            @Override
            public void channelRead(ChannelHandlerContext ctx, Object message) {
                if (disconnect == null && message instanceof DISCONNECT received) {
                    disconnect = received;
                }
                ctx.fireChannelRead(message);
            }
        };
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        ClientConnectionContext connection = ClientConnectionContext.of(ctx.channel());
        boolean normal =
                disconnect != null && disconnect.getReasonCode() == Mqtt5DisconnectReasonCode.NORMAL_DISCONNECTION;
        if (normal || !accepted) {
            connection.setPreventLwt(true);
        }
        if (endsSession) {
            sessionExpirySeconds = 0;
            connection.setClientSessionExpiryInterval(0L);
        } else if (disconnect != null && disconnect.getSessionExpiryInterval() != DISCONNECT.SESSION_EXPIRY_NOT_SET) {
            sessionExpirySeconds = disconnect.getSessionExpiryInterval();
            connection.setClientSessionExpiryInterval(sessionExpirySeconds);
        }
        if (held != null) {
            held.promise().tryFailure(new ClosedChannelException());
            held = null;
        }
        listener.closed(normal, sessionExpirySeconds);
        ctx.fireChannelInactive();
    }
}
