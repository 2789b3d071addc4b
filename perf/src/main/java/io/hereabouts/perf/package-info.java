/**
 * The command {@code hereabouts perf}. The benchmarks and the chaos test are in the subpackages. Start reading at
 * {@link io.hereabouts.perf.PerfCommand}.
 */
@NullMarked
package io.hereabouts.perf;

import org.jspecify.annotations.NullMarked;
