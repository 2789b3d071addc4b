/** The benchmarks of changes to the world model: {@code world import} against {@code ogr2ogr}, and single edits. */
@NullMarked
package io.hereabouts.perf.importing;

import org.jspecify.annotations.NullMarked;
