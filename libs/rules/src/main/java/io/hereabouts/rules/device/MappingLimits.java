package io.hereabouts.rules.device;

import io.hereabouts.schemas.expression.DeviceExpression;

/**
 * The limits on one input of a {@link Mapping}, which bound its memory and its work. Immutable.
 *
 * @param input what the limits apply to, for error messages
 * @param items the number of items of {@code each}
 * @param tokens the number of names, values and brackets in the decoded payload
 * @param totalBytes the size of all derived publications together
 * @param steps the work of all expressions together; see {@link DeviceExpression.Budget}
 * @param cachedBytes the size of the computed geofences that are kept for the next input
 */
record MappingLimits(String input, int items, int tokens, int totalBytes, long steps, int cachedBytes) {

    /** For an MQTT message, a row of a file, or a Kafka record. The expressions take about 2 s at worst. */
    static final MappingLimits MESSAGE = new MappingLimits("message", 10_000, 1_000_000, 8 << 20, 100_000_000, 0);

    /** For the answer of an HTTP feed, which lists a whole fleet, and has a process to itself. */
    static final MappingLimits FEED = new MappingLimits("feed", 50_000, 5_000_000, 32 << 20, 1_000_000_000, 32 << 20);
}
