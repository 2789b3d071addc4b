/**
 * The in-memory implementation of the world model, which is the default and needs no database. Start reading at
 * {@link io.hereabouts.world.memory.InMemoryWorld}.
 */
@NullMarked
package io.hereabouts.world.memory;

import org.jspecify.annotations.NullMarked;
