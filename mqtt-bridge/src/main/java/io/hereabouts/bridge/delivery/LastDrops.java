package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.runtime.LruCache;
import java.util.Optional;

/** The last drop for each client. Memory is bounded: the least recently used entry is evicted. Owned by one thread. */
final class LastDrops {

    private static final long MAX_BYTES = 2L << 20;
    private static final int DROP_BYTES = 150;

    private final LruCache<String, Outboxes.Drop> drops =
            new LruCache<>(MAX_BYTES, (client, drop) -> DROP_BYTES + 2 * client.length());

    public void dropped(String client, Outboxes.Drop drop) {
        drops.put(client, drop);
    }

    public Optional<Outboxes.Drop> of(String client) {
        return Optional.ofNullable(drops.get(client));
    }
}
