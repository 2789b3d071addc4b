package io.hereabouts.cli.damage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.NavigableSet;
import java.util.Properties;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import java.util.zip.GZIPInputStream;
import java.util.zip.GZIPOutputStream;

/**
 * The list of Kafka's files that a clean stop leaves for the next start. It has the size of each segment, whose batches
 * have checksums of their own, and a checksum of each index and checkpoint. Kafka trusts these files after a clean
 * stop. After a crash the list is empty, and Kafka itself rebuilds the indexes that it had not flushed. Not
 * thread-safe.
 */
final class Checksums {

    /** The list is compressed so that it has a checksum too. */
    private static final String FILE = "checksums.gz";

    /** Kafka writes this file at a clean stop. Its content differs from one stop to the next. */
    private static final String CLEAN_STOP = ".kafka_cleanshutdown";

    /** The names of the files that Kafka rebuilds or does without if they are missing. */
    private static final Pattern REBUILDABLE =
            Pattern.compile("\\d+\\.(index|timeindex|txnindex|snapshot)|.*-checkpoint|quorum-state");

    private static final Pattern SEGMENT = Pattern.compile("\\d{20}\\.log");

    /** One of Kafka's checkpoint files: the version, the number of entries, and a line for each entry. */
    private static final Pattern CHECKPOINT = Pattern.compile("(0\n\\d+\n([\\w.-]+( \\d+){1,2}\n)*+)?");

    private final Path directory;
    private final Properties files;

    private Checksums(Path directory, Properties files) {
        this.directory = directory;
        this.files = files;
    }

    static boolean wasStoppedCleanly(Path directory) {
        return Files.exists(directory.resolve(CLEAN_STOP));
    }

    /** Writes the list for a Kafka that has stopped cleanly. */
    static void write(Path directory) throws IOException {
        Properties files = new Properties();
        try (Stream<Path> all = Files.walk(directory, 2)) {
            for (Path file : all.toList()) {
                if (isSegment(file) || isRebuildable(file) || file.endsWith(CLEAN_STOP)) {
                    files.setProperty(directory.relativize(file).toString(), checksum(file));
                }
            }
        }
        new Checksums(directory, files).store();
    }

    private void store() throws IOException {
        try (OutputStream out = new GZIPOutputStream(Files.newOutputStream(directory.resolve(FILE)))) {
            files.store(out, null);
        }
    }

    /** Removes a repaired segment from the stored list, so that a later inspection does not find it shrunk. */
    void forget(Path segment) throws IOException {
        files.remove(directory.relativize(segment).toString());
        store();
    }

    boolean isEmpty() {
        return files.isEmpty();
    }

    /** Returns the list, which is empty if its file is missing or damaged, or if Kafka has run since it was written. */
    static Checksums read(Path directory) {
        Properties files = new Properties();
        try (InputStream in = new GZIPInputStream(Files.newInputStream(directory.resolve(FILE)))) {
            files.load(in);
            if (!checksum(directory.resolve(CLEAN_STOP)).equals(files.getProperty(CLEAN_STOP))) {
                files.clear();
            }
        } catch (IOException | IllegalArgumentException e) {
            files.clear();
        }
        return new Checksums(directory, files);
    }

    static void delete(Path directory) throws IOException {
        Files.deleteIfExists(directory.resolve(FILE));
    }

    static boolean isSegment(Path file) {
        return SEGMENT.matcher(file.getFileName().toString()).matches();
    }

    static boolean isRebuildable(Path file) {
        return REBUILDABLE.matcher(file.getFileName().toString()).matches();
    }

    /** Returns the entries that Kafka's directory or one of its subdirectories has now, or had at the clean stop. */
    NavigableSet<Path> filesIn(Path parent) throws IOException {
        NavigableSet<Path> found = new TreeSet<>();
        if (Files.isDirectory(parent)) {
            try (Stream<Path> existing = Files.list(parent)) {
                existing.forEach(found::add);
            }
        }
        files.stringPropertyNames().stream()
                .map(directory::resolve)
                .filter(file -> parent.equals(file.getParent()))
                .forEach(found::add);
        return found;
    }

    /** Tests whether a segment is missing, or shorter than it was at the clean stop. */
    boolean hasShrunk(Path segment) {
        String size = files.getProperty(directory.relativize(segment).toString(), "0");
        return segment.toFile().length() < Long.parseLong(size);
    }

    /** Returns those of these files that are damaged or missing, and that Kafka can rebuild. */
    List<Path> damagedAmong(NavigableSet<Path> candidates) {
        return candidates.stream()
                .filter(file -> isRebuildable(file) && !isIntact(file))
                .toList();
    }

    /** Without a checksum, only a text file can be checked, by its syntax. */
    private boolean isIntact(Path file) {
        String expected = files.getProperty(directory.relativize(file).toString());
        String name = file.getFileName().toString();
        try {
            if (expected != null) {
                return expected.equals(checksum(file));
            }
            if (name.equals("quorum-state")) {
                return Files.readString(file, ISO_8859_1).matches("\\{[\\w\":,\\[\\]{}-]+}");
            }
            return !name.endsWith("-checkpoint")
                    || CHECKPOINT.matcher(Files.readString(file, ISO_8859_1)).matches();
        } catch (IOException e) {
            return false;
        }
    }

    private static String checksum(Path file) throws IOException {
        if (isSegment(file)) {
            return Long.toString(Files.size(file));
        }
        CRC32C checksum = new CRC32C();
        checksum.update(Files.readAllBytes(file));
        return Files.size(file) + " " + checksum.getValue();
    }
}
