/** The experiments of the papers that Hereabouts implements. */
@NullMarked
package io.hereabouts.perf.papers;

import org.jspecify.annotations.NullMarked;
