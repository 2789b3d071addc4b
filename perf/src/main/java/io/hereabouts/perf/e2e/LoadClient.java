package io.hereabouts.perf.e2e;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.codec.mqtt.MqttConnectMessage;
import io.netty.handler.codec.mqtt.MqttDecoder;
import io.netty.handler.codec.mqtt.MqttEncoder;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPubReplyMessageVariableHeader;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttReasonCodeAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttSubAckMessage;
import io.netty.handler.codec.mqtt.MqttVersion;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One MQTT 5 connection of a load generator, for QoS 0 and 1, on Netty's codec. A full client library needs as much CPU
 * time for a message as the broker, so a benchmark would measure the library.
 *
 * <p>No method blocks. A refusal closes the connection, and the end of the connection fails all futures that are not
 * complete. Use the client only on its event loop.
 */
final class LoadClient extends SimpleChannelInboundHandler<MqttMessage> {
    private static final int MAX_PACKET_ID = 65_535;
    private static final int MAX_PACKET_BYTES = 2 << 20;
    private static final int FIRST_FAILURE_CODE = 0x80;
    private static final int WRITES_PER_FLUSH = 256;

    /** The keys in {@link #answers} of the answers that have no packet id. */
    private static final int CONNACK = -1;

    private static final int NEXT_MESSAGE = -2;

    private final Channel channel = new NioSocketChannel();
    private final Consumer<MqttPublishMessage> listener;
    private final Map<Integer, CompletableFuture<LoadClient>> answers = new HashMap<>();

    /** The publications that wait for the broker's Receive Maximum. */
    private final Queue<MqttMessage> unsent = new ArrayDeque<>();

    private final CompletableFuture<IOException> ended = new CompletableFuture<>();
    private int sendQuota = MAX_PACKET_ID;
    private int packetId;
    private boolean sessionPresent;
    private @Nullable IOException failure;

    /**
     * Creates a client that is not connected yet.
     *
     * @param listener gets each message, which is valid only during the call
     */
    LoadClient(EventLoopGroup loop, @Nullable SslContext tls, Consumer<MqttPublishMessage> listener) {
        this.listener = listener;
        if (tls != null) {
            channel.pipeline().addLast(tls.newHandler(channel.alloc()));
        }
        channel.pipeline()
                .addLast(
                        new FlushConsolidationHandler(WRITES_PER_FLUSH, true),
                        new MqttDecoder(MAX_PACKET_BYTES),
                        MqttEncoder.INSTANCE,
                        this);
        var _ = loop.register(channel);
    }

    /** Returns a CONNECT packet without Keep Alive. It has Clean Start if the Session Expiry Interval is 0. */
    static MqttConnectMessage connectPacket(String clientId, MeasuredBroker.@Nullable Login login, int expirySeconds) {
        MqttProperties properties = new MqttProperties();
        properties.add(new MqttProperties.IntegerProperty(MqttProperties.SESSION_EXPIRY_INTERVAL, expirySeconds));
        return MqttMessageBuilders.connect()
                .protocolVersion(MqttVersion.MQTT_5)
                .clientId(clientId)
                .cleanSession(expirySeconds == 0)
                .properties(properties)
                .username(login == null ? null : login.user())
                .password(login == null ? null : login.password().getBytes(StandardCharsets.UTF_8))
                .build();
    }

    /** Converts alternating names and values to user properties. */
    static MqttProperties userProperties(List<String> namesAndValues) {
        MqttProperties properties = new MqttProperties();
        for (int i = 0; i < namesAndValues.size(); i += 2) {
            properties.add(new MqttProperties.UserProperty(namesAndValues.get(i), namesAndValues.get(i + 1)));
        }
        return properties;
    }

    /** Opens the TCP connection and sends the CONNECT. The future completes with the CONNACK. */
    CompletableFuture<LoadClient> connect(
            InetSocketAddress broker, @Nullable InetSocketAddress source, MqttConnectMessage connect) {
        var _ = channel.connect(broker, source).addListener(opened -> {
            if (opened.isSuccess()) {
                send(connect);
            } else {
                fail(opened.cause().toString());
            }
        });
        return answer(CONNACK);
    }

    boolean isSessionPresent() {
        return sessionPresent;
    }

    CompletableFuture<LoadClient> subscribe(String topicFilter) {
        return subscribe(topicFilter, MqttQoS.AT_LEAST_ONCE, MqttProperties.NO_PROPERTIES);
    }

    /** Sends a SUBSCRIBE. The future completes with the SUBACK. */
    CompletableFuture<LoadClient> subscribe(String topicFilter, MqttQoS qos, MqttProperties properties) {
        send(MqttMessageBuilders.subscribe()
                .messageId(nextPacketId())
                .properties(properties)
                .addSubscription(qos, topicFilter)
                .build());
        return answer(packetId);
    }

    CompletableFuture<LoadClient> publish(String topic, byte[] payload) {
        return publish(topic, MqttQoS.AT_LEAST_ONCE, /* retain= */ false, MqttProperties.NO_PROPERTIES, payload);
    }

    /**
     * Sends a PUBLISH as soon as the Receive Maximum allows. The future completes with the PUBACK, or at QoS 0 when the
     * packet has been written to the socket.
     */
    CompletableFuture<LoadClient> publish(
            String topic, MqttQoS qos, boolean retain, MqttProperties properties, byte[] payload) {
        if (failure != null) {
            return CompletableFuture.failedFuture(failure);
        }
        MqttMessageBuilders.PublishBuilder packet = MqttMessageBuilders.publish()
                .topicName(topic)
                .qos(qos)
                .retained(retain)
                .properties(properties)
                .payload(Unpooled.wrappedBuffer(payload));
        if (qos == MqttQoS.AT_MOST_ONCE) {
            CompletableFuture<LoadClient> written = new CompletableFuture<>();
            var _ = channel.writeAndFlush(packet.build()).addListener(write -> {
                if (write.isSuccess()) {
                    written.complete(this);
                } else {
                    written.completeExceptionally(write.cause());
                }
            });
            return written;
        }
        unsent.add(packet.messageId(nextPacketId()).build());
        sendNextPublish();
        return answer(packetId);
    }

    /** Returns a future that completes when the condition holds, which is tested again after each message. */
    CompletableFuture<LoadClient> receiveUntil(BooleanSupplier condition) {
        return condition.getAsBoolean()
                ? CompletableFuture.completedFuture(this)
                : answer(NEXT_MESSAGE).thenCompose(same -> receiveUntil(condition));
    }

    /** Returns a future that completes with the reason when the connection has ended. */
    CompletableFuture<IOException> ended() {
        return ended;
    }

    /**
     * Sends a DISCONNECT. The future completes when the broker has closed the connection. The broker has then read all
     * PUBACKs, and the client's port is not left in TIME_WAIT.
     */
    CompletableFuture<LoadClient> disconnect() {
        send(MqttMessageBuilders.disconnect().build());
        return ended.thenApply(reason -> this);
    }

    /** Does the same as {@link #disconnect}, and also ends the session. */
    CompletableFuture<LoadClient> endSession() {
        MqttProperties properties = new MqttProperties();
        properties.add(new MqttProperties.IntegerProperty(MqttProperties.SESSION_EXPIRY_INTERVAL, 0));
        send(MqttMessageBuilders.disconnect().properties(properties).build());
        return ended.thenApply(reason -> this);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, MqttMessage packet) {
        if (packet instanceof MqttPublishMessage publish) {
            if (publish.fixedHeader().qosLevel() != MqttQoS.AT_MOST_ONCE) {
                send(MqttMessageBuilders.pubAck()
                        .packetId(publish.variableHeader().packetId())
                        .build());
            }
            listener.accept(publish);
            answered(NEXT_MESSAGE, "PUBLISH", 0);
        } else if (packet.variableHeader() instanceof MqttPubReplyMessageVariableHeader puback) {
            sendQuota++;
            sendNextPublish();
            answered(puback.messageId(), "PUBACK", puback.reasonCode() & 0xFF);
        } else if (packet instanceof MqttConnAckMessage connack) {
            sessionPresent = connack.variableHeader().isSessionPresent();
            if (connack.variableHeader().properties().getProperty(MqttProperties.RECEIVE_MAXIMUM)
                    instanceof MqttProperties.IntegerProperty receiveMaximum) {
                sendQuota = receiveMaximum.value();
            }
            answered(
                    CONNACK,
                    "CONNACK",
                    connack.variableHeader().connectReturnCode().byteValue() & 0xFF);
        } else if (packet instanceof MqttSubAckMessage suback) {
            answered(
                    suback.variableHeader().messageId(),
                    "SUBACK",
                    suback.payload().reasonCodes().get(0));
        } else if (packet.variableHeader() instanceof MqttReasonCodeAndPropertiesVariableHeader disconnect) {
            fail("DISCONNECT 0x%02X".formatted(disconnect.reasonCode()));
        } else {
            fail("unexpected packet " + packet);
        }
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
        fail("connection closed");
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
        fail(cause.toString());
    }

    private int nextPacketId() {
        packetId = packetId % MAX_PACKET_ID + 1;
        return packetId;
    }

    private void sendNextPublish() {
        if (sendQuota > 0 && !unsent.isEmpty()) {
            sendQuota--;
            send(unsent.remove());
        }
    }

    private void send(MqttMessage packet) {
        var _ = channel.writeAndFlush(packet);
    }

    private CompletableFuture<LoadClient> answer(int key) {
        return failure != null
                ? CompletableFuture.failedFuture(failure)
                : answers.computeIfAbsent(key, same -> new CompletableFuture<>());
    }

    private void answered(int key, String packet, int reasonCode) {
        if (reasonCode >= FIRST_FAILURE_CODE) {
            fail("%s 0x%02X".formatted(packet, reasonCode));
        } else if (failure == null && answers.containsKey(key)) {
            answers.remove(key).complete(this);
        }
    }

    private void fail(String reason) {
        if (failure == null) {
            failure = new IOException(reason);
            var _ = channel.close();
            answers.values().forEach(answer -> answer.completeExceptionally(failure));
            ended.complete(failure);
        }
    }
}
