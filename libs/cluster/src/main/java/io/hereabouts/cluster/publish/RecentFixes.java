package io.hereabouts.cluster.publish;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.hereabouts.cluster.state.Position;
import io.hereabouts.runtime.ops.CacheBounds;
import io.hereabouts.runtime.ops.HeapSizes;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The last fixes that this process has published, which the latest state may not have yet. It keeps those of about
 * 70,000 entities. Thread-safe.
 */
public final class RecentFixes {

    /** How long the latest state can lag behind a fix. A tracker restarts in less time. */
    private static final Duration MAX_STATE_LAG = Duration.ofMinutes(10);

    private static final long MAX_BYTES = 12L << 20;

    /** The heap of a fix and its entry in the cache, without the entity id. */
    private static final int FIX_BYTES = 120;

    /** Unlike Caffeine, Guava's cache always keeps the newest entries, which are those that the state lacks. */
    private final Cache<String, Position> fixes;

    private RecentFixes(CacheBuilder<Object, Object> cache) {
        this.fixes = cache.concurrencyLevel(16)
                .maximumWeight(CacheBounds.effective(MAX_BYTES))
                .weigher((String entity, Position _) -> FIX_BYTES + (int) HeapSizes.bytesOf(entity))
                .build();
    }

    /** Creates a table that keeps a fix for ten minutes. */
    public static RecentFixes expiring() {
        return new RecentFixes(CacheBuilder.newBuilder().expireAfterWrite(MAX_STATE_LAG));
    }

    /** Creates a table for a process that cannot read the latest state, and so keeps a fix as long as it fits. */
    public static RecentFixes lasting() {
        return new RecentFixes(CacheBuilder.newBuilder());
    }

    public @Nullable Position of(String entity) {
        return fixes.getIfPresent(entity);
    }

    void put(String entity, Position fix) {
        fixes.put(entity, fix);
    }

    public void remove(String entity) {
        fixes.invalidate(entity);
    }
}
