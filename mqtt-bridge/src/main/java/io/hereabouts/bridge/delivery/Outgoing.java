package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.avro.Publication;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A publication on its way to one client.
 *
 * @param entity as published
 * @param expiresAt milliseconds since 1970, or {@link Long#MAX_VALUE}
 * @param bytes about how much memory it takes
 * @param retained whether the client gets it because it was retained when the client subscribed, or when its entity
 *     came into the neighborhood
 * @param handedOn how often edges have handed it on to other members of its group
 * @param offset of its record in the edge's Kafka topic, or {@link #NOT_READ}
 */
public record Outgoing(
        Copy copy,
        String entity,
        Publication publication,
        long expiresAt,
        int bytes,
        boolean retained,
        int handedOn,
        long offset) {

    /** It was not read from the edge's Kafka topic. */
    public static final long NOT_READ = Long.MAX_VALUE;

    private static final ByteBuffer NOTHING = ByteBuffer.allocate(0);

    /** One that was retained. */
    public static Outgoing retained(Copy copy, String entity, Publication publication, long expiresAt, int bytes) {
        return new Outgoing(copy, entity, publication, expiresAt, bytes, true, 0, NOT_READ);
    }

    /** The same for another client. */
    public Outgoing to(Copy other) {
        return new Outgoing(other, entity, publication, expiresAt, bytes, retained, handedOn, offset);
    }

    /** Whether another client may have it if this one does not get it. */
    boolean isShared() {
        return copy.via().isShared();
    }

    /**
     * A smaller copy to remember while the broker has the message: without what only the client needs, unless another
     * client may have to get it.
     */
    Outgoing noted() {
        if (isShared()) {
            return this;
        }
        // by the builder: a field that the schema gains one day has its default here
        Publication small = Publication.newBuilder()
                .setTopic("")
                .setPublicationId("")
                .setPublisher("")
                .setEdge(publication.getEdge())
                .setQos(publication.getQos())
                .setRetain(false)
                .setEventTime(publication.getEventTime())
                .setMessageExpiryInterval(null)
                .setPayloadFormatIndicator(null)
                .setContentType(null)
                .setResponseTopic(null)
                .setCorrelationData(null)
                .setUserProperties(List.of())
                .setPayload(NOTHING)
                .build();
        return new Outgoing(copy, "", small, expiresAt, bytes, retained, handedOn, offset);
    }

    /** Whether the PUBLISH has RETAIN (MQTT 5.0 §3.3.1.3). */
    public boolean retain() {
        return retained || (publication.getRetain() && copy.via().options().retainAsPublished());
    }
}
