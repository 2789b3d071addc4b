package io.hereabouts.world.explaining;

/**
 * The answer to whether an entity or a location is in a neighborhood, with the reason.
 *
 * @param reason a human-readable sentence without a final period. It reveals ids, properties and distances from the
 *     world model.
 */
public record Finding(boolean isInside, String reason) {}
