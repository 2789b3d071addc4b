package io.hereabouts.bridge.runtime;

import java.util.concurrent.TimeUnit;

/**
 * A token bucket for the time that a shared thread spends on one client's geofences and content filters: a tenth of the
 * thread's time, and a second at once. Times are nanoseconds of one clock. Owned by one thread at a time.
 */
public final class TimeBudget {

    /** What a client is given for each message that has to be tested for it, besides its share of the time. */
    public static final long NANOS_PER_MESSAGE = 50_000;

    private static final long BURST = TimeUnit.SECONDS.toNanos(1);
    private static final int SHARE = 10;

    private long left = BURST;
    private long refilledAt;

    public TimeBudget(long now) {
        this.refilledAt = now;
    }

    /** Whether more work may begin. */
    public boolean isAvailable(long now) {
        left = Math.min(BURST, left + (now - refilledAt) / SHARE);
        refilledAt = now;
        return left > 0;
    }

    /**
     * Takes time that was spent, or gives some if it is negative. Beyond half a second it may have been a pause of the
     * JVM, so it counts less, but still more than comes back meanwhile.
     */
    public void spend(long nanos) {
        left -= Math.min(nanos, BURST / 2) + 2 * Math.max(0, nanos - BURST / 2) / SHARE;
    }
}
