/** Geometries as text: WKT and GeoJSON. */
@NullMarked
package io.hereabouts.schemas.geometry;

import org.jspecify.annotations.NullMarked;
