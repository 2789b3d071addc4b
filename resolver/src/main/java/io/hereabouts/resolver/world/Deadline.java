package io.hereabouts.resolver.world;

import java.time.Duration;
import java.util.function.LongSupplier;

/** When one resolution must have ended. For one thread. */
public final class Deadline {

    private final ResolutionLimits limits;
    private final LongSupplier nanoTime;
    private final long begin;
    private final long allowedNanos;

    /** The time begins to run. */
    public Deadline(ResolutionLimits limits, LongSupplier nanoTime) {
        this.limits = limits;
        this.nanoTime = nanoTime;
        this.begin = nanoTime.getAsLong();
        this.allowedNanos = limits.maxTime().toNanos();
    }

    /** @throws UnresolvableException if the time is over */
    public void check() throws UnresolvableException {
        if (nanoTime.getAsLong() - begin > allowedNanos) {
            throw UnresolvableException.tooSlow(limits);
        }
    }

    /** The time since it began to run. */
    public Duration spent() {
        return Duration.ofNanos(nanoTime.getAsLong() - begin);
    }

    /** The time until it is over; negative after that. */
    public Duration left() {
        return limits.maxTime().minus(spent());
    }
}
