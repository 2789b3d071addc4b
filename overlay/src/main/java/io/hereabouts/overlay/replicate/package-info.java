/** Journals that are copied by version vectors. */
@NullMarked
package io.hereabouts.overlay.replicate;

import org.jspecify.annotations.NullMarked;
