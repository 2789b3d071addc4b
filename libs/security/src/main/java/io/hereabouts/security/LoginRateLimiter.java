package io.hereabouts.security;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.OptionalLong;

/**
 * Rate-limits failed logins by a key, such as an address. A key may fail a number of times in a burst, and once in each
 * interval after that. Remembers the last {@value #MAX_KEYS} keys. Time is an argument in milliseconds. Thread-safe.
 */
final class LoginRateLimiter {

    static final int MAX_KEYS = 10_000;

    private final int burst;
    private final long intervalMillis;

    /** The time at which each key has its whole burst again. Caffeine could forget the key that has just failed. */
    private final Map<String, Long> refilledAt = new LinkedHashMap<>(16, 0.75f, true) {
        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Long> eldest) {
            return size() > MAX_KEYS;
        }
    };

    LoginRateLimiter(int burst, Duration interval) {
        this.burst = burst;
        this.intervalMillis = interval.toMillis();
    }

    synchronized boolean isLimited(String key, long now) {
        return millisUntilRefilled(key, now) > (burst - 1) * intervalMillis;
    }

    synchronized void failed(String key, long now) {
        long afterFailure = Math.min(millisUntilRefilled(key, now) + intervalMillis, burst * intervalMillis);
        refilledAt.merge(key, now + afterFailure, Math::max);
    }

    /**
     * Counts a login as failed in advance, and returns the milliseconds until the limit allows that login. Returns
     * empty, and counts nothing, if the login would have to wait longer than {@code maxWait}.
     */
    synchronized OptionalLong reserve(String key, long now, Duration maxWait) {
        long untilRefilled = millisUntilRefilled(key, now) + intervalMillis;
        long wait = Math.max(0, untilRefilled - burst * intervalMillis);
        if (wait > maxWait.toMillis()) {
            return OptionalLong.empty();
        }
        refilledAt.put(key, now + untilRefilled);
        return OptionalLong.of(wait);
    }

    private long millisUntilRefilled(String key, long now) {
        return Math.max(0, refilledAt.getOrDefault(key, now) - now);
    }

    /** Takes back a {@link #reserve}, because the login has succeeded. */
    synchronized void refund(String key) {
        refilledAt.computeIfPresent(key, (same, time) -> time - intervalMillis);
    }
}
