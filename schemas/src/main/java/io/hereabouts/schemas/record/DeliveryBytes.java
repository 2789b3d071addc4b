package io.hereabouts.schemas.record;

/**
 * Writes a framed {@code Delivery} around the bytes of a publication without building the record: what the router does
 * for each edge of each publication. Byte for byte what {@link Framing#encode} makes of the same record. No state.
 */
public final class DeliveryBytes {

    private DeliveryBytes() {}

    /**
     * A framed delivery.
     *
     * @param handles the first {@code count} are written
     * @param publication a framed publication
     */
    public static byte[] encode(
            int generation, int partition, long owner, long offset, long[] handles, int count, byte[] publication) {
        int size = Framing.HEADER_BYTES + sizeOf(generation) + sizeOf(partition) + sizeOf(owner) + sizeOf(offset);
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

    /** Bytes that {@link #writeVarint} writes. */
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

    /** Avro's long: zigzag, 7 bits a byte, least significant first. */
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
