package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.avro.Publication;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** Computes the encoded size of a PUBLISH packet in bytes (MQTT 5.0 §2.1.4, §3.3). */
public final class PacketSize {

    /** The size of the largest packet that MQTT allows. A client with this Maximum Packet Size accepts every packet. */
    public static final long MAX = 268_435_460L;

    /** The size of the byte that identifies a packet or a property. */
    private static final int TYPE = 1;

    private static final int LENGTH = 2;
    private static final int PACKET_ID = 2;

    private PacketSize() {}

    public static long of(Outbound.Publish packet) {
        Publication publication = packet.message().publication();
        long properties = properties(packet);
        long remaining = text(publication.getTopic())
                + (packet.recipient().qos() == 0 ? 0 : PACKET_ID)
                + varint(properties)
                + properties
                + publication.getPayload().remaining();
        return TYPE + varint(remaining) + remaining;
    }

    private static long properties(Outbound.Publish packet) {
        Publication publication = packet.message().publication();
        ByteBuffer correlation = publication.getCorrelationData();
        long[] bytes = {
            property(publication.getContentType())
                    + property(publication.getResponseTopic())
                    + (correlation == null ? 0 : TYPE + LENGTH + correlation.remaining())
                    + (publication.getPayloadFormatIndicator() == null ? 0 : TYPE + Byte.BYTES)
                    + (packet.expiresAt() == Long.MAX_VALUE ? 0 : TYPE + Integer.BYTES)
        };
        packet.forEachUserProperty((name, value) -> bytes[0] += TYPE + text(name) + text(value));
        packet.recipient().subscriptionIdentifiers().forEach(identifier -> bytes[0] += TYPE + varint(identifier));
        return bytes[0];
    }

    private static long property(@Nullable String value) {
        return value == null ? 0 : TYPE + text(value);
    }

    private static long text(String text) {
        return (long) LENGTH + utf8(text);
    }

    static int utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8).length;
    }

    private static int varint(long value) {
        return value < 128 ? 1 : 1 + varint(value / 128);
    }
}
