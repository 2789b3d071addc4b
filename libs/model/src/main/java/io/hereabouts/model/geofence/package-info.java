/**
 * Locations, geofences and their spatial indexes, following GeoBroker (Hasenburg and Bermbach, 2020). Start with
 * {@link io.hereabouts.model.geofence.Geofence} and {@link io.hereabouts.model.geofence.Area}.
 */
@NullMarked
package io.hereabouts.model.geofence;

import org.jspecify.annotations.NullMarked;
