package io.hereabouts.world.importing;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.zip.GZIPInputStream;

/**
 * An open file that reports its reading progress, and that is decompressed transparently if it is gzipped. Progress is
 * measured in bytes on disk, before decompression.
 */
public final class CountedFile {

    private final ReadProgress progress;
    private final long total;
    private final InputStream content;
    private long read;

    /**
     * Opens the file.
     *
     * @throws IOException if the file does not exist or cannot be read
     */
    public CountedFile(Path file, ReadProgress progress) throws IOException {
        this.progress = progress;
        if (!Files.isRegularFile(file)) {
            throw new NoSuchFileException(file.toString(), null, "no such file");
        }
        total = Files.size(file);
        InputStream raw = new BufferedInputStream(new Counting(Files.newInputStream(file)), 1 << 16);
        try {
            content = isGzip(raw) ? new BufferedInputStream(new Gunzipping(raw), 1 << 16) : raw;
        } catch (IOException e) {
            raw.close();
            throw e instanceof EOFException ? truncated(e) : e;
        }
    }

    /** Detects gzip by the first two bytes, because the file name may be misleading. Does not consume the bytes. */
    private static boolean isGzip(InputStream in) throws IOException {
        in.mark(2);
        boolean gzip = in.read() == 0x1f && in.read() == 0x8b;
        in.reset();
        return gzip;
    }

    /** Returns the decompressed content as a stream that supports {@code mark}. The caller must close the stream. */
    public InputStream content() {
        return content;
    }

    private static IOException truncated(IOException cause) {
        return new IOException("the compressed file is incomplete; download or copy it again", cause);
    }

    private static final class Gunzipping extends GZIPInputStream {

        /** The JDK's {@code read} calls itself for each empty gzip member, so many of them would overflow the stack. */
        private static final int MAX_EMPTY_MEMBERS = 100;

        private int depth;

        Gunzipping(InputStream in) throws IOException {
            super(in, 1 << 16);
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            try {
                if (depth++ > MAX_EMPTY_MEMBERS) {
                    throw new IOException(
                            "the compressed file has more than " + MAX_EMPTY_MEMBERS + " empty parts in a row");
                }
                return super.read(buffer, offset, length);
            } catch (EOFException e) {
                throw truncated(e);
            } finally {
                depth--;
            }
        }
    }

    private final class Counting extends FilterInputStream {

        Counting(InputStream in) {
            super(in);
        }

        @Override
        public int read() throws IOException {
            int b = super.read();
            took(b < 0 ? 0 : 1);
            return b;
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            int n = super.read(buffer, offset, length);
            took(Math.max(0, n));
            return n;
        }

        private void took(int bytes) {
            read += bytes;
            progress.read(read, total);
        }
    }
}
