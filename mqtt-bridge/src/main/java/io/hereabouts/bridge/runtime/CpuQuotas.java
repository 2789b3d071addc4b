package io.hereabouts.bridge.runtime;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the CPU time that shared threads spend on one kind of work for each client.
 *
 * <p>A client earns an allowance with each message. The allowance covers ordinary work, so ordinary clients stay within
 * their quota at any message rate. Work beyond the allowance is paid from a token bucket that all clients of a user
 * share, so that more connections do not get more time. The bucket holds two seconds, and refills by a tenth of a
 * second per second. Without a security file, each client id has its own bucket.
 *
 * <p>All times are nanoseconds. Thread-safe.
 */
public final class CpuQuotas {

    private static final long BUCKET_CAPACITY = TimeUnit.SECONDS.toNanos(2);
    private static final int REFILL_DIVISOR = 10;

    /** A client starts with this much allowance and can save no more. It pays for building an index, for example. */
    private static final long MAX_SAVED = TimeUnit.MILLISECONDS.toNanos(5);

    /** Lets an ordinary client survive slow moments while another client has emptied the bucket of their user. */
    private static final long MAX_OVERDRAFT = TimeUnit.MILLISECONDS.toNanos(20);

    private static final long MAX_CACHE_BYTES = 16L << 20;
    private static final int BUCKET_BYTES = 150;

    private final LongSupplier cpuClock;
    private final LongSupplier wallClock;
    private final LruCache<String, Bucket> buckets =
            new LruCache<>(MAX_CACHE_BYTES, (owner, bucket) -> BUCKET_BYTES + 2 * owner.length());

    /** Measures with the clocks of the operating system. */
    public CpuQuotas() {
        this(CpuClock::nanos, System::nanoTime);
    }

    /**
     * @param cpuClock the CPU time of the calling thread
     * @param wallClock a monotonic clock, by which the buckets refill
     */
    public CpuQuotas(LongSupplier cpuClock, LongSupplier wallClock) {
        this.cpuClock = cpuClock;
        this.wallClock = wallClock;
    }

    /**
     * Creates the quota of a connection or session.
     *
     * @param user the authenticated user; null without a security file
     */
    public synchronized Quota open(String client, @Nullable String user) {
        String owner = user == null ? client : user;
        Bucket bucket = buckets.get(owner);
        if (bucket == null) {
            bucket = new Bucket();
            buckets.put(owner, bucket);
        }
        return new Quota(bucket);
    }

    /** The quota of one client. For one thread at a time. */
    public final class Quota {

        private final Bucket bucket;
        private long allowance = MAX_SAVED;
        private long startedAt;

        /** The time beyond the allowance that this client has used since the user's bucket became empty. */
        private long overdraft;

        private Quota(Bucket bucket) {
            this.bucket = bucket;
        }

        /** Adds the client's allowance for one message. */
        public void earn(long nanos) {
            long repaid = Math.min(overdraft, allowance);
            overdraft -= repaid;
            allowance = Math.min(MAX_SAVED, allowance - repaid) + nanos;
        }

        /** Adds time to the user's bucket, unless another client of that user has done so for the same message. */
        public void earnForUser(long messageNumber, long nanos) {
            bucket.addOnce(messageNumber, nanos);
        }

        /**
         * Starts to measure work on this thread, unless the quota is exceeded. {@link #stop} must follow a result of
         * true.
         *
         * @param estimate the most that the work can take; 0 if it is unknown
         */
        public boolean tryStart(long estimate) {
            if (overdraft + estimate > allowance + MAX_OVERDRAFT && !bucket.take(0)) {
                return false;
            }
            startedAt = cpuClock.getAsLong();
            return true;
        }

        /** Charges the CPU time since {@link #tryStart}. */
        public void stop() {
            allowance -= cpuClock.getAsLong() - startedAt;
            if (allowance < 0) {
                overdraft = bucket.take(-allowance) ? 0 : overdraft - allowance;
                allowance = 0;
            }
        }
    }

    private final class Bucket {

        private long balance = BUCKET_CAPACITY;
        private long refilledAt = wallClock.getAsLong();
        private long lastMessageNumber = -1;

        /** Takes the time even if that leaves a debt. Returns whether the balance was positive before. */
        synchronized boolean take(long nanos) {
            long now = wallClock.getAsLong();
            long before = Math.min(BUCKET_CAPACITY, balance + (now - refilledAt) / REFILL_DIVISOR);
            refilledAt = now;
            balance = before - nanos;
            return before > 0;
        }

        synchronized void addOnce(long messageNumber, long nanos) {
            if (messageNumber != lastMessageNumber) {
                lastMessageNumber = messageNumber;
                balance = Math.min(BUCKET_CAPACITY, balance + nanos);
            }
        }
    }
}
