/** What the edge knows of neighborhoods: their status and their members. */
@NullMarked
package io.hereabouts.bridge.neighborhood;

import org.jspecify.annotations.NullMarked;
