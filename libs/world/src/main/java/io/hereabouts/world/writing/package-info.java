/**
 * Changes a world model, whether it is in Kafka or in PostGIS. {@link io.hereabouts.world.writing.WorldImport} runs an
 * import, and {@link io.hereabouts.world.writing.WorldTarget} divides the changes into world versions.
 */
@NullMarked
package io.hereabouts.world.writing;

import org.jspecify.annotations.NullMarked;
