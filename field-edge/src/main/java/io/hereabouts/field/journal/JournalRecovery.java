package io.hereabouts.field.journal;

import io.hereabouts.field.overlay.Codec;
import io.hereabouts.runtime.ops.Directories;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks a journal before RocksDB opens it for writing, because RocksDB would silently discard everything after a
 * damaged record. A damaged journal is kept unchanged as {@code journal.damaged-<n>}, and is replaced by a new journal
 * with the intact data. If the process is killed during a recovery, the next start completes or repeats it. Stateless.
 */
final class JournalRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(JournalRecovery.class);
    private static final String DAMAGED = ".damaged-";
    private static final String REPORT = "DAMAGE.txt";

    private JournalRecovery() {}

    /**
     * Reads the whole journal, and recovers it if it is damaged. Creates the directory if it is missing.
     *
     * @throws IOException if another process has locked the journal, or a file is not readable
     * @throws RocksDBException if the new journal cannot be written, for example because the disk is full
     */
    static void ensureIntact(Path journal) throws IOException, RocksDBException {
        Path recovered = sibling(journal, ".recovering");
        if (Files.notExists(journal) && Files.exists(recovered.resolve(SyncMark.FILE))) {
            rename(recovered, journal);
        }
        Path lockFile = Files.createDirectories(journal).resolve("LOCK");
        try (FileChannel lock = FileChannel.open(lockFile, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            if (lock.tryLock() == null) {
                throw new IOException("another process has locked " + lockFile);
            }
            Optional<String> damage = findDamage(journal);
            if (damage.isPresent()) {
                recover(journal, recovered, damage.get());
            }
        }
    }

    /** Lists the damaged journals that earlier recoveries have kept next to this journal. */
    static List<JournalDamage> damagedCopies(Path journal) throws IOException {
        List<JournalDamage> copies = new ArrayList<>();
        for (Path copy : list(parent(journal), journal.getFileName() + DAMAGED + "*")) {
            if (Files.isDirectory(copy)) {
                copies.add(new JournalDamage(copy.toString(), readReport(copy)));
            }
        }
        return copies;
    }

    private static String readReport(Path copy) {
        try {
            return Files.readString(copy.resolve(REPORT)).strip();
        } catch (IOException e) {
            return "cannot read " + REPORT;
        }
    }

    private static Optional<String> findDamage(Path journal) throws IOException {
        for (Path file : list(journal, "{*.log,*.sst,CURRENT,MANIFEST-*}")) {
            if (!Files.isReadable(file)) {
                throw new IOException("no permission to read " + file);
            }
        }
        long written = SyncMark.read(journal);
        for (WriteAheadLog.Batch batch : JournalSalvage.loggedBatches(journal)) {
            written = Math.max(written, batch.last());
        }
        if (written == 0 && list(journal, "*.sst").isEmpty()) {
            return Optional.empty();
        }
        try (Options options = JournalStore.options().setCreateIfMissing(false);
                RocksDB db = RocksDB.openReadOnly(options, journal.toString())) {
            if (db.getLatestSequenceNumber() < written) {
                return Optional.of("the write-ahead log is damaged after change " + db.getLatestSequenceNumber()
                        + " of " + written);
            }
            db.verifyChecksum();
            return findMissingRows(db);
        } catch (RocksDBException e) {
            return Optional.of("RocksDB reports: " + e.getMessage());
        }
    }

    /**
     * Compares the size of all rows with the stored total, and describes any difference. Checksums are not enough: a
     * truncated MANIFEST has valid checksums, but makes RocksDB overlook whole table files and then delete them.
     */
    private static Optional<String> findMissingRows(RocksDB db) throws RocksDBException {
        byte[] totals = db.get(JournalKeys.totals());
        long expected = totals == null
                ? 0
                : Codec.decode(totals, JournalStore.Totals.class).bytes();
        long[] found = {0};
        JournalKeys.forEach(db, JournalKeys.LOG, (key, row) -> found[0] += JournalStore.size(row));
        return found[0] == expected
                ? Optional.empty()
                : Optional.of("the entries have " + found[0] + " bytes, expected " + expected);
    }

    private static void recover(Path journal, Path recovered, String damage) throws IOException, RocksDBException {
        LOG.error("The journal in {} is damaged: {}. Recovering the intact data", journal, damage);
        Files.deleteIfExists(recovered.resolve(SyncMark.FILE));
        for (Path leftover : list(Files.createDirectories(recovered), "*")) {
            Files.delete(leftover);
        }
        String outcome = JournalSalvage.copy(journal, recovered);
        // This file marks the new journal as complete, in case the process is killed before the renames below.
        Files.createFile(recovered.resolve(SyncMark.FILE));
        Directories.sync(recovered);
        Directories.sync(Files.writeString(journal.resolve(REPORT), damage + "; " + outcome + "\n"));
        int number = 1;
        while (Files.exists(sibling(journal, DAMAGED + number))) {
            number++;
        }
        Path copy = sibling(journal, DAMAGED + number);
        rename(journal, copy);
        rename(recovered, journal);
        LOG.error("Replaced the damaged journal: {}. The damaged files are kept in {}", outcome, copy);
    }

    private static void rename(Path from, Path to) throws IOException {
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
        Directories.sync(parent(to));
    }

    private static Path parent(Path journal) {
        return Objects.requireNonNull(journal.toAbsolutePath().getParent());
    }

    private static Path sibling(Path journal, String suffix) {
        return parent(journal).resolve(journal.getFileName() + suffix);
    }

    /**
     * Lists the files whose names match a glob. Numbered files are sorted by number, so {@code 9.log} precedes
     * {@code 10.log}.
     */
    static List<Path> list(Path directory, String glob) throws IOException {
        List<Path> files = new ArrayList<>();
        try (var matches = Files.newDirectoryStream(directory, glob)) {
            matches.forEach(files::add);
        }
        files.sort(
                Comparator.comparingInt((Path file) -> file.toString().length()).thenComparing(Path::toString));
        return files;
    }
}
