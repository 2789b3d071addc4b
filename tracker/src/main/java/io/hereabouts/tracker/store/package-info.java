/** Maintains the files and the changelog of the state store. Start reading at {@code LocalState}. */
@NullMarked
package io.hereabouts.tracker.store;

import org.jspecify.annotations.NullMarked;
