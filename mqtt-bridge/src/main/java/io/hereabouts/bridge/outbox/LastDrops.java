package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.runtime.LruCache;
import java.util.Optional;

/**
 * The most recent dropped message of each client, for diagnostics. Memory is bounded by evicting the least recently
 * used entry. Not thread-safe.
 */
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
