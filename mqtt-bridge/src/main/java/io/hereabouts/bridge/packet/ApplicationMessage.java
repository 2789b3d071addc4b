package io.hereabouts.bridge.packet;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The content of a PUBLISH packet or a will (MQTT 5.0 §1.2, §3.3). A property that the client did not send is null.
 *
 * @param topic the topic name, even if the client sent a topic alias; not validated yet
 * @param qos 0 to 2
 * @param payload shared by all readers, so a reader must not change its position
 * @param expirySeconds the Message Expiry Interval
 * @param payloadFormat 0 for unspecified bytes, 1 for UTF-8
 */
public record ApplicationMessage(
        String topic,
        int qos,
        boolean retain,
        ByteBuffer payload,
        @Nullable Long expirySeconds,
        @Nullable Integer payloadFormat,
        @Nullable String contentType,
        @Nullable String responseTopic,
        @Nullable ByteBuffer correlationData,
        UserProperties properties) {

    /** Returns the CRC-32C of the topic name and the payload, which stay the same when a client resends a message. */
    public int checksum() {
        CRC32C checksum = new CRC32C();
        checksum.update(topic.getBytes(StandardCharsets.UTF_8));
        checksum.update(payload.duplicate());
        return (int) checksum.getValue();
    }
}
