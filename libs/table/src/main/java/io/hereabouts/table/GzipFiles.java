package io.hereabouts.table;

import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.util.zip.GZIPInputStream;

/** Decompresses files that may be gzipped. It goes by their first two bytes, because a name may be misleading. */
public final class GzipFiles {

    private GzipFiles() {}

    /**
     * Returns the content of a stream that may be gzipped. If the gzip data is truncated, this method or a later read
     * throws an {@link EOFException}.
     *
     * @param bufferBytes the size of each of at most two buffers
     */
    public static InputStream unpacked(InputStream raw, int bufferBytes) throws IOException {
        InputStream in = new BufferedInputStream(raw, bufferBytes);
        in.mark(2);
        boolean isGzip = in.read() == 0x1f && in.read() == 0x8b;
        in.reset();
        return isGzip ? new Members(in, bufferBytes) : in;
    }

    /** The JDK's {@code read} calls itself for each empty gzip member, so many of them would overflow the stack. */
    private static final class Members extends GZIPInputStream {

        private static final int MAX_EMPTY_MEMBERS = 100;

        private int depth;

        Members(InputStream in, int bufferBytes) throws IOException {
            super(in, bufferBytes);
        }

        @Override
        public int read(byte[] buffer, int offset, int length) throws IOException {
            try {
                if (depth++ > MAX_EMPTY_MEMBERS) {
                    throw new IOException(
                            "the compressed file has more than " + MAX_EMPTY_MEMBERS + " empty parts in a row");
                }
                return super.read(buffer, offset, length);
            } finally {
                depth--;
            }
        }
    }
}
