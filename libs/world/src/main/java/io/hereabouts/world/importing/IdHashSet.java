package io.hereabouts.world.importing;

import io.hereabouts.model.share.Rendezvous;

/**
 * A compact set of entity ids, which uses 16 to 32 bytes per id regardless of the id's length. The set stores only a
 * 64-bit hash of each id. Among ten million ids, two are mistaken for the same id with a probability of 3·10⁻⁶. Not
 * thread-safe.
 */
public final class IdHashSet {

    /** The hash table, with open addressing. It is at most half full, and 0 marks an empty slot. */
    private long[] slots = new long[1024];

    /** The number that {@link #put} stored for the id in each slot. Empty until the first {@code put}. */
    private int[] values = new int[0];

    private int size;

    /** Adds an id, and returns false if the set already contained it. */
    public boolean add(String id) {
        long hash = hash(id);
        return insert(slotOf(hash), hash);
    }

    /** Adds the id, and stores a number with it. Returns the previous number, or 0 if the id had none. */
    public int put(String id, int value) {
        if (values.length == 0) {
            values = new int[slots.length];
        }
        long hash = hash(id);
        int at = slotOf(hash);
        int previous = values[at];
        values[at] = value;
        insert(at, hash);
        return previous;
    }

    /** Returns the number that {@link #put} has stored with the id, or 0 if there is none. */
    public int get(String id) {
        return values.length == 0 ? 0 : values[slotOf(hash(id))];
    }

    private boolean insert(int at, long hash) {
        if (slots[at] != 0) {
            return false;
        }
        slots[at] = hash;
        if (++size > slots.length / 2) {
            grow();
        }
        return true;
    }

    boolean contains(String id) {
        return slots[slotOf(hash(id))] != 0;
    }

    private long hash(String id) {
        long hash = Rendezvous.hash(id);
        return hash == 0 ? 1 : hash;
    }

    /** Returns the index of the slot that contains the hash, or of the empty slot in which the hash would be stored. */
    private int slotOf(long hash) {
        int mask = slots.length - 1;
        int at = (int) hash & mask;
        while (slots[at] != 0 && slots[at] != hash) {
            at = (at + 1) & mask;
        }
        return at;
    }

    private void grow() {
        long[] before = slots;
        int[] valuesBefore = values;
        slots = new long[2 * before.length];
        values = new int[2 * valuesBefore.length];
        for (int i = 0; i < before.length; i++) {
            if (before[i] != 0) {
                int at = slotOf(before[i]);
                slots[at] = before[i];
                if (values.length > 0) {
                    values[at] = valuesBefore[i];
                }
            }
        }
    }
}
