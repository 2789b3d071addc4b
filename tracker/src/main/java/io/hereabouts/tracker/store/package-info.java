/**
 * Checks the files of the state stores, limits their memory, and ends the transactions that a crash has left open.
 * Start reading at {@code LocalState}.
 */
@NullMarked
package io.hereabouts.tracker.store;

import org.jspecify.annotations.NullMarked;
