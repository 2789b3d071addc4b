/**
 * Takes publications from the edge's Kafka topic of deliveries to the subscribers.
 *
 * <p>{@code DeliveryConsumer} reads the deliveries, {@code DeliveryDispatcher} deduplicates them, and {@code FanOut}
 * finds the recipients. The {@code Outbox} of each session queues its copies, and a {@code Transmitter} sends them
 * while the client is connected. {@code CatchUp} reads the deliveries that restored sessions have missed.
 * {@code Parking} copies old queued messages, so that Kafka can delete the deliveries around them. Start reading at
 * {@code DeliveryDispatcher}.
 */
@NullMarked
package io.hereabouts.bridge.delivery;

import org.jspecify.annotations.NullMarked;
