package io.hereabouts.world.importing;

import java.io.Closeable;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.IntConsumer;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVParser;
import org.apache.commons.csv.CSVRecord;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows of one file of a GTFS feed. Like other readers of GTFS, it tolerates spaces around values, and rows
 * that omit their last columns. It holds one row of at most 1 MiB in memory, and never reads more bytes than the
 * archive declares. Not thread-safe.
 */
final class GtfsTable implements Closeable {

    private static final int MAX_ROW_BYTES = 1 << 20;
    private static final CSVFormat FORMAT = CSVFormat.RFC4180
            .builder()
            .setIgnoreEmptyLines(true)
            .setIgnoreSurroundingSpaces(true)
            .get();

    private final String name;
    private final CSVParser parser;
    private final Iterator<CSVRecord> records;
    private List<String> header = List.of();
    private long rowBytes;

    /**
     * Opens a file of a feed. A missing file has no rows.
     *
     * @param progress receives the number of decompressed bytes of each read
     */
    GtfsTable(GtfsArchive archive, String file, IntConsumer progress) throws IOException {
        this.name = archive.path() + ", " + file;
        InputStream in = new Limited(archive.content(file), archive.size(file), progress);
        this.parser = FORMAT.parse(new InputStreamReader(in, StandardCharsets.UTF_8));
        this.records = parser.iterator();
    }

    /** Returns the values of the next row by column, or null at the end of the file. */
    @Nullable
    Map<String, String> next() throws IOException {
        try {
            if (header.isEmpty() && records.hasNext()) {
                // After a byte order mark, the parser does not recognize the quotes around the first name.
                header = records.next().stream()
                        .map(column -> column.replace("\uFEFF", "").replace("\"", ""))
                        .toList();
            }
            rowBytes = 0;
            if (!records.hasNext()) {
                return null;
            }
            CSVRecord record = records.next();
            Map<String, String> row = new HashMap<>();
            for (int i = 0; i < Math.min(header.size(), record.size()); i++) {
                row.put(header.get(i), record.get(i));
            }
            return row;
        } catch (UncheckedIOException e) {
            throw new IOException(
                    name + ", near line " + line() + ": "
                            + Objects.requireNonNull(e.getCause()).getMessage(),
                    e);
        }
    }

    /** Returns the line number of the row that was read last. */
    long line() {
        return parser.getCurrentLineNumber();
    }

    @Override
    public void close() throws IOException {
        parser.close();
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
