/**
 * Queues the messages of each session, and sends them to its client.
 *
 * <p>{@code DeliveryDispatcher} deduplicates the deliveries, and offers a copy to the {@code Outbox} of each recipient.
 * A {@code Transmitter} sends the copies while the client is connected. {@code CatchUp} reads the deliveries that
 * restored sessions have missed. {@code Parking} copies old queued messages, so that Kafka can delete the deliveries
 * around them. Start reading at {@code DeliveryDispatcher}.
 */
@NullMarked
package io.hereabouts.bridge.outbox;

import org.jspecify.annotations.NullMarked;
