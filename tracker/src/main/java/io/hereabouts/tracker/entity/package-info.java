/** Combines all features into the state of one entity, and stores it. Start reading at {@code EntityTrack}. */
@NullMarked
package io.hereabouts.tracker.entity;

import org.jspecify.annotations.NullMarked;
