/** From the edge's Kafka topic to the broker: deduplication, fan-out, backpressure, checkpoints. */
@NullMarked
package io.hereabouts.bridge.delivery;

import org.jspecify.annotations.NullMarked;
