/**
 * OGC API - Features, part 1 (OGC 17-069r4), by which GIS tools read the world model and the latest state.
 * {@link io.hereabouts.console.ogc.OgcApi} is the entry point.
 */
@NullMarked
package io.hereabouts.console.ogc;

import org.jspecify.annotations.NullMarked;
