/**
 * The interface of the world model, and the algorithm that resolves neighborhoods against it. This package does no I/O;
 * the subpackages {@code memory} and {@code postgis} contain the implementations. Start reading at
 * {@link io.hereabouts.world.WorldModel} and {@link io.hereabouts.world.NeighborhoodSearch}.
 */
@NullMarked
package io.hereabouts.world;

import org.jspecify.annotations.NullMarked;
