package io.hereabouts.bridge.hivemq;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Lists;
import com.google.common.primitives.ImmutableIntArray;
import com.hivemq.codec.encoder.mqtt5.Mqtt5PayloadFormatIndicator;
import com.hivemq.configuration.entity.mqtt.MqttConfigurationDefaults;
import com.hivemq.mqtt.message.MessageWithID;
import com.hivemq.mqtt.message.ProtocolVersion;
import com.hivemq.mqtt.message.QoS;
import com.hivemq.mqtt.message.connect.CONNECT;
import com.hivemq.mqtt.message.connect.MqttWillPublish;
import com.hivemq.mqtt.message.mqtt5.Mqtt5UserProperties;
import com.hivemq.mqtt.message.mqtt5.MqttUserProperty;
import com.hivemq.mqtt.message.puback.PUBACK;
import com.hivemq.mqtt.message.publish.PUBLISH;
import com.hivemq.mqtt.message.publish.PUBLISHFactory;
import com.hivemq.mqtt.message.pubrec.PUBREC;
import com.hivemq.mqtt.message.reason.Mqtt5PubAckReasonCode;
import com.hivemq.mqtt.message.reason.Mqtt5PubRecReasonCode;
import com.hivemq.mqtt.message.reason.Mqtt5SubAckReasonCode;
import com.hivemq.mqtt.message.reason.Mqtt5UnsubAckReasonCode;
import com.hivemq.mqtt.message.suback.SUBACK;
import com.hivemq.mqtt.message.subscribe.SUBSCRIBE;
import com.hivemq.mqtt.message.subscribe.Topic;
import com.hivemq.mqtt.message.unsuback.UNSUBACK;
import com.hivemq.mqtt.message.unsubscribe.UNSUBSCRIBE;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.packet.ApplicationMessage;
import io.hereabouts.bridge.packet.ConnectPacket;
import io.hereabouts.bridge.packet.MqttProtocol;
import io.hereabouts.bridge.packet.SubscribePacket;
import io.hereabouts.bridge.packet.UnsubscribePacket;
import io.hereabouts.bridge.packet.UserProperties;
import io.hereabouts.edgeapi.subscription.Subscription;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Converts between HiveMQ's packet classes and the edge's own packet records. */
final class Packets {

    private static final String SENDER = "hereabouts";

    /**
     * The length at which a Reason String is truncated. An MQTT string has at most 65,535 bytes, and one Java character
     * takes up to three bytes in UTF-8.
     */
    private static final int MAX_REASON_CHARACTERS = 20_000;

    private Packets() {}

    static ConnectPacket decode(CONNECT connect, boolean isBrokerBridge) {
        String version =
                switch (connect.getProtocolVersion()) {
                    case MQTTv3_1 -> "3.1";
                    case MQTTv3_1_1 -> "3.1.1";
                    case MQTTv5 -> "5.0";
                };
        return new ConnectPacket(
                connect.getClientIdentifier(),
                new MqttProtocol(version, isBrokerBridge),
                connect.isCleanStart(),
                connect.getSessionExpiryInterval(),
                connect.getReceiveMaximum(),
                connect.getMaximumPacketSize(),
                Optional.ofNullable(connect.getUsername()),
                Optional.ofNullable(connect.getPassword()),
                Optional.ofNullable(connect.getAuthMethod()),
                Optional.ofNullable(connect.getWillPublish())
                        .map(will -> decode(will, connect.getProtocolVersion() == ProtocolVersion.MQTTv5)),
                decode(connect.getUserProperties()));
    }

    private static ConnectPacket.Will decode(MqttWillPublish will, boolean isMqtt5) {
        // For an MQTT 3 will, HiveMQ fills in an expiry and a payload format that the client has not sent. Both are
        // ignored.
        var message = new ApplicationMessage(
                will.getTopic(),
                will.getQos().getQosNumber(),
                will.isRetain(),
                payload(will.getPayload()),
                isMqtt5 ? expiry(will.getMessageExpiryInterval()) : null,
                isMqtt5 ? format(will.getPayloadFormatIndicator()) : null,
                will.getContentType(),
                will.getResponseTopic(),
                wrap(will.getCorrelationData()),
                decode(will.getUserProperties()));
        return new ConnectPacket.Will(message, will.getDelayInterval());
    }

    static ApplicationMessage decode(PUBLISH publish) {
        return new ApplicationMessage(
                publish.getTopic(),
                publish.getQoS().getQosNumber(),
                publish.isRetain(),
                payload(publish.getPayload()),
                expiry(publish.getMessageExpiryInterval()),
                format(publish.getPayloadFormatIndicator()),
                publish.getContentType(),
                publish.getResponseTopic(),
                wrap(publish.getCorrelationData()),
                decode(publish.getUserProperties()));
    }

    static SubscribePacket decode(SUBSCRIBE subscribe) {
        Integer identifier = subscribe.getSubscriptionIdentifier() > 0 ? subscribe.getSubscriptionIdentifier() : null;
        List<SubscribePacket.Filter> filters = new ArrayList<>();
        for (Topic topic : subscribe.getTopics()) {
            var options = new Subscription.Options(
                    topic.getQoS().getQosNumber(),
                    topic.isNoLocal(),
                    topic.isRetainAsPublished(),
                    topic.getRetainHandling().getCode(),
                    identifier);
            filters.add(new SubscribePacket.Filter(topic.getTopic(), options));
        }
        return new SubscribePacket(filters, decode(subscribe.getUserProperties()));
    }

    static UnsubscribePacket decode(UNSUBSCRIBE unsubscribe) {
        return new UnsubscribePacket(unsubscribe.getTopics(), decode(unsubscribe.getUserProperties()));
    }

    /**
     * Returns a view of HiveMQ's user properties. A copy would double the memory that a client can occupy with a
     * CONNECT before it is authenticated.
     */
    private static UserProperties decode(Mqtt5UserProperties properties) {
        return new UserProperties(
                Lists.transform(properties.asList(), each -> new UserProperty(each.getName(), each.getValue())));
    }

    private static ByteBuffer payload(byte @Nullable [] bytes) {
        return ByteBuffer.wrap(bytes == null ? new byte[0] : bytes);
    }

    private static @Nullable ByteBuffer wrap(byte @Nullable [] bytes) {
        return bytes == null ? null : ByteBuffer.wrap(bytes);
    }

    /**
     * Returns the Message Expiry Interval, or null if it is absent. HiveMQ represents an absent interval by a number
     * beyond MQTT's range.
     */
    private static @Nullable Long expiry(long seconds) {
        return seconds > PUBLISH.MESSAGE_EXPIRY_INTERVAL_MAX ? null : seconds;
    }

    private static @Nullable Integer format(@Nullable Mqtt5PayloadFormatIndicator indicator) {
        return indicator == null ? null : indicator.getCode();
    }

    /**
     * Truncates a text to fit into a Reason String, without splitting a surrogate pair. Returns null for an empty text.
     */
    static @Nullable String reasonString(String text) {
        int end = MAX_REASON_CHARACTERS;
        if (text.length() > end) {
            return text.substring(0, Character.isLowSurrogate(text.charAt(end)) ? end - 1 : end);
        }
        return text.isEmpty() ? null : text;
    }

    static SUBACK suback(SUBSCRIBE subscribe, SubscribePacket.Answer answer) {
        List<Mqtt5SubAckReasonCode> codes = new ArrayList<>();
        for (int i = 0; i < answer.codes().size(); i++) {
            ReasonCode code = answer.codes().get(i);
            int qos = subscribe.getTopics().get(i).getQoS().getQosNumber();
            codes.add(Objects.requireNonNullElse(
                    Mqtt5SubAckReasonCode.fromCode(code == ReasonCode.SUCCESS ? qos : code.code()),
                    Mqtt5SubAckReasonCode.UNSPECIFIED_ERROR));
        }
        ImmutableList.Builder<MqttUserProperty> properties = ImmutableList.builder();
        answer.properties().forEach((name, value) -> properties.add(new MqttUserProperty(name, value)));
        return new SUBACK(
                subscribe.getPacketIdentifier(),
                codes,
                reasonString(answer.reason()),
                Mqtt5UserProperties.of(properties.build()));
    }

    static UNSUBACK unsuback(int packetId, UnsubscribePacket.Answer answer) {
        List<Mqtt5UnsubAckReasonCode> codes = answer.codes().stream()
                .map(code -> Mqtt5UnsubAckReasonCode.fromCode(code.code()))
                .toList();
        return new UNSUBACK(packetId, codes, reasonString(answer.reason()));
    }

    /**
     * Creates the PUBACK (QoS 1) or the PUBREC (QoS 2) for a PUBLISH. For an MQTT 3 client, HiveMQ's encoder omits the
     * reason code and the Reason String.
     */
    static MessageWithID acknowledgement(int qos, int packetId, ReasonCode code, String reason) {
        Mqtt5UserProperties none = Mqtt5UserProperties.NO_USER_PROPERTIES;
        return qos == 1
                ? new PUBACK(packetId, Mqtt5PubAckReasonCode.fromCode(code.code()), reasonString(reason), none)
                : new PUBREC(packetId, Mqtt5PubRecReasonCode.fromCode(code.code()), reasonString(reason), none);
    }

    /**
     * Creates HiveMQ's PUBLISH, for a client of any MQTT version. The result must not be shared between clients,
     * because HiveMQ's encoder stores lengths in it.
     */
    static PUBLISH encode(Outbound.Publish packet, long now) {
        Publication publication = packet.message().publication();
        ImmutableList.Builder<MqttUserProperty> properties = ImmutableList.builder();
        packet.forEachUserProperty((name, value) -> properties.add(new MqttUserProperty(name, value)));
        QoS qos = Objects.requireNonNull(QoS.valueOf(packet.recipient().qos()));
        Integer format = publication.getPayloadFormatIndicator();
        ByteBuffer correlation = publication.getCorrelationData();
        return new PUBLISHFactory.Mqtt5Builder()
                .withHivemqId(SENDER)
                .withPublishId(0)
                .withTopic(publication.getTopic())
                .withQoS(qos)
                .withOnwardQos(qos)
                .withPacketIdentifier(packet.packetId())
                .withDuplicateDelivery(packet.duplicate())
                .withRetain(packet.retain())
                .withPayload(bytes(publication.getPayload()))
                .withMessageExpiryInterval(
                        packet.expiryInterval(now).orElse(MqttConfigurationDefaults.MAX_EXPIRY_INTERVAL_DEFAULT))
                .withPayloadFormatIndicator(format == null ? null : Mqtt5PayloadFormatIndicator.fromCode(format))
                .withContentType(publication.getContentType())
                .withResponseTopic(publication.getResponseTopic())
                .withCorrelationData(correlation == null ? null : bytes(correlation))
                .withSubscriptionIdentifiers(
                        ImmutableIntArray.copyOf(packet.recipient().subscriptionIdentifiers()))
                .withUserProperties(Mqtt5UserProperties.of(properties.build()))
                .build();
    }

    /**
     * Returns the buffer's content as an array, without copying if the backing array has exactly that content. Avro
     * decodes into such arrays, so all subscribers' packets can share one payload.
     */
    @SuppressWarnings("ByteBufferBackingArray") // checked
    private static byte[] bytes(ByteBuffer buffer) {
        if (buffer.hasArray() && buffer.array().length == buffer.remaining()) {
            return buffer.array();
        }
        byte[] bytes = new byte[buffer.remaining()];
        buffer.duplicate().get(bytes);
        return bytes;
    }
}
