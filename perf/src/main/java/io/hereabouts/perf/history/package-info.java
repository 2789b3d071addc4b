/** The benchmark of the history, which compares it with the {@code sqlite3} command. */
@NullMarked
package io.hereabouts.perf.history;

import org.jspecify.annotations.NullMarked;
