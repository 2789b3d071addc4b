package io.hereabouts.model.index;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Holds the slice of each neighborhood, by neighborhood code: its entities' codes and the version of its last write.
 * Each partition has one for each neighborhood, often with few entities, so each is a single array of bytes:
 *
 * <pre>{@code
 *   epoch · version · number of entities (varints) · entities, as SortedCodes has them
 * }</pre>
 *
 * Not thread-safe.
 */
final class Slices {

    private static final int[] NOTHING = {};

    private byte[] @Nullable [] slices = new byte[16][];
    private long sliceBytes;

    /** Where {@link #next} reads and {@link #write} writes. */
    private int at;

    /** Allocates space for a neighborhood that was created. */
    void create(int neighborhood) {
        if (neighborhood >= slices.length) {
            slices = Arrays.copyOf(slices, neighborhood + neighborhood / 4 + 1);
        }
    }

    boolean has(int neighborhood) {
        return slices[neighborhood] != null;
    }

    /** Whether the slice, which is there, was written after this version. */
    boolean isAfter(int neighborhood, long epoch, long version) {
        byte[] slice = slices[neighborhood];
        at = 0;
        return slice != null && EpochVersions.isAfter(next(slice), next(slice), epoch, version);
    }

    /** Whether a slice of this version would replace what is there, if anything is. */
    boolean isOlder(int neighborhood, long epoch, long version) {
        byte[] slice = slices[neighborhood];
        at = 0;
        return slice == null || EpochVersions.isAfter(epoch, version, next(slice), next(slice));
    }

    /** The entities' codes, ascending; none if there is no slice. */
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
