/**
 * Reads the Kafka topic {@code state}, in which the trackers keep the latest state of each entity. Start reading at
 * {@link io.hereabouts.cluster.state.Positions}, which tells where moving entities are.
 */
@NullMarked
package io.hereabouts.cluster.state;

import org.jspecify.annotations.NullMarked;
