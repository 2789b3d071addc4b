package io.hereabouts.resolver.filters;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.resolver.world.Footprint;
import io.hereabouts.resolver.world.WorldChange;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** What the registry knows of one neighborhood. */
final class Neighborhood {

    enum State {
        /** Its slices are incomplete, out of date, or may not be relied on: the next join resolves it. */
        STALE,
        /** Being resolved; joins and leaves wait. */
        RESOLVING,
        /** Its slices are in {@code filters}. */
        ACTIVE
    }

    /** A join or leave that waits for the resolution. */
    record Waiting(Request request, boolean join) {

        /** A join that nobody waits for: it is tried until it works, or the edge leaves. */
        boolean isOwn() {
            return join && request.input() == null;
        }
    }

    final NeighborhoodId id;
    State state = State.STALE;
    /** Canonical; empty as long as this owner has not received it. */
    String descriptor = "";

    long worldVersion;
    int total;
    /** The {@link SpatialFilter#digest()} of what is in the slices; 0 if they have to be written again. */
    long digest;
    /** True if it was restored and nobody has looked yet whether its references are in the world. */
    boolean unchecked;
    /**
     * References that the world does not have. If there are any, only those who hold the neighborhood already may have
     * it.
     */
    List<EntityId> unknown = List.of();
    /** Why it could not be resolved again; empty if what is in the slices is up to date, as far as is known. */
    String failure = "";
    /** See {@link SpatialFilter#warning}; empty until this owner has resolved it. */
    String warning = "";

    /** See {@link SpatialFilter#area}. */
    @Nullable
    ByteBuffer area;
    /** How often it could not be resolved again since it last could. */
    int failures;
    /** Null until this owner has resolved it, or had to estimate what it depends on. */
    @Nullable
    Footprint footprint;
    /** Changes of the world since its resolution began. */
    final List<WorldChange> since = new ArrayList<>();
    /** How often the resolution that is going on was begun again because the world changed. */
    int restarts;
    /** Partitions that hold a slice, or may hold one. */
    BitSet slices = new BitSet();
    /** Partitions that hold each interest, or may hold it. */
    final Map<Interest, BitSet> interests = new HashMap<>();

    final Deque<Waiting> waiting = new ArrayDeque<>();

    Neighborhood(NeighborhoodId id) {
        this.id = id;
    }

    /**
     * Whether slices of this version may lack the change. A change of which nothing is known always counts, since it
     * may have led to another world with lower numbers.
     */
    static boolean isNewer(long worldVersion, WorldChange change) {
        return change.isEverything() || change.version() > worldVersion;
    }

    /** True if the world has changed since the resolution began, so that this outcome may be out of date. */
    boolean isOutdated(SpatialFilter filter) {
        return since.stream()
                .anyMatch(change -> isNewer(filter.worldVersion(), change)
                        && filter.footprint().isTouchedBy(change));
    }

    /** True if this request may be granted: whoever holds the neighborhood keeps it when a reference is gone. */
    boolean admits(Request request) {
        return unknown.isEmpty() || !isNew(request);
    }

    /**
     * True if this request is from somebody who does not hold the neighborhood, and did not when this owner took over.
     */
    boolean isNew(Request request) {
        return request.input() != null && !interests.containsKey(request.interest());
    }

    /** True if an edge holds it, or held it and is to get it back. */
    boolean isHeld() {
        return !interests.isEmpty() || waiting.stream().anyMatch(Waiting::isOwn);
    }
}
