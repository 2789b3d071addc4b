package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.avro.Publication;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * A publication being delivered to one client.
 *
 * @param entity as published
 * @param expiresAt milliseconds since 1970, or {@link Long#MAX_VALUE}
 * @param bytes about how much memory it takes
 */
public record OutboundPublish(
        Recipient recipient, String entity, Publication publication, long expiresAt, int bytes, Origin origin) {

    /**
     * How the publication has reached the edge.
     *
     * @param retained whether the client gets it because it was retained when the client subscribed, or when its entity
     *     entered the neighborhood
     * @param hops how often edges have rerouted it to other members of its shared subscription
     * @param offset of its record in the edge's Kafka topic, or {@link #NOT_READ}
     */
    public record Origin(boolean retained, int hops, long offset) {}

    /** It was not read from the edge's Kafka topic. */
    public static final long NOT_READ = Long.MAX_VALUE;

    private static final ByteBuffer EMPTY_PAYLOAD = ByteBuffer.allocate(0);

    /** One that was retained. */
    public static OutboundPublish retained(
            Recipient recipient, String entity, Publication publication, long expiresAt, int bytes) {
        return new OutboundPublish(recipient, entity, publication, expiresAt, bytes, new Origin(true, 0, NOT_READ));
    }

    /** See {@link Origin#retained}. */
    public boolean retained() {
        return origin.retained();
    }

    /** The same for another client. */
    public OutboundPublish to(Recipient other) {
        return new OutboundPublish(other, entity, publication, expiresAt, bytes, origin);
    }

    /** Whether another client may have it if this one does not get it. */
    boolean isShared() {
        return recipient.via().isShared();
    }

    /**
     * A smaller copy to remember while the broker has the message: without what only the client needs, unless another
     * client may have to get it.
     */
    OutboundPublish stripped() {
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
                .setPayload(EMPTY_PAYLOAD)
                .build();
        return new OutboundPublish(recipient, "", small, expiresAt, bytes, origin);
    }

    /** Whether the PUBLISH has RETAIN (MQTT 5.0 §3.3.1.3). */
    public boolean retain() {
        return retained()
                || (publication.getRetain() && recipient.via().options().retainAsPublished());
    }
}
