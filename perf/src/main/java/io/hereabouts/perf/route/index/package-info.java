/** Heap and lookup time of the filter index. */
@NullMarked
package io.hereabouts.perf.route.index;

import org.jspecify.annotations.NullMarked;
