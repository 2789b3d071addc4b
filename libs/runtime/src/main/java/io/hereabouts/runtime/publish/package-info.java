/**
 * Writes publications to Kafka for the processes that publish without an edge: replays, sources, trackers and consoles.
 * Start reading at {@link io.hereabouts.runtime.publish.KafkaPublicationSink}.
 */
@NullMarked
package io.hereabouts.runtime.publish;

import org.jspecify.annotations.NullMarked;
