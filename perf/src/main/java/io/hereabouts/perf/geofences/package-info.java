/**
 * The benchmark {@code perf geofences}, which compares the indexes of geofences and locations with GeoBroker's raster
 * and with a linear scan. Start reading at {@link io.hereabouts.perf.geofences.GeofenceIndexBenchmark}.
 */
@NullMarked
package io.hereabouts.perf.geofences;

import org.jspecify.annotations.NullMarked;
