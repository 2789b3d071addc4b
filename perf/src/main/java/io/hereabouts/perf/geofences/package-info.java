/** The indexes of geofences and locations, against what GeoBroker describes and against a scan. */
@NullMarked
package io.hereabouts.perf.geofences;

import org.jspecify.annotations.NullMarked;
