package io.hereabouts.edgeapi.security;

import java.util.LinkedHashMap;
import java.util.Map;

/**
 * Rate-limits failed logins by address. An address may fail {@value #BURST} times in a burst, and {@value
 * #REFILL_PER_SECOND} times per second after that. Remembers the last {@value #MAX_ADDRESSES} addresses. Time is an
 * argument in milliseconds. Thread-safe.
 */
final class LoginRateLimiter {

    static final int BURST = 50;
    static final int REFILL_PER_SECOND = 5;
    static final int MAX_ADDRESSES = 10_000;

    private record Bucket(double used, long at) {}

    private final Map<String, Bucket> buckets = new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Bucket> eldest) {
            return size() > MAX_ADDRESSES;
        }
    };

    /** Returns whether so many logins from the address have failed that further attempts must be refused. */
    public synchronized boolean isLimited(String address, long now) {
        return used(address, now) > BURST - 1;
    }

    public synchronized void failed(String address, long now) {
        buckets.put(address, new Bucket(used(address, now) + 1, now));
    }

    private double used(String address, long now) {
        Bucket bucket = buckets.get(address);
        return bucket == null ? 0 : Math.max(0, bucket.used() - (now - bucket.at()) / 1_000.0 * REFILL_PER_SECOND);
    }
}
