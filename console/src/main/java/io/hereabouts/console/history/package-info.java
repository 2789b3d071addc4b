/**
 * The HTTP API for recorded tracks, visits, series and events, and their export as CSV and GPX. Start reading at
 * {@link io.hereabouts.console.history.HistoryApi}. The SQL is in the module {@code libs/history}.
 */
@NullMarked
package io.hereabouts.console.history;

import org.jspecify.annotations.NullMarked;
