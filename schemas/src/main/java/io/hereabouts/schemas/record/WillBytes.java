package io.hereabouts.schemas.record;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.Will;

/** Reads the publication in a will. No state. */
public final class WillBytes {

    private WillBytes() {}

    /**
     * The will's publication, as published at this time: its expiry begins now. Its id is the same however often it is
     * published.
     *
     * @param now milliseconds since 1970
     */
    public static Publication publishedAt(Will will, long now) throws UndecodableException {
        Publication publication = Framing.decode(will.getPublication(), Publication.class);
        return Publication.newBuilder(publication).setEventTime(now).build();
    }
}
