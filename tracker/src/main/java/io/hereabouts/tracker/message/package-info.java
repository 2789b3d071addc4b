/** Decodes the publications that the tracker reads, and encodes its events. Start reading at {@code Report}. */
@NullMarked
package io.hereabouts.tracker.message;

import org.jspecify.annotations.NullMarked;
