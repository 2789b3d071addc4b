package io.hereabouts.schemas.record;

import io.hereabouts.schemas.avro.Delivery;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes a {@code Delivery} around the bytes of a publication, and decodes it again. This is done for each publication
 * and edge, so it must be fast. The results are identical to those of Avro's own writer and reader. Stateless.
 */
public final class DeliveryBytes {

    private DeliveryBytes() {}

    /**
     * Returns a framed {@code Delivery} with these fields, which {@code delivery.avsc} describes.
     *
     * @param handles the handles of the matched neighborhoods; only the first {@code count} are written
     * @param publication a framed {@code Publication}
     */
    public static byte[] encode(
            int generation,
            int partition,
            long owner,
            int leaderEpoch,
            long offset,
            long[] handles,
            int count,
            byte[] publication) {
        int size = Framing.HEADER_BYTES + sizeOf(generation) + sizeOf(partition) + sizeOf(owner);
        size += sizeOf(leaderEpoch) + sizeOf(offset);
        size += (count > 0 ? sizeOf(count) : 0) + sizeOf(0) + sizeOf(publication.length) + publication.length;
        for (int i = 0; i < count; i++) {
            size += sizeOf(handles[i]);
        }
        byte[] framed = new byte[size];
        int at = 1;
        at = writeInt(framed, at, SchemaIds.DELIVERY);
        at = writeVarint(framed, at, generation);
        at = writeVarint(framed, at, partition);
        at = writeVarint(framed, at, owner);
        at = writeVarint(framed, at, leaderEpoch);
        at = writeVarint(framed, at, offset);
        if (count > 0) {
            at = writeVarint(framed, at, count);
            for (int i = 0; i < count; i++) {
                at = writeVarint(framed, at, handles[i]);
            }
        }
        at = writeVarint(framed, at, 0);
        at = writeVarint(framed, at, publication.length);
        System.arraycopy(publication, 0, framed, at, publication.length);
        return framed;
    }

    /** Decodes a framed {@code Delivery} of the current schema. Its publication shares the array. */
    static Delivery decode(byte[] framed) throws UndecodableException {
        AvroCursor in = new AvroCursor(framed, Framing.HEADER_BYTES);
        Delivery delivery = new Delivery(
                in.nextInt(),
                in.nextInt(),
                in.nextLong(),
                in.nextInt(),
                in.nextLong(),
                handles(in),
                in.nextBytes().slice());
        in.requireEnd("Delivery");
        return delivery;
    }

    private static List<Long> handles(AvroCursor in) throws UndecodableException {
        ArrayList<Long> handles = new ArrayList<>(0);
        for (int count = in.nextBlock(); count > 0; count = in.nextBlock()) {
            handles.ensureCapacity(handles.size() + count);
            for (int i = 0; i < count; i++) {
                handles.add(in.nextLong());
            }
        }
        return handles;
    }

    /** Returns the number of bytes that {@link #writeVarint} writes for this value. */
    private static int sizeOf(long value) {
        int bits = Long.SIZE - Long.numberOfLeadingZeros(zigzag(value) | 1);
        return (bits + 6) / 7;
    }

    private static long zigzag(long value) {
        return (value << 1) ^ (value >> 63);
    }

    private static int writeInt(byte[] to, int at, int value) {
        to[at] = (byte) (value >>> 24);
        to[at + 1] = (byte) (value >>> 16);
        to[at + 2] = (byte) (value >>> 8);
        to[at + 3] = (byte) value;
        return at + 4;
    }

    /** Writes an Avro long (zigzag, 7 bits per byte, least significant first), and returns the index after it. */
    private static int writeVarint(byte[] to, int at, long value) {
        long rest = zigzag(value);
        int next = at;
        while ((rest & ~0x7fL) != 0) {
            to[next++] = (byte) ((rest & 0x7f) | 0x80);
            rest >>>= 7;
        }
        to[next++] = (byte) rest;
        return next;
    }
}
