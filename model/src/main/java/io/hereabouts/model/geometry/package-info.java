/** Spatial relations and geodesic distances, decided in one way for neighborhoods, moving stages and geofences. */
@NullMarked
package io.hereabouts.model.geometry;

import org.jspecify.annotations.NullMarked;
