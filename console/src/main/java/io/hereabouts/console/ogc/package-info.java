/**
 * The documents of OGC API - Features, part 1 (OGC 17-069r4), by which GIS tools read the world model and the latest
 * state. The console routes and authorizes the requests, and {@link io.hereabouts.console.ogc.Documents} answers them.
 */
@NullMarked
package io.hereabouts.console.ogc;

import org.jspecify.annotations.NullMarked;
