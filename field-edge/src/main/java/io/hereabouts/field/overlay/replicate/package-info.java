/**
 * The default overlay protocol, {@code replicate}, which copies all journal entries to all edges of a group by
 * comparing version vectors. Start with {@link io.hereabouts.field.overlay.replicate.Replicate}.
 */
@NullMarked
package io.hereabouts.field.overlay.replicate;

import org.jspecify.annotations.NullMarked;
