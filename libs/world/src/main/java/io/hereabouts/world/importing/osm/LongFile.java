package io.hereabouts.world.importing.osm;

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
 * A list of longs that is stored in a memory-mapped temporary file instead of on the heap. The operating system caches
 * the file as far as memory allows. An element that was never set is 0. Not thread-safe.
 */
final class LongFile implements Closeable {

    /**
     * The base-2 logarithm of the number of longs in one mapped segment. A segment uses no disk space until it is
     * written.
     */
    private static final int SEGMENT_BITS = 24;

    private static final long SEGMENT = 1L << SEGMENT_BITS;

    private final Path file;
    private final FileChannel channel;
    private final List<LongBuffer> segments = new ArrayList<>();
    private long size;

    /** Creates an empty list in the system's temporary directory. Closing the list deletes the file. */
    LongFile() throws IOException {
        file = Files.createTempFile("hereabouts-nodes", ".tmp");
        channel = FileChannel.open(
                file, StandardOpenOption.READ, StandardOpenOption.WRITE, StandardOpenOption.DELETE_ON_CLOSE);
    }

    long size() {
        return size;
    }

    /** Grows the list to the given number of elements. The new elements are 0. */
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
