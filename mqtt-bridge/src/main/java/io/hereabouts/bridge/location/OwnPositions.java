package io.hereabouts.bridge.location;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.runtime.ops.CacheBounds;
import io.hereabouts.runtime.ops.HeapSizes;
import io.hereabouts.runtime.state.Position;
import io.hereabouts.runtime.state.Positions;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows which entities have a position of their own, so that the location of a client must not move them. The
 * publisher's edge decides that once for each message, so trackers, recorders and detecting edges cannot disagree.
 *
 * <p>The latest state has the answer for all edges, and is read only once a client needs it. It follows an entity's
 * first fix by a second or two, so the edge also remembers the entities whose fixes it has just received.
 * Thread-safe; no method blocks.
 */
public final class OwnPositions {

    private static final Logger LOG = LoggerFactory.getLogger(OwnPositions.class);

    /** How long the edge remembers a fix that may not be in the latest state yet. A tracker restarts in less time. */
    private static final Duration MAX_STATE_LAG = Duration.ofMinutes(10);

    /** The heap for the recent fixes, which is enough for those of 70,000 entities. */
    private static final long MAX_RECENT_BYTES = 12L << 20;

    /** The heap of a fix and its entry in the cache, without the entity id. */
    private static final int FIX_BYTES = 120;

    private record State(Positions positions, ScheduledExecutorService loader) {}

    /** Unlike Caffeine, Guava's cache always keeps the newest entries, which are those that the state lacks. */
    private final Cache<String, Position> recent;

    private final @Nullable State state;
    private final AtomicBoolean isRequested = new AtomicBoolean();
    private final CompletableFuture<Void> loadedOrLate = new CompletableFuture<>();

    /** Creates the table of a field edge, which has no latest state, and knows only the fixes of its own clients. */
    public OwnPositions() {
        this.recent = recentFixes().build();
        this.state = null;
        loadedOrLate.complete(null);
    }

    /** @param loader runs the steps of loading that can block */
    OwnPositions(Positions positions, ScheduledExecutorService loader) {
        this.recent = recentFixes().expireAfterWrite(MAX_STATE_LAG).build();
        this.state = new State(positions, loader);
    }

    private static CacheBuilder<String, Position> recentFixes() {
        return CacheBuilder.newBuilder()
                .concurrencyLevel(16)
                .maximumWeight(CacheBounds.effective(MAX_RECENT_BYTES))
                .weigher((String entity, Position _) -> FIX_BYTES + (int) HeapSizes.bytesOf(entity));
    }

    /** Starts reading the latest state if necessary. The result completes when it is read, or after a few seconds. */
    public CompletableFuture<Void> load() {
        State source = state;
        if (source != null && !isRequested.get() && !isRequested.getAndSet(true)) {
            var _ = loadedOrLate.completeOnTimeout(
                    null, EntityLocations.LOAD_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            source.loader.execute(() -> read(source));
        }
        return loadedOrLate;
    }

    private void read(State source) {
        try {
            var _ = source.positions.load().thenRun(() -> loadedOrLate.complete(null));
        } catch (RuntimeException e) {
            if (!source.loader.isShutdown()) {
                LOG.warn("Cannot read which entities have a position of their own, retrying: {}", e.toString());
                var _ = source.loader.schedule(
                        () -> read(source), EntityLocations.LOAD_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            }
        }
    }

    /** Notes that a live message has carried a position of this entity. */
    public void add(String entity, Position fix) {
        recent.asMap().merge(entity, fix, (before, next) -> before.time() > next.time() ? before : next);
    }

    /** Notes that the latest state of an entity has changed. If it was deleted, the entity starts afresh. */
    void onStateChanged(String entity) {
        if (state != null && state.positions.isLoaded() && state.positions.of(entity) == null) {
            recent.invalidate(entity);
        }
    }

    /**
     * Returns whether the entity is known to have a position of its own. Call {@link #load} first. If loading is slow,
     * the part that has been read decides, so that no phone loses a fix meanwhile.
     */
    public boolean contains(String entity) {
        return recent.getIfPresent(entity) != null || (state != null && state.positions.hasOwnPosition(entity));
    }

    /** Returns the last live position of an entity, or null if none is known. Call {@link #load} first. */
    public @Nullable Location lastOf(String entity) {
        Position seen = recent.getIfPresent(entity);
        Position stored = state == null ? null : state.positions.of(entity);
        Position last = seen == null || (stored != null && stored.time() > seen.time()) ? stored : seen;
        return last == null ? null : last.location();
    }
}
