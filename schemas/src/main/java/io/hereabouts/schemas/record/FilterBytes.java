package io.hereabouts.schemas.record;

import io.hereabouts.schemas.avro.FilterInterest;
import io.hereabouts.schemas.avro.Slice;

/**
 * Decodes the values of {@code filters} as {@link Framing#decode} does, with the same results but in a small part of
 * the time: a router that starts reads millions of them. Values written with another schema than the current one are
 * left to {@link Framing}. Stateless.
 */
public final class FilterBytes {

    private FilterBytes() {}

    /**
     * The slice in these bytes; its ids are a view of them.
     *
     * @throws UndecodableException if the bytes are anything else
     */
    public static Slice slice(byte[] framed) throws UndecodableException {
        if (Framing.schemaId(framed) != SchemaIds.SLICE) {
            return Framing.decode(framed, Slice.class);
        }
        AvroCursor fields = new AvroCursor(framed, Framing.HEADER_BYTES);
        Slice slice = new Slice(
                fields.nextLong(),
                fields.nextLong(),
                fields.nextLong(),
                fields.nextInt(),
                fields.nextInt(),
                fields.nextBytes());
        fields.requireEnd("Slice");
        return slice;
    }

    /**
     * The interest in these bytes.
     *
     * @throws UndecodableException if the bytes are anything else
     */
    public static FilterInterest interest(byte[] framed) throws UndecodableException {
        if (Framing.schemaId(framed) != SchemaIds.FILTER_INTEREST) {
            return Framing.decode(framed, FilterInterest.class);
        }
        AvroCursor fields = new AvroCursor(framed, Framing.HEADER_BYTES);
        FilterInterest interest = new FilterInterest(fields.nextLong(), fields.nextLong(), fields.nextLong());
        fields.requireEnd("FilterInterest");
        return interest;
    }
}
