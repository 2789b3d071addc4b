package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.packets.general.UserProperties;
import com.hivemq.extension.sdk.api.packets.publish.PayloadFormatIndicator;
import com.hivemq.extension.sdk.api.packets.publish.PublishPacket;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.zip.CRC32C;

/** Turns a PUBLISH into the record that goes to Kafka. Thread-safe. */
final class PublicationRecords {

    /** MQTT's largest interval; HiveMQ answers with the next larger number if there is none. */
    private static final long MAX_EXPIRY_SECONDS = 0xFFFF_FFFFL;

    /** What a user property takes beyond name and value, at most: two lengths and a byte. */
    private static final int PROPERTY_BYTES = 7;

    private static final long RUN = new SecureRandom().nextLong();
    private static final AtomicLong LAST = new AtomicLong();

    private final EdgeId edge;
    private final UserPropertyNames names;

    PublicationRecords(EdgeId edge, UserPropertyNames names) {
        this.edge = edge;
        this.names = names;
    }

    /** The bytes in the record that the client chooses, without the payload. */
    static long bytesBesidesPayload(PublishPacket publish) {
        long bytes = utf8(publish.getTopic());
        bytes += publish.getContentType().map(PublicationRecords::utf8).orElse(0);
        bytes += publish.getResponseTopic().map(PublicationRecords::utf8).orElse(0);
        bytes += publish.getCorrelationData().map(ByteBuffer::remaining).orElse(0);
        for (com.hivemq.extension.sdk.api.packets.general.UserProperty property :
                publish.getUserProperties().asList()) {
            bytes += PROPERTY_BYTES + utf8(property.getName()) + utf8(property.getValue());
        }
        return bytes;
    }

    /**
     * Whether the PUBLISH is to be retained and there is no memory for it. This is an estimate: the record also has
     * some dozen bytes more, and the client's name.
     */
    static boolean noRoomToRetain(PublishPacket publish, String entity, Bridge bridge) {
        return publish.getRetain()
                && !isEmpty(publish)
                && !bridge.retained().hasRoom(new RetainedKey(publish.getTopic(), entity), bytes(publish));
    }

    /** The same for one that is about no entity, and is carried. */
    static boolean noRoomToRetain(PublishPacket publish, Bridge bridge) {
        return publish.getRetain()
                && !isEmpty(publish)
                && !bridge.messages().hasRoom(publish.getTopic(), bytes(publish));
    }

    private static int bytes(PublishPacket publish) {
        int payload = publish.getPayload().map(ByteBuffer::remaining).orElse(0);
        return Math.toIntExact(payload + bytesBesidesPayload(publish));
    }

    static boolean isEmpty(PublishPacket publish) {
        return publish.getPayload().map(ByteBuffer::remaining).orElse(0) == 0;
    }

    /** The same for a PUBLISH that is sent again, and most likely not for another message. */
    static int checksum(PublishPacket publish) {
        CRC32C sum = new CRC32C();
        sum.update(publish.getTopic().getBytes(StandardCharsets.UTF_8));
        publish.getUserProperties()
                .asList()
                .forEach(p -> sum.update((p.getName() + '=' + p.getValue()).getBytes(StandardCharsets.UTF_8)));
        publish.getCorrelationData().map(ByteBuffer::duplicate).ifPresent(sum::update);
        publish.getPayload().map(ByteBuffer::duplicate).ifPresent(sum::update);
        return (int) sum.getValue();
    }

    private static int utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }

    /** A publication-id that no other publication has. */
    static String newId() {
        return HexFormat.of().toHexDigits(RUN) + HexFormat.of().toHexDigits(LAST.incrementAndGet());
    }

    /** @param properties the user properties, without those that only the edge may set */
    Publication of(PublishPacket publish, String client, UserProperties properties, long now) {
        return of(publish, newId(), client, properties.asList(), now);
    }

    /** As above, under this publication-id and with the user properties as a list. */
    Publication of(
            PublishPacket publish,
            String id,
            String client,
            List<com.hivemq.extension.sdk.api.packets.general.UserProperty> properties,
            long now) {
        List<UserProperty> others = properties.stream()
                .filter(p -> !p.getName().equals(names.entity()))
                .map(p -> new UserProperty(p.getName(), p.getValue()))
                .toList();
        return new Publication(
                publish.getTopic(),
                id,
                client,
                edge.value(),
                publish.getQos().getQosNumber(),
                publish.getRetain(),
                now,
                publish.getMessageExpiryInterval()
                        .filter(seconds -> seconds <= MAX_EXPIRY_SECONDS)
                        .orElse(null),
                publish.getPayloadFormatIndicator()
                        .map(format -> format == PayloadFormatIndicator.UTF_8 ? 1 : 0)
                        .orElse(null),
                publish.getContentType().orElse(null),
                publish.getResponseTopic().orElse(null),
                publish.getCorrelationData().orElse(null),
                others,
                publish.getPayload().orElse(ByteBuffer.allocate(0)));
    }
}
