package io.hereabouts.world.importing;

import java.io.Closeable;
import java.io.IOException;
import java.io.InputStream;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipException;
import java.util.zip.ZipFile;
import org.jspecify.annotations.Nullable;

/**
 * The files of a GTFS feed, which is a ZIP archive or an unpacked directory. Nothing is unpacked to disk. Not
 * thread-safe.
 */
final class GtfsArchive implements Closeable {

    static final String STOPS = "stops.txt";
    static final String SHAPES = "shapes.txt";
    static final String TRIPS = "trips.txt";
    static final String ROUTES = "routes.txt";

    /** The signatures and sizes of the ZIP format's records; see sections 4.3.7 and 4.3.14 to 4.3.16 of its APPNOTE. */
    private static final int LOCAL_HEADER = 0x04034b50;

    private static final int END = 0x06054b50;
    private static final int END_BYTES = 22;
    private static final int ZIP64_LOCATOR = 0x07064b50;
    private static final int ZIP64_LOCATOR_BYTES = 20;
    private static final int ZIP64_END_BYTES = 56;

    /** {@link ZipFile} holds an archive's directory in memory. The directory of a feed has about 2 kB. */
    private static final int MAX_DIRECTORY_BYTES = 1 << 20;

    private final Path path;
    private final @Nullable ZipFile zip;

    /** The directory of the feed within the archive, such as {@code gtfs/}, or an empty string. */
    private final String parent;

    private GtfsArchive(Path path, @Nullable ZipFile zip, String parent) {
        this.path = path;
        this.zip = zip;
        this.parent = parent;
    }

    /**
     * Opens a feed. Returns null if the path is neither an archive nor a directory with a file {@code stops.txt}.
     *
     * @throws IOException if the file is a damaged ZIP archive
     */
    static @Nullable GtfsArchive open(Path path) throws IOException {
        if (!Files.isRegularFile(path)) {
            return Files.isRegularFile(path.resolve(STOPS)) ? new GtfsArchive(path, null, "") : null;
        }
        if (!isZipWithSmallDirectory(path)) {
            return null;
        }
        ZipFile zip = null;
        try {
            // Older archives do not encode their names in UTF-8. ISO 8859-1 can decode any bytes.
            zip = new ZipFile(path.toFile(), StandardCharsets.ISO_8859_1);
            List<String> parents = zip.stream()
                    .map(ZipEntry::getName)
                    .filter(name -> name.equals(STOPS) || name.endsWith("/" + STOPS))
                    .map(name -> name.substring(0, name.length() - STOPS.length()))
                    .sorted(Comparator.comparingInt(String::length))
                    .toList();
            if (parents.size() > 1 && !parents.get(0).isEmpty()) {
                throw new IOException(path + " contains several GTFS feeds; unpack it, and import each directory");
            }
            if (parents.isEmpty()) {
                return null;
            }
            GtfsArchive archive = new GtfsArchive(path, zip, parents.get(0));
            zip = null;
            return archive;
        } catch (ZipException | IllegalArgumentException e) {
            throw damaged(path, e);
        } finally {
            if (zip != null) {
                zip.close();
            }
        }
    }

    /**
     * Checks the sizes that an archive declares for its directory, because {@link ZipFile} allocates memory according
     * to them. Every record that {@link ZipFile} could take for the end of the archive is checked.
     */
    static boolean isZipWithSmallDirectory(Path path) throws IOException {
        try (RandomAccessFile file = new RandomAccessFile(path.toFile(), "r")) {
            if (file.length() < Integer.BYTES || read(file, 0, Integer.BYTES).getInt() != LOCAL_HEADER) {
                return false;
            }
            // The end record is followed by a comment of up to 64 KiB.
            int length = (int) Math.min(file.length(), 1 << 17);
            ByteBuffer tail = read(file, file.length() - length, length);
            boolean hasEnd = false;
            for (int at = ZIP64_LOCATOR_BYTES; at <= length - END_BYTES; at++) {
                if (tail.getInt(at) != END) {
                    continue;
                }
                hasEnd = true;
                boolean isZip64 = tail.getInt(at - ZIP64_LOCATOR_BYTES) == ZIP64_LOCATOR;
                int size = tail.getInt(at + 12);
                boolean isInZip64End = isZip64 && size == -1;
                if ((!isInZip64End && !isSmall(size)) || (isZip64 && !isSmallZip64(file, tail.getLong(at - 12)))) {
                    return false;
                }
            }
            if (!hasEnd) {
                throw new IOException(path + ": the ZIP archive is incomplete; download or copy it again");
            }
            return true;
        }
    }

    private static boolean isSmallZip64(RandomAccessFile file, long position) throws IOException {
        if (position < 0 || position > file.length() - ZIP64_END_BYTES) {
            return false;
        }
        ByteBuffer end = read(file, position, ZIP64_END_BYTES);
        return isSmall(end.getLong(32)) && isSmall(end.getLong(40));
    }

    private static boolean isSmall(long count) {
        return count >= 0 && count <= MAX_DIRECTORY_BYTES;
    }

    private static ByteBuffer read(RandomAccessFile file, long position, int length) throws IOException {
        byte[] bytes = new byte[length];
        file.seek(position);
        file.readFully(bytes);
        return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
    }

    private static IOException damaged(Path path, Exception cause) {
        return new IOException(path + ": the archive is damaged; download or copy it again", cause);
    }

    /** Returns the decompressed size of the files that an import reads, in bytes. */
    long size() throws IOException {
        long total = 0;
        for (String name : List.of(STOPS, SHAPES, TRIPS, ROUTES)) {
            // The limit prevents an overflow.
            total += Math.min(size(name), 1L << 60);
        }
        return total;
    }

    /** Returns the decompressed size of a file in bytes, as the archive declares it, or 0 if the file is missing. */
    long size(String name) throws IOException {
        if (zip == null) {
            return Files.isRegularFile(path.resolve(name)) ? Files.size(path.resolve(name)) : 0;
        }
        ZipEntry entry = zip.getEntry(parent + name);
        return entry == null ? 0 : Math.max(0, entry.getSize());
    }

    /** Opens a file of the feed. A missing file is empty. */
    InputStream content(String name) throws IOException {
        if (size(name) == 0) {
            return InputStream.nullInputStream();
        }
        return zip == null ? Files.newInputStream(path.resolve(name)) : zip.getInputStream(zip.getEntry(parent + name));
    }

    Path path() {
        return path;
    }

    @Override
    public void close() throws IOException {
        if (zip != null) {
            zip.close();
        }
    }
}
