package io.hereabouts.field.journal;

import static io.hereabouts.field.journal.JournalKeys.BY_ID;
import static io.hereabouts.field.journal.JournalKeys.PINS;
import static io.hereabouts.field.journal.JournalKeys.RUNS;
import static io.hereabouts.field.journal.JournalKeys.VALUES;
import static io.hereabouts.field.journal.JournalKeys.countersKey;
import static io.hereabouts.field.journal.JournalKeys.key;
import static io.hereabouts.field.journal.JournalKeys.logKey;
import static io.hereabouts.field.journal.JournalKeys.longs;
import static io.hereabouts.field.journal.JournalKeys.runKey;

import io.hereabouts.field.overlay.Codec;
import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.VersionVector;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.rocksdb.CompressionType;
import org.rocksdb.InfoLogLevel;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;
import org.rocksdb.Status;
import org.rocksdb.WriteBatch;
import org.rocksdb.WriteOptions;

/**
 * The journal's storage in RocksDB. It contains the entries in the order of their arrival, indexes by run and by
 * {@code publication-id}, and small named values such as session records. Each change is atomic, and is durable after
 * the next {@link #sync}.
 *
 * <p>An entry is deleted only if it has reached Kafka or need not reach it, and if it is not <em>pinned</em>. A pinned
 * entry is the current value of a retained message or of replicated state, and its <em>pin</em> is the key of that
 * value. A write that fails changes nothing, returns false and sets {@link #failure}. Confined to the journal thread.
 */
public final class JournalStore implements AutoCloseable {
    /** The name under which the offset of {@link #recoveredBefore} is stored. */
    static final String RECOVERED = "recovered";

    /**
     * The size of RocksDB's write buffer and table files. It is small, so that RocksDB can still flush and compact on a
     * nearly full disk.
     */
    private static final long FILE_BYTES = 4L << 20;

    /** The estimated size of an entry's keys and index values. */
    private static final int INDEX_BYTES = 80;

    private static final int ROWS_PER_TRIM = 256;

    /**
     * An entry as it is stored in this journal, with the metadata that is local to this edge.
     *
     * @param receivedAt the time at which the entry was appended, in milliseconds since 1970
     * @param id the id by which the publication is deduplicated; empty if the entry is not to be delivered
     * @param pin the key of the retained message or state that the entry sets or clears; empty if there is none
     */
    public record Row(long offset, Entry entry, long receivedAt, String id, String pin) {}

    /**
     * The counters of one run.
     *
     * @param highest the highest counter that was appended or skipped
     * @param bytes the size of all entries that were ever appended, including deleted ones
     * @param uploaded the counter up to which the entries have reached Kafka
     * @param uploadedBytes the part of {@code bytes} that has reached Kafka
     * @param deleted the counter up to which the entries that are not pinned have been deleted
     */
    record Run(long highest, long bytes, long uploaded, long uploadedBytes, long deleted) {
        static final Run NEW = new Run(0, 0, 0, 0, 0);
    }

    record Totals(long end, long bytes) {}

    private interface Change {
        void addTo(WriteBatch batch) throws RocksDBException;
    }

    private final Options options;
    private final WriteOptions unsynced = new WriteOptions();
    private final RocksDB db;
    private final SyncMark mark;
    private final List<JournalDamage> damage;
    private final long recoveredBefore;
    private final Map<Integer, Run> runs = new TreeMap<>();
    private final VersionVector versions = new VersionVector();
    private Totals totals;
    private boolean dirty;
    private @Nullable RocksDBException failure;

    /**
     * The last failed read. A successful write does not clear it, because only the recovery at the next start repairs a
     * damaged file.
     */
    private @Nullable RocksDBException readFailure;

    /** Creates the RocksDB options of a journal. The caller must close them. */
    static Options options() {
        return new Options()
                .setCreateIfMissing(true)
                .setWriteBufferSize(FILE_BYTES)
                .setTargetFileSizeBase(FILE_BYTES)
                .setMaxCompactionBytes(4 * FILE_BYTES)
                .setCompressionType(CompressionType.LZ4_COMPRESSION)
                .setAllowFAllocate(false)
                .setMaxOpenFiles(256)
                .setInfoLogLevel(InfoLogLevel.WARN_LEVEL)
                .setKeepLogFileNum(2);
    }

    /**
     * Opens or creates a journal. {@link JournalRecovery} first checks it, and replaces it if it is damaged.
     *
     * @throws IllegalStateException if the journal cannot be opened, for example because another process has locked it
     */
    public JournalStore(Path directory) {
        this.options = options();
        SyncMark opened = null;
        try {
            JournalRecovery.ensureIntact(directory);
            this.damage = JournalRecovery.damagedCopies(directory);
            opened = new SyncMark(directory);
            this.mark = opened;
            this.db = RocksDB.open(options, directory.toString());
        } catch (RocksDBException | IOException e) {
            options.close();
            Optional.ofNullable(opened).ifPresent(SyncMark::close);
            throw new IllegalStateException(
                    "Cannot open the journal in " + directory + ": " + e.getMessage()
                            + "; each edge needs a 'data' directory of its own, with free disk space",
                    e);
        }
        this.recoveredBefore = decodeRecovered(get(key(VALUES, RECOVERED)));
        this.totals = Optional.ofNullable(get(JournalKeys.totals()))
                .map(bytes -> Codec.decode(bytes, Totals.class))
                .orElse(new Totals(0, 0));
        scan(new byte[] {RUNS}, 1, (key, value) -> {
            remember(ByteBuffer.wrap(key).getInt(1), Codec.decode(value, Run.class));
            return true;
        });
    }

    static {
        RocksDB.loadLibrary();
    }

    /**
     * Makes the releases before 5.0.0, which read no stamp, refuse this journal. They expect a number under
     * {@link #RECOVERED}, and print the text that they find instead.
     */
    public void lockOutEarlierReleases() {
        put(Map.of(RECOVERED, encodeRecovered(recoveredBefore)), /* durable= */ true);
    }

    static byte[] encodeRecovered(long offset) {
        return Codec.encode(offset + " (this journal needs Hereabouts 5.0.0 or newer)");
    }

    /** Decodes the text of {@link #encodeRecovered}, or the number that an earlier release has stored. */
    static long decodeRecovered(byte @Nullable [] value) {
        return value == null
                ? 0
                : Long.parseLong(Codec.decode(value, String.class).split(" ", 2)[0]);
    }

    /** Returns the offset that the next appended entry will get. */
    public long end() {
        return totals.end;
    }

    /**
     * Returns the offset before which all entries were recovered from a damaged journal, or 0 if there was no recovery.
     */
    public long recoveredBefore() {
        return recoveredBefore;
    }

    /**
     * Returns the damaged journals that were replaced at this or an earlier start and that the operator has not
     * removed.
     */
    public List<JournalDamage> damage() {
        return damage.stream()
                .filter(each -> Files.exists(Path.of(each.copy())))
                .toList();
    }

    /** Returns the size of all stored entries, including an estimate for their indexes. */
    public long bytes() {
        return totals.bytes;
    }

    /** Returns a live view of the highest counter of each run. The caller must not modify it. */
    public VersionVector versions() {
        return versions;
    }

    /** Returns, for each run, the counter up to which its entries have reached Kafka. */
    public VersionVector uploaded() {
        VersionVector uploaded = new VersionVector();
        runs.forEach((number, run) -> uploaded.advance(number, run.uploaded));
        return uploaded;
    }

    long deletedUpTo(int run) {
        return run(run).deleted;
    }

    /** Returns the number of publications that have yet to reach Kafka. */
    public long backlog() {
        return sumOverUploadableRuns(run -> Math.max(0, run.highest - run.uploaded));
    }

    public long backlogBytes() {
        return sumOverUploadableRuns(run -> run.bytes - run.uploadedBytes);
    }

    private long sumOverUploadableRuns(ToLongFunction<Run> value) {
        return runs.entrySet().stream()
                .filter(each -> Entry.mustBeUploaded(each.getKey()))
                .mapToLong(each -> value.applyAsLong(each.getValue()))
                .sum();
    }

    /**
     * Appends a row whose offset is the {@link #end}. If the row has a pin, it replaces the current value of that pin.
     *
     * @param isPinned true if the row becomes the value of its pin; false if it clears the pin or has none
     * @return false if the write failed
     */
    boolean append(Row row, boolean isPinned) {
        Entry entry = row.entry();
        byte[] value = Codec.encode(row);
        Run before = run(entry.run());
        long sum = before.bytes + size(value);
        Run after = new Run(
                entry.counter(),
                sum,
                before.uploaded,
                entry.counter() <= before.uploaded ? sum : before.uploadedBytes,
                before.deleted);
        Row replaced = row.pin().isEmpty() ? null : pinned(row.pin());
        boolean deletes = replaced != null
                && (replaced.entry().holdsState()
                        || replaced.entry().counter()
                                <= deletedUpTo(replaced.entry().run()));
        long freed = replaced != null && deletes ? size(Codec.encode(replaced)) : 0;
        return write(entry.run(), after, new Totals(row.offset() + 1, totals.bytes + size(value) - freed), batch -> {
            batch.put(logKey(row.offset()), value);
            batch.put(runKey(entry.run(), entry.counter()), longs(row.offset(), sum));
            if (replaced != null && deletes) {
                delete(replaced, batch);
            }
            if (!row.id().isEmpty()) {
                batch.put(key(BY_ID, row.id()), longs(row.offset()));
            }
            if (isPinned) {
                batch.put(key(PINS, row.pin()), longs(row.offset()));
            } else if (replaced != null) {
                batch.delete(key(PINS, row.pin()));
            }
        });
    }

    /**
     * Clears the pin of a row that is its current value, without appending an entry. The row can then be trimmed, or is
     * deleted at once if trimming has already passed it. Returns false if the write failed.
     */
    boolean unpin(Row row) {
        int run = row.entry().run();
        boolean deletes = row.entry().counter() <= deletedUpTo(run);
        long freed = deletes ? size(Codec.encode(row)) : 0;
        return write(run, run(run), new Totals(totals.end, totals.bytes - freed), batch -> {
            batch.delete(key(PINS, row.pin()));
            if (deletes) {
                delete(row, batch);
            }
        });
    }

    /** Raises the highest counter of a run without storing an entry. Returns false if the write failed. */
    boolean skip(int run, long counter) {
        Run before = run(run);
        return write(
                run,
                new Run(counter, before.bytes, before.uploaded, before.uploadedBytes, before.deleted),
                totals,
                batch -> {});
    }

    /**
     * Records that a run has reached Kafka up to this counter. If the write fails, the counter is still kept in memory.
     */
    public void uploaded(int run, long counter) {
        Run before = run(run);
        if (counter <= before.uploaded) {
            return;
        }
        long sum = before.uploadedBytes;
        try (RocksIterator rows = db.newIterator()) {
            rows.seekForPrev(runKey(run, counter));
            if (rows.isValid() && hasPrefix(rows.key(), runKey(run, 0), 1 + Integer.BYTES)) {
                sum = Math.max(sum, ByteBuffer.wrap(rows.value()).getLong(Long.BYTES));
            }
        }
        Run after = new Run(before.highest, before.bytes, counter, sum, before.deleted);
        boolean wasDirty = dirty;
        write(run, after, totals, batch -> {});
        remember(run, after);
        // This change needs no sync. If it is lost, the entries are uploaded again and the uplink deduplicates them.
        dirty = wasDirty;
    }

    /**
     * Deletes a batch of the oldest entries that are neither pinned nor part of the backlog.
     *
     * @param before only entries before this offset are deleted
     * @return false if nothing is left to trim, or if the write failed
     */
    boolean trim(long before) {
        List<Row> oldest = List.of();
        for (Map.Entry<Integer, Run> each : runs.entrySet()) {
            long upTo = Entry.mustBeUploaded(each.getKey()) ? each.getValue().uploaded : Long.MAX_VALUE;
            Row first = each.getValue().deleted < upTo ? next(each.getKey(), each.getValue().deleted) : null;
            if (first != null
                    && first.entry().counter() <= upTo
                    && first.offset()
                            < (oldest.isEmpty() ? before : oldest.get(0).offset())) {
                oldest = List.of(first);
            }
        }
        return !oldest.isEmpty() && trimFrom(oldest.get(0).entry(), before);
    }

    private boolean trimFrom(Entry first, long before) {
        Run run = run(first.run());
        long upTo = Entry.mustBeUploaded(first.run()) ? run.uploaded : Long.MAX_VALUE;
        List<Row> rows = after(first.run(), first.counter() - 1, ROWS_PER_TRIM, FILE_BYTES / 16).stream()
                .takeWhile(row -> row.entry().counter() <= upTo && row.offset() < before)
                .toList();
        List<Row> gone = rows.stream().filter(row -> !isPinned(row)).toList();
        long freed = gone.stream().mapToLong(row -> size(Codec.encode(row))).sum();
        Run after = new Run(
                run.highest,
                run.bytes,
                run.uploaded,
                run.uploadedBytes,
                rows.getLast().entry().counter());
        return write(first.run(), after, new Totals(totals.end, totals.bytes - freed), batch -> {
            for (Row row : gone) {
                delete(row, batch);
            }
        });
    }

    private void delete(Row row, WriteBatch batch) throws RocksDBException {
        batch.delete(logKey(row.offset()));
        batch.delete(runKey(row.entry().run(), row.entry().counter()));
        if (!row.id().isEmpty()) {
            batch.delete(key(BY_ID, row.id()));
        }
    }

    /**
     * Compacts the database, which returns the space of deleted entries to the file system. Blocks until it is done.
     */
    void compact() {
        try {
            db.compactRange();
        } catch (RocksDBException e) {
            failure = e;
        }
    }

    /**
     * Returns the rows from an offset on, in order. Stops after the row that reaches {@code maxBytes}, so the result is
     * empty only if there is no such row.
     */
    public List<Row> read(long offset, long maxBytes) {
        List<Row> rows = new ArrayList<>();
        long[] bytes = {0};
        scan(logKey(offset), 1, (key, value) -> {
            rows.add(Codec.decode(value, Row.class));
            bytes[0] += value.length;
            return bytes[0] < maxBytes;
        });
        return rows;
    }

    /**
     * Returns the rows of a run whose counters are above {@code counter}, in order. Stops after the row that reaches
     * {@code maxRows} or {@code maxBytes}.
     */
    public List<Row> after(int run, long counter, int maxRows, long maxBytes) {
        List<Row> rows = new ArrayList<>();
        long[] bytes = {0};
        if (counter < run(run).highest) {
            scan(runKey(run, counter + 1), 1 + Integer.BYTES, (key, value) -> {
                Row row = at(value);
                rows.add(row);
                bytes[0] += row.entry().body().length;
                return rows.size() < maxRows && bytes[0] < maxBytes;
            });
        }
        return rows;
    }

    @Nullable
    public Row next(int run, long counter) {
        List<Row> rows = after(run, counter, 1, 0);
        return rows.isEmpty() ? null : rows.get(0);
    }

    /**
     * Returns the offset of the publication with this deduplication id, or empty if the journal does not contain it.
     */
    public OptionalLong offsetOf(String id) {
        byte[] found = get(key(BY_ID, id));
        return found == null
                ? OptionalLong.empty()
                : OptionalLong.of(ByteBuffer.wrap(found).getLong());
    }

    @Nullable
    Row pinned(String pin) {
        byte[] found = get(key(PINS, pin));
        return found == null ? null : at(found);
    }

    /** Visits the current row of each pin that begins with this prefix. */
    void forEachPinned(String prefix, Consumer<Row> each) {
        byte[] from = key(PINS, prefix);
        scan(from, from.length, (key, value) -> {
            each.accept(at(value));
            return true;
        });
    }

    /** Returns whether the row is the current value of its pin. */
    boolean isPinned(Row row) {
        byte[] found = row.pin().isEmpty() ? null : get(key(PINS, row.pin()));
        return found != null && ByteBuffer.wrap(found).getLong() == row.offset();
    }

    private Row at(byte[] indexValue) {
        return Codec.decode(
                Objects.requireNonNull(get(logKey(ByteBuffer.wrap(indexValue).getLong()))), Row.class);
    }

    /**
     * Writes named values atomically. These values are not entries, so they are neither replicated nor trimmed. A null
     * value deletes its name.
     *
     * @param durable false if these values alone need not cause a disk sync at the next {@link #sync}
     * @return false if the write failed
     */
    public boolean put(Map<String, byte @Nullable []> values, boolean durable) {
        boolean wasDirty = dirty;
        boolean written = write(batch -> {
            for (Map.Entry<String, byte @Nullable []> each : values.entrySet()) {
                if (each.getValue() == null) {
                    batch.delete(key(VALUES, each.getKey()));
                } else {
                    batch.put(key(VALUES, each.getKey()), each.getValue());
                }
            }
        });
        dirty = wasDirty || (written && durable);
        return written;
    }

    /** Reads a value that was written by {@link #put}, and decodes it with {@link Codec}. */
    public <T> Optional<T> value(String name, Class<T> type) {
        return Optional.ofNullable(get(key(VALUES, name))).map(bytes -> Codec.decode(bytes, type));
    }

    /** Reads and decodes all values of {@link #put} whose names begin with this prefix. */
    public <T> List<T> values(String prefix, Class<T> type) {
        List<T> values = new ArrayList<>();
        byte[] from = key(VALUES, prefix);
        scan(from, from.length, (key, value) -> values.add(Codec.decode(value, type)));
        return values;
    }

    /** Syncs all changes to disk. Returns false if the sync failed. */
    boolean sync() {
        try {
            if (dirty) {
                db.syncWal();
                mark.write(db.getLatestSequenceNumber());
                dirty = false;
            }
            return true;
        } catch (RocksDBException e) {
            failure = e;
            return false;
        }
    }

    /**
     * Returns the error of the last write or of any failed read, or empty if there is none. After a full disk, RocksDB
     * accepts writes again as soon as there is space.
     */
    Optional<String> failure() {
        return Optional.ofNullable(failure).map(RocksDBException::getMessage);
    }

    /** Returns whether the {@link #failure} has a cause other than a full disk, so that the edge needs a restart. */
    boolean isBroken() {
        return failure != null
                && (failure.getStatus() == null || failure.getStatus().getSubCode() != Status.SubCode.NoSpace);
    }

    private boolean write(int number, Run run, Totals after, Change change) {
        boolean written = write(batch -> {
            change.addTo(batch);
            batch.put(countersKey(number), Codec.encode(run));
            batch.put(JournalKeys.totals(), Codec.encode(after));
        });
        if (written) {
            remember(number, run);
            totals = after;
        }
        return written;
    }

    private boolean write(Change change) {
        try (WriteBatch batch = new WriteBatch()) {
            change.addTo(batch);
            db.write(unsynced, batch);
            dirty = true;
            failure = readFailure;
            return true;
        } catch (RocksDBException e) {
            failure = e;
            return false;
        }
    }

    private void remember(int number, Run run) {
        runs.put(number, run);
        versions.advance(number, run.highest);
    }

    private Run run(int number) {
        return runs.getOrDefault(number, Run.NEW);
    }

    private byte @Nullable [] get(byte[] key) {
        try {
            return db.get(key);
        } catch (RocksDBException e) {
            throw unreadable(e);
        }
    }

    /**
     * Visits the keys from {@code from} on that share its first {@code prefixBytes} bytes, until the visitor returns
     * false.
     */
    private void scan(byte[] from, int prefixBytes, BiPredicate<byte[], byte[]> visitor) {
        try (RocksIterator rows = db.newIterator()) {
            for (rows.seek(from); rows.isValid(); rows.next()) {
                byte[] key = rows.key();
                if (!hasPrefix(key, from, prefixBytes) || !visitor.test(key, rows.value())) {
                    return;
                }
            }
            rows.status();
        } catch (RocksDBException e) {
            throw unreadable(e);
        }
    }

    private IllegalStateException unreadable(RocksDBException e) {
        readFailure = e;
        failure = e;
        return new IllegalStateException("Cannot read the journal: " + e.getMessage(), e);
    }

    private static boolean hasPrefix(byte[] key, byte[] of, int bytes) {
        return key.length >= bytes && Arrays.equals(key, 0, bytes, of, 0, bytes);
    }

    /** Returns the number of bytes that an encoded row adds to {@link #bytes}. */
    static long size(byte[] row) {
        return (long) row.length + INDEX_BYTES;
    }

    @Override
    public void close() {
        dirty = true;
        sync();
        db.close();
        mark.close();
        unsynced.close();
        options.close();
    }
}
