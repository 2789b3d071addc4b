package io.hereabouts.field.journal;

import static io.hereabouts.field.journal.JournalKeys.LOG;
import static io.hereabouts.field.journal.JournalKeys.PINS;
import static io.hereabouts.field.journal.JournalKeys.RUNS;
import static io.hereabouts.field.journal.JournalKeys.VALUES;
import static io.hereabouts.field.journal.JournalKeys.key;
import static io.hereabouts.field.journal.JournalKeys.logKey;

import io.hereabouts.field.overlay.Codec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.FlushOptions;
import org.rocksdb.Options;
import org.rocksdb.ReadOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.SstFileReader;
import org.rocksdb.SstFileReaderIterator;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * Copies the intact data of a damaged journal into a new RocksDB database, without changing the damaged files.
 *
 * <p>Rows never change and counters only grow, so both can be read directly from each table file, even if the MANIFEST
 * is lost. Sessions and pins can be deleted, so they are read through RocksDB, which resolves their current values. An
 * instance is used once.
 */
final class JournalSalvage {
    private static final long MAX_OFFSET = 1L << 50;

    /**
     * The number of offsets that the search for the end of a damaged block skips one by one. After that, the step size
     * is about 1/64 of the distance already skipped.
     */
    private static final int SINGLE_STEPS = 64;

    private final RocksDB target;
    private final WriteOptions unlogged;
    private long copiedSequence;
    private boolean hasPins;
    private boolean hasValues;

    private JournalSalvage(RocksDB target, WriteOptions unlogged) {
        this.target = target;
        this.unlogged = unlogged;
    }

    /**
     * Writes a consistent, durable journal with the intact data of the damaged journal into an empty directory.
     *
     * @return a description of what was recovered and what was lost, for the operator
     * @throws RocksDBException if the new journal cannot be written
     */
    static String copy(Path damaged, Path directory) throws IOException, RocksDBException {
        try (Options options = JournalStore.options();
                WriteOptions unlogged = new WriteOptions().setDisableWAL(true);
                FlushOptions flush = new FlushOptions().setWaitForFlush(true);
                RocksDB target = RocksDB.open(options, directory.toString())) {
            JournalSalvage salvage = new JournalSalvage(target, unlogged);
            for (Path table : JournalRecovery.list(damaged, "*.sst")) {
                salvage.copyTable(table, options);
            }
            salvage.copyPresentValues(damaged);
            salvage.replay(loggedBatches(damaged));
            String outcome = new JournalRebuild(target, unlogged, salvage.hasPins).run();
            target.flush(flush);
            // The new journal is compacted, because a later recovery relies on finding only one version of each row in
            // the table files.
            target.compactRange();
            return outcome + (salvage.hasValues ? "" : "; the sessions are lost");
        } catch (WriteFailedException e) {
            throw e.failure;
        }
    }

    /**
     * Returns the intact batches of all write-ahead log files, oldest first. They fit in memory, because a journal has
     * only a few megabytes of them.
     */
    static List<WriteAheadLog.Batch> loggedBatches(Path journal) throws IOException {
        List<WriteAheadLog.Batch> batches = new ArrayList<>();
        for (Path log : JournalRecovery.list(journal, "*.log")) {
            batches.addAll(WriteAheadLog.read(log));
        }
        return batches;
    }

    private void copyTable(Path table, Options options) {
        try (SstFileReader reader = new SstFileReader(options);
                ReadOptions verifying = new ReadOptions().setVerifyChecksums(true)) {
            if (!tryRead(() -> reader.open(table.toString()))) {
                return;
            }
            try (SstFileReaderIterator keys = reader.newIterator(verifying)) {
                if (!copyRows(keys, /* forward= */ true)) {
                    copyRows(keys, /* forward= */ false);
                }
                for (keys.seek(new byte[] {RUNS}); keys.isValid() && keys.key()[0] == RUNS; keys.next()) {
                    mergeCounters(keys.key(), keys.value());
                }
            }
        }
    }

    /**
     * Copies the rows of a table file in one direction, and returns whether all were readable. A damaged block is
     * skipped by seeking in growing steps. Such a step can also skip intact rows, so the caller makes a second pass in
     * the other direction.
     */
    private boolean copyRows(SstFileReaderIterator rows, boolean forward) {
        boolean isComplete = true;
        long skipped = 0;
        for (long offset = forward ? 0 : MAX_OFFSET; offset >= 0 && offset <= MAX_OFFSET; ) {
            if (forward) {
                rows.seek(logKey(offset));
            } else {
                rows.seekForPrev(logKey(offset));
            }
            Runnable advance = forward ? rows::next : rows::prev;
            for (; rows.isValid() && rows.key()[0] == LOG; advance.run()) {
                put(rows.key(), rows.value());
                offset = ByteBuffer.wrap(rows.key()).getLong(1);
                skipped = 0;
            }
            if (tryRead(rows::status)) {
                break;
            }
            isComplete = false;
            long step = 1 + skipped / SINGLE_STEPS;
            skipped += step;
            offset += forward ? step : -step;
        }
        return isComplete;
    }

    private void mergeCounters(byte[] key, byte[] value) {
        write(() -> {
            byte[] present = target.get(key);
            if (present == null || progress(value) > progress(present)) {
                put(key, value);
            }
        });
    }

    private static long progress(byte[] counters) {
        JournalStore.Run run = Codec.decode(counters, JournalStore.Run.class);
        return run.highest() + run.uploaded() + run.deleted();
    }

    private void copyPresentValues(Path damaged) {
        tryRead(() -> {
            try (Options lenient =
                            JournalStore.options().setCreateIfMissing(false).setParanoidChecks(false);
                    RocksDB source = RocksDB.openReadOnly(lenient, damaged.toString())) {
                hasPins = tryRead(() -> JournalKeys.forEach(source, PINS, this::put));
                hasValues = tryRead(() -> JournalKeys.forEach(source, VALUES, this::put));
            }
        });
    }

    /**
     * Applies the batches of the write-ahead log to the new journal. Batches that RocksDB could read are applied too,
     * because their rows are not in any table file yet. Deletes all sessions if they were not salvaged completely.
     */
    private void replay(List<WriteAheadLog.Batch> batches) throws RocksDBException {
        for (WriteAheadLog.Batch each : batches) {
            if (each.first() > copiedSequence) {
                try (WriteBatch batch = new WriteBatch(each.bytes())) {
                    target.write(unlogged, batch);
                }
                copiedSequence = each.last();
            }
        }
        if (!hasValues) {
            // Partly salvaged sessions are deleted. A client then gets Session Present 0 and subscribes again, whereas
            // with an incomplete session it would miss messages.
            JournalKeys.forEach(target, VALUES, (key, value) -> target.delete(unlogged, key));
        }
    }

    private void put(byte[] key, byte[] value) {
        write(() -> target.put(unlogged, key, value));
    }

    private interface Access {
        void run() throws RocksDBException;
    }

    /** Runs a read of the damaged journal, and returns false if the data is unreadable. */
    private static boolean tryRead(Access read) {
        try {
            read.run();
            return true;
        } catch (RocksDBException unreadable) {
            return false;
        }
    }

    private static void write(Access write) {
        try {
            write.run();
        } catch (RocksDBException e) {
            throw new WriteFailedException(e);
        }
    }

    /**
     * A failed write to the new journal. It is unchecked, so that {@link #tryRead} does not mistake a full disk for
     * damage in the old journal.
     */
    private static final class WriteFailedException extends RuntimeException {
        private final RocksDBException failure;

        WriteFailedException(RocksDBException failure) {
            super(failure);
            this.failure = failure;
        }
    }
}
