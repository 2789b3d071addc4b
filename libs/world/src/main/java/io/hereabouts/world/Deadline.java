package io.hereabouts.world;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The time limit of one resolution. A deadline is also a {@link WorkBudget}, so it can abort a running comparison of
 * two geometries. Not thread-safe.
 */
public final class Deadline implements WorkBudget {

    private static final long STEPS_BETWEEN_CHECKS = 100_000;

    private final ResolutionLimits limits;
    private final LongSupplier nanoTime;
    private final long begin;
    private final long allowedNanos;
    private long uncheckedSteps;

    /** Creates a deadline that expires {@code limits.maxTime()} from now. */
    public Deadline(ResolutionLimits limits, LongSupplier nanoTime) {
        this.limits = limits;
        this.nanoTime = nanoTime;
        this.begin = nanoTime.getAsLong();
        this.allowedNanos = limits.maxTime().toNanos();
    }

    /**
     * Checks that the deadline has not passed.
     *
     * @throws UnresolvableException if the deadline has passed
     */
    public void check() throws UnresolvableException {
        if (nanoTime.getAsLong() - begin > allowedNanos) {
            throw UnresolvableException.tooSlow(limits);
        }
    }

    @Override
    public void spend(long steps) {
        uncheckedSteps += steps;
        if (uncheckedSteps >= STEPS_BETWEEN_CHECKS) {
            uncheckedSteps = 0;
            if (left().isNegative()) {
                throw new TooComplexException("the deadline has passed");
            }
        }
    }

    /** Returns the time since this deadline was created. */
    public Duration spent() {
        return Duration.ofNanos(nanoTime.getAsLong() - begin);
    }

    /** Returns the time until the deadline, which is negative if the deadline has passed. */
    public Duration left() {
        return limits.maxTime().minus(spent());
    }
}
