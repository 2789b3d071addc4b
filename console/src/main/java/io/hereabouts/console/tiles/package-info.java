/** Serves the tiles of the map: vector tiles of the world model, and those of a background map. */
@NullMarked
package io.hereabouts.console.tiles;

import org.jspecify.annotations.NullMarked;
