package io.hereabouts.schemas.record;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * A bounds-checked reader of Avro binary. It never reads past the end of its array, whatever the length fields in the
 * data claim. Not thread-safe.
 */
final class AvroCursor {

    private static final int MOST_BYTES_OF_INT = 5;

    private final byte[] bytes;
    private int at;

    AvroCursor(byte[] bytes, int from) {
        this.bytes = bytes;
        this.at = from;
    }

    int remaining() {
        return bytes.length - at;
    }

    long nextLong() throws UndecodableException {
        long zigzag = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            if (at == bytes.length) {
                throw new UndecodableException("the record ends within a number");
            }
            byte b = bytes[at++];
            zigzag |= (long) (b & 0x7f) << shift;
            if (b >= 0) {
                return (zigzag >>> 1) ^ -(zigzag & 1);
            }
        }
        throw new UndecodableException("number of more than ten bytes");
    }

    int nextInt() throws UndecodableException {
        int from = at;
        long value = nextLong();
        if (value != (int) value || at - from > MOST_BYTES_OF_INT) {
            throw new UndecodableException("int of " + value + " in " + (at - from) + " bytes");
        }
        return (int) value;
    }

    /** Reads the start of a block of an array or a map, and returns its number of elements; 0 after the last block. */
    int nextBlock() throws UndecodableException {
        long count = nextLong();
        if (count < 0) {
            // In Avro, a negative count is followed by the size of the block in bytes, which is not needed here.
            count = -count;
            nextLong();
        }
        // Each element needs at least one byte. Only nulls and empty records would need less.
        if (count < 0 || count > remaining()) {
            throw new UndecodableException("list of " + count + " elements in " + remaining() + " bytes");
        }
        return (int) count;
    }

    /** Reads a value of Avro's type {@code bytes}. The result shares the underlying array. */
    ByteBuffer nextBytes() throws UndecodableException {
        long length = nextLong();
        skip(length);
        return ByteBuffer.wrap(bytes, at - (int) length, (int) length);
    }

    /** Reads a value of Avro's type {@code bytes} into an array of its own. */
    ByteBuffer nextCopiedBytes() throws UndecodableException {
        long length = nextLong();
        skip(length);
        return ByteBuffer.wrap(Arrays.copyOfRange(bytes, at - (int) length, at));
    }

    String nextString() throws UndecodableException {
        long length = nextLong();
        skip(length);
        return new String(bytes, at - (int) length, (int) length, StandardCharsets.UTF_8);
    }

    boolean nextBoolean() throws UndecodableException {
        skip(1);
        return bytes[at - 1] == 1;
    }

    float nextFloat() throws UndecodableException {
        skip(Float.BYTES);
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getFloat(at - Float.BYTES);
    }

    double nextDouble() throws UndecodableException {
        skip(Double.BYTES);
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN).getDouble(at - Double.BYTES);
    }

    /** Reads the branch of a union of null and one other type, and returns whether a value follows. */
    boolean nextIsPresent() throws UndecodableException {
        long branch = nextLong();
        if (branch != 0 && branch != 1) {
            throw new UndecodableException("branch " + branch + " of a union");
        }
        return branch == 1;
    }

    void skip(long count) throws UndecodableException {
        if (count < 0 || count > remaining()) {
            throw new UndecodableException(count + " bytes expected, but only " + remaining() + " remain");
        }
        at += (int) count;
    }

    /**
     * Checks that all bytes have been read.
     *
     * @param datum the name of the record that was read, for the error message
     */
    void requireEnd(String datum) throws UndecodableException {
        if (remaining() != 0) {
            throw new UndecodableException(remaining() + " bytes left over after a " + datum);
        }
    }
}
