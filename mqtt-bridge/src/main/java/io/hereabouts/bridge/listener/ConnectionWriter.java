package io.hereabouts.bridge.listener;

import static io.netty.handler.codec.mqtt.MqttProperties.ASSIGNED_CLIENT_IDENTIFIER;
import static io.netty.handler.codec.mqtt.MqttProperties.MAXIMUM_PACKET_SIZE;
import static io.netty.handler.codec.mqtt.MqttProperties.REASON_STRING;
import static io.netty.handler.codec.mqtt.MqttProperties.RECEIVE_MAXIMUM;
import static io.netty.handler.codec.mqtt.MqttProperties.SESSION_EXPIRY_INTERVAL;
import static io.netty.handler.codec.mqtt.MqttProperties.TOPIC_ALIAS_MAXIMUM;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.packet.MqttProtocol;
import io.hereabouts.bridge.packet.SubscribePacket;
import io.hereabouts.bridge.packet.UnsubscribePacket;
import io.hereabouts.model.entity.Utf16;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.mqtt.MqttConnAckMessage;
import io.netty.handler.codec.mqtt.MqttConnAckVariableHeader;
import io.netty.handler.codec.mqtt.MqttConnectReturnCode;
import io.netty.handler.codec.mqtt.MqttFixedHeader;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageIdAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttProperties.IntegerProperty;
import io.netty.handler.codec.mqtt.MqttProperties.StringProperty;
import io.netty.handler.codec.mqtt.MqttPubReplyMessageVariableHeader;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttReasonCodeAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttSubAckMessage;
import io.netty.handler.codec.mqtt.MqttSubAckPayload;
import io.netty.handler.codec.mqtt.MqttUnsubAckMessage;
import io.netty.handler.codec.mqtt.MqttUnsubAckPayload;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes packets to one client, in the client's version of MQTT. An explanation is left out if the client has declined
 * problem information, or if the packet would exceed the client's Maximum Packet Size. Nothing is written after a
 * DISCONNECT or a refusal. Packets stay in a buffer until {@link #flush}. Confined to the connection's event loop.
 */
final class ConnectionWriter {

    private static final Logger LOG = LoggerFactory.getLogger(ConnectionWriter.class);

    /** How long a DISCONNECT or a refusal may wait for a client that does not read. */
    private static final long CLOSE_SECONDS = 2;

    /**
     * The length at which a Reason String is truncated. An MQTT string has at most 65,535 bytes, and one Java character
     * takes up to three bytes in UTF-8.
     */
    private static final int MAX_REASON_CHARACTERS = 20_000;

    /** The limit on the answers that wait for a client that sends requests, but does not read. */
    static final long MAX_UNREAD_BYTES = 256 << 10;

    /** The estimated memory of a packet that waits in Netty's buffer, apart from its bytes. */
    private static final int ENTRY_BYTES = 128;

    /** The size of a property's identifier and of the length of one string. */
    private static final int STRING_PROPERTY_BYTES = 3;

    /** The size of Receive Maximum, Topic Alias Maximum and Maximum Packet Size, with their identifiers. */
    private static final int CONNACK_PROPERTY_BYTES = 11;

    private static final int CONNACK_HEADER = 0x20;

    /** The size at which a batch is passed to the channel, so that its buffer is not copied again and again to grow. */
    private static final int BATCH_BYTES = 15 << 10;

    private final Channel channel;
    private boolean isMqtt5;
    private long maxPacketBytes = Long.MAX_VALUE;
    private boolean wantsProblemInformation = true;
    private boolean isClosing;
    private long unreadBytes;

    /** The latest packets, which have not been passed to the channel yet. */
    private @Nullable PacketBatch batch;

    ConnectionWriter(Channel channel) {
        this.channel = channel;
    }

    /** Sets the version of MQTT. Until then, a refusal has the format of MQTT 3. */
    void useProtocol(MqttProtocol protocol) {
        isMqtt5 = !protocol.isMqtt3();
    }

    /** Applies the wishes of the client's CONNECT. */
    void useOptionsOf(Inbound.Connect connect) {
        maxPacketBytes = connect.packet().maxPacketBytes();
        wantsProblemInformation = connect.wantsProblemInformation();
    }

    boolean isOpen() {
        return !isClosing && channel.isActive();
    }

    /** Runs the task on the connection's event loop, if the connection is still open then. Thread-safe. */
    void executeIfOpen(Runnable task) {
        execute(() -> {
            if (isOpen()) {
                task.run();
            }
        });
    }

    /** Runs the task on the connection's event loop, even after the end of the connection. Thread-safe. */
    void execute(Runnable task) {
        try {
            channel.eventLoop().execute(() -> run(task));
        } catch (RejectedExecutionException e) {
            // The task can be skipped, because the event loop has stopped, and has closed the connection.
        }
    }

    private void run(Runnable task) {
        try {
            task.run();
        } catch (RuntimeException e) {
            if (isOpen()) {
                channel.pipeline().fireExceptionCaught(e);
            } else {
                LOG.error("Failed to finish the work of a closed connection", e);
            }
        }
    }

    /** Runs the task on the connection's event loop after a delay, even after the end of the connection. */
    ScheduledFuture<?> schedule(Duration delay, Runnable task) {
        return channel.eventLoop().schedule(() -> run(task), delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    /** Returns a future that completes after the delay, but not before the event loop has read from its sockets. */
    CompletableFuture<Void> after(Duration delay) {
        var elapsed = new CompletableFuture<Void>();
        var _ = schedule(delay, () -> elapsed.complete(null));
        return elapsed;
    }

    /** Returns whether so many answers wait for the client that no further requests should be read. */
    boolean hasTooManyUnread() {
        return unreadBytes > MAX_UNREAD_BYTES;
    }

    /** Begins a new count of unread answers. Only the answers since Netty's buffer last became full are counted. */
    void writabilityChanged() {
        unreadBytes = 0;
    }

    /** Returns whether the client's Maximum Packet Size allows a successful CONNACK. */
    boolean fitsConnack(@Nullable String assignedId) {
        return fits(2, connackPropertyBytes(assignedId));
    }

    private static int connackPropertyBytes(@Nullable String assignedId) {
        return CONNACK_PROPERTY_BYTES + (assignedId == null ? 0 : STRING_PROPERTY_BYTES + assignedId.length());
    }

    /** Writes a successful CONNACK, with the limits that the edge sets for the client. */
    void connack(
            boolean sessionPresent, @Nullable String assignedId, @Nullable Long expirySeconds, int maxInboundBytes) {
        var properties = new MqttProperties();
        properties.add(new IntegerProperty(RECEIVE_MAXIMUM, EdgeConfig.RECEIVE_MAXIMUM));
        properties.add(new IntegerProperty(TOPIC_ALIAS_MAXIMUM, TopicAliases.MAXIMUM));
        properties.add(new IntegerProperty(MAXIMUM_PACKET_SIZE, maxInboundBytes));
        if (expirySeconds != null && fits(2, connackPropertyBytes(assignedId) + Byte.BYTES + Integer.BYTES)) {
            properties.add(new IntegerProperty(SESSION_EXPIRY_INTERVAL, expirySeconds.intValue()));
        }
        if (assignedId != null) {
            properties.add(new StringProperty(ASSIGNED_CLIENT_IDENTIFIER, assignedId));
        }
        write(new MqttConnAckMessage(
                header(MqttMessageType.CONNACK),
                new MqttConnAckVariableHeader(MqttConnectReturnCode.CONNECTION_ACCEPTED, sessionPresent, properties)));
    }

    /**
     * Sends a CONNACK with an error, and closes the connection. Netty's encoder cannot be used here, because it learns
     * the version of MQTT only from a CONNECT that has reached Netty's decoder.
     */
    void refuse(ReasonCode code, String reason) {
        ByteBuf body = Unpooled.buffer().writeByte(/* value= */ 0);
        if (isMqtt5) {
            body.writeByte(connackCode(code).code());
            byte[] text = reasonString(reason).getBytes(StandardCharsets.UTF_8);
            boolean explains = text.length > 0 && fits(2, STRING_PROPERTY_BYTES + text.length);
            VariableByteInteger.write(body, explains ? STRING_PROPERTY_BYTES + text.length : 0);
            if (explains) {
                body.writeByte(REASON_STRING).writeShort(text.length).writeBytes(text);
            }
        } else {
            body.writeByte(returnCodeOfMqtt3(code).byteValue());
        }
        ByteBuf packet = Unpooled.buffer().writeByte(CONNACK_HEADER);
        VariableByteInteger.write(packet, body.readableBytes());
        closeAfter(fits(2, 0) ? packet.writeBytes(body) : Unpooled.EMPTY_BUFFER);
    }

    /** Replaces the reason codes that a CONNACK must not have (MQTT 5.0 §3.2.2.2). */
    private static ReasonCode connackCode(ReasonCode code) {
        return switch (code) {
            case SERVER_SHUTTING_DOWN, SESSION_TAKEN_OVER, ADMINISTRATIVE_ACTION -> ReasonCode.SERVER_UNAVAILABLE;
            case MAXIMUM_CONNECT_TIME -> ReasonCode.NOT_AUTHORIZED;
            default -> code;
        };
    }

    /** Chooses among the five errors of MQTT 3.1.1 §3.2.2.3. Clients retry only after "Server unavailable". */
    private static MqttConnectReturnCode returnCodeOfMqtt3(ReasonCode code) {
        return switch (connackCode(code)) {
            case UNSUPPORTED_PROTOCOL_VERSION -> MqttConnectReturnCode.CONNECTION_REFUSED_UNACCEPTABLE_PROTOCOL_VERSION;
            case CLIENT_IDENTIFIER_NOT_VALID -> MqttConnectReturnCode.CONNECTION_REFUSED_IDENTIFIER_REJECTED;
            case BAD_USER_NAME_OR_PASSWORD -> MqttConnectReturnCode.CONNECTION_REFUSED_BAD_USER_NAME_OR_PASSWORD;
            case SERVER_UNAVAILABLE, SERVER_BUSY, QUOTA_EXCEEDED, CONNECTION_RATE_EXCEEDED, UNSPECIFIED_ERROR ->
                MqttConnectReturnCode.CONNECTION_REFUSED_SERVER_UNAVAILABLE;
            default -> MqttConnectReturnCode.CONNECTION_REFUSED_NOT_AUTHORIZED;
        };
    }

    /** Refuses an invalid CONNECT. In MQTT 3, most faults get no CONNACK (MQTT 3.1.1 §3.1.4). */
    void refuse(InvalidPacketException fault) {
        ReasonCode code = fault.code();
        if (isMqtt5
                || code == ReasonCode.UNSUPPORTED_PROTOCOL_VERSION
                || code == ReasonCode.CLIENT_IDENTIFIER_NOT_VALID) {
            refuse(code, String.valueOf(fault.getMessage()));
        } else {
            close();
        }
    }

    /** Sends a DISCONNECT if the client speaks MQTT 5, and closes the connection. */
    void disconnect(ReasonCode code, String reason) {
        var header = new MqttReasonCodeAndPropertiesVariableHeader((byte) code.code(), explain(1, reason, Map.of()));
        closeAfter(isMqtt5 ? new MqttMessage(header(MqttMessageType.DISCONNECT), header) : Unpooled.EMPTY_BUFFER);
    }

    private void closeAfter(Object packet) {
        writeBatch(channel.voidPromise());
        if (isOpen()) {
            isClosing = true;
            Future<?> timeout = channel.eventLoop().schedule(this::close, CLOSE_SECONDS, TimeUnit.SECONDS);
            channel.closeFuture().addListener(closed -> timeout.cancel(false));
            channel.writeAndFlush(packet).addListener(written -> close());
        }
    }

    /** Closes the connection without a last packet. */
    void close() {
        isClosing = true;
        var _ = channel.pipeline().close();
    }

    void pingResponse() {
        answer(MqttMessage.PINGRESP, "");
    }

    /** Writes a PUBACK, PUBREC or PUBCOMP. For an MQTT 3 client, Netty's encoder omits the reason. */
    void acknowledge(
            MqttMessageType type, int packetId, ReasonCode code, String reason, Map<String, String> userProperties) {
        if (code == ReasonCode.SUCCESS) {
            countIfUnread("");
            batch().addAcknowledgement(type, packetId);
            return;
        }
        MqttProperties properties = explainIfWanted(3, reason, userProperties);
        answer(
                new MqttMessage(
                        header(type), new MqttPubReplyMessageVariableHeader(packetId, (byte) code.code(), properties)),
                reason);
    }

    void suback(Inbound.Subscribe request, SubscribePacket.Answer answer) {
        int[] codes = new int[answer.codes().size()];
        for (int i = 0; i < codes.length; i++) {
            codes[i] = switch (answer.codes().get(i)) {
                case SUCCESS -> request.packet().filters().get(i).options().qos();
                case IMPLEMENTATION_SPECIFIC_ERROR, NOT_AUTHORIZED, TOPIC_FILTER_INVALID, QUOTA_EXCEEDED ->
                    isMqtt5 ? answer.codes().get(i).code() : ReasonCode.UNSPECIFIED_ERROR.code();
                default -> ReasonCode.UNSPECIFIED_ERROR.code();
            };
        }
        var header = new MqttMessageIdAndPropertiesVariableHeader(
                request.packetId(), explainIfWanted(2 + codes.length, answer.reason(), answer.properties()));
        if (fits(2 + codes.length, 0)) {
            answer(
                    new MqttSubAckMessage(header(MqttMessageType.SUBACK), header, new MqttSubAckPayload(codes)),
                    answer.reason());
        }
    }

    void unsuback(int packetId, UnsubscribePacket.Answer answer) {
        List<Short> codes =
                answer.codes().stream().map(code -> (short) code.code()).toList();
        var header = new MqttMessageIdAndPropertiesVariableHeader(
                packetId, explainIfWanted(2 + codes.size(), answer.reason(), Map.of()));
        if (fits(2 + codes.size(), 0)) {
            answer(
                    new MqttUnsubAckMessage(header(MqttMessageType.UNSUBACK), header, new MqttUnsubAckPayload(codes)),
                    answer.reason());
        }
    }

    private void answer(MqttMessage packet, String reason) {
        countIfUnread(reason);
        write(packet);
    }

    private void countIfUnread(String reason) {
        if (!channel.isWritable()) {
            unreadBytes += ENTRY_BYTES + reason.length();
        }
    }

    /**
     * Writes a PUBLISH or a PUBREL. The outbox has checked that the packet fits the client's Maximum Packet Size.
     *
     * @param now the time for the Message Expiry Interval, in milliseconds since 1970
     * @param written runs when the packet is written to the socket, or has failed to be; may be null
     */
    void deliver(Outbound packet, long now, @Nullable Runnable written) {
        switch (packet) {
            case Outbound.Publish publish -> batch().addPublish(publish, now);
            case Outbound.Release _ -> batch().addAcknowledgement(MqttMessageType.PUBREL, packet.packetId());
        }
        if (written != null) {
            writeBatch(channel.newPromise()
                    .addListener(ChannelFutureListener.FIRE_EXCEPTION_ON_FAILURE)
                    .addListener(done -> written.run()));
        }
    }

    /** Returns a batch that has space for another packet. */
    private PacketBatch batch() {
        if (batch != null && batch.bytes().readableBytes() >= BATCH_BYTES) {
            writeBatch(channel.voidPromise());
        }
        if (batch == null) {
            batch = new PacketBatch(isMqtt5);
        }
        return batch;
    }

    private void writeBatch(ChannelPromise promise) {
        PacketBatch complete = batch;
        batch = null;
        if (complete != null && isOpen()) {
            var _ = channel.write(complete.bytes(), promise);
        }
    }

    private void write(MqttMessage packet) {
        writeBatch(channel.voidPromise());
        if (isOpen()) {
            var _ = channel.write(packet, channel.voidPromise());
        }
    }

    void flush() {
        writeBatch(channel.voidPromise());
        channel.flush();
    }

    private static MqttFixedHeader header(MqttMessageType type) {
        return new MqttFixedHeader(type, false, MqttQoS.AT_MOST_ONCE, false, 0);
    }

    /** Like {@link #explain}, for the packets to which Request Problem Information applies (MQTT 5.0 §3.1.2.11.7). */
    private MqttProperties explainIfWanted(int otherBytes, String reason, Map<String, String> userProperties) {
        return wantsProblemInformation ? explain(otherBytes, reason, userProperties) : MqttProperties.NO_PROPERTIES;
    }

    /**
     * Returns as many of the user properties and the Reason String as fit into a packet.
     *
     * @param otherBytes the size of the packet without its fixed header and its properties
     */
    private MqttProperties explain(int otherBytes, String reason, Map<String, String> userProperties) {
        if (reason.isEmpty() && userProperties.isEmpty()) {
            return MqttProperties.NO_PROPERTIES;
        }
        var properties = new MqttProperties();
        int bytes = 0;
        for (var each : userProperties.entrySet()) {
            int more = STRING_PROPERTY_BYTES + Short.BYTES + ByteBufUtil.utf8Bytes(each.getKey() + each.getValue());
            if (fits(otherBytes, bytes + more)) {
                properties.add(new MqttProperties.UserProperty(each.getKey(), each.getValue()));
                bytes += more;
            }
        }
        String text = reasonString(reason);
        if (!text.isEmpty() && fits(otherBytes, bytes + STRING_PROPERTY_BYTES + ByteBufUtil.utf8Bytes(text))) {
            properties.add(new StringProperty(REASON_STRING, text));
        }
        return properties;
    }

    private boolean fits(int otherBytes, int propertyBytes) {
        int remaining = otherBytes + VariableByteInteger.sizeOf(propertyBytes) + propertyBytes;
        return 1 + VariableByteInteger.sizeOf(remaining) + remaining <= maxPacketBytes;
    }

    /**
     * Makes a text a valid MQTT string. A reason may quote a payload or a descriptor, so it can be too long, and can
     * have characters at which the client would close the connection.
     */
    private static String reasonString(String text) {
        var valid = new StringBuilder();
        text.substring(0, Math.min(text.length(), MAX_REASON_CHARACTERS))
                .codePoints()
                .forEach(character -> {
                    boolean isForbidden = Character.isISOControl(character)
                            || Character.getType(character) == Character.SURROGATE
                            || Utf16.isNoncharacter(character);
                    valid.appendCodePoint(isForbidden ? ' ' : character);
                });
        return valid.toString();
    }
}
