package io.hereabouts.resolver.filters;

import io.hereabouts.model.geofence.Region;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.resolver.filters.Neighborhood.State;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The neighborhoods that one resolver owns, indexed by id and by handle (the first 8 bytes of the id). This class also
 * times the linger period of neighborhoods that have no interests left. Not thread-safe.
 */
final class Neighborhoods {

    private final BitSet allPartitions;
    private final long lingerMillis;
    private final Map<NeighborhoodId, Neighborhood> byId = new HashMap<>();
    private final Map<Long, NeighborhoodId> handles = new HashMap<>();
    /**
     * For each neighborhood without interests, the time at which its slices are deleted. All neighborhoods linger
     * equally long, so the insertion order is also the order of these times.
     */
    private final Map<NeighborhoodId, Long> lingering = new LinkedHashMap<>();

    Neighborhoods(int partitions, long lingerMillis) {
        this.lingerMillis = lingerMillis;
        this.allPartitions = new BitSet(partitions);
        allPartitions.set(0, partitions);
    }

    /**
     * Adds the slices and interests that were read from {@code filters}.
     *
     * @return the interests that must be written again, because a zombie wrote their last record in some partition
     */
    Set<Interest> restore(FilterInventory inventory) {
        Set<Interest> unreliable = new HashSet<>();
        Map<NeighborhoodId, List<FilterInventory.SliceEntry>> entries = new HashMap<>();
        inventory.forEachSlice((key, entry) -> {
            getOrCreate(key.id()).slices.set(key.partition());
            entries.computeIfAbsent(key.id(), id -> new ArrayList<>()).add(entry);
        });
        inventory.forEachInterest((key, entry) -> {
            Neighborhood n = getOrCreate(key.id().neighborhood());
            n.interests.computeIfAbsent(key.id(), i -> new BitSet()).set(key.partition());
            if (!entry.reliable()) {
                unreliable.add(key.id());
            }
        });
        entries.forEach((id, slices) -> {
            if (complete(slices)) {
                Neighborhood n = getOrCreate(id);
                n.state = State.ACTIVE;
                n.unchecked = true;
                n.total = slices.get(0).total();
                n.worldVersion = slices.get(0).worldVersion();
            }
        });
        return unreliable;
    }

    /**
     * Returns true if the slices are reliable, come from the same resolution, and together contain all of its entities.
     */
    private static boolean complete(List<FilterInventory.SliceEntry> slices) {
        FilterInventory.SliceEntry first = slices.get(0);
        return slices.stream().allMatch(s -> s.reliable() && s.epochVersion().equals(first.epochVersion()))
                && slices.stream().mapToLong(FilterInventory.SliceEntry::count).sum() == first.total();
    }

    @Nullable
    Neighborhood get(NeighborhoodId id) {
        return byId.get(id);
    }

    Neighborhood getOrCreate(NeighborhoodId id) {
        return byId.computeIfAbsent(id, i -> {
            handles.put(i.handle(), i);
            Neighborhood n = new Neighborhood(i);
            if (!i.hasMembers()) {
                n.state = State.ACTIVE;
                n.slices = (BitSet) allPartitions.clone();
            }
            return n;
        });
    }

    /**
     * Returns the id of a different neighborhood with the same handle, or null if there is no such collision.
     * Deliveries identify a neighborhood by its handle, so two neighborhoods cannot share one.
     */
    @Nullable
    NeighborhoodId sameHandle(NeighborhoodId id) {
        if (id.hasMembers() && Region.isReservedHandle(id.handle())) {
            // Resolvers do not store direct interests, so they must assume that every region is in use.
            return NeighborhoodId.ofRegion(id.handle());
        }
        NeighborhoodId same = id.handle() == 0 ? NeighborhoodId.EVERYWHERE : handles.get(id.handle());
        return id.equals(same) ? null : same;
    }

    Collection<Neighborhood> all() {
        return byId.values();
    }

    /** Returns a copy of the list of all neighborhoods, so that the caller can add or remove some while iterating. */
    List<Neighborhood> copy() {
        return List.copyOf(byId.values());
    }

    int size() {
        return byId.size();
    }

    /** Cancels the linger period of a neighborhood that is requested again, so that its slices are not deleted. */
    void cancelLinger(Neighborhood n) {
        lingering.remove(n.id);
    }

    /**
     * Starts the linger period of a neighborhood that has no interests left, or removes the neighborhood at once if it
     * has no slices. Does nothing while the neighborhood has interests or is being resolved. Must be called after each
     * change of its interests.
     */
    void releaseIfUnused(Neighborhood n, long now) {
        if (n.state == State.RESOLVING || n.isHeld()) {
            return;
        }
        if (n.slices.isEmpty() || !n.id.hasMembers()) {
            forget(n);
        } else {
            lingering.putIfAbsent(n.id, now + lingerMillis);
        }
    }

    /** Removes and returns the neighborhoods whose linger period has elapsed. The caller must delete their slices. */
    List<Neighborhood> removeExpired(long now) {
        List<Neighborhood> expired = new ArrayList<>();
        Iterator<Map.Entry<NeighborhoodId, Long>> soonest = lingering.entrySet().iterator();
        while (soonest.hasNext()) {
            Map.Entry<NeighborhoodId, Long> next = soonest.next();
            if (next.getValue() > now) {
                break;
            }
            soonest.remove();
            Neighborhood n = byId.get(next.getKey());
            if (n != null) {
                expired.add(n);
                forget(n);
            }
        }
        return expired;
    }

    void forget(Neighborhood n) {
        byId.remove(n.id);
        handles.remove(n.id.handle());
        lingering.remove(n.id);
    }
}
