/** The benchmark of the history's databases; see {@link io.hereabouts.perf.history.HistoryBenchmark}. */
@NullMarked
package io.hereabouts.perf.history;

import org.jspecify.annotations.NullMarked;
