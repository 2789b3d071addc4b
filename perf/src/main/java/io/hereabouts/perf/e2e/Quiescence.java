package io.hereabouts.perf.e2e;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** Waits for what is in flight. No state. */
final class Quiescence {

    private static final long POLL_NANOS = 1_000_000;

    private Quiescence() {}

    /**
     * Returns when as much has come as is expected, or when nothing has come for a while.
     *
     * @param arrived how much has come so far
     */
    static void await(LongSupplier arrived, long expected, Duration quiet) throws InterruptedException {
        long before = -1;
        long progressed = System.nanoTime();
        for (long now = arrived.getAsLong(); now < expected; now = arrived.getAsLong()) {
            if (now > before) {
                before = now;
                progressed = System.nanoTime();
            } else if (System.nanoTime() - progressed > quiet.toNanos()) {
                return;
            }
            TimeUnit.NANOSECONDS.sleep(POLL_NANOS);
        }
    }
}
