package io.hereabouts.resolver.importing.osm;

import java.io.Closeable;
import java.io.IOException;
import java.nio.LongBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;

/**
 * A list of longs in a temporary file instead of on the heap. The operating system keeps it in memory as far as there
 * is room. What was never set is 0. For one thread.
 */
final class LongFile implements Closeable {

    /** Longs that are mapped at a time; no disk is taken before they are written. */
    private static final int SEGMENT_BITS = 24;

    private static final long SEGMENT = 1L << SEGMENT_BITS;

    private final Path file;
    private final FileChannel channel;
    private final List<LongBuffer> segments = new ArrayList<>();
    private long size;

    /** In the system's directory for temporary files. */
    LongFile() throws IOException {
        file = Files.createTempFile("hereabouts-nodes", ".tmp");
        channel = FileChannel.open(
                file, StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE);
    }

    long size() {
        return size;
    }

    /** Makes it longer. */
    void extendTo(long longs) throws IOException {
        while (segments.size() * SEGMENT < longs) {
            segments.add(channel.map(
                            FileChannel.MapMode.READ_WRITE,
                            segments.size() * SEGMENT * Long.BYTES,
                            SEGMENT * Long.BYTES)
                    .asLongBuffer());
        }
        size = longs;
    }

    void add(long value) throws IOException {
        extendTo(size + 1);
        set(size - 1, value);
    }

    long get(long index) {
        return segments.get((int) (index >> SEGMENT_BITS)).get((int) (index & (SEGMENT - 1)));
    }

    void set(long index, long value) {
        segments.get((int) (index >> SEGMENT_BITS)).put((int) (index & (SEGMENT - 1)), value);
    }

    @Override
    public void close() throws IOException {
        segments.clear();
        channel.close();
        Files.deleteIfExists(file);
    }
}
