package io.hereabouts.bridge.location;

import io.hereabouts.cluster.publish.EntityPlaces;
import io.hereabouts.cluster.publish.EntityPoints;
import io.hereabouts.cluster.publish.RecentFixes;
import io.hereabouts.cluster.state.Position;
import io.hereabouts.cluster.state.Positions;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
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

    private record State(Positions positions, ScheduledExecutorService loader) {}

    private final RecentFixes recent;
    private final @Nullable State state;
    private final AtomicBoolean isRequested = new AtomicBoolean();
    private final CompletableFuture<Void> loadedOrLate = new CompletableFuture<>();

    /** Creates the table of a field edge, which has no latest state, and knows only the fixes of its own clients. */
    public OwnPositions() {
        this.recent = RecentFixes.lasting();
        this.state = null;
        loadedOrLate.complete(null);
    }

    /** @param loader runs the steps of loading that can block */
    OwnPositions(Positions positions, ScheduledExecutorService loader) {
        this.recent = RecentFixes.expiring();
        this.state = new State(positions, loader);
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

    /**
     * Returns the places of the messages about these points. The fixes that the result notes count here too. Asking for
     * the place of a point starts {@link #load}.
     */
    public EntityPlaces placesOf(EntityPoints points, UserPropertyNames names) {
        return new EntityPlaces(points::of, this::stored, recent, names);
    }

    private @Nullable Position stored(String entity) {
        var _ = load();
        return state == null ? null : state.positions.readSoFar(entity);
    }

    /** Notes that the latest state of an entity has changed. If it was deleted, the entity starts afresh. */
    void onStateChanged(String entity) {
        if (state != null && state.positions.isLoaded() && state.positions.of(entity) == null) {
            recent.remove(entity);
        }
    }

    /**
     * Returns whether the entity is known to have a position of its own. Call {@link #load} first. If loading is slow,
     * the part that has been read decides, so that no phone loses a fix meanwhile.
     */
    public boolean contains(String entity) {
        return recent.of(entity) != null || (state != null && state.positions.hasOwnPosition(entity));
    }
}
