/** Locations, geofences and their indexes, after GeoBroker (Hasenburg and Bermbach, 2020). */
@NullMarked
package io.hereabouts.model.geofence;

import org.jspecify.annotations.NullMarked;
