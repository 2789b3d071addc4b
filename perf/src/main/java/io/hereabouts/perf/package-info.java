/** The {@code hereabouts perf} command, with {@code smoke} and {@code compare}, which work on results of any benchmark. */
@NullMarked
package io.hereabouts.perf;

import org.jspecify.annotations.NullMarked;
