package io.hereabouts.schemas.record;

import io.hereabouts.schemas.avro.Publication;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * Reads topic name, location and geofence of a framed publication, and nothing else: the router's hot path. They are
 * first in every schema of a publication, the retired and the next ones included. No state.
 */
public final class PublicationBytes {

    /** True at id - {@link SchemaIds#BASE} for each schema id of a publication. */
    private static final boolean[] IDS =
            SchemaIds.TABLE.idsOf(Publication.getClassSchema().getFullName());

    /** Avro's index 1 of a union: the value is not null. */
    private static final byte PRESENT = 2;

    /** A location up to its time: lon, lat, accuracy, shown, and whether it has a time. */
    private static final int LOCATION_BYTES = 2 * Double.BYTES + Float.BYTES + 2;

    private static final VarHandle DOUBLE =
            MethodHandles.byteArrayViewVarHandle(double[].class, ByteOrder.LITTLE_ENDIAN);

    private PublicationBytes() {}

    /**
     * Where the UTF-8 bytes of the topic name are in a framed publication: {@code offset << 32 | length}.
     *
     * @throws UndecodableException if the bytes do not begin like a framed publication
     */
    public static long topicRange(byte[] framed) throws UndecodableException {
        return topicRange(framed, IDS);
    }

    /** The same, for these schema ids of a publication. */
    static long topicRange(byte[] framed, boolean[] ids) throws UndecodableException {
        int id = Framing.schemaId(framed);
        int slot = id - SchemaIds.BASE;
        if (slot < 0 || slot >= ids.length || !ids[slot]) {
            throw new UndecodableException("expected a Publication, found schema id " + id);
        }
        int at = Framing.HEADER_BYTES;
        long zigzag = 0;
        for (int shift = 0; ; shift += 7) {
            if (at >= framed.length || shift > 35) {
                throw new UndecodableException("publication ends within the length of its topic name");
            }
            byte b = framed[at++];
            zigzag |= (long) (b & 0x7f) << shift;
            if (b >= 0) {
                break;
            }
        }
        long length = (zigzag >>> 1) ^ -(zigzag & 1);
        if (length < 1 || length > framed.length - at) {
            throw new UndecodableException("publication has a topic name of " + length + " bytes");
        }
        return (long) at << 32 | length;
    }

    /**
     * The topic name of a framed publication.
     *
     * @throws UndecodableException if the bytes do not begin like a framed publication
     */
    public static String topic(byte[] framed) throws UndecodableException {
        long range = topicRange(framed);
        return new String(framed, (int) (range >>> 32), (int) range, StandardCharsets.UTF_8);
    }

    /** Whether it has a location, given its {@link #topicRange}. */
    public static boolean isLocated(byte[] framed, long topicRange) {
        int at = end(topicRange);
        return at + LOCATION_BYTES < framed.length && framed[at] == PRESENT;
    }

    /** The longitude of one that {@link #isLocated}; not checked. */
    public static double lon(byte[] framed, long topicRange) {
        return (double) DOUBLE.get(framed, end(topicRange) + 1);
    }

    /** The latitude of one that {@link #isLocated}; not checked. */
    public static double lat(byte[] framed, long topicRange) {
        return (double) DOUBLE.get(framed, end(topicRange) + 1 + Double.BYTES);
    }

    /** Whether it has a geofence, given its {@link #topicRange}. */
    public static boolean isFenced(byte[] framed, long topicRange) {
        int at = end(topicRange) + 1;
        if (isLocated(framed, topicRange)) {
            at += LOCATION_BYTES;
            // the time is a varint, whose last byte is not negative
            for (boolean inTime = framed[at - 1] == PRESENT; inTime && at < framed.length; at++) {
                inTime = framed[at] < 0;
            }
        }
        return at < framed.length && framed[at] == PRESENT;
    }

    private static int end(long range) {
        return (int) (range >>> 32) + (int) range;
    }
}
