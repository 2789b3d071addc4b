package io.hereabouts.perf.route;

/**
 * The size of what a {@link RouteFixture} holds.
 *
 * @param records publications per round; fewer at a high fan-out, see {@link RouteCase#records}
 * @param partitions of {@code publications} and {@code filters}
 * @param payload bytes per publication
 * @param entities that publish, each to a topic name of its own
 * @param neighborhoods over which the entities are distributed
 */
record RouteWorkload(long seed, int records, int partitions, int payload, int entities, int neighborhoods) {}
