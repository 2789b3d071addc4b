package io.hereabouts.connectors.replay;

import io.hereabouts.runtime.ops.TemporaryFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Sorts readings by {@link ReplayedReading#BY_TIME} in bounded memory, by an external merge sort. Whenever the memory
 * is full, its readings are sorted and written to a temporary file, called a run. Add all readings, and then call
 * {@link #sorted}. Not thread-safe.
 */
final class ReadingSort implements AutoCloseable {

    /** The maximum number of temporary files. It is limited because all of them are open at once during the merge. */
    private static final int MAX_RUNS = 500;

    /** The estimated heap size of a reading, without its payload, topic name and entity id. */
    private static final int OVERHEAD_BYTES = 250;

    private final long memory;
    private final Path directory;
    private final List<Path> files = new ArrayList<>();
    private List<ReplayedReading> inMemory = new ArrayList<>();
    private long bytes;

    /**
     * Creates an empty sort.
     *
     * @param memory the approximate number of bytes that readings may use before they are written to a temporary file
     * @param directory the directory for the temporary files
     */
    ReadingSort(long memory, Path directory) {
        this.memory = memory;
        this.directory = directory;
    }

    void add(ReplayedReading reading) throws IOException {
        inMemory.add(reading);
        bytes += OVERHEAD_BYTES
                + reading.payload().length()
                + Objects.toString(reading.geofence(), "").length()
                + reading.topic().value().length()
                + reading.entity().value().length();
        if (bytes > memory) {
            spill();
        }
    }

    /** Returns all added readings in order. Call it once, and read the result before this sort is closed. */
    Readings sorted() throws IOException {
        if (files.isEmpty()) {
            inMemory.sort(ReplayedReading.BY_TIME);
            return new Listed(inMemory.iterator());
        }
        spill();
        List<MergedReadings.Opening> runs = new ArrayList<>();
        for (Path file : files) {
            runs.add(() -> SortRun.open(file));
        }
        return MergedReadings.of(runs);
    }

    /** Returns the number of temporary files that have been written. */
    int runFiles() {
        return files.size();
    }

    private void spill() throws IOException {
        if (inMemory.isEmpty()) {
            return;
        }
        if (files.size() == MAX_RUNS) {
            throw new IOException("the rows need more than " + MAX_RUNS + " times the memory for sorting ("
                    + (memory >> 20) + " MiB): raise --sort-memory, or sort each file by time and pass --sorted");
        }
        Path file = TemporaryFiles.createFile(directory, "replay");
        files.add(file);
        inMemory.sort(ReplayedReading.BY_TIME);
        SortRun.write(file, inMemory);
        inMemory = new ArrayList<>();
        bytes = 0;
    }

    @Override
    public void close() throws IOException {
        for (Path file : files) {
            Files.deleteIfExists(file);
        }
    }

    private record Listed(Iterator<ReplayedReading> rest) implements Readings {
        @Override
        public @Nullable ReplayedReading next() {
            return rest.hasNext() ? rest.next() : null;
        }

        @Override
        public void close() {}
    }
}
