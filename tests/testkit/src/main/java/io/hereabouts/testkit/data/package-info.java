/** Finds the public data sets that some tests read; see {@link io.hereabouts.testkit.data.PublishedData}. */
@NullMarked
package io.hereabouts.testkit.data;

import org.jspecify.annotations.NullMarked;
