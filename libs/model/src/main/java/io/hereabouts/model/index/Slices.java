package io.hereabouts.model.index;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The slice of each neighborhood, indexed by neighborhood code. A slice consists of the codes of its entities, and the
 * epoch and version of its last write. Not thread-safe.
 *
 * <p>Every partition has a slice of every neighborhood, often with few entities. To save memory, each slice is a single
 * byte array:
 *
 * <pre>{@code
 * epoch · version · number of entities (all varints) · entity codes, packed by SortedCodes
 * }</pre>
 */
final class Slices {

    private static final int[] NOTHING = {};

    private byte[] @Nullable [] slices = new byte[16][];
    private long sliceBytes;

    /** The position in a slice's bytes at which {@link #next} reads and {@link #write} writes. */
    private int at;

    /** Grows the array, if necessary, for the code of a new neighborhood. */
    void create(int neighborhood) {
        if (neighborhood >= slices.length) {
            slices = Arrays.copyOf(slices, neighborhood + neighborhood / 4 + 1);
        }
    }

    boolean has(int neighborhood) {
        return slices[neighborhood] != null;
    }

    /** Returns whether the neighborhood has a slice that was written after this epoch and version. */
    boolean isAfter(int neighborhood, long epoch, long version) {
        byte[] slice = slices[neighborhood];
        at = 0;
        return slice != null && EpochVersions.isAfter(next(slice), next(slice), epoch, version);
    }

    /** Returns whether the neighborhood has no slice, or a slice that was written before this epoch and version. */
    boolean isOlder(int neighborhood, long epoch, long version) {
        byte[] slice = slices[neighborhood];
        at = 0;
        return slice == null || EpochVersions.isAfter(epoch, version, next(slice), next(slice));
    }

    /** Returns the entity codes of a neighborhood's slice in ascending order; an empty array if there is no slice. */
    int[] entities(int neighborhood) {
        byte[] slice = slices[neighborhood];
        if (slice == null) {
            return NOTHING;
        }
        at = 0;
        next(slice);
        next(slice);
        int size = (int) next(slice);
        return SortedCodes.unpack(slice, at, size);
    }

    void put(int neighborhood, int[] entities, long epoch, long version) {
        byte[] slice = SortedCodes.pack(entities, length(epoch) + length(version) + length(entities.length));
        at = 0;
        write(slice, epoch);
        write(slice, version);
        write(slice, entities.length);
        keep(neighborhood, slice);
    }

    void remove(int neighborhood) {
        keep(neighborhood, null);
    }

    long heapBytes() {
        return 16 + 4L * slices.length + sliceBytes;
    }

    private void keep(int neighborhood, byte @Nullable [] slice) {
        sliceBytes += bytes(slice) - bytes(slices[neighborhood]);
        slices[neighborhood] = slice;
    }

    private static long bytes(byte @Nullable [] slice) {
        return slice == null ? 0 : 16 + (slice.length + 7L) / 8 * 8;
    }

    private static int length(long value) {
        return 1 + (63 - Long.numberOfLeadingZeros(value | 1)) / 7;
    }

    private void write(byte[] to, long value) {
        long rest = value;
        for (; (rest & ~0x7fL) != 0; rest >>>= 7) {
            to[at++] = (byte) (rest | 0x80);
        }
        to[at++] = (byte) rest;
    }

    private long next(byte[] from) {
        long value = 0;
        for (int shift = 0; ; shift += 7) {
            byte b = from[at++];
            value |= (long) (b & 0x7f) << shift;
            if (b >= 0) {
                return value;
            }
        }
    }
}
