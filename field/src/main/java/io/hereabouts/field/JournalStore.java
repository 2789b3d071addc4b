package io.hereabouts.field;

import static io.hereabouts.field.JournalKeys.BY_ID;
import static io.hereabouts.field.JournalKeys.PINS;
import static io.hereabouts.field.JournalKeys.RUNS;
import static io.hereabouts.field.JournalKeys.VALUES;
import static io.hereabouts.field.JournalKeys.countersKey;
import static io.hereabouts.field.JournalKeys.key;
import static io.hereabouts.field.JournalKeys.logKey;
import static io.hereabouts.field.JournalKeys.longs;
import static io.hereabouts.field.JournalKeys.runKey;

import io.hereabouts.overlay.Codec;
import io.hereabouts.overlay.Entry;
import io.hereabouts.overlay.VersionVector;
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
 * The journal on disk, in RocksDB: entries in the order of their arrival, indexes by run and by {@code publication-id},
 * and small values of other kinds. Each change is atomic, and durable after the next {@link #sync}.
 *
 * <p>An entry is deleted only if it need not reach Kafka or has done so, and is not <em>pinned</em> as the present
 * value of some state or as a retained message. A write that fails changes nothing, and sets {@link #failure}. Owned by
 * the journal's thread.
 */
final class JournalStore implements AutoCloseable {
    /** The name of the value behind {@link #recoveredBefore}. */
    static final String RECOVERED = "recovered";

    /** Small, so that a nearly full disk still has space to flush and to compact. */
    private static final long FILE_BYTES = 4L << 20;

    /** What the keys and index values of an entry take. */
    private static final int INDEX_BYTES = 80;

    private static final int ROWS_PER_TRIM = 256;

    /**
     * An entry, and what this edge has noted about it.
     *
     * @param receivedAt milliseconds since 1970
     * @param id under which it is deduplicated; empty if it is not to be delivered
     * @param pin the key whose value it sets; empty if there is none
     */
    record Row(long offset, Entry entry, long receivedAt, String id, String pin) {}

    /** @param bytes of all entries of the run that there have been; the same for {@code uploadedBytes} */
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
    private final List<FieldStatus.JournalDamage> damage;
    private final long recoveredBefore;
    private final Map<Integer, Run> runs = new TreeMap<>();
    private final VersionVector versions = new VersionVector();
    private Totals totals;
    private boolean dirty;
    private @Nullable RocksDBException failure;

    /** A successful write does not clear this failure, because only the recovery at the next start repairs a file. */
    private @Nullable RocksDBException readFailure;

    /** New options, for the caller to close. */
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
     * Opens a journal, after {@link JournalRecovery} has checked it.
     *
     * @throws IllegalStateException if it cannot be opened, as when another process has it
     */
    JournalStore(Path directory) {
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
        this.recoveredBefore = value(RECOVERED, Long.class).orElse(0L);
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

    /** The offset of the next entry. */
    long end() {
        return totals.end;
    }

    /** The entries before this offset were recovered from a damaged journal; 0 if there never was any damage. */
    long recoveredBefore() {
        return recoveredBefore;
    }

    /** The damaged journals that were replaced at this or an earlier start, until the operator removes them. */
    List<FieldStatus.JournalDamage> damage() {
        return damage.stream()
                .filter(each -> Files.exists(Path.of(each.copy())))
                .toList();
    }

    /** The size of all entries. */
    long bytes() {
        return totals.bytes;
    }

    /** A view. */
    VersionVector versions() {
        return versions;
    }

    /** Up to which counters Kafka has the runs that are uploaded. */
    VersionVector uploaded() {
        VersionVector uploaded = new VersionVector();
        runs.forEach((number, run) -> uploaded.advance(number, run.uploaded));
        return uploaded;
    }

    long deletedUpTo(int run) {
        return run(run).deleted;
    }

    /** The publications that Kafka does not have. */
    long backlog() {
        return sumOfUploaded(run -> Math.max(0, run.highest - run.uploaded));
    }

    long backlogBytes() {
        return sumOfUploaded(run -> run.bytes - run.uploadedBytes);
    }

    private long sumOfUploaded(ToLongFunction<Run> value) {
        return runs.entrySet().stream()
                .filter(each -> Entry.isUploaded(each.getKey()))
                .mapToLong(each -> value.applyAsLong(each.getValue()))
                .sum();
    }

    /**
     * Appends a row at the {@link #end}.
     *
     * @param isPinned false if the row only removes the value of its pin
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

    /** Raises the counter of a run without an entry. */
    boolean skip(int run, long counter) {
        Run before = run(run);
        return write(
                run,
                new Run(counter, before.bytes, before.uploaded, before.uploadedBytes, before.deleted),
                totals,
                batch -> {});
    }

    /** Kafka has the run up to this counter. If that cannot be written, it holds until the process ends. */
    void uploaded(int run, long counter) {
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
        // the uplink deduplicates what is sent again
        dirty = wasDirty;
    }

    /**
     * Deletes some of the oldest entries that may go.
     *
     * @param before only entries before this offset
     * @return false if there are none
     */
    boolean trim(long before) {
        List<Row> oldest = List.of();
        for (Map.Entry<Integer, Run> each : runs.entrySet()) {
            long upTo = Entry.isUploaded(each.getKey()) ? each.getValue().uploaded : Long.MAX_VALUE;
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
        long upTo = Entry.isUploaded(first.run()) ? run.uploaded : Long.MAX_VALUE;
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
                rows.get(rows.size() - 1).entry().counter());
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

    /** Gives the space of deleted entries back to the file system; takes long. */
    void compact() {
        try {
            db.compactRange();
        } catch (RocksDBException e) {
            failure = e;
        }
    }

    /** The rows from an offset on, at least one if there is any, and about so many bytes at most. */
    List<Row> read(long offset, long maxBytes) {
        List<Row> rows = new ArrayList<>();
        long[] bytes = {0};
        scan(logKey(offset), 1, (key, value) -> {
            rows.add(Codec.decode(value, Row.class));
            bytes[0] += value.length;
            return bytes[0] < maxBytes;
        });
        return rows;
    }

    /** The rows of a run after a counter, limited as by {@link #read}. */
    List<Row> after(int run, long counter, int maxRows, long maxBytes) {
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
    Row next(int run, long counter) {
        List<Row> rows = after(run, counter, 1, 0);
        return rows.isEmpty() ? null : rows.get(0);
    }

    /** The offset of the publication with this id. */
    OptionalLong offsetOf(String id) {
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

    /** Visits the pinned rows whose pins begin with a prefix. */
    void forEachPinned(String prefix, Consumer<Row> each) {
        byte[] from = key(PINS, prefix);
        scan(from, from.length, (key, value) -> {
            each.accept(at(value));
            return true;
        });
    }

    private boolean isPinned(Row row) {
        byte[] found = row.pin().isEmpty() ? null : get(key(PINS, row.pin()));
        return found != null && ByteBuffer.wrap(found).getLong() == row.offset();
    }

    private Row at(byte[] indexValue) {
        return Codec.decode(
                Objects.requireNonNull(get(logKey(ByteBuffer.wrap(indexValue).getLong()))), Row.class);
    }

    /**
     * Sets values that are no entries, all or none; null deletes one.
     *
     * @param durable false if the next {@link #sync} need not wait for them
     */
    boolean put(Map<String, byte @Nullable []> values, boolean durable) {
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

    /** A value that {@link #put} has set, as the {@link Codec} wrote it. */
    <T> Optional<T> value(String name, Class<T> type) {
        return Optional.ofNullable(get(key(VALUES, name))).map(bytes -> Codec.decode(bytes, type));
    }

    /** The same for all whose names begin with a prefix. */
    <T> List<T> values(String prefix, Class<T> type) {
        List<T> values = new ArrayList<>();
        byte[] from = key(VALUES, prefix);
        scan(from, from.length, (key, value) -> values.add(Codec.decode(value, type)));
        return values;
    }

    /** Makes all changes durable; false if that has failed. */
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

    /** Why the last write has failed; empty if it has not. RocksDB recovers by itself when the disk has space again. */
    Optional<String> failure() {
        return Optional.ofNullable(failure).map(RocksDBException::getMessage);
    }

    /** Whether the {@link #failure} is one that only a restart may end. */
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

    /** Visits the keys from one on that begin with its first bytes, as long as the visitor returns true. */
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

    /** The number of bytes that an encoded row adds to {@link #bytes}. */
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
