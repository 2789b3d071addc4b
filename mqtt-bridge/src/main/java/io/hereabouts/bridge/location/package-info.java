/** Where an edge's clients are. */
@NullMarked
package io.hereabouts.bridge.location;

import org.jspecify.annotations.NullMarked;
