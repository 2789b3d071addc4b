/**
 * Reads OpenStreetMap files in PBF and XML: tagged nodes, ways as lines or areas, and multipolygon and boundary
 * relations. Start reading at {@link io.hereabouts.world.importing.osm.OsmPbfFile}.
 *
 * @see <a href="https://wiki.openstreetmap.org/wiki/PBF_Format">PBF format</a>
 */
@NullMarked
package io.hereabouts.world.importing.osm;

import org.jspecify.annotations.NullMarked;
