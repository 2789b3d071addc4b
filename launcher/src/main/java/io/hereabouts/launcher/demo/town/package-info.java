/**
 * Generates the town of {@code demo} and {@code world generate} from a seed. The generator works in a plane whose unit
 * is the metre and whose origin is the town's centre; {@code Plane} converts the result to longitude and latitude.
 */
@NullMarked
package io.hereabouts.launcher.demo.town;

import org.jspecify.annotations.NullMarked;
