package io.hereabouts.bridge.retained;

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
 * The last publication of each topic name and entity that came to this edge when it was published, not as a retained
 * one, and the neighborhoods that it came for. Beyond 64 MiB the least recently used are evicted, because only the last
 * seconds matter. Owned by one thread.
 */
final class LastDeliveredPositions {

    private static final long MAX_BYTES = 64L << 20;

    /** About how much memory the objects around a publication take, and around each of its neighborhoods. */
    private static final int OVERHEAD_BYTES = 300;

    private static final int HANDLE_BYTES = 24;

    private record Live(SourcePosition position, List<Long> handles, long arrival) {}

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

    /** A publication has come. */
    void record(RetainedKey key, SourcePosition position, List<Long> handles, long arrival) {
        Live live = new Live(position, List.copyOf(handles), arrival);
        Live before = all.put(key, live);
        bytes += bytes(key, live) - (before == null ? 0 : bytes(key, before));
        if (before == null) {
            byEntity.computeIfAbsent(key.entity(), e -> new HashSet<>(2)).add(key);
        }
        evictEldest();
    }

/** The position of the key's last live message, if it came for the neighborhood and after arrival {@code since}. */
@Nullable SourcePosition lastPosition(RetainedKey key, long handle, long since) {
Live live = all.get(key);
return live != null && live.arrival() > since && live.handles().contains(handle) ? live.position() : null;
}

    /** The entity is no longer in the neighborhood. If it comes back, the publication counts as not delivered there. */
    void left(long handle, String entity) {
        for (RetainedKey key : byEntity.getOrDefault(entity, Set.of())) {
            all.computeIfPresent(key, (k, live) -> {
                Live left = new Live(
                        live.position(),
                        live.handles().stream().filter(h -> h != handle).toList(),
                        live.arrival());
                bytes += bytes(k, left) - bytes(k, live);
                return left;
            });
        }
    }
}
