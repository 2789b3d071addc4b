/** What the protocols between field edges have in common: entries, messages and ports. No I/O. */
@NullMarked
package io.hereabouts.overlay;

import org.jspecify.annotations.NullMarked;
