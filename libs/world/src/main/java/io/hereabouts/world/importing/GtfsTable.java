package io.hereabouts.world.importing;

import io.hereabouts.table.CsvReader;
import java.io.Closeable;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows of one file of a GTFS feed. Like other readers of GTFS, it tolerates spaces around values, and rows
 * that omit their last columns. It holds one row of at most 1 MiB in memory, and never reads more bytes than the
 * archive declares. Not thread-safe.
 */
final class GtfsTable implements Closeable {

    private static final int MAX_ROW_BYTES = 1 << 20;

    private final String name;
    private final CsvReader reader;
    private long rowBytes;

    /**
     * Opens a file of a feed. A missing file has no rows.
     *
     * @param progress receives the number of decompressed bytes of each read
     */
    GtfsTable(GtfsArchive archive, String file, IntConsumer progress) throws IOException {
        this.name = archive.path() + ", " + file;
        InputStream in = new Limited(archive.content(file), archive.size(file), progress);
        this.reader = new CsvReader(
                new InputStreamReader(in, StandardCharsets.UTF_8), ',', CsvReader.Tolerance.SURROUNDING_SPACES);
    }

    /** Returns the values of the next row by column, or null at the end of the file. */
    @Nullable
    Map<String, String> next() throws IOException {
        try {
            // The header is read first, so that it does not count towards the size of the first row.
            reader.header();
            rowBytes = 0;
            return reader.next();
        } catch (IOException e) {
            throw new IOException(name + ", near line " + line() + ": " + e.getMessage(), e);
        }
    }

    /** Returns the line number of the row that was read last. */
    long line() {
        return reader.lastLine();
    }

    @Override
    public void close() throws IOException {
        reader.close();
    }

    private final class Limited extends FilterInputStream {

        private final IntConsumer progress;
        private long left;

        Limited(InputStream in, long size, IntConsumer progress) {
            super(in);
            this.left = size;
            this.progress = progress;
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            int n = super.read(buffer, offset, length);
            left -= Math.max(0, n);
            rowBytes += Math.max(0, n);
            if (left < 0 || (n < 0 && left > 0)) {
                throw new IOException("the archive is damaged, because the file does not have its declared size");
            }
            if (rowBytes > MAX_ROW_BYTES) {
                throw new IOException("a row is longer than " + (MAX_ROW_BYTES >> 20) + " MiB");
            }
            progress.accept(Math.max(0, n));
            return n;
        }
    }
}
