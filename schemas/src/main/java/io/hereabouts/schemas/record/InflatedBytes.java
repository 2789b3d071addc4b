package io.hereabouts.schemas.record;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.zip.Adler32;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;
import org.jspecify.annotations.Nullable;

/**
 * Reads zlib-compressed bytes incrementally, so that memory use does not depend on the uncompressed size. Not
 * thread-safe. A thread may use only one instance at a time, because the instances of a thread share an inflater.
 */
final class InflatedBytes {

    private static final int SMALLEST_PIECE = 256;
    private static final int LARGEST_PIECE = 16_384;
    private static final int USUAL_RATIO = 4;

    /**
     * One inflater for each thread. Creating an inflater takes longer than decompressing a small slice, and a starting
     * router reads millions of slices.
     */
    private static final ThreadLocal<Inflater> INFLATERS = ThreadLocal.withInitial(Inflater::new);

    /** The length of the zlib header plus the block header, in a stream that consists of one uncompressed block. */
    private static final int STORED_HEADER = 7;

    private static final int SUM = 4;

    /** The inflater; null if the data is a single uncompressed block. */
    private final @Nullable Inflater inflater;

    private final byte[] piece;
    private int at;
    private int end;

    InflatedBytes(byte[] deflated) {
        if (isStored(deflated)) {
            inflater = null;
            piece = deflated;
            at = STORED_HEADER;
            end = deflated.length - SUM;
            return;
        }
        inflater = INFLATERS.get();
        inflater.reset();
        inflater.setInput(deflated);
        piece = new byte[Math.clamp((long) USUAL_RATIO * deflated.length, SMALLEST_PIECE, LARGEST_PIECE)];
    }

    /**
     * Returns whether the stream is a single valid uncompressed ("stored") block, which can be read in place. Returns
     * false for a damaged block, so that the inflater reports the error.
     */
    private static boolean isStored(byte[] deflated) {
        int length = deflated.length - STORED_HEADER - SUM;
        if (length < 0 || length > 0xffff || deflated[0] != 0x78 || deflated[1] != 1 || deflated[2] != 1) {
            return false;
        }
        ByteBuffer block = ByteBuffer.wrap(deflated).order(ByteOrder.LITTLE_ENDIAN);
        if (block.getInt(3) != (length | ~length << 16)) {
            return false;
        }
        Adler32 sum = new Adler32();
        sum.update(deflated, STORED_HEADER, length);
        return (int) sum.getValue() == block.order(ByteOrder.BIG_ENDIAN).getInt(STORED_HEADER + length);
    }

    /**
     * Returns whether another uncompressed byte is available.
     *
     * @throws UndecodableException if the input is not zlib data, is truncated, or has trailing bytes
     */
    boolean hasMore() throws UndecodableException {
        if (at < end) {
            return true;
        }
        if (inflater == null) {
            return false;
        }
        try {
            at = 0;
            end = inflater.inflate(piece);
            if (end > 0) {
                return true;
            }
        } catch (DataFormatException e) {
            throw new UndecodableException("slice is not deflated: " + e.getMessage());
        }
        if (!inflater.finished()) {
            throw new UndecodableException("slice ends early");
        }
        if (inflater.getRemaining() > 0) {
            throw new UndecodableException("slice has " + inflater.getRemaining() + " bytes left over");
        }
        return false;
    }

    byte read() throws UndecodableException {
        if (!hasMore()) {
            throw new UndecodableException("slice ends within an id");
        }
        return piece[at++];
    }

    void read(byte[] to, int from, int length) throws UndecodableException {
        int next = from;
        while (next < from + length) {
            if (!hasMore()) {
                throw new UndecodableException("slice ends within an id");
            }
            int count = Math.min(from + length - next, end - at);
            System.arraycopy(piece, at, to, next, count);
            at += count;
            next += count;
        }
    }
}
