package io.hereabouts.resolver.explaining;

/**
 * Whether an entity or a location is in a neighborhood.
 *
 * @param reason a sentence for people, without a full stop. It reveals ids, properties and distances of the world.
 */
public record Finding(boolean isInside, String reason) {}
