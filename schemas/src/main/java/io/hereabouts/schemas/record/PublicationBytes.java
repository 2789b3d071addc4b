package io.hereabouts.schemas.record;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * Reads the topic name and the location of a framed {@code Publication}, and tests for a geofence, without decoding the
 * rest. The router uses this class on its hot path. Except for {@link #topic}, the methods need a publication that
 * {@link #current} has returned. Stateless.
 */
public final class PublicationBytes {

    /** The encoding of union index 1, which means that an optional field is not null. */
    private static final byte PRESENT = 2;

    /** The encoding of the time -1, which marks a location that is no fix. */
    private static final byte NOT_MEASURED = 1;

    /** The size of a location without the value of its time: lon, lat, accuracy, shown, and the time's union index. */
    private static final int LOCATION_BYTES = 2 * Double.BYTES + Float.BYTES + 2;

    private static final VarHandle DOUBLE =
            MethodHandles.byteArrayViewVarHandle(double[].class, ByteOrder.LITTLE_ENDIAN);

    private PublicationBytes() {}

    /**
     * Returns a framed publication in the current schema, which is the same array unless another release wrote it.
     *
     * @throws UndecodableException if the bytes are no publication of a known schema
     */
    public static byte[] current(byte[] framed) throws UndecodableException {
        return Framing.convertTo(SchemaIds.PUBLICATION, framed);
    }

    /**
     * Locates the UTF-8 bytes of the topic name in a framed publication.
     *
     * @return the offset and the length, packed as {@code offset << 32 | length}
     * @throws UndecodableException if the bytes do not begin like a framed publication of the current schema
     */
    public static long topicRange(byte[] framed) throws UndecodableException {
        int id = Framing.schemaId(framed);
        if (id != SchemaIds.PUBLICATION) {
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
     * Returns the topic name of a framed publication.
     *
     * @throws UndecodableException if the bytes do not begin like a framed publication
     */
    public static String topic(byte[] framed) throws UndecodableException {
        byte[] current = current(framed);
        long range = topicRange(current);
        return new String(current, (int) (range >>> 32), (int) range, StandardCharsets.UTF_8);
    }

    /** Returns whether a framed publication has a location, given the result of {@link #topicRange(byte[])}. */
    public static boolean isLocated(byte[] framed, long topicRange) {
        int at = end(topicRange);
        return at + LOCATION_BYTES < framed.length && framed[at] == PRESENT;
    }

    /**
     * Returns whether a framed publication has a location that was measured, given the result of
     * {@link #topicRange(byte[])}; see {@link io.hereabouts.schemas.geometry.ReportedLocation#NOT_MEASURED}.
     */
    public static boolean isMeasured(byte[] framed, long topicRange) {
        int time = end(topicRange) + LOCATION_BYTES + 1;
        return isLocated(framed, topicRange)
                && !(framed[time - 1] == PRESENT && time < framed.length && framed[time] == NOT_MEASURED);
    }

    /** Returns the longitude of a publication for which {@link #isLocated} is true. The range is not validated. */
    public static double lon(byte[] framed, long topicRange) {
        return (double) DOUBLE.get(framed, end(topicRange) + 1);
    }

    /** Returns the latitude of a publication for which {@link #isLocated} is true. The range is not validated. */
    public static double lat(byte[] framed, long topicRange) {
        return (double) DOUBLE.get(framed, end(topicRange) + 1 + Double.BYTES);
    }

    /** Returns whether a framed publication has a geofence, given the result of {@link #topicRange(byte[])}. */
    public static boolean isFenced(byte[] framed, long topicRange) {
        int at = end(topicRange) + 1;
        if (isLocated(framed, topicRange)) {
            at += LOCATION_BYTES;
            // This loop skips the location's optional time. The time is a varint, which ends with a non-negative byte.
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
