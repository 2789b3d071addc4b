/** Detects entities that have stopped publishing, or have never begun. Start reading at {@code SilenceTimers}. */
@NullMarked
package io.hereabouts.tracker.silence;

import org.jspecify.annotations.NullMarked;
