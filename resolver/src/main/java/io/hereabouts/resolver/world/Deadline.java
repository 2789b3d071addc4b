package io.hereabouts.resolver.world;

import io.hereabouts.model.cost.TooComplexException;
import io.hereabouts.model.cost.WorkBudget;
import java.time.Duration;
import java.util.function.LongSupplier;

/**
 * The time at which one resolution must have ended. As a {@link WorkBudget}, the deadline also ends a comparison of two
 * geometries that is under way. For one thread.
 */
public final class Deadline implements WorkBudget {

    private static final long STEPS_BETWEEN_CHECKS = 100_000;

    private final ResolutionLimits limits;
    private final LongSupplier nanoTime;
    private final long begin;
    private final long allowedNanos;
    private long uncheckedSteps;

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

    /** The time since it began to run. */
    public Duration spent() {
        return Duration.ofNanos(nanoTime.getAsLong() - begin);
    }

    /** The time until it is over; negative after that. */
    public Duration left() {
        return limits.maxTime().minus(spent());
    }
}
