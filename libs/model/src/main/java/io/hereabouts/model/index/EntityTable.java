package io.hereabouts.model.index;

import io.hereabouts.model.entity.EntityId;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.List;

/**
 * Maps each entity id to a <em>code</em>, a small integer, and to the codes of the neighborhoods that contain the
 * entity. Not thread-safe.
 *
 * <p>An open-addressing hash table of (hash, address) points to the entity's {@linkplain EntityPages record}. The
 * record contains the id's bytes, which are compared so that a hash collision never causes a match, followed by the
 * neighborhoods. A lookup therefore costs only two cache misses, regardless of the number of entities and the size of
 * the neighborhoods.
 *
 * <p>Records move, so callers refer to an entity by its code. When {@link #remove} takes an entity out of its last
 * neighborhood, the entity is deleted and its code is reused.
 */
final class EntityTable {

    private static final int NOWHERE = -1;
    private static final int GROUP = 16;
    private static final VarHandle LONG = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);
    private static final long K = 0x9E3779B97F4A7C15L;

    /**
     * The hash table. A slot is {@link #FREE}, or has the hash in its high half and the record's address in its low
     * half. The length is a power of two.
     */
    private long[] slots = freeSlots(64);

    /** The value of an empty slot. No used slot has this value, because no record begins at the very last address. */
    private static final long FREE = 0xFFFF_FFFFL;

    /** The address of each entity's record, indexed by code; {@link #NOWHERE} for a code that has been freed. */
    private int[] recordOf = new int[16];

    private EntityPages records = new EntityPages();
    private int codes;
    private int live;
    private final IntStack freeCodes = new IntStack();
    private final int[] hashes = new int[GROUP];
    private final long[] guesses = new long[GROUP];

    /**
     * Fills {@code out} with the distinct neighborhood codes of an entity, and returns their number; 0 if the entity is
     * unknown. Allocates nothing unless {@code out} has to grow.
     */
    int neighborhoods(byte[] id, IntStack out) {
        int at = slotOf(id, hash(id, 0, id.length));
        return at < 0 ? 0 : records.neighborhoods((int) slots[at], out);
    }

    /**
     * Returns the distinct codes of these entity ids in ascending order. An unknown id gets a new code, and is in no
     * neighborhood until {@link #add} is called.
     *
     * <p>The ids are processed in groups, with one pass for each memory read that depends on the previous read. The
     * processor can then overlap the cache misses of many ids (Chen et al., Improving hash join performance through
     * prefetching, 2004).
     */
    int[] intern(List<byte[]> wanted) {
        int[] found = new int[wanted.size()];
        for (int from = 0; from < found.length; from += GROUP) {
            int size = Math.min(GROUP, found.length - from);
            for (int i = 0; i < size; i++) {
                byte[] id = wanted.get(from + i);
                hashes[i] = hash(id, 0, id.length);
            }
            for (int i = 0; i < size; i++) {
                guesses[i] = slots[hashes[i] & (slots.length - 1)];
            }
            for (int i = 0; i < size; i++) {
                guesses[i] = firstWith(hashes[i], guesses[i]);
            }
            for (int i = 0; i < size; i++) {
                found[from + i] = guesses[i] == FREE ? NOWHERE : records.code((int) guesses[i]);
            }
            for (int i = 0; i < size; i++) {
                if (guesses[i] == FREE || !records.is((int) guesses[i], wanted.get(from + i))) {
                    found[from + i] = intern(wanted.get(from + i), hashes[i]);
                }
            }
        }
        Arrays.sort(found);
        int distinct = 0;
        for (int i = 0; i < found.length; i++) {
            if (i == 0 || found[i] != found[i - 1]) {
                found[distinct++] = found[i];
            }
        }
        return distinct == found.length ? found : Arrays.copyOf(found, distinct);
    }

    /** Adds the entity with this code to a neighborhood that does not contain it yet. */
    void add(int code, int neighborhood) {
        moved(code, records.add(recordOf[code], neighborhood));
    }

    /** Removes an entity from a neighborhood that contains it. An entity that is then in no neighborhood is deleted. */
    void remove(int code, int neighborhood) {
        int record = recordOf[code];
        if (records.count(record) == 1) {
            forget(code);
        } else {
            moved(code, records.remove(record, neighborhood));
        }
    }

    /**
     * Adds all entities to the neighborhoods whose slices contain them, and deletes the entities that are in no slice.
     * Earlier memberships are replaced. This is cheaper than calling {@link #add} for each pair, because each
     * record is written once, at its final size.
     *
     * @param neighborhoods an exclusive upper bound on the neighborhood codes
     */
    void fill(int neighborhoods, Slices slices) {
        int[][] members = new int[neighborhoods][];
        Arrays.setAll(members, slices::entities);
        // This is a counting sort by entity code. At first bounds[code] is where the entity's neighborhoods begin in
        // the array all, and after that array is filled, it is where they end.
        int[] bounds = new int[codes + 1];
        for (int[] slice : members) {
            for (int code : slice) {
                bounds[code + 1]++;
            }
        }
        for (int code = 0; code < codes; code++) {
            bounds[code + 1] += bounds[code];
        }
        int[] all = new int[bounds[codes]];
        for (int n = 0; n < neighborhoods; n++) {
            for (int code : members[n]) {
                all[bounds[code]++] = n;
            }
        }
        EntityPages ids = records;
        records = new EntityPages();
        Arrays.fill(slots, FREE);
        for (int code = 0; code < codes; code++) {
            int record = recordOf[code];
            int begin = code == 0 ? 0 : bounds[code - 1];
            if (begin < bounds[code]) {
                recordOf[code] = records.create(ids, record, all, begin, bounds[code]);
                insert(slot(ids.hash(record), recordOf[code]));
            } else if (record != NOWHERE) {
                free(code);
            }
        }
    }

    /** Frees the pages in which earlier writes left much waste. Other pages stay, so that no call takes long. */
    void compact() {
        for (int page = records.pageToCompact(); page >= 0; page = records.pageToCompact()) {
            for (int record = records.first(page); record != EntityPages.NONE; record = records.next(record)) {
                int code = records.code(record);
                if (code < codes && recordOf[code] == record) {
                    moved(code, records.copy(record));
                }
            }
            records.release(page);
        }
    }

    int size() {
        return live;
    }

    long heapBytes() {
        return 16 + 8L * slots.length + 16 + 4L * recordOf.length + records.heapBytes() + freeCodes.heapBytes();
    }

    /**
     * Checks the length of an entity id in UTF-8.
     *
     * @throws IllegalArgumentException if the id is empty or too long
     */
    static void check(byte[] id) {
        if (id.length == 0 || id.length > EntityId.MAX_BYTES) {
            throw new IllegalArgumentException("entity id has " + id.length + " bytes");
        }
    }

    /**
     * Returns the content of the first slot with this hash, or {@link #FREE} if there is none.
     *
     * @param home the content of the slot at which probing for this hash begins
     */
    private long firstWith(int hash, long home) {
        long slot = home;
        for (int at = hash + 1; slot != FREE && (int) (slot >>> 32) != hash; at++) {
            slot = slots[at & (slots.length - 1)];
        }
        return slot;
    }

    private int intern(byte[] id, int hash) {
        int known = slotOf(id, hash);
        if (known >= 0) {
            return records.code((int) slots[known]);
        }
        if (4L * (live + 1) > 3L * slots.length) {
            grow();
        }
        int code = freeCodes.isEmpty() ? codes++ : freeCodes.pop();
        if (code == recordOf.length) {
            recordOf = Arrays.copyOf(recordOf, code + (code >> 2));
        }
        int record = records.create(code, id);
        recordOf[code] = record;
        insert(slot(hash, record));
        live++;
        return code;
    }

    /** Returns the index of an id in {@link #slots}, or -1 if the id is unknown. */
    private int slotOf(byte[] id, int hash) {
        int mask = slots.length - 1;
        for (int at = hash & mask; slots[at] != FREE; at = (at + 1) & mask) {
            long slot = slots[at];
            if ((int) (slot >>> 32) == hash && records.is((int) slot, id)) {
                return at;
            }
        }
        return -1;
    }

    private int slotOf(int record) {
        int mask = slots.length - 1;
        long slot = slot(records.hash(record), record);
        int at = (int) (slot >>> 32) & mask;
        while (slots[at] != slot) {
            at = (at + 1) & mask;
        }
        return at;
    }

    private void moved(int code, int to) {
        int from = recordOf[code];
        if (from != to) {
            int at = slotOf(from);
            slots[at] = slot((int) (slots[at] >>> 32), to);
            recordOf[code] = to;
            records.drop(from);
        }
    }

    private static long slot(int hash, int record) {
        return (long) hash << 32 | (record & 0xFFFF_FFFFL);
    }

    private void insert(long slot) {
        int mask = slots.length - 1;
        int at = (int) (slot >>> 32) & mask;
        while (slots[at] != FREE) {
            at = (at + 1) & mask;
        }
        slots[at] = slot;
    }

    private void grow() {
        long[] old = slots;
        slots = freeSlots(old.length * 2);
        for (long slot : old) {
            if (slot != FREE) {
                insert(slot);
            }
        }
    }

    private static long[] freeSlots(int length) {
        long[] free = new long[length];
        Arrays.fill(free, FREE);
        return free;
    }

    private void forget(int code) {
        int record = recordOf[code];
        int mask = slots.length - 1;
        int hole = slotOf(record);
        for (int at = (hole + 1) & mask; slots[at] != FREE; at = (at + 1) & mask) {
            int wanted = (int) (slots[at] >>> 32) & mask;
            if (((at - wanted) & mask) >= ((at - hole) & mask)) {
                slots[hole] = slots[at];
                hole = at;
            }
        }
        slots[hole] = FREE;
        records.drop(record);
        free(code);
    }

    private void free(int code) {
        recordOf[code] = NOWHERE;
        freeCodes.push(code);
        live--;
    }

    static int hash(byte[] bytes, int from, int length) {
        long h = length * K;
        int at = from;
        int end = from + length;
        for (; at + 8 <= end; at += 8) {
            h = mix(h ^ (long) LONG.get(bytes, at));
        }
        long rest = 0;
        for (; at < end; at++) {
            rest = rest << 8 | (bytes[at] & 0xff);
        }
        h = mix(h ^ rest);
        return (int) (h ^ (h >>> 32));
    }

    private static long mix(long x) {
        long y = (x ^ (x >>> 32)) * 0xD6E8FEB86659FD93L;
        return (y ^ (y >>> 29)) * K;
    }
}
