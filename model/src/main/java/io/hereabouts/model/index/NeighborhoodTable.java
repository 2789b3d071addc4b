package io.hereabouts.model.index;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.Arrays;

/**
 * Maps the neighborhoods of a partition to small codes. It is an open-addressing table of codes, so that a neighborhood
 * takes the 16 bytes of its id and not a key object with its text. A code that became free is used again. Not
 * thread-safe.
 */
final class NeighborhoodTable {

    static final int UNKNOWN = -1;

    /** Holds the first half of each id. */
    private final Routes routes;

    /** By code, the second half of each id. */
    private long[] tails = new long[16];

    private int codes;
    private final IntStack freeCodes = new IntStack();

    /** code + 1; 0 is free. The length is a power of two. */
    private int[] slots = new int[32];

    private int size;

    NeighborhoodTable(Routes routes) {
        this.routes = routes;
    }

    /** The neighborhood's code, or {@link #UNKNOWN}. */
    int find(NeighborhoodId id) {
        return slots[slotOf(id.handle(), id.tail())] - 1;
    }

    /** The code of the region with this handle, or {@link #UNKNOWN}. */
    int findRegion(long handle) {
        return slots[slotOf(handle, 0)] - 1;
    }

    boolean isRegion(int code) {
        return tails[code] == 0;
    }

    /** Adds a neighborhood that is unknown and returns its code. */
    int create(NeighborhoodId id) {
        if (2 * (size + 1) > slots.length) {
            grow();
        }
        int code = freeCodes.isEmpty() ? codes++ : freeCodes.pop();
        if (code == tails.length) {
            tails = Arrays.copyOf(tails, code + (code >> 2));
        }
        tails[code] = id.tail();
        routes.create(code, id.handle());
        slots[slotOf(id.handle(), id.tail())] = code + 1;
        size++;
        return code;
    }

    /** Removes a neighborhood that is there. */
    void remove(int code) {
        int mask = slots.length - 1;
        int hole = slotOf(routes.handle(code), tails[code]);
        for (int at = (hole + 1) & mask; slots[at] != 0; at = (at + 1) & mask) {
            int wanted = hash(routes.handle(slots[at] - 1)) & mask;
            if (((at - wanted) & mask) >= ((at - hole) & mask)) {
                slots[hole] = slots[at];
                hole = at;
            }
        }
        slots[hole] = 0;
        freeCodes.push(code);
        size--;
    }

    /** All codes, free ones included, are below this. */
    int codes() {
        return codes;
    }

    long heapBytes() {
        return 2 * 16 + 8L * tails.length + 4L * slots.length + freeCodes.heapBytes();
    }

    /** The slot that the neighborhood is in, or the free one where it would be. */
    private int slotOf(long handle, long tail) {
        int mask = slots.length - 1;
        int at = hash(handle) & mask;
        while (slots[at] != 0 && (routes.handle(slots[at] - 1) != handle || tails[slots[at] - 1] != tail)) {
            at = (at + 1) & mask;
        }
        return at;
    }

    private void grow() {
        int[] known = slots;
        slots = new int[known.length * 2];
        for (int slot : known) {
            if (slot != 0) {
                slots[slotOf(routes.handle(slot - 1), tails[slot - 1])] = slot;
            }
        }
    }

    /** An id is a hash already. */
    private static int hash(long handle) {
        return (int) (handle ^ handle >>> 32);
    }
}
