package io.hereabouts.model.share;

import java.nio.charset.StandardCharsets;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Rendezvous hashing, also called highest random weight hashing, which assigns each key to one member of a set (Thaler
 * and Ravishankar, "A name-based mapping scheme for rendezvous", 1996). Stateless.
 *
 * <p>Each member has a pseudo-random weight for each key, and the member with the highest weight is chosen. Processes
 * therefore make the same choice without coordination or state. All members get about the same number of keys, and when
 * a member joins or leaves, only that member's keys move.
 */
public final class Rendezvous {

    private static final long FNV_OFFSET = 0xCBF29CE484222325L;
    private static final long FNV_PRIME = 0x100000001B3L;

    private Rendezvous() {}

    /** Returns the hash of a key or of a member's name: FNV-1a, followed by the finalizer of MurmurHash3. */
    public static long hash(byte[] bytes) {
        long h = FNV_OFFSET;
        for (byte b : bytes) {
            h = (h ^ (b & 0xff)) * FNV_PRIME;
        }
        return mix(h);
    }

    /** Returns the {@linkplain #hash(byte[]) hash} of the text in UTF-8. */
    public static long hash(String text) {
        return hash(text.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the weight of a member for a key, given the hashes of both. Weights are compared as signed numbers. */
    public static long weight(long key, long member) {
        return mix(key + Long.rotateLeft(member, 17));
    }

    /**
     * Chooses the member with the highest weight for a key. If any member is preferred, only preferred members are
     * considered. Takes linear time, and the order of the members does not matter.
     *
     * @param key the hash of the key
     * @param hash returns the hash of a member's name
     * @return null if there are no members
     */
    public static <M> @Nullable M choose(
            Iterable<M> members, long key, ToLongFunction<M> hash, Predicate<M> preferred) {
        M best = null;
        boolean bestPreferred = false;
        long bestWeight = 0;
        for (M member : members) {
            boolean isPreferred = preferred.test(member);
            if (bestPreferred && !isPreferred) {
                continue;
            }
            long weight = weight(key, hash.applyAsLong(member));
            if (best == null || (isPreferred && !bestPreferred) || weight > bestWeight) {
                best = member;
                bestPreferred = isPreferred;
                bestWeight = weight;
            }
        }
        return best;
    }

    /** Mixes the bits of a value with the finalizer of MurmurHash3. */
    private static long mix(long x) {
        long y = (x ^ (x >>> 33)) * 0xFF51AFD7ED558CCDL;
        y = (y ^ (y >>> 33)) * 0xC4CEB9FE1A85EC53L;
        return y ^ (y >>> 33);
    }
}
