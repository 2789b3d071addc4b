package io.hereabouts.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.Objects.requireNonNull;

import io.hereabouts.runtime.ops.Directories;
import io.hereabouts.runtime.ops.PrivateFiles;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.apache.commons.compress.archivers.tar.TarArchiveEntry;
import org.apache.commons.compress.archivers.tar.TarArchiveInputStream;
import org.apache.commons.compress.archivers.tar.TarArchiveOutputStream;
import org.apache.commons.compress.archivers.tar.TarConstants;
import org.apache.commons.compress.compressors.zstandard.ZstdCompressorInputStream;
import org.apache.commons.compress.compressors.zstandard.ZstdCompressorOutputStream;
import org.apache.commons.io.IOUtils;
import org.apache.commons.io.input.ProxyInputStream;

/**
 * The format of a backup: a tar archive of regular files, compressed with Zstandard and its checksum. The last entry is
 * the empty file {@value #END}, which an interrupted backup lacks. Stateless.
 */
final class Archive {

    static final String END = "end-of-hereabouts-backup";

    private static final int BUFFER_BYTES = 128 << 10;

    /** Kafka's batches may be compressed already, and a higher level would take the CPU from a running system. */
    private static final int LEVEL = 1;

    /**
     * A file to archive.
     *
     * @param name a relative path
     * @param size the number of bytes to take from {@code content}, which may have more
     */
    record Entry(Path name, long size, InputStream content) {}

    /** Thrown if the input is no whole backup, as opposed to a failure of the disk that it is unpacked on. */
    static final class DamagedException extends IOException {
        DamagedException(String reason) {
            super(reason);
        }
    }

    private Archive() {}

    /** Writes a whole archive, and closes the stream. */
    static void write(List<Entry> entries, OutputStream out) throws IOException {
        try (OutputStream compressed = ZstdCompressorOutputStream.builder()
                .setOutputStream(new BufferedOutputStream(out, BUFFER_BYTES))
                .setLevel(LEVEL)
                .setChecksum(true)
                .get()) {
            var tar = new TarArchiveOutputStream(new BufferedOutputStream(compressed, BUFFER_BYTES), UTF_8.name());
            tar.setLongFileMode(TarArchiveOutputStream.LONGFILE_POSIX);
            tar.setBigNumberMode(TarArchiveOutputStream.BIGNUMBER_POSIX);
            for (Entry entry : entries) {
                add(tar, entry);
            }
            add(tar, new Entry(Path.of(END), 0, InputStream.nullInputStream()));
            tar.close();
        }
    }

    private static void add(TarArchiveOutputStream tar, Entry entry) throws IOException {
        TarArchiveEntry header = new TarArchiveEntry(entry.name().toString());
        header.setSize(entry.size());
        header.setMode(0600);
        tar.putArchiveEntry(header);
        if (IOUtils.copyLarge(entry.content(), tar, 0, entry.size(), new byte[BUFFER_BYTES]) < entry.size()) {
            throw new IOException(entry.name() + " has shrunk during the backup; try again");
        }
        tar.closeArchiveEntry();
    }

    /**
     * Unpacks an archive into an empty directory, as private files, and syncs them to disk.
     *
     * @throws DamagedException possibly after files were written
     */
    static void unpack(InputStream in, Path directory) throws IOException {
        try (InputStream plain = new Blamed(new ZstdCompressorInputStream(new BufferedInputStream(in, BUFFER_BYTES)))) {
            var tar = new TarArchiveInputStream(new BufferedInputStream(plain, BUFFER_BYTES), UTF_8.name());
            for (TarArchiveEntry entry = next(tar); !entry.getName().equals(END); entry = next(tar)) {
                writeFile(new Blamed(tar), placeOf(entry, directory));
            }
            // Zstandard verifies its checksum at the end of the stream.
            plain.transferTo(OutputStream.nullOutputStream());
        }
        try (Stream<Path> all = Files.walk(directory)) {
            for (Path path : all.toList()) {
                Directories.sync(PrivateFiles.restrict(path));
            }
        }
    }

    private static TarArchiveEntry next(TarArchiveInputStream tar) throws DamagedException {
        TarArchiveEntry entry;
        try {
            entry = tar.getNextEntry();
        } catch (IOException e) {
            throw new DamagedException(String.valueOf(e.getMessage()));
        }
        if (entry == null) {
            throw new DamagedException("its last entry is not " + END);
        }
        return entry;
    }

    private static Path placeOf(TarArchiveEntry entry, Path directory) throws DamagedException {
        String name = entry.getName();
        try {
            Path path = Path.of(name);
            // The hidden files at the top of a data directory are its lock and the restore itself.
            if (entry.getLinkFlag() == TarConstants.LF_NORMAL
                    && !path.isAbsolute()
                    && path.equals(path.normalize())
                    && !name.isEmpty()
                    && !name.startsWith(".")) {
                return directory.resolve(path);
            }
        } catch (InvalidPathException e) {
            throw new DamagedException(String.valueOf(e.getMessage()));
        }
        throw new DamagedException("the entry '" + name + "' is not a regular file inside the data directory");
    }

    private static void writeFile(InputStream content, Path file) throws IOException {
        try {
            Files.createDirectories(requireNonNull(file.getParent()));
            try (OutputStream out = Files.newOutputStream(file, CREATE_NEW, WRITE)) {
                IOUtils.copy(content, out, BUFFER_BYTES);
            }
        } catch (FileAlreadyExistsException e) {
            throw new DamagedException("it has two entries for " + file.getFileName());
        }
    }

    /** Reports each failure to read as damage. */
    private static final class Blamed extends ProxyInputStream {
        Blamed(InputStream in) {
            super(in);
        }

        @Override
        protected void handleIOException(IOException e) throws IOException {
            throw new DamagedException(String.valueOf(e.getMessage()));
        }
    }
}
