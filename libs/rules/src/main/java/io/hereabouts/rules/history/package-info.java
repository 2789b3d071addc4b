/** The rules that select the publications to record; see {@link io.hereabouts.rules.history.HistoryRule}. */
@NullMarked
package io.hereabouts.rules.history;

import org.jspecify.annotations.NullMarked;
