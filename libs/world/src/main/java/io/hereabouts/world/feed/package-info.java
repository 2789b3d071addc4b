/**
 * Writes the entities of a world model to the Kafka topic {@code entities}, and loads in-memory world models from that
 * topic. Start reading at {@link io.hereabouts.world.feed.WorldWriter} and
 * {@link io.hereabouts.world.feed.EntitiesFeed}.
 */
@NullMarked
package io.hereabouts.world.feed;

import org.jspecify.annotations.NullMarked;
