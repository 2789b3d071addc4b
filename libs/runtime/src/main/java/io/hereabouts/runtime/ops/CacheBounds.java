package io.hereabouts.runtime.ops;

/**
 * Lets the soak run shrink the caches of edges and routers. At their real sizes, the caches take hours or days to fill in that run, and
 * their growth cannot be told from a leak. This is not a setting, because smaller caches weaken the CPU quotas.
 */
public final class CacheBounds {

    /** The system property with the greatest weight that any cache may have, roughly in bytes. */
    public static final String PROPERTY = "hereabouts.soak.cache-bound";

    private static final long MAX = Long.getLong(PROPERTY, Long.MAX_VALUE);

    private CacheBounds() {}

    /** Returns the given bound, unless this process is part of a soak run that has set a lower one. */
    public static long effective(long bound) {
        return Math.min(bound, MAX);
    }
}
