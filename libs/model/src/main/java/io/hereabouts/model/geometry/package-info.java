/**
 * The exact tests for spatial relations and geodesic distances, which neighborhoods, moving stages and geofences all
 * use. Start with {@link io.hereabouts.model.geometry.PreparedStage} and
 * {@link io.hereabouts.model.geometry.PreparedReference}.
 */
@NullMarked
package io.hereabouts.model.geometry;

import org.jspecify.annotations.NullMarked;
