package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.util.List;

/**
 * A feature that sees each new delivery before its fan-out. Called on the edge's thread, in the order of their list.
 */
public interface DeliveryInterceptor {

    /**
     * A publication that a router has sent to this edge.
     *
     * @param framed the publication as it is in Kafka
     * @param position where it is in the Kafka topic {@code publications}
     * @param live false if it was rerouted, or was sent before this run of the edge began
     */
    @SuppressWarnings("ArrayRecordComponent") // never compared
    record Routed(
            String entity,
            Publication publication,
            byte[] framed,
            SourcePosition position,
            OutboundPublish.Origin origin,
            boolean live) {}

    /**
     * Returns the handles that are still to be served at this edge.
     *
     * @param handles of the neighborhoods and groups that the publication is for
     * @param now milliseconds since 1970
     */
    List<Long> intercept(Routed routed, List<Long> handles, long now);
}
