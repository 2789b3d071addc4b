package io.hereabouts.runtime.ops;

import java.time.Instant;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;

/**
 * The clock for timeouts, backoffs and rate limits. It starts at the time of the wall clock, but does not follow when
 * the wall clock is stepped. Its times must therefore not be stored, sent to another process, or compared with a
 * timestamp. Thread-safe.
 */
public enum MonotonicClock implements InstantSource {
    MONOTONIC;

    private final long startMillis = System.currentTimeMillis();
    private final long startNanos = System.nanoTime();

    @Override
    public long millis() {
        return startMillis + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
    }

    @Override
    public Instant instant() {
        return Instant.ofEpochMilli(millis());
    }
}
