/**
 * The sink, which writes the messages of a subscription to a Kafka topic of the user's. Start reading at {@code Sink}.
 */
@NullMarked
package io.hereabouts.connectors.sink;

import org.jspecify.annotations.NullMarked;
