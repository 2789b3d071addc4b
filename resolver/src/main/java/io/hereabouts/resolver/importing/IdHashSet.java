package io.hereabouts.resolver.importing;

import io.hereabouts.model.text.Sha256;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;

/**
 * A set of ids, to find duplicates, in 16 to 32 bytes for each, however long it is. Only 64 bits of its SHA-256 are
 * kept, so among ten million ids two are taken for the same with a probability of 3·10⁻⁶. For one thread.
 */
final class IdHashSet {

    private final MessageDigest sha256 = Sha256.newDigest();
    /** Open addressing, at most half full; 0 is an empty place. */
    private long[] slots = new long[1024];

    private int size;

    /** False if the id was there before. */
    boolean add(String id) {
        long hash = hash(id);
        int at = slotOf(hash);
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
        long hash = ByteBuffer.wrap(sha256.digest(id.getBytes(StandardCharsets.UTF_8)))
                .getLong();
        return hash == 0 ? 1 : hash;
    }

    /** Where it is, or the empty place where it would be. */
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
        slots = new long[2 * before.length];
        for (long hash : before) {
            if (hash != 0) {
                slots[slotOf(hash)] = hash;
            }
        }
    }
}
