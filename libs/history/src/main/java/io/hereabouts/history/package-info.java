/**
 * The history of messages, events and visits, in PostGIS or SQLite. Start reading at
 * {@link io.hereabouts.history.Recorder}, which copies from Kafka to the tables, or at
 * {@link io.hereabouts.history.HistoryQueries}, which reads them. {@code docs/design/tracker.md} explains the tables.
 */
@NullMarked
package io.hereabouts.history;

import org.jspecify.annotations.NullMarked;
