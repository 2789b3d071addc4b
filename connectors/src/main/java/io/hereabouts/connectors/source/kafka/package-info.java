/**
 * The source that turns the records of a user's Kafka topic into publications. Start reading at {@code KafkaSource}.
 */
@NullMarked
package io.hereabouts.connectors.source.kafka;

import org.jspecify.annotations.NullMarked;
