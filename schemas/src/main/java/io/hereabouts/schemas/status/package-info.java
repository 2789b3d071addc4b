/**
 * The status that a tracker reports to the console and to {@code doctor}. Start reading at {@code TrackerStatus}.
 */
@NullMarked
package io.hereabouts.schemas.status;

import org.jspecify.annotations.NullMarked;
