/**
 * Writes replayed publications directly to Kafka. Start with
 * {@link io.hereabouts.cluster.publish.KafkaPublicationSink}.
 */
@NullMarked
package io.hereabouts.connectors.replay.kafka;

import org.jspecify.annotations.NullMarked;
