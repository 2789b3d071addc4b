package io.hereabouts.bridge.runtime;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the CPU time that shared threads spend on one kind of work for each client.
 *
 * <p>Each message adds to the client's own <em>allowance</em> of CPU time. The allowance covers ordinary work, so
 * ordinary clients stay within their quota at any message rate. Work beyond the allowance is charged to a token bucket
 * that all clients of a user share, so that a user gains no time by opening more connections. The bucket has a capacity
 * of 2 s, and refills by 0.1 s per second. Without a security file, each client id has its own bucket.
 *
 * <p>All times are nanoseconds. Thread-safe.
 */
public final class CpuQuotas {

    private static final long BUCKET_CAPACITY = TimeUnit.SECONDS.toNanos(2);
    private static final int REFILL_DIVISOR = 10;

    /**
     * The allowance that a client starts with, and the most that it can save up. It covers occasional work, such as
     * building an index.
     */
    private static final long MAX_SAVED = TimeUnit.MILLISECONDS.toNanos(5);

    /**
     * The CPU time that a client may use beyond its allowance while its user's bucket is empty. An occasional slow
     * operation therefore does not stop an ordinary client when another client has emptied the bucket.
     */
    private static final long MAX_OVERDRAFT = TimeUnit.MILLISECONDS.toNanos(20);

    private static final long MAX_CACHE_BYTES = 16L << 20;
    private static final int BUCKET_BYTES = 150;

    private final LongSupplier cpuClock;
    private final LongSupplier wallClock;
    private final LruCache<String, Bucket> buckets =
            new LruCache<>(MAX_CACHE_BYTES, (owner, bucket) -> BUCKET_BYTES + 2 * owner.length());

    /** Creates quotas that use the clocks of the operating system. */
    public CpuQuotas() {
        this(CpuClock::nanos, System::nanoTime);
    }

    /**
     * Creates quotas that use the given clocks, both in nanoseconds.
     *
     * @param cpuClock returns the CPU time of the calling thread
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
    public Quota open(String client, @Nullable String user) {
        return new Quota(user == null ? client : user);
    }

    private synchronized Bucket bucketOf(String owner) {
        Bucket bucket = buckets.get(owner);
        if (bucket == null) {
            bucket = new Bucket();
            buckets.put(owner, bucket);
        }
        return bucket;
    }

    /** The CPU quota of one client. Only one thread at a time may use it. */
    public final class Quota {

        private final String owner;
        private @Nullable Bucket bucket;
        private long allowance = MAX_SAVED;
        private long startedAt;

        /** The time beyond the allowance that this client has used since the user's bucket became empty. */
        private long overdraft;

        private Quota(String owner) {
            this.owner = owner;
        }

        /**
         * Returns the owner's bucket. It is created at its first use, because most clients never need a bucket, and
         * because a bucket stays in memory after its client has disconnected.
         */
        private Bucket bucket() {
            if (bucket == null) {
                bucket = bucketOf(owner);
            }
            return bucket;
        }

        /** Adds the CPU time that one message earns to the client's allowance. */
        public void earn(long nanos) {
            long repaid = Math.min(overdraft, allowance);
            overdraft -= repaid;
            allowance = Math.min(MAX_SAVED, allowance - repaid) + nanos;
        }

        /** Adds CPU time to the user's bucket, unless another client of that user has done so for the same message. */
        public void earnForUser(long messageNumber, long nanos) {
            bucket().addOnce(messageNumber, nanos);
        }

        /**
         * Starts to measure work on the calling thread. Returns false if the quota is exceeded, in which case the work
         * must not run. After a result of true, the caller must call {@link #stop}.
         *
         * @param estimate the maximum CPU time of the work, in nanoseconds; 0 if it is unknown
         */
        public boolean tryStart(long estimate) {
            if (overdraft + estimate > allowance + MAX_OVERDRAFT && !bucket().take(0)) {
                return false;
            }
            startedAt = cpuClock.getAsLong();
            return true;
        }

        /** Runs work that must not be refused, and charges its CPU time. */
        public <T> T charge(Supplier<T> work) {
            startedAt = cpuClock.getAsLong();
            try {
                return work.get();
            } finally {
                stop();
            }
        }

        /** Charges the CPU time since {@link #tryStart}. */
        public void stop() {
            allowance -= cpuClock.getAsLong() - startedAt;
            if (allowance < 0) {
                overdraft = bucket().take(-allowance) ? 0 : overdraft - allowance;
                allowance = 0;
            }
        }
    }

    private final class Bucket {

        private long balance = BUCKET_CAPACITY;
        private long refilledAt = wallClock.getAsLong();
        private long lastMessageNumber = -1;

        /** Subtracts CPU time, even if the balance becomes negative. Returns whether it was positive before. */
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
