/**
 * Answers whether a client would get a publication, for the console's "Why not?" and for {@code hereabouts explain}.
 * {@link io.hereabouts.console.explain.Explainer} is the entry point.
 */
@NullMarked
package io.hereabouts.console.explain;

import org.jspecify.annotations.NullMarked;
