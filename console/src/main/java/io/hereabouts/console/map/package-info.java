/** Geometry for showing entities on a map, which both the world model and the latest state need. */
@NullMarked
package io.hereabouts.console.map;

import org.jspecify.annotations.NullMarked;
