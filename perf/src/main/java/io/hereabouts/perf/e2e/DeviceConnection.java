package io.hereabouts.perf.e2e;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.codec.mqtt.MqttConnectMessage;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageBuilders;
import io.netty.handler.codec.mqtt.MqttPubReplyMessageVariableHeader;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttReasonCodeAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttSubAckMessage;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One MQTT 5 connection of {@link DeviceLoad}, for QoS 1. Unlike a {@link LoadClient}, it can use TLS and never blocks.
 * A refusal closes the connection, and the end of the connection fails all futures that are not complete. Use it only
 * on its channel's event loop.
 */
final class DeviceConnection extends SimpleChannelInboundHandler<MqttMessage> {
    /** The Receive Maximum of an edge, and of the {@link Mosquitto} baseline. */
    static final int RECEIVE_MAXIMUM = 1_000;

    private static final int MAX_PACKET_ID = 65_535;

    /** The keys in {@link #answers} of the answers that have no packet id. */
    private static final int CONNACK = -1;

    private static final int NEXT_MESSAGE = -2;

    private final Channel channel;
    private final Consumer<ByteBuf> payloads;
    private final Map<Integer, CompletableFuture<DeviceConnection>> answers = new HashMap<>();
    private final Queue<MqttMessage> unsent = new ArrayDeque<>();
    private int inFlight;
    private int packetId;
    private boolean sessionPresent;
    private @Nullable IOException failure;

    DeviceConnection(Channel channel, Consumer<ByteBuf> payloads) {
        this.channel = channel;
        this.payloads = payloads;
    }

    /** Opens the TCP connection and sends the CONNECT. The future completes with the CONNACK. */
    CompletableFuture<DeviceConnection> connect(
            InetSocketAddress broker, @Nullable InetSocketAddress source, MqttConnectMessage connect) {
        var unused = channel.connect(broker, source).addListener(opened -> {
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

    CompletableFuture<DeviceConnection> subscribe(String topicFilter) {
        packetId = packetId % MAX_PACKET_ID + 1;
        send(MqttMessageBuilders.subscribe()
                .messageId(packetId)
                .addSubscription(MqttQoS.AT_LEAST_ONCE, topicFilter)
                .build());
        return answer(packetId);
    }

    /** Sends a PUBLISH as soon as the Receive Maximum allows. The future completes with the PUBACK. */
    CompletableFuture<DeviceConnection> publish(String topic, byte[] payload) {
        packetId = packetId % MAX_PACKET_ID + 1;
        unsent.add(MqttMessageBuilders.publish()
                .messageId(packetId)
                .topicName(topic)
                .qos(MqttQoS.AT_LEAST_ONCE)
                .payload(Unpooled.wrappedBuffer(payload))
                .build());
        sendNextPublish();
        return answer(packetId);
    }

    /** Returns a future that completes when the condition holds, which is tested again after each message. */
    CompletableFuture<DeviceConnection> receiveUntil(BooleanSupplier condition) {
        return condition.getAsBoolean()
                ? CompletableFuture.completedFuture(this)
                : answer(NEXT_MESSAGE).thenCompose(same -> receiveUntil(condition));
    }

    /**
     * Sends a DISCONNECT. The future completes when the broker has closed the connection. The broker has then read all
     * PUBACKs, and the client's port is not left in TIME_WAIT.
     */
    CompletableFuture<DeviceConnection> disconnect() {
        send(MqttMessageBuilders.disconnect().build());
        return receiveUntil(() -> false).exceptionally(closed -> this);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext context, MqttMessage packet) {
        if (packet instanceof MqttPublishMessage publish) {
            send(MqttMessageBuilders.pubAck()
                    .packetId(publish.variableHeader().packetId())
                    .build());
            payloads.accept(publish.payload());
            answered(NEXT_MESSAGE, "PUBLISH", 0);
        } else if (packet.variableHeader() instanceof MqttPubReplyMessageVariableHeader puback) {
            inFlight--;
            sendNextPublish();
            answered(puback.messageId(), "PUBACK", puback.reasonCode() & 0xFF);
        } else if (packet instanceof MqttConnAckMessage connack) {
            sessionPresent = connack.variableHeader().isSessionPresent();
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

    private void sendNextPublish() {
        if (inFlight < RECEIVE_MAXIMUM && !unsent.isEmpty()) {
            inFlight++;
            send(unsent.remove());
        }
    }

    private void send(MqttMessage packet) {
        var unused = channel.writeAndFlush(packet);
    }

    private CompletableFuture<DeviceConnection> answer(int key) {
        return failure != null
                ? CompletableFuture.failedFuture(failure)
                : answers.computeIfAbsent(key, same -> new CompletableFuture<>());
    }

    private void answered(int key, String packet, int reasonCode) {
        if (reasonCode >= LoadClient.FIRST_FAILURE_CODE) {
            fail("%s 0x%02X".formatted(packet, reasonCode));
        } else if (failure == null && answers.containsKey(key)) {
            answers.remove(key).complete(this);
        }
    }

    private void fail(String reason) {
        if (failure == null) {
            failure = new IOException(reason);
            var unused = channel.close();
            answers.values().forEach(answer -> answer.completeExceptionally(failure));
        }
    }
}
