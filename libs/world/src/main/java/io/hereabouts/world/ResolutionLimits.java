package io.hereabouts.world;

import java.time.Duration;

/**
 * The limits on resolving one descriptor. Immutable.
 *
 * @param maxEntities the maximum number of entities in a neighborhood, at least 1
 * @param maxTime the maximum duration of one resolution, at least 1 ms
 */
public record ResolutionLimits(int maxEntities, Duration maxTime) {

    /** The default limits: one million entities and 30 seconds. */
    public static final ResolutionLimits DEFAULT = new ResolutionLimits(1_000_000, Duration.ofSeconds(30));

    public ResolutionLimits {
        if (maxEntities < 1) {
            throw new IllegalArgumentException("neighborhood.max-entities is " + maxEntities + ", expected at least 1");
        }
        if (maxTime.toMillis() < 1) {
            throw new IllegalArgumentException("neighborhood.max-time is " + maxTime + ", expected at least 1 ms");
        }
    }
}
