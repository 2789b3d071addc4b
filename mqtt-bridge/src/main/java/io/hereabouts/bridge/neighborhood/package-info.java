/** The status and the members of the neighborhoods that an edge uses. */
@NullMarked
package io.hereabouts.bridge.neighborhood;

import org.jspecify.annotations.NullMarked;
