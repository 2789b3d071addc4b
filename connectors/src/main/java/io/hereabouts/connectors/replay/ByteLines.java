package io.hereabouts.connectors.replay;

import io.hereabouts.table.GzipFiles;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Reads the lines of a file as bytes, without their line ends (LF, CR or both). A gzip file is recognized by its first
 * two bytes and decompressed. Only one line, of at most {@link #MAX_BYTES}, is held in memory. Not thread-safe.
 */
final class ByteLines implements Lines {

    /** The maximum length of a line. A longer line is truncated, and {@link #tooLong()} then returns true. */
    static final int MAX_BYTES = 1 << 20;

    /** The size of each of a file's three buffers. It is small, because hundreds of files may be open at once. */
    static final int BUFFER_BYTES = 16_384;

    private final InputStream in;
    private final byte[] chunk = new byte[BUFFER_BYTES];
    private int at;
    private int end;
    private byte[] line = new byte[1_024];
    private int length;
    private long number;
    private boolean tooLong;
    private boolean afterReturn;

    private ByteLines(InputStream in) {
        this.in = in;
    }

    static ByteLines of(InputStream raw) throws IOException {
        return new ByteLines(GzipFiles.unpacked(raw, BUFFER_BYTES));
    }

    @Override
    public byte @Nullable [] next() throws IOException {
        length = 0;
        tooLong = false;
        boolean any = false;
        while (true) {
            if (at == end) {
                at = 0;
                end = Math.max(0, in.read(chunk, 0, chunk.length));
                if (end == 0) {
                    return any ? finished() : null;
                }
            }
            boolean continuesLineEnd = afterReturn && chunk[at] == '\n';
            afterReturn = false;
            if (continuesLineEnd) {
                at++;
                continue;
            }
            any = true;
            int from = at;
            while (at < end && chunk[at] != '\n' && chunk[at] != '\r') {
                at++;
            }
            append(from, at);
            if (at < end) {
                afterReturn = chunk[at++] == '\r';
                return finished();
            }
        }
    }

    private byte[] finished() {
        number++;
        return Arrays.copyOf(line, length);
    }

    private void append(int from, int to) {
        int count = Math.min(to - from, MAX_BYTES - length);
        tooLong |= count < to - from;
        if (length + count > line.length) {
            line = Arrays.copyOf(line, Math.max(length + count, Math.min(2 * line.length, MAX_BYTES)));
        }
        System.arraycopy(chunk, from, line, length, count);
        length += count;
    }

    @Override
    public long number() {
        return number;
    }

    @Override
    public boolean tooLong() {
        return tooLong;
    }

    @Override
    public void close() throws IOException {
        in.close();
    }
}
