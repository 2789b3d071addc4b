package io.hereabouts.world.importing;

import io.hereabouts.table.GzipFiles;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;

/**
 * Opens a file so that it reports its reading progress, and is decompressed transparently if it is gzipped. Progress is
 * measured in bytes on disk, before decompression.
 */
public final class CountedFile {

    private static final int BUFFER_BYTES = 1 << 16;

    private CountedFile() {}

    /**
     * Returns the decompressed content as a stream that supports {@code mark}. The caller must close the stream.
     *
     * @throws IOException if the file does not exist or cannot be read
     */
    public static InputStream open(Path file, ReadProgress progress) throws IOException {
        if (!Files.isRegularFile(file)) {
            throw new NoSuchFileException(file.toString(), null, "no such file");
        }
        long total = Files.size(file);
        InputStream raw = new Counting(Files.newInputStream(file), total, progress);
        try {
            return new BufferedInputStream(new Complete(GzipFiles.unpacked(raw, BUFFER_BYTES)), BUFFER_BYTES);
        } catch (IOException e) {
            raw.close();
            throw e instanceof EOFException ? truncated(e) : e;
        }
    }

    private static IOException truncated(IOException cause) {
        return new IOException("the compressed file is incomplete; download or copy it again", cause);
    }

    /** Explains the {@link EOFException} of a truncated gzip file. */
    private static final class Complete extends FilterInputStream {

        Complete(InputStream in) {
            super(in);
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            try {
                return super.read(buffer, offset, length);
            } catch (EOFException e) {
                throw truncated(e);
            }
        }
    }

    /** Counts the bytes that a buffer reads. A buffer never reads single bytes. */
    private static final class Counting extends FilterInputStream {

        private final long total;
        private final ReadProgress progress;
        private long read;

        Counting(InputStream in, long total, ReadProgress progress) {
            super(in);
            this.total = total;
            this.progress = progress;
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            int n = super.read(buffer, offset, length);
            read += Math.max(0, n);
            progress.read(read, total);
            return n;
        }
    }
}
