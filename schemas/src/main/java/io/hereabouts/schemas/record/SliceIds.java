package io.hereabouts.schemas.record;

import io.hereabouts.model.entity.EntityId;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.zip.Deflater;

/**
 * Compresses and decompresses the entity ids of a slice. Stateless.
 *
 * <p>The ids are sorted by their UTF-8 bytes and front-coded. Each id is written as the length of the prefix that it
 * shares with the previous id, the length of the remaining suffix, and that suffix. The lengths are varints, and the
 * whole list is compressed with zlib.
 */
public final class SliceIds {

    private SliceIds() {}

    /** Encodes entity ids for the field {@code ids} of a slice. Duplicates are written once. */
    public static byte[] encode(Collection<String> ids) {
        TreeSet<byte[]> sorted = new TreeSet<>(Arrays::compareUnsigned);
        for (String id : ids) {
            sorted.add(id.getBytes(StandardCharsets.UTF_8));
        }
        ByteArrayOutputStream plain = new ByteArrayOutputStream();
        byte[] previous = {};
        for (byte[] id : sorted) {
            int shared = Arrays.mismatch(previous, id);
            if (shared < 0) {
                shared = previous.length;
            }
            writeVarint(plain, shared);
            writeVarint(plain, id.length - shared);
            plain.write(id, shared, id.length - shared);
            previous = id;
        }
        byte[] deflated = deflate(plain.toByteArray(), Deflater.BEST_SPEED);
        // A short list barely compresses, and is read much faster if it is stored uncompressed.
        return deflated.length > plain.size() * 3 / 4
                ? deflate(plain.toByteArray(), Deflater.NO_COMPRESSION)
                : deflated;
    }

    /**
     * Decodes the entity ids of a slice, and passes each to {@code each} as a new array of UTF-8 bytes, in ascending
     * order. Safe for untrusted input: the ids must ascend and be of valid length, and nothing but the ids is allocated
     * in proportion to the data.
     *
     * @param count the expected number of ids
     * @throws UndecodableException if the bytes are malformed or contain another number of ids. Some ids may already
     *     have been passed to {@code each}.
     */
    public static void decode(byte[] bytes, int count, Consumer<byte[]> each) throws UndecodableException {
        InflatedBytes in = new InflatedBytes(bytes);
        byte[] previous = {};
        int found = 0;
        while (in.hasMore()) {
            if (found >= count) {
                throw new UndecodableException("slice has more than " + found + " ids, expected " + count);
            }
            byte[] id = next(in, previous, found);
            each.accept(id);
            previous = id;
            found++;
        }
        if (found != count) {
            throw new UndecodableException("slice has " + found + " ids, expected " + count);
        }
    }

    private static byte[] next(InflatedBytes in, byte[] previous, int index) throws UndecodableException {
        int shared = readVarint(in);
        int own = readVarint(in);
        if (shared < 0 || own < 0 || shared > previous.length || (long) shared + own > EntityId.MAX_BYTES) {
            throw new UndecodableException(
                    "slice id " + index + " shares " + shared + " bytes with the one before, which has "
                            + previous.length + ", and has " + own + " of its own; the limit is " + EntityId.MAX_BYTES);
        }
        if (shared + own == 0) {
            throw new UndecodableException("slice id " + index + " is empty");
        }
        byte[] id = Arrays.copyOf(previous, shared + own);
        in.read(id, shared, own);
        if (Arrays.compareUnsigned(previous, id) >= 0) {
            throw new UndecodableException("slice id " + index + " is out of order");
        }
        return id;
    }

    private static byte[] deflate(byte[] plain, int level) {
        try (Deflater deflater = new Deflater(level)) {
            deflater.setInput(plain);
            deflater.finish();
            ByteArrayOutputStream out = new ByteArrayOutputStream(plain.length / 2 + 16);
            byte[] buffer = new byte[8192];
            while (!deflater.finished()) {
                out.write(buffer, 0, deflater.deflate(buffer));
            }
            return out.toByteArray();
        }
    }

    private static void writeVarint(ByteArrayOutputStream out, int value) {
        int rest = value;
        while ((rest & ~0x7f) != 0) {
            out.write((rest & 0x7f) | 0x80);
            rest >>>= 7;
        }
        out.write(rest);
    }

    private static int readVarint(InflatedBytes in) throws UndecodableException {
        int value = 0;
        for (int shift = 0; shift < 35; shift += 7) {
            byte b = in.read();
            value |= (b & 0x7f) << shift;
            if (b >= 0) {
                return value;
            }
        }
        throw new UndecodableException("slice has a broken length");
    }
}
