/** The locations of an edge's clients. */
@NullMarked
package io.hereabouts.bridge.location;

import org.jspecify.annotations.NullMarked;
