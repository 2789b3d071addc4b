/**
 * Immutable collections whose versions share most of their memory, so that a small change of a large collection is
 * cheap. Start with {@link io.hereabouts.model.layered.LayeredIndex}.
 */
@NullMarked
package io.hereabouts.model.layered;

import org.jspecify.annotations.NullMarked;
