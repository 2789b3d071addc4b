package io.hereabouts.world.exporting;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.AbstractIterator;
import com.google.common.collect.Iterators;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.ops.TemporaryFiles;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Sorts the entities of an export by id with an external merge sort, so that the export can be larger than the heap.
 * The last call of {@link #put} or {@link #remove} for an id wins. If a temporary file fails, the methods throw an
 * {@link UncheckedIOException}. Not thread-safe.
 */
public final class SortedFeatures implements AutoCloseable {

    private static final int RUN_BYTES = 16 << 20;
    private static final int ENTRY_BYTES = 130;
    private static final byte[] REMOVED = {};

    /** @param run the number of the sorted run; a later run replaces the entries of earlier ones */
    @SuppressWarnings("ArrayRecordComponent") // Entries are never compared for equality.
    private record Entry(String id, int run, byte[] feature) {}

    private final int runBytes;
    private final List<FileChannel> runs = new ArrayList<>();
    private final SortedMap<String, Entry> buffer = new TreeMap<>();
    private long bufferBytes;

    public SortedFeatures() {
        this(RUN_BYTES);
    }

    SortedFeatures(int runBytes) {
        this.runBytes = runBytes;
    }

    public void put(PhysicalEntity entity) {
        try {
            add(entity.id(), GeoJsonExport.feature(entity).getBytes(UTF_8));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    public void remove(EntityId id) {
        if (runs.isEmpty()) {
            buffer.remove(id.value());
        } else {
            add(id, REMOVED);
        }
    }

    private void add(EntityId id, byte[] feature) {
        buffer.put(id.value(), new Entry(id.value(), runs.size(), feature));
        bufferBytes += ENTRY_BYTES + id.value().length() + feature.length;
        if (bufferBytes > runBytes) {
            writeRun();
        }
    }

    private void writeRun() {
        try {
            runs.add(FileChannel.open(
                    TemporaryFiles.createFile(TemporaryFiles.DIRECTORY, "export"),
                    StandardOpenOption.READ,
                    StandardOpenOption.WRITE,
                    StandardOpenOption.DELETE_ON_CLOSE));
            var out = new DataOutputStream(new BufferedOutputStream(Channels.newOutputStream(runs.getLast())));
            for (Entry entry : buffer.values()) {
                out.writeUTF(entry.id);
                out.writeInt(entry.feature.length);
                out.write(entry.feature);
            }
            // No id is empty, so this marks the end.
            out.writeUTF("");
            out.flush();
            runs.getLast().position(0);
        } catch (IOException e) {
            throw failed(e);
        }
        buffer.clear();
        bufferBytes = 0;
    }

    /**
     * Writes the entities in the order of their ids, and returns their number. Call this method only once.
     *
     * @throws IOException if the export cannot be written
     */
    public long writeTo(GeoJsonExport export) throws IOException {
        List<Iterator<Entry>> sorted = new ArrayList<>(List.of(buffer.values().iterator()));
        for (int run = 0; run < runs.size(); run++) {
            sorted.add(readRun(run));
        }
        Iterator<Entry> merged =
                Iterators.mergeSorted(sorted, Comparator.comparing(Entry::id).thenComparingInt(entry -> -entry.run));
        long count = 0;
        String previous = "";
        while (merged.hasNext()) {
            Entry entry = merged.next();
            if (!entry.id.equals(previous) && entry.feature.length > 0) {
                export.writeFeature(new String(entry.feature, UTF_8));
                count++;
            }
            previous = entry.id;
        }
        return count;
    }

    private Iterator<Entry> readRun(int run) {
        var in = new DataInputStream(new BufferedInputStream(Channels.newInputStream(runs.get(run))));
        return new AbstractIterator<>() {
            @Override
            protected @Nullable Entry computeNext() {
                try {
                    String id = in.readUTF();
                    if (id.isEmpty()) {
                        return endOfData();
                    }
                    byte[] feature = new byte[in.readInt()];
                    in.readFully(feature);
                    return new Entry(id, run, feature);
                } catch (IOException e) {
                    throw failed(e);
                }
            }
        };
    }

    private static UncheckedIOException failed(IOException e) {
        return new UncheckedIOException(TemporaryFiles.cannotKeep("the export", e), e);
    }

    /** Deletes the temporary files. */
    @Override
    public void close() {
        try {
            for (FileChannel run : runs) {
                run.close();
            }
        } catch (IOException e) {
            throw failed(e);
        }
    }
}
