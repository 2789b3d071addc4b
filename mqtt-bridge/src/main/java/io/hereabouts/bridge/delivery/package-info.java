/** From the edge's Kafka topic to the clients: deduplication, fan-out, outboxes, catching up. */
@NullMarked
package io.hereabouts.bridge.delivery;

import org.jspecify.annotations.NullMarked;
