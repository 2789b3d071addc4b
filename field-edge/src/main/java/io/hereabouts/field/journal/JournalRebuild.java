package io.hereabouts.field.journal;

import static io.hereabouts.field.journal.JournalKeys.BY_ID;
import static io.hereabouts.field.journal.JournalKeys.BY_RUN;
import static io.hereabouts.field.journal.JournalKeys.LOG;
import static io.hereabouts.field.journal.JournalKeys.PINS;
import static io.hereabouts.field.journal.JournalKeys.RUNS;
import static io.hereabouts.field.journal.JournalKeys.VALUES;
import static io.hereabouts.field.journal.JournalKeys.countersKey;
import static io.hereabouts.field.journal.JournalKeys.key;
import static io.hereabouts.field.journal.JournalKeys.logKey;
import static io.hereabouts.field.journal.JournalKeys.longs;
import static io.hereabouts.field.journal.JournalKeys.runKey;

import io.hereabouts.field.journal.JournalStore.Row;
import io.hereabouts.field.journal.JournalStore.Run;
import io.hereabouts.field.overlay.Codec;
import io.hereabouts.field.overlay.Entry;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.nio.ByteBuffer;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.WriteOptions;

/**
 * Turns the rows that {@link JournalSalvage} has copied into a consistent journal, by recomputing the indexes, pins,
 * counters and totals.
 *
 * <p>If the backlog of a run has a gap, the run ends before the gap, and its later entries move to a new run and a new
 * epoch. Otherwise this edge would report to its peers and its uplink that the missing entry has reached Kafka, and an
 * intact copy at a peer would never be uploaded. An instance is used once, by one thread.
 */
final class JournalRebuild {
    /**
     * The number of offsets that are skipped after the last salvaged row. Stored sessions may refer to lost rows at the
     * end of the journal, and new rows must not reuse those offsets.
     */
    private static final long OFFSET_LEAP = 1L << 30;

    /** The counters of a run, computed from the rows that have been indexed so far. */
    private static final class Counters {
        final int run;
        final Run salvaged;
        long highest;
        long bytes;
        long uploadedBytes;

        /** The new run that receives this run's entries after a gap; null if there is no gap. */
        @Nullable
        Counters continuation;

        Counters(int run, Run salvaged) {
            this.run = run;
            this.salvaged = salvaged;
            this.highest =
                    Entry.mustBeUploaded(run) ? Math.min(salvaged.highest(), salvaged.uploaded()) : salvaged.highest();
        }
    }

    private final RocksDB db;
    private final WriteOptions options;
    private final boolean hasPins;
    private final SecureRandom random = new SecureRandom();
    private final long epochChange = random.nextLong() << 1;
    private final Map<Integer, Counters> runs = new HashMap<>();
    private final Map<String, Long> newestOffsetByPin = new HashMap<>();
    private long end;
    private long backlog;

    /**
     * Prepares to rebuild the journal in this database.
     *
     * @param hasPins whether the index of pins was salvaged completely; only then does a missing pin prove that a
     *     retained message was cleared
     */
    JournalRebuild(RocksDB db, WriteOptions options, boolean hasPins) {
        this.db = db;
        this.options = options;
        this.hasPins = hasPins;
    }

    /** Rebuilds the journal, and returns a description of its backlog for the operator. */
    String run() throws RocksDBException {
        end = JournalStore.decodeRecovered(db.get(key(VALUES, JournalStore.RECOVERED)));
        JournalKeys.forEach(db, RUNS, (key, value) -> {
            int run = ByteBuffer.wrap(key).getInt(1);
            runs.put(run, new Counters(run, Codec.decode(value, Run.class)));
        });
        JournalKeys.forEach(db, LOG, (key, value) -> notePin(Codec.decode(value, Row.class)));
        for (byte index : new byte[] {BY_RUN, BY_ID, PINS}) {
            JournalKeys.forEach(db, index, (key, value) -> db.delete(options, key));
        }
        JournalKeys.forEach(db, LOG, (key, value) -> keepOrDelete(Codec.decode(value, Row.class)));
        long bytes = 0;
        long formerBacklog = 0;
        for (Counters each : runs.values()) {
            Run salvaged = each.salvaged;
            Run rebuilt =
                    new Run(each.highest, each.bytes, salvaged.uploaded(), each.uploadedBytes, salvaged.deleted());
            db.put(options, countersKey(each.run), Codec.encode(rebuilt));
            bytes += each.bytes;
            formerBacklog += Entry.mustBeUploaded(each.run) ? Math.max(0, salvaged.highest() - salvaged.uploaded()) : 0;
        }
        db.put(options, JournalKeys.totals(), Codec.encode(new JournalStore.Totals(end + OFFSET_LEAP, bytes)));
        db.put(options, key(VALUES, JournalStore.RECOVERED), JournalStore.encodeRecovered(end + OFFSET_LEAP));
        // Deleting the identity makes the edge begin new runs. Peers may have entries of the old runs that this journal
        // has lost, and new entries must not reuse their counters.
        db.delete(options, key(VALUES, FieldJournal.IDENTITY));
        return "recovered " + backlog + " of at least " + Math.max(backlog, formerBacklog)
                + " publications that waited for Kafka";
    }

    private void notePin(Row row) throws RocksDBException {
        if (row.pin().isEmpty()) {
            return;
        }
        if (row.entry().holdsState() || (hasPayload(row) && (!hasPins || db.get(key(PINS, row.pin())) != null))) {
            newestOffsetByPin.put(row.pin(), row.offset());
        } else {
            newestOffsetByPin.remove(row.pin());
        }
    }

    private static boolean hasPayload(Row row) {
        try {
            RelayedPublication relayed = Framing.decode(row.entry().body(), RelayedPublication.class);
            return Framing.decode(relayed.getPublication(), Publication.class)
                    .getPayload()
                    .hasRemaining();
        } catch (UndecodableException e) {
            // The schemas in a journal are learned only after its recovery.
            return e instanceof UnknownSchemaException;
        }
    }

    private void keepOrDelete(Row row) throws RocksDBException {
        Entry entry = row.entry();
        Counters counters = counters(entry.run());
        boolean isPinned = newestOffsetByPin.getOrDefault(row.pin(), -1L) == row.offset();
        end = Math.max(end, row.offset() + 1);
        if (!isPinned && (entry.holdsState() || entry.counter() <= counters.salvaged.deleted())) {
            // The row had been deleted, but an old table file still contained it.
            db.delete(options, logKey(row.offset()));
            return;
        }
        boolean isBacklog = Entry.mustBeUploaded(entry.run()) && entry.counter() > counters.salvaged.uploaded();
        boolean followsGap = entry.counter() > Math.max(counters.highest, counters.salvaged.uploaded()) + 1;
        backlog += isBacklog ? 1 : 0;
        index(isBacklog && followsGap ? moveToContinuation(row, counters) : row, isPinned);
    }

    private Row moveToContinuation(Row row, Counters counters) throws RocksDBException {
        if (counters.continuation == null) {
            counters.continuation = counters(random.nextInt(Integer.MAX_VALUE) & ~1);
        }
        Counters continuation = counters.continuation;
        Entry entry = row.entry();
        // If the run's record of uploads is lost, most of its entries may be in Kafka already. They then keep their
        // epoch, by which the uplink recognizes and drops the duplicates.
        byte[] body = counters.salvaged.equals(Run.NEW) ? entry.body() : withNewEpoch(entry.body());
        Entry renumbered = new Entry(continuation.run, continuation.highest + 1, entry.name(), entry.version(), body);
        Row moved = new Row(row.offset(), renumbered, row.receivedAt(), row.id(), row.pin());
        db.put(options, logKey(row.offset()), Codec.encode(moved));
        return moved;
    }

    private byte[] withNewEpoch(byte[] body) {
        try {
            RelayedPublication relayed = Framing.decode(body, RelayedPublication.class);
            return Framing.encode(RelayedPublication.newBuilder(relayed)
                    .setEpoch(relayed.getEpoch() ^ epochChange)
                    .build());
        } catch (UndecodableException e) {
            return body;
        }
    }

    private void index(Row row, boolean isPinned) throws RocksDBException {
        Entry entry = row.entry();
        Counters counters = counters(entry.run());
        counters.highest = Math.max(counters.highest, entry.counter());
        counters.bytes += JournalStore.size(Codec.encode(row));
        if (entry.counter() <= counters.salvaged.uploaded()) {
            counters.uploadedBytes = counters.bytes;
        }
        db.put(options, runKey(entry.run(), entry.counter()), longs(row.offset(), counters.bytes));
        if (!row.id().isEmpty()) {
            db.put(options, key(BY_ID, row.id()), longs(row.offset()));
        }
        if (isPinned) {
            db.put(options, key(PINS, row.pin()), longs(row.offset()));
        }
    }

    private Counters counters(int run) {
        return runs.computeIfAbsent(run, none -> new Counters(run, Run.NEW));
    }
}
