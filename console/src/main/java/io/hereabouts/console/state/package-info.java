/**
 * The latest state of all entities, as the console serves it: the Kafka topic {@code state} in memory, joined with the
 * world model and indexed by id and by place. {@link io.hereabouts.console.state.LatestState} is the entry point.
 */
@NullMarked
package io.hereabouts.console.state;

import org.jspecify.annotations.NullMarked;
