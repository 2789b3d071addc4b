/** Checks the files of the state stores, and limits their memory. Start reading at {@code LocalState}. */
@NullMarked
package io.hereabouts.tracker.store;

import org.jspecify.annotations.NullMarked;
