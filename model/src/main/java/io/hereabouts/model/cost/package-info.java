/** Bounds on the work of geometric operations. They are checked before JTS runs, because JTS cannot be interrupted. */
@NullMarked
package io.hereabouts.model.cost;

import org.jspecify.annotations.NullMarked;
