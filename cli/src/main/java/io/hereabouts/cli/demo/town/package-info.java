/**
 * Generates the town of {@code hereabouts demo} and {@code hereabouts world generate} from a seed. Start with
 * {@link io.hereabouts.cli.demo.town.Town}. The generator works in meters from the town's center, and
 * {@code Plane} converts the result to longitude and latitude.
 */
@NullMarked
package io.hereabouts.cli.demo.town;

import org.jspecify.annotations.NullMarked;
