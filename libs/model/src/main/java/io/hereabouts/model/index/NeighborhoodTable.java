package io.hereabouts.model.index;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.Arrays;

/**
 * Assigns a <em>code</em>, a small integer, to each neighborhood of a partition. The codes of removed neighborhoods are
 * reused. The table uses open addressing, so that a neighborhood needs the 16 bytes of its id instead of a key object
 * with a string. Not thread-safe.
 */
final class NeighborhoodTable {

    static final int UNKNOWN = -1;

    /** The table that stores the first half of each id, which is the handle. */
    private final NeighborhoodRoutes routes;

    /** The second half of each id, indexed by code. */
    private long[] tails = new long[16];

    private int codes;
    private final IntStack freeCodes = new IntStack();

    /** The hash table. A slot contains code + 1, or 0 if it is empty. The length is a power of two. */
    private int[] slots = new int[32];

    private int size;

    NeighborhoodTable(NeighborhoodRoutes routes) {
        this.routes = routes;
    }

    /** Returns the code of a neighborhood, or {@link #UNKNOWN}. */
    int find(NeighborhoodId id) {
        return slots[slotOf(id.handle(), id.tail())] - 1;
    }

    /** Returns the code of the region with this handle, or {@link #UNKNOWN}. */
    int findRegion(long handle) {
        return slots[slotOf(handle, 0)] - 1;
    }

    boolean isRegion(int code) {
        return tails[code] == 0;
    }

    /** Adds a neighborhood that is not in the table yet, and returns its code. */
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

    /** Removes the neighborhood with this code, which must be in the table. */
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

    /** Returns an exclusive upper bound on all codes, including the free codes. */
    int codes() {
        return codes;
    }

    long heapBytes() {
        return 2 * 16 + 8L * tails.length + 4L * slots.length + freeCodes.heapBytes();
    }

    /** Returns the slot that contains the neighborhood, or the empty slot into which it would be inserted. */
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

    /** Folds a handle to 32 bits. No further mixing is needed, because a handle is already a hash. */
    private static int hash(long handle) {
        return (int) (handle ^ handle >>> 32);
    }
}
