package io.hereabouts.schemas.kafka;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.Publication;
import org.apache.kafka.common.header.Headers;

/**
 * The header that marks a record of {@code publications} whose producer also writes it to the Kafka topic
 * {@code retained}. Routers deliver such a publication to every live edge, and add {@link #HANDLE} to its handles.
 */
public final class RetainedHeader {
    /** The handle of a delivery that changes the retained messages. No subscription has this handle. */
    public static final long HANDLE = NeighborhoodId.ofCanonical("retained").handle();

    private static final String NAME = "retained";

    private RetainedHeader() {}

    /** Adds the header, whose value is empty, if the publication has RETAIN. */
    public static void write(Headers headers, Publication publication) {
        if (publication.getRetain()) {
            headers.add(NAME, new byte[0]);
        }
    }

    public static boolean isIn(Headers headers) {
        return headers.lastHeader(NAME) != null;
    }
}
