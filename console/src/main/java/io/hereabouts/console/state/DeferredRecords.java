package io.hereabouts.console.state;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.state.StateFollower;
import io.hereabouts.schemas.record.UndecodableException;
import io.micrometer.core.instrument.Counter;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Holds back the records of the Kafka topic {@code state} until somebody reads the {@link StateTable}, and keeps only
 * the newest record of each entity meanwhile. A vehicle has a new record every second, and decoding and indexing it
 * costs several times as much as fetching it.
 *
 * <p>The waiting records are also applied when they exceed their share of the memory. That limit bounds the time for
 * which a query waits. Thread-safe.
 */
final class DeferredRecords implements StateFollower.Table {

    private static final Logger LOG = LoggerFactory.getLogger(DeferredRecords.class);

    /** The most heap for waiting records, which is enough for about 20,000 vehicles. */
    private static final long MAX_BYTES = 8 << 20;

    /** With a small heap, the waiting records may take the memory of the table divided by this number. */
    private static final int TABLE_DIVISOR = 8;

    /** The heap of a waiting record besides its value, with a typical id and owner. */
    private static final int OVERHEAD_BYTES = 256;

    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
    private record Waiting(byte @Nullable [] value, @Nullable String owner) {

        int heapBytes() {
            return OVERHEAD_BYTES + (value == null ? 0 : value.length);
        }
    }

    private final StateTable table;
    private final long maxBytes;
    private final Counter badRecords;
    private final Map<EntityId, Waiting> waiting = new LinkedHashMap<>();
    private long bytes;

    DeferredRecords(StateTable table, long tableBytes, Counter badRecords) {
        this.table = table;
        this.maxBytes = Math.min(MAX_BYTES, tableBytes / TABLE_DIVISOR);
        this.badRecords = badRecords;
    }

    @Override
    public synchronized void apply(EntityId id, byte @Nullable [] value, @Nullable String owner) {
        Waiting record = new Waiting(value, owner);
        Waiting replaced = waiting.put(id, record);
        bytes += record.heapBytes() - (replaced == null ? 0 : replaced.heapBytes());
        if (bytes > maxBytes) {
            applyWaiting();
        }
    }

    /** Returns the table, after applying all records that have arrived so far. */
    synchronized StateTable currentTable() {
        applyWaiting();
        return table;
    }

    private void applyWaiting() {
        waiting.forEach((id, record) -> {
            try {
                table.apply(id, record.value, record.owner);
            } catch (UndecodableException | IllegalArgumentException e) {
                LOG.atLevel(badRecords.count() == 0 ? Level.WARN : Level.DEBUG)
                        .log("Skipping the latest state of entity {}: {}", id, e.getMessage());
                badRecords.increment();
            }
        });
        waiting.clear();
        bytes = 0;
    }

    @Override
    public synchronized void clear() {
        waiting.clear();
        bytes = 0;
        table.clear();
    }
}
