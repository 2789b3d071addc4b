package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/** The size of the PUBLISH that delivers a copy to its client (MQTT 5.0 §2.1.4, §3.3). Stateless. */
final class PacketSize {

    /** What a packet or a property begins with. */
    private static final int TYPE = 1;

    private static final int LENGTH = 2;
    private static final int PACKET_ID = 2;

    private PacketSize() {}

    static long of(OutboundPublish message, UserPropertyNames names) {
        Publication publication = message.publication();
        long properties = ofPublisher(publication) + ofEdge(message, names);
        long remaining = text(publication.getTopic())
                + (message.recipient().qos() == 0 ? 0 : PACKET_ID)
                + varint(properties)
                + properties
                + publication.getPayload().remaining();
        return TYPE + varint(remaining) + remaining;
    }

    private static long ofPublisher(Publication publication) {
        ByteBuffer correlation = publication.getCorrelationData();
        long bytes = property(publication.getContentType())
                + property(publication.getResponseTopic())
                + (correlation == null ? 0 : TYPE + LENGTH + correlation.remaining())
                + (publication.getPayloadFormatIndicator() == null ? 0 : TYPE + Byte.BYTES);
        for (UserProperty each : publication.getUserProperties()) {
            bytes += userProperty(each.getName(), each.getValue());
        }
        return bytes;
    }

    private static long ofEdge(OutboundPublish message, UserPropertyNames names) {
        long bytes = userProperty(names.entity(), message.entity())
                + userProperty(names.publicationId(), message.publication().getPublicationId())
                + (message.expiresAt() == Long.MAX_VALUE ? 0 : TYPE + Integer.BYTES);
        for (String id : message.recipient().neighborhoodIds()) {
            bytes += userProperty(names.neighborhoodId(), id);
        }
        for (int identifier : message.recipient().subscriptionIdentifiers()) {
            bytes += TYPE + varint(identifier);
        }
        return bytes;
    }

    private static long userProperty(String name, String value) {
        return TYPE + text(name) + text(value);
    }

    private static long property(@Nullable String value) {
        return value == null ? 0 : TYPE + text(value);
    }

    private static long text(String text) {
        return (long) LENGTH + text.getBytes(StandardCharsets.UTF_8).length;
    }

    private static int varint(long value) {
        return value < 128 ? 1 : 1 + varint(value / 128);
    }
}
