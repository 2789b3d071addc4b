package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.listener.InvalidPacketException.malformed;
import static io.hereabouts.bridge.listener.InvalidPacketException.protocolError;
import static io.netty.handler.codec.mqtt.MqttProperties.AUTHENTICATION_DATA;
import static io.netty.handler.codec.mqtt.MqttProperties.AUTHENTICATION_METHOD;
import static io.netty.handler.codec.mqtt.MqttProperties.CONTENT_TYPE;
import static io.netty.handler.codec.mqtt.MqttProperties.CORRELATION_DATA;
import static io.netty.handler.codec.mqtt.MqttProperties.MAXIMUM_PACKET_SIZE;
import static io.netty.handler.codec.mqtt.MqttProperties.PAYLOAD_FORMAT_INDICATOR;
import static io.netty.handler.codec.mqtt.MqttProperties.PUBLICATION_EXPIRY_INTERVAL;
import static io.netty.handler.codec.mqtt.MqttProperties.RECEIVE_MAXIMUM;
import static io.netty.handler.codec.mqtt.MqttProperties.REQUEST_PROBLEM_INFORMATION;
import static io.netty.handler.codec.mqtt.MqttProperties.REQUEST_RESPONSE_INFORMATION;
import static io.netty.handler.codec.mqtt.MqttProperties.RESPONSE_TOPIC;
import static io.netty.handler.codec.mqtt.MqttProperties.SESSION_EXPIRY_INTERVAL;
import static io.netty.handler.codec.mqtt.MqttProperties.SUBSCRIPTION_IDENTIFIER;
import static io.netty.handler.codec.mqtt.MqttProperties.TOPIC_ALIAS;
import static io.netty.handler.codec.mqtt.MqttProperties.WILL_DELAY_INTERVAL;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.outbox.Acknowledgement;
import io.hereabouts.bridge.packet.ApplicationMessage;
import io.hereabouts.bridge.packet.ConnectPacket;
import io.hereabouts.bridge.packet.MqttProtocol;
import io.hereabouts.bridge.packet.SubscribePacket;
import io.hereabouts.bridge.packet.UnsubscribePacket;
import io.hereabouts.bridge.packet.UserProperties;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.subscription.Subscription;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.mqtt.MqttConnectMessage;
import io.netty.handler.codec.mqtt.MqttConnectPayload;
import io.netty.handler.codec.mqtt.MqttConnectVariableHeader;
import io.netty.handler.codec.mqtt.MqttFixedHeader;
import io.netty.handler.codec.mqtt.MqttIdentifierRejectedException;
import io.netty.handler.codec.mqtt.MqttMessage;
import io.netty.handler.codec.mqtt.MqttMessageIdAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttMessageType;
import io.netty.handler.codec.mqtt.MqttPubReplyMessageVariableHeader;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttQoS;
import io.netty.handler.codec.mqtt.MqttReasonCodeAndPropertiesVariableHeader;
import io.netty.handler.codec.mqtt.MqttReasonCodes;
import io.netty.handler.codec.mqtt.MqttSubscribeMessage;
import io.netty.handler.codec.mqtt.MqttSubscriptionOption;
import io.netty.handler.codec.mqtt.MqttTopicSubscription;
import io.netty.handler.codec.mqtt.MqttUnsubscribeMessage;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Checks the packets that Netty has decoded, and converts them to {@link Inbound} records. Also resolves Topic Aliases,
 * and assigns client ids. An invalid packet causes an {@link InvalidPacketException}. Confined to the connection's
 * event loop.
 */
final class PacketReader extends SimpleChannelInboundHandler<MqttMessage> {

    private static final int MAX_PACKETS_IN_FLIGHT = 65_535;
    private static final long LARGEST_PACKET_BYTES = 268_435_460L;
    private static final long NEVER_EXPIRES = 0xFFFF_FFFFL;

    private static final int FIRST_ERROR_CODE = 0x80;

    /** The estimated memory of a decoded packet, topic filter or user property, apart from its text. */
    private static final long OBJECT_BYTES = 128;

    /** The user event that names the sender of a CONNECT before that packet is checked, for the log of a refusal. */
    record ClaimedNames(String client, String user) {}

    private final TopicAliases aliases;
    private @Nullable MqttProtocol protocol;

    PacketReader(TopicAliases aliases) {
        this.aliases = aliases;
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext ctx) {
        aliases.release();
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
        if (event instanceof MqttProtocol chosen) {
            protocol = chosen;
        }
        ctx.fireUserEventTriggered(event);
    }

    @Override
    protected void channelRead0(ChannelHandlerContext ctx, MqttMessage packet) {
        if (packet.decoderResult().isFailure()) {
            throw explain(packet.decoderResult().cause());
        }
        if (packet.payload() instanceof MqttConnectPayload connect) {
            ctx.fireUserEventTriggered(
                    new ClaimedNames(connect.clientIdentifier(), Objects.requireNonNullElse(connect.userName(), "")));
        }
        MqttMessageType type = packet.fixedHeader().messageType();
        ctx.fireChannelRead(
                switch (type) {
                    case CONNECT -> connect((MqttConnectMessage) packet);
                    case PUBLISH -> publish((MqttPublishMessage) packet);
                    case PUBACK, PUBREC, PUBREL, PUBCOMP ->
                        acknowledgement(type, (MqttPubReplyMessageVariableHeader) packet.variableHeader());
                    case SUBSCRIBE -> subscribe((MqttSubscribeMessage) packet);
                    case UNSUBSCRIBE -> unsubscribe((MqttUnsubscribeMessage) packet);
                    case PINGREQ -> new Inbound.Ping();
                    case DISCONNECT -> disconnect((MqttReasonCodeAndPropertiesVariableHeader) packet.variableHeader());
                    default -> throw new IllegalStateException("RawPackets has not refused a " + type);
                });
    }

    private static InvalidPacketException explain(Throwable failure) {
        return switch (failure) {
            case MqttIdentifierRejectedException _ ->
                new InvalidPacketException(ReasonCode.CLIENT_IDENTIFIER_NOT_VALID, "MQTT 3.1 needs a client id");
            case TooLongFrameException _ -> RawPackets.truncated();
            default -> malformed(String.valueOf(failure.getMessage()));
        };
    }

    private Inbound connect(MqttConnectMessage connect) {
        MqttProtocol chosen = Objects.requireNonNull(protocol);
        MqttConnectVariableHeader header = connect.variableHeader();
        MqttConnectPayload payload = connect.payload();
        var properties = new PacketProperties(header.properties());
        if (chosen.isMqtt3() && header.hasPassword() && !header.hasUserName()) {
            throw malformed("the CONNECT has a password, but no user name");
        }
        String method = properties.text(AUTHENTICATION_METHOD, "Authentication Method");
        if (method == null && properties.binary(AUTHENTICATION_DATA) != null) {
            throw protocolError("the CONNECT has Authentication Data, but no Authentication Method");
        }
        properties.flag(REQUEST_RESPONSE_INFORMATION, "Request Response Information");
        Integer problemInformation = properties.flag(REQUEST_PROBLEM_INFORMATION, "Request Problem Information");
        boolean hasMqtt3Session = chosen.isMqtt3() && !header.isCleanSession();
        String client = PacketProperties.requireValid(payload.clientIdentifier(), "client id");
        if (ByteBufUtil.utf8Bytes(client) > EdgeConfig.MAX_CLIENT_ID_BYTES) {
            throw new InvalidPacketException(
                    ReasonCode.CLIENT_IDENTIFIER_NOT_VALID,
                    "the client id exceeds the limit of " + EdgeConfig.MAX_CLIENT_ID_BYTES + " bytes");
        }
        if (client.isEmpty() && hasMqtt3Session) {
            throw new InvalidPacketException(
                    ReasonCode.CLIENT_IDENTIFIER_NOT_VALID, "a session without Clean Session needs a client id");
        }
        var packet = new ConnectPacket(
                client.isEmpty() ? "auto-" + UUID.randomUUID() : client,
                chosen,
                header.isCleanSession(),
                hasMqtt3Session ? NEVER_EXPIRES : properties.number(SESSION_EXPIRY_INTERVAL, 0),
                (int) properties.positive(RECEIVE_MAXIMUM, "Receive Maximum", MAX_PACKETS_IN_FLIGHT),
                properties.positive(MAXIMUM_PACKET_SIZE, "Maximum Packet Size", LARGEST_PACKET_BYTES),
                Optional.ofNullable(payload.userName()).map(name -> PacketProperties.requireValid(name, "user name")),
                Optional.ofNullable(payload.passwordInBytes()),
                Optional.ofNullable(method),
                will(header, payload),
                properties.user());
        return new Inbound.Connect(
                packet, client.isEmpty(), header.keepAliveTimeSeconds(), !Objects.equals(problemInformation, 0));
    }

    private static Optional<ConnectPacket.Will> will(MqttConnectVariableHeader header, MqttConnectPayload payload) {
        if (!header.isWillFlag()) {
            if (header.willQos() != 0 || header.isWillRetain()) {
                throw malformed("the CONNECT has Will QoS or Will Retain, but no will");
            }
            return Optional.empty();
        }
        if (header.willQos() > MqttQoS.EXACTLY_ONCE.value()) {
            throw malformed("the will has QoS 3");
        }
        String topic = payload.willTopic();
        if (topic == null) {
            // MQTT allows such a topic name, but Netty's decoder skips it.
            throw new InvalidPacketException(
                    ReasonCode.TOPIC_NAME_INVALID, "the topic name of the will exceeds the limit of 32,767 bytes");
        }
        if (!isTopicName(PacketProperties.requireValid(topic, "topic name of the will"))) {
            throw new InvalidPacketException(
                    ReasonCode.TOPIC_NAME_INVALID, "the topic name of the will is empty, or has a wildcard");
        }
        var properties = new PacketProperties(payload.willProperties());
        return Optional.of(new ConnectPacket.Will(
                message(topic, header.willQos(), header.isWillRetain(), payload.willMessageInBytes(), properties),
                properties.number(WILL_DELAY_INTERVAL, 0)));
    }

    private Inbound publish(MqttPublishMessage publish) {
        MqttFixedHeader header = publish.fixedHeader();
        int qos = header.qosLevel().value();
        if (qos == 0 && header.isDup()) {
            throw protocolError("a PUBLISH of QoS 0 has the DUP flag");
        }
        var properties = new PacketProperties(publish.variableHeader().properties());
        if (properties.number(SUBSCRIPTION_IDENTIFIER) != null) {
            throw protocolError("a client must not send a Subscription Identifier in a PUBLISH");
        }
        String sent = PacketProperties.requireValid(publish.variableHeader().topicName(), "topic name");
        String topic = aliases.resolve(sent, properties.number(TOPIC_ALIAS));
        var message = message(topic, qos, header.isRetain(), ByteBufUtil.getBytes(publish.payload()), properties);
        long bytes = memory(publish, message.properties().all().size()) + topic.length() - sent.length();
        int packetBytes = header.remainingLength() + topic.length() - sent.length();
        return new Inbound.Publish(publish.variableHeader().packetId(), message, bytes, packetBytes);
    }

    private static ApplicationMessage message(
            String topic, int qos, boolean retain, byte[] payload, PacketProperties properties) {
        String responseTopic = properties.text(RESPONSE_TOPIC, "Response Topic");
        if (responseTopic != null && !isTopicName(responseTopic)) {
            throw protocolError("the Response Topic is empty, or has a wildcard");
        }
        return new ApplicationMessage(
                topic,
                qos,
                retain,
                ByteBuffer.wrap(payload),
                properties.number(PUBLICATION_EXPIRY_INTERVAL),
                properties.flag(PAYLOAD_FORMAT_INDICATOR, "Payload Format Indicator"),
                properties.text(CONTENT_TYPE, "Content Type"),
                responseTopic,
                properties.binary(CORRELATION_DATA),
                properties.user());
    }

    /** Tests only the rules of MQTT. A name that merely exceeds a limit of the edge does not end the connection. */
    private static boolean isTopicName(String text) {
        return !text.isEmpty() && text.indexOf('+') < 0 && text.indexOf('#') < 0;
    }

    private static Inbound acknowledgement(MqttMessageType type, MqttPubReplyMessageVariableHeader header) {
        // PUBACK and PUBREC have the same reason codes, and so have PUBREL and PUBCOMP.
        boolean answersPublish = type == MqttMessageType.PUBACK || type == MqttMessageType.PUBREC;
        int code = requireKnown(
                header.reasonCode(),
                answersPublish ? MqttReasonCodes.PubAck::valueOf : MqttReasonCodes.PubRel::valueOf,
                type);
        new PacketProperties(header.properties()).checkExplanation();
        if (type == MqttMessageType.PUBREL) {
            return new Inbound.Release(header.messageId());
        }
        boolean awaitsRelease = type == MqttMessageType.PUBREC && code < FIRST_ERROR_CODE;
        return new Inbound.Acknowledge(
                type,
                new Acknowledgement(
                        awaitsRelease ? Acknowledgement.Kind.RECEIVED : Acknowledgement.Kind.COMPLETED,
                        header.messageId()));
    }

    private static int requireKnown(byte code, Function<Byte, @Nullable Enum<?>> lookUp, MqttMessageType type) {
        try {
            if (lookUp.apply(code) != null) {
                return Byte.toUnsignedInt(code);
            }
        } catch (IllegalArgumentException e) {
            // Netty throws for a code above its highest one, and returns null for any other unknown code.
        }
        throw protocolError("reason code 0x%02X is not allowed in a %s".formatted(code, type));
    }

    private static Inbound subscribe(MqttSubscribeMessage subscribe) {
        MqttMessageIdAndPropertiesVariableHeader header = subscribe.idAndPropertiesVariableHeader();
        var properties = new PacketProperties(header.properties());
        int identifier = (int) properties.positive(SUBSCRIPTION_IDENTIFIER, "Subscription Identifier", 0);
        List<SubscribePacket.Filter> filters = new ArrayList<>();
        for (MqttTopicSubscription each : subscribe.payload().topicSubscriptions()) {
            String filter = PacketProperties.requireValid(each.topicFilter(), "topic filter");
            MqttSubscriptionOption sent = each.option();
            if (sent.isNoLocal() && SubscribedFilter.isShared(filter)) {
                throw protocolError("a shared subscription must not have the option No Local");
            }
            var options = new Subscription.Options(
                    sent.qos().value(),
                    sent.isNoLocal(),
                    sent.isRetainAsPublished(),
                    sent.retainHandling().value(),
                    identifier == 0 ? null : identifier);
            filters.add(new SubscribePacket.Filter(filter, options));
        }
        if (filters.isEmpty()) {
            throw protocolError("the SUBSCRIBE has no topic filter");
        }
        // Line breaks and tabs are read as spaces, so that clients can send pretty-printed descriptors.
        UserProperties user = properties.user(
                value -> value.replace('\n', ' ').replace('\r', ' ').replace('\t', ' '));
        return new Inbound.Subscribe(
                header.messageId(),
                new SubscribePacket(filters, user),
                memory(subscribe, filters.size() + user.all().size()));
    }

    private static Inbound unsubscribe(MqttUnsubscribeMessage unsubscribe) {
        MqttMessageIdAndPropertiesVariableHeader header = unsubscribe.idAndPropertiesVariableHeader();
        List<String> filters = unsubscribe.payload().topics();
        if (filters.isEmpty()) {
            throw protocolError("the UNSUBSCRIBE has no topic filter");
        }
        filters.forEach(filter -> PacketProperties.requireValid(filter, "topic filter"));
        UserProperties user = new PacketProperties(header.properties()).user();
        return new Inbound.Unsubscribe(
                header.messageId(),
                new UnsubscribePacket(filters, user),
                memory(unsubscribe, filters.size() + user.all().size()));
    }

    private static Inbound disconnect(MqttReasonCodeAndPropertiesVariableHeader header) {
        int code = requireKnown(header.reasonCode(), MqttReasonCodes.Disconnect::valueOf, MqttMessageType.DISCONNECT);
        var properties = new PacketProperties(header.properties());
        properties.checkExplanation();
        return new Inbound.Disconnect(code == ReasonCode.SUCCESS.code(), properties.number(SESSION_EXPIRY_INTERVAL));
    }

    /** Estimates the memory of a decoded packet that has this many topic filters and user properties. */
    private static long memory(MqttMessage packet, int parts) {
        return packet.fixedHeader().remainingLength() + OBJECT_BYTES * (1 + parts);
    }
}
