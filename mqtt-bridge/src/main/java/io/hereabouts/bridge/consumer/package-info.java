/**
 * Consumes the edge's Kafka topic of deliveries, and passes its records to the edge loop. Start reading at
 * {@code DeliveryConsumer}.
 */
@NullMarked
package io.hereabouts.bridge.consumer;

import org.jspecify.annotations.NullMarked;
