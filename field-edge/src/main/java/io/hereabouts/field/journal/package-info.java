/**
 * The journal: the durable log on a field edge's own disk. Start with {@link io.hereabouts.field.journal.FieldJournal},
 * which has the rules for writing. {@code JournalStore} keeps the entries in RocksDB, {@code JournalThread} syncs them,
 * {@code JournalSpace} limits their size, and {@code JournalRecovery} replaces a damaged journal.
 */
@NullMarked
package io.hereabouts.field.journal;

import org.jspecify.annotations.NullMarked;
