/**
 * Reads physical entities from files, one feature at a time: GeoJSON and CSV, plain or gzipped, and other formats
 * through GDAL. An invalid feature is reported, and reading continues with the next feature. The subpackage {@code osm}
 * reads OpenStreetMap files, and {@code manifest} chooses the reader for a file. The package {@code world.writing}
 * stores the entities. Start reading at {@link io.hereabouts.world.importing.WorldFile} and
 * {@link io.hereabouts.world.importing.FeatureReader}.
 */
@NullMarked
package io.hereabouts.world.importing;

import org.jspecify.annotations.NullMarked;
