package io.hereabouts.tracker;

import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.world.Footprint;
import io.hereabouts.world.Resolution;
import io.hereabouts.world.UnresolvableException;
import io.hereabouts.world.WorldChange;
import java.time.Duration;
import java.util.List;

/**
 * The last attempt to resolve the descriptor of a rule, which tells when the next attempt is due. Immutable.
 *
 * @param definition the parts of the rules on which the outcome depends
 * @param footprint the part of the world model on which the outcome depends
 * @param endedAt the {@link System#nanoTime} at which the attempt ended
 */
record ResolutionAttempt(Object definition, Footprint footprint, long endedAt, boolean isRetried) {

    /**
     * The time after which a resolution that exceeded a limit is retried even if nothing has changed, because a busy
     * machine or another rule may have been the cause.
     */
    private static final long RETRY_NANOS = Duration.ofMinutes(2).toNanos();

    static ResolutionAttempt succeeded(Object definition, Resolution resolution) {
        return new ResolutionAttempt(definition, resolution.footprint(), System.nanoTime(), /* isRetried= */ false);
    }

    static ResolutionAttempt failed(Object definition, NeighborhoodDescriptor descriptor, UnresolvableException cause) {
        boolean hasExceededLimit = cause.reason() == UnresolvableException.Reason.TOO_SLOW
                || cause.reason() == UnresolvableException.Reason.TOO_MANY_ENTITIES;
        return new ResolutionAttempt(definition, Footprint.unknown(descriptor), System.nanoTime(), hasExceededLimit);
    }

    boolean isOutdated(Object currentDefinition, List<WorldChange> changes) {
        return !definition.equals(currentDefinition)
                || (isRetried && System.nanoTime() - endedAt > RETRY_NANOS)
                || changes.stream().anyMatch(footprint::isTouchedBy);
    }
}
