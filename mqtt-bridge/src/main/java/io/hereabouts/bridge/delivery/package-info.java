/**
 * The deliveries of an edge, and the recipients of each delivery.
 *
 * <p>A {@code DeliveryLog} reads the edge's Kafka topic of deliveries at any offset, and {@code Watermarks} recognize
 * duplicates in it. {@code FanOut} finds the clients that receive a {@code Message}, and {@code ConditionMatcher} tests
 * their geofences and content filters. Start reading at {@code FanOut}.
 */
@NullMarked
package io.hereabouts.bridge.delivery;

import org.jspecify.annotations.NullMarked;
