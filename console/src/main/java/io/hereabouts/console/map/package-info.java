/**
 * Geometry for showing entities on a map: marker positions and clusters. The endpoints of both the
 * world model and the latest state use these independent types.
 */
@NullMarked
package io.hereabouts.console.map;

import org.jspecify.annotations.NullMarked;
