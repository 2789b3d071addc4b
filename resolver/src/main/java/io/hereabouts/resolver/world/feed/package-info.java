/** Carries the entities of a world to and from the Kafka topic {@code entities}. */
@NullMarked
package io.hereabouts.resolver.world.feed;

import org.jspecify.annotations.NullMarked;
