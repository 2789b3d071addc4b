package io.hereabouts.bridge.connection;

import io.hereabouts.bridge.runtime.LruCache;
import io.hereabouts.security.RateLimit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Holds each user to its {@link RateLimit}, across all its connections to this edge. Only the users that have connected
 * most recently are remembered, so sleeping devices cannot fill the memory. All times are nanoseconds. Thread-safe.
 */
public final class RateQuotas {

    private static final double SECOND = 1e9;
    private static final long MAX_CACHE_BYTES = 4L << 20;
    private static final int QUOTA_BYTES = 200;

    /** The limit is part of the key, because it can change, and because a user's tokens can have different roles. */
    private record Key(String user, RateLimit limit) {}

    private final LongSupplier clock;
    private final LruCache<Key, Quota> quotas = new LruCache<>(
            MAX_CACHE_BYTES, (key, quota) -> QUOTA_BYTES + 2 * key.user().length());

    /** Creates quotas that refill by this monotonic clock. */
    public RateQuotas(LongSupplier nanoTime) {
        long start = nanoTime.getAsLong();
        this.clock = () -> nanoTime.getAsLong() - start;
    }

    /** Returns the quota of a user, or null without a limit. All anonymous clients have the user name {@code ""}. */
    public synchronized @Nullable Quota of(String user, RateLimit limit) {
        if (limit.equals(RateLimit.NONE)) {
            return null;
        }
        var key = new Key(user, limit);
        Quota quota = quotas.get(key);
        if (quota == null) {
            quota = new Quota(limit);
            quotas.put(key, quota);
        }
        return quota;
    }

    /**
     * Gives each PUBLISH of a user the time at which it is due, in the order of arrival, so that no connection starves.
     * Allows a burst of one second. A packet above the limit on bytes passes too, and delays the next packet.
     */
    public final class Quota {

        private final RateLimit limit;
        private double messagesPaidAt;
        private double bytesPaidAt;
        private long mayConnectAt;

        private Quota(RateLimit limit) {
            this.limit = limit;
        }

        /** Charges a PUBLISH, and returns the time at which it is due. */
        public synchronized long reserve(int packetBytes) {
            double due = Math.max((double) clock.getAsLong(), Math.max(messagesPaidAt, bytesPaidAt) - SECOND);
            messagesPaidAt = Math.max(messagesPaidAt, due) + cost(1, limit.messagesPerSecond());
            bytesPaidAt = Math.max(bytesPaidAt, due) + cost(packetBytes, limit.bytesPerSecond());
            return (long) due;
        }

        /** Returns how long it is until a result of {@link #reserve}; not positive if that time has come. */
        public long nanosUntil(long due) {
            return due - clock.getAsLong();
        }

        /** Makes the user's new connections wait until a result of {@link #reserve}. */
        public synchronized void delayConnectsUntil(long due) {
            mayConnectAt = Math.max(mayConnectAt, due);
        }

        synchronized long connectDelay() {
            return nanosUntil(mayConnectAt);
        }
    }

    private static double cost(int amount, double perSecond) {
        return perSecond > 0 ? amount * SECOND / perSecond : 0;
    }
}
