/**
 * Serves the latest state of all entities. The Kafka topic {@code state} is kept in memory, joined with the world
 * model, and indexed by id and by position. The state at a past time comes from the history.
 * Start with {@link io.hereabouts.console.state.LatestState}.
 */
@NullMarked
package io.hereabouts.console.state;

import org.jspecify.annotations.NullMarked;
