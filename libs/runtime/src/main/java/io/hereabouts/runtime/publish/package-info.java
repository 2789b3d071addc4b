/**
 * Writes publications to Kafka for the processes that publish without an edge: replays, sources, trackers and consoles.
 * Start reading at {@link io.hereabouts.runtime.publish.KafkaPublicationSink}. Edges share the rule of
 * {@link io.hereabouts.runtime.publish.EntityPlaces}, which locates the messages about points of the world model.
 */
@NullMarked
package io.hereabouts.runtime.publish;

import org.jspecify.annotations.NullMarked;
