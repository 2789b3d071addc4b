/**
 * Writes the entities of a world model to GeoJSON files that can be imported again. Start reading at
 * {@link io.hereabouts.world.exporting.GeoJsonExport}.
 */
@NullMarked
package io.hereabouts.world.exporting;

import org.jspecify.annotations.NullMarked;
