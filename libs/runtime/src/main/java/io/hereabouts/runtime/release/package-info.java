/**
 * Lets different releases of Hereabouts use the same data. Each release stores its schemas for the others, and stamps
 * the data with the oldest release that can use it. Start reading at
 * {@link io.hereabouts.runtime.release.ReleasesTopic}.
 */
@NullMarked
package io.hereabouts.runtime.release;

import org.jspecify.annotations.NullMarked;
