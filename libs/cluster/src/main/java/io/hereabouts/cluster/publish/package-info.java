/**
 * Writes publications to Kafka for the processes that publish without an edge: replays, sources, trackers and consoles.
 * Start reading at {@link io.hereabouts.cluster.publish.KafkaPublicationSink}. Edges share the rule of
 * {@link io.hereabouts.cluster.publish.EntityPlaces}, which locates the messages about points of the world model.
 */
@NullMarked
package io.hereabouts.cluster.publish;

import org.jspecify.annotations.NullMarked;
