/** The benchmark of replays; see {@link io.hereabouts.perf.replay.ReplayBenchmark}. */
@NullMarked
package io.hereabouts.perf.replay;

import org.jspecify.annotations.NullMarked;
