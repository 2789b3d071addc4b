package io.hereabouts.resolver.filters;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.world.Footprint;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.filter.SpatialFilter;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** The mutable state of one neighborhood in the {@link FilterRegistry}. Not thread-safe. */
final class Neighborhood {

    enum State {
        /** The slices are missing, incomplete, out of date or unreliable. The next request causes a resolution. */
        STALE,
        /** A resolution is running. Requests and withdrawals wait until it ends. */
        RESOLVING,
        /** The slices in {@code filters} are up to date, so a request needs no resolution. */
        ACTIVE
    }

    /**
     * A request or withdrawal of an interest that waits until the neighborhood is resolved.
     *
     * @param join true for a request, false for a withdrawal
     */
    record Waiting(ActivationRequest request, boolean join) {

        /**
         * Returns true for a request that the resolver made itself to restore an interest. Such a request gets no
         * reply, and is retried until it succeeds or the edge withdraws the interest.
         */
        boolean isRestored() {
            return join && request.input() == null;
        }
    }

    final NeighborhoodId id;
    State state = State.STALE;
    /** The canonical text of the descriptor. Empty until this resolver has read it from a request. */
    String descriptor = "";

    long worldVersion;
    int total;
    /** The {@link SpatialFilter#digest()} of the slices in Kafka, or 0 if the slices must be written again. */
    long digest;
    /**
     * True if the neighborhood was restored from Kafka, and its references have not been looked up in the world model
     * yet.
     */
    boolean unchecked;
    /**
     * The references that are missing from the world model. If there are any, existing interests stay active, but new
     * interests are refused.
     */
    List<EntityId> unknown = List.of();
    /** The reason why the last resolution failed, so that the slices may be out of date. Empty if it did not fail. */
    String failure = "";
    /**
     * The {@linkplain SpatialFilter#warning warning} for subscribers. Empty until this resolver has resolved the
     * neighborhood.
     */
    String warning = "";

    /** The encoded {@linkplain SpatialFilter#area area} of a geofence or a moving stage, or null. */
    @Nullable
    ByteBuffer area;
    /** The {@linkplain SpatialFilter#positions positions} of moving entities from which the slices were resolved. */
    Map<EntityId, Optional<Location>> positions = Map.of();

    /** The {@linkplain SpatialFilter#fallback point} of a geofence whose entity has no recent position, or null. */
    @Nullable
    Location fallback;

    /** The time when the running resolution left the refresh queue; empty if a request has started it. */
    OptionalLong refreshedAt = OptionalLong.empty();

    /** The number of consecutive failed resolutions, which determines the backoff before the next attempt. */
    int failures;
    /**
     * The part of the world model that the neighborhood depends on. Null until this resolver has resolved the
     * neighborhood, or has estimated the footprint from the descriptor.
     */
    @Nullable
    Footprint footprint;
    /** The changes of the world model since the running resolution began. */
    final List<WorldChange> since = new ArrayList<>();
    /** The number of times that the running resolution was restarted because the world model changed. */
    int restarts;
    /** The partitions of {@code filters} that contain, or may contain, a slice of this neighborhood. */
    BitSet slices = new BitSet();
    /** For each interest, the partitions of {@code filters} that contain it or may contain it. */
    final Map<Interest, BitSet> interests = new HashMap<>();

    final Deque<Waiting> waiting = new ArrayDeque<>();

    Neighborhood(NeighborhoodId id) {
        this.id = id;
    }

    /**
     * Returns true if slices that were resolved at {@code worldVersion} may not reflect the change. A change without
     * details always counts as newer, because the world model may have been replaced by one with lower version numbers.
     */
    static boolean isNewer(long worldVersion, WorldChange change) {
        return change.isEverything() || change.version() > worldVersion;
    }

    /** Returns true if the world model changed during the resolution in a way that may affect the resulting filter. */
    boolean isOutdated(SpatialFilter filter) {
        return since.stream()
                .anyMatch(change -> isNewer(filter.worldVersion(), change)
                        && filter.footprint().isTouchedBy(change));
    }

    /**
     * Returns true if the request may be granted. If a reference is missing from the world model, only requests for
     * existing interests are granted.
     */
    boolean admits(ActivationRequest request) {
        return unknown.isEmpty() || !isNew(request);
    }

    /** Returns true if an edge requests an interest that is neither active nor being restored by this resolver. */
    boolean isNew(ActivationRequest request) {
        return request.input() != null && !interests.containsKey(request.interest());
    }

    /**
     * Returns true if an edge has an interest in this neighborhood, including an interest that is still being restored.
     */
    boolean isHeld() {
        return !interests.isEmpty() || waiting.stream().anyMatch(Waiting::isRestored);
    }
}
