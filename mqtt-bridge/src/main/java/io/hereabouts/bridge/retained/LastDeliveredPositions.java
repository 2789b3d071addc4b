package io.hereabouts.bridge.retained;

import io.hereabouts.runtime.ops.CacheBounds;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Records the last live delivery of each topic name and entity: its position in {@code publications}, and the
 * neighborhoods that it was routed to. The edge uses these positions to avoid sending a retained message that a
 * subscription has already received live. Only the last few seconds matter, so the least recently used entries are
 * evicted beyond 64 MiB. Confined to the edge loop.
 */
final class LastDeliveredPositions {

    private static final long MAX_BYTES = CacheBounds.effective(64L << 20);

    /** The estimated memory of an entry, without its key and its handles. */
    private static final int OVERHEAD_BYTES = 300;

    private static final int HANDLE_BYTES = 24;

    /** @param offset the offset in the edge's deliveries */
    record Live(SourcePosition position, long offset, List<Long> handles, long arrival) {}

    private final Map<RetainedKey, Live> all = new LinkedHashMap<>(16, 0.75f, /* accessOrder= */ true);
    private final Map<String, Set<RetainedKey>> byEntity = new HashMap<>();
    private long bytes;

    private static long bytes(RetainedKey key, Live live) {
        return OVERHEAD_BYTES
                + 2L * (key.topic().length() + key.entity().length())
                + (long) HANDLE_BYTES * live.handles().size();
    }

    private void evictEldest() {
        Iterator<Map.Entry<RetainedKey, Live>> eldest = all.entrySet().iterator();
        while (bytes > MAX_BYTES && eldest.hasNext()) {
            Map.Entry<RetainedKey, Live> next = eldest.next();
            eldest.remove();
            bytes -= bytes(next.getKey(), next.getValue());
            forget(next.getKey());
        }
    }

    private void forget(RetainedKey key) {
        Set<RetainedKey> keys = byEntity.get(key.entity());
        if (keys != null && keys.remove(key) && keys.isEmpty()) {
            byEntity.remove(key.entity());
        }
    }

    /**
     * Records a live delivery in place of the previous delivery with the same key.
     *
     * @param handles the handles of the neighborhoods that the delivery was routed to
     * @param arrival a sequence number that grows with each live delivery
     */
    void record(RetainedKey key, SourcePosition position, long offset, List<Long> handles, long arrival) {
        Live live = new Live(position, offset, List.copyOf(handles), arrival);
        Live before = all.put(key, live);
        bytes += bytes(key, live) - (before == null ? 0 : bytes(key, before));
        if (before == null) {
            byEntity.computeIfAbsent(key.entity(), e -> new HashSet<>(2)).add(key);
        }
        evictEldest();
    }

    /**
     * Returns the last live delivery with this key. Returns null unless that delivery was routed to the
     * neighborhood with this handle, and has an arrival number greater than {@code since}.
     */
    @Nullable
    Live last(RetainedKey key, long handle, long since) {
        Live live = all.get(key);
        return live != null && live.arrival() > since && live.handles().contains(handle) ? live : null;
    }

    /**
     * Removes a neighborhood from the recorded deliveries about an entity that has left the neighborhood. If the entity
     * enters again, its retained messages are therefore sent again.
     */
    void left(long handle, String entity) {
        for (RetainedKey key : byEntity.getOrDefault(entity, Set.of())) {
            all.computeIfPresent(key, (k, live) -> {
                Live left = new Live(
                        live.position(),
                        live.offset(),
                        live.handles().stream().filter(h -> h != handle).toList(),
                        live.arrival());
                bytes += bytes(k, left) - bytes(k, live);
                return left;
            });
        }
    }
}
