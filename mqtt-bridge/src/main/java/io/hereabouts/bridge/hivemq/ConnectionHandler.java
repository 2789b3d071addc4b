package io.hereabouts.bridge.hivemq;

import com.hivemq.bootstrap.ClientConnectionContext;
import com.hivemq.bootstrap.netty.ChannelHandlerNames;
import com.hivemq.codec.decoder.MQTTMessageDecoder;
import com.hivemq.mqtt.handler.connack.MqttConnacker;
import com.hivemq.mqtt.handler.disconnect.MqttServerDisconnector;
import com.hivemq.mqtt.message.ProtocolVersion;
import com.hivemq.mqtt.message.connack.CONNACK;
import com.hivemq.mqtt.message.connect.CONNECT;
import com.hivemq.mqtt.message.disconnect.DISCONNECT;
import com.hivemq.mqtt.message.reason.Mqtt5ConnAckReasonCode;
import com.hivemq.mqtt.message.reason.Mqtt5DisconnectReasonCode;
import io.hereabouts.bridge.connection.PublishIntake;
import io.hereabouts.bridge.connection.SubscribeIntake;
import io.hereabouts.bridge.connection.Transport;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.packet.ConnectPacket;
import io.hereabouts.bridge.publish.Backpressure;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.netty.channel.Channel;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The Netty handler that implements {@link Transport} for one connection, and intercepts HiveMQ's handling of the
 * CONNECT.
 *
 * <p>The handler holds the CONNECT back until the edge has admitted the client. It then passes the CONNECT to HiveMQ,
 * without the will and with a Session Expiry Interval of 0, so that HiveMQ keeps no session. HiveMQ closes any earlier
 * connection with the same client id, and answers with a CONNACK. The handler holds that CONNACK back until the edge's
 * session is ready. HiveMQ passes on no other packet before the CONNACK is written.
 *
 * <p>All state is confined to the connection's event loop.
 */
final class ConnectionHandler extends ChannelDuplexHandler implements Transport {

    /** How long the connection stays open after a DISCONNECT is sent, if the client does not read or close it. */
    private static final long CLOSE_SECONDS = 2;

    private record HeldConnack(CONNACK packet, ChannelPromise promise) {}

    private record Accepted(PublishHandler publishes, DeliveryHandler deliveries) {}

    private final Channel channel;
    private final MQTTMessageDecoder decoder;
    private final BiConsumer<ConnectPacket, Transport> edge;
    private final Duration publishTimeout;
    private final InstantSource clock;
    private @Nullable CONNECT connect;
    private @Nullable Listener listener;
    private @Nullable HeldConnack connack;
    private @Nullable Accepted accepted;
    private @Nullable DISCONNECT disconnect;
    private long expirySeconds;

    private ConnectionHandler(
            Channel channel, BiConsumer<ConnectPacket, Transport> edge, Duration publishTimeout, InstantSource clock) {
        this.channel = channel;
        this.decoder = channel.pipeline().get(MQTTMessageDecoder.class);
        this.edge = edge;
        this.publishTimeout = publishTimeout;
        this.clock = clock;
    }

    /** Adds this handler and its decoders to the pipeline of a new channel, from which nothing has been read yet. */
    static void install(
            Channel channel, BiConsumer<ConnectPacket, Transport> edge, Duration publishTimeout, InstantSource clock) {
        var handler = new ConnectionHandler(channel, edge, publishTimeout, clock);
        ReadThrottle.limitReadSize(channel);
        LineBreakDecoder.install(handler.decoder);
        channel.pipeline()
                .addBefore(ChannelHandlerNames.MQTT_MESSAGE_DECODER, null, new BridgeBitDecoder())
                .addBefore(ChannelHandlerNames.MQTT_CONNECT_HANDLER, null, handler);
    }

    /**
     * Returns HiveMQ's state of this connection. Do not cache the result, because HiveMQ replaces that object while it
     * processes the CONNECT.
     */
    private ClientConnectionContext hivemq() {
        return ClientConnectionContext.of(channel);
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object packet) {
        if (packet instanceof CONNECT received) {
            connect = received;
            expirySeconds = received.getSessionExpiryInterval();
            // HiveMQ has not seen the CONNECT yet, but its codec needs these values to decode an early DISCONNECT, and
            // to encode a refusal.
            hivemq().setClientSessionExpiryInterval(expirySeconds);
            hivemq().setMaxPacketSizeSend(
                            Math.min(received.getMaximumPacketSize(), CONNECT.DEFAULT_MAXIMUM_PACKET_SIZE_NO_LIMIT));
            edge.accept(Packets.decode(received, channel.hasAttr(BridgeBitDecoder.IS_BRIDGE)), this);
            return;
        }
        if (packet instanceof DISCONNECT received && disconnect == null) {
            disconnect = received;
        }
        ctx.fireChannelRead(packet);
    }

    @Override
    public String address() {
        return hivemq().getChannelIP().orElse("");
    }

    @Override
    public Optional<X509Certificate> certificate() {
        return Optional.ofNullable(hivemq().getAuthCertificate())
                .map(verified -> (X509Certificate) verified.certificate());
    }

    @Override
    public void admit(Listener admitted) {
        execute(() -> {
            CONNECT packet = Objects.requireNonNull(connect);
            connect = null;
            listener = admitted;
            packet.setSessionExpiryInterval(0);
            Fields.set(packet, "willPublish", null);
            channel.pipeline().context(this).fireChannelRead(packet);
        });
    }

    @Override
    public void write(ChannelHandlerContext ctx, Object packet, ChannelPromise promise) {
        if (packet instanceof CONNACK success && success.getReasonCode() == Mqtt5ConnAckReasonCode.SUCCESS) {
            connack = new HeldConnack(success, promise);
            // The real Session Expiry Interval is set again, because HiveMQ's decoder refuses such an interval in a
            // DISCONNECT while the connection's value is 0.
            hivemq().setClientSessionExpiryInterval(expirySeconds);
            Objects.requireNonNull(listener).opened();
        } else if (packet instanceof DISCONNECT && accepted == null) {
            // A DISCONNECT must not precede the CONNACK (MQTT 5.0 §3.14).
            var unused = ctx.close(promise);
        } else if (packet instanceof DISCONNECT sent) {
            // HiveMQ closes the socket as soon as its promise completes. A client that exceeds the Receive Maximum is
            // still sending, so it would get a TCP reset before it has read the reason. In that case the promise is
            // left incomplete, and the connection is closed after CLOSE_SECONDS.
            boolean lingers = sent.getReasonCode() == Mqtt5DisconnectReasonCode.RECEIVE_MAXIMUM_EXCEEDED;
            var unused = ctx.write(packet, lingers ? ctx.newPromise() : promise);
            var unusedTimer = ctx.executor().schedule(this::closeChannel, CLOSE_SECONDS, TimeUnit.SECONDS);
        } else {
            var unused = ctx.write(packet, promise);
        }
    }

    private void closeChannel() {
        var unused = channel.close();
    }

    @Override
    public void raisePacketLimit(int bytes) {
        execute(() -> {
            int limit = (int) Fields.get(decoder, "maxPacketSize") + bytes;
            Fields.set(decoder, "maxPacketSize", limit);
            Fields.set(Objects.requireNonNull(connack).packet(), "maximumPacketSize", limit);
        });
    }

    @Override
    public void accept(
            boolean sessionPresent,
            Backpressure.Publisher publisher,
            PublishIntake publishes,
            SubscribeIntake subscriptions) {
        execute(() -> {
            boolean isMqtt3 = hivemq().getProtocolVersion() != ProtocolVersion.MQTTv5;
            accepted = new Accepted(
                    new PublishHandler(publishes, isMqtt3, publishTimeout, this::disconnect),
                    new DeliveryHandler(
                            Objects.requireNonNull(listener)::acknowledged,
                            Objects.requireNonNull(hivemq().getClientReceiveMaximum()),
                            clock));
            for (ChannelHandler handler : List.of(
                    new RequestOrderHandler(subscriptions, new ReadThrottle(channel, publisher)),
                    accepted.publishes(),
                    accepted.deliveries())) {
                channel.pipeline().addBefore(ChannelHandlerNames.PLUGIN_INITIALIZER_HANDLER, null, handler);
            }
            HeldConnack held = Objects.requireNonNull(connack);
            connack = null;
            Fields.set(held.packet(), "sessionPresent", sessionPresent);
            var unused = channel.pipeline().context(this).writeAndFlush(held.packet(), held.promise());
        });
    }

    @Override
    public void refuse(ReasonCode code, String reason) {
        execute(() -> sendRefusal(code, reason));
    }

    private void sendRefusal(ReasonCode code, String reason) {
        ((MqttConnacker) Fields.get(decoder, "mqttConnacker"))
                .connackError(
                        channel,
                        null,
                        reason,
                        Objects.requireNonNullElse(
                                Mqtt5ConnAckReasonCode.fromCode(code.code()),
                                Mqtt5ConnAckReasonCode.SERVER_UNAVAILABLE),
                        Packets.reasonString(reason));
    }

    @Override
    public void send(List<Outbound> packets, @Nullable Runnable written) {
        execute(() -> Objects.requireNonNull(accepted).deliveries().send(packets, written));
    }

    @Override
    public void disconnect(ReasonCode code, String reason) {
        execute(() -> {
            if (accepted == null) {
                sendRefusal(code, reason);
            } else {
                ((MqttServerDisconnector) Fields.get(decoder, "mqttServerDisconnector"))
                        .disconnect(
                                channel,
                                null,
                                reason,
                                Objects.requireNonNullElse(
                                        Mqtt5DisconnectReasonCode.fromCode(code.code()),
                                        Mqtt5DisconnectReasonCode.UNSPECIFIED_ERROR),
                                Packets.reasonString(reason));
            }
        });
    }

    @Override
    public void drain() {
        execute(() -> Objects.requireNonNull(accepted)
                .publishes()
                .drain(() -> disconnect(ReasonCode.SERVER_SHUTTING_DOWN, "the edge is stopping, connect again")));
    }

    @Override
    public void channelInactive(ChannelHandlerContext ctx) {
        hivemq().setClientSessionExpiryInterval(0L);
        if (disconnect != null && disconnect.getSessionExpiryInterval() != DISCONNECT.SESSION_EXPIRY_NOT_SET) {
            expirySeconds = disconnect.getSessionExpiryInterval();
        }
        if (listener != null && (connack != null || accepted != null)) {
            listener.closed(
                    disconnect != null && disconnect.getReasonCode() == Mqtt5DisconnectReasonCode.NORMAL_DISCONNECTION,
                    expirySeconds);
        }
        ctx.fireChannelInactive();
    }

    private void execute(Runnable task) {
        HiveMqInternals.executeIfOpen(channel, task);
    }
}
