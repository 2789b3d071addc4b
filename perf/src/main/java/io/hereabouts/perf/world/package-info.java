/** Benchmarks of the world model: resolving neighborhoods and following changes. */
@NullMarked
package io.hereabouts.perf.world;

import org.jspecify.annotations.NullMarked;
