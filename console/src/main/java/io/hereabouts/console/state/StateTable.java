package io.hereabouts.console.state;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.runtime.state.StateFollower;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The latest state of all entities in memory, indexed by id and by position. A change takes logarithmic time.
 * Thread-safe: writes are serialized by a lock, and reading the two indexes needs no lock.
 */
public final class StateTable implements StateFollower.Table {

    /**
     * The number of groups into which the owners of entities are hashed. Payloads are evicted from the group that uses
     * the most memory, so that one user cannot displace the payloads of all others. A group for each owner would need
     * too much memory where each device is a user.
     */
    private static final int GROUPS = 64;

    private final ConcurrentNavigableMap<String, StateRow> byId = new ConcurrentSkipListMap<>();
    private volatile PlaceIndex byPlace = PlaceIndex.EMPTY;

    private final long maxPayloadBytes;

    // The remaining fields are guarded by this object's monitor.

    /** The payloads of each group that are in memory, the least recently written first. */
    private final List<Set<LastPayloads>> payloads =
            Stream.<Set<LastPayloads>>generate(LinkedHashSet::new).limit(GROUPS).toList();

    private final long[] groupBytes = new long[GROUPS];
    private long payloadBytes;
    private int evicted;
    private int silent;
    private int alarmed;
    private short serial;

    /**
     * The ids of the entities that must be looked up in the world model. Unused while {@link #allAwaitLookup} is true.
     */
    private Set<String> awaitingLookup = new HashSet<>();

    /**
     * Whether all entities must be looked up in the world model. Initially true, so that a console that is never
     * queried does not collect the ids in {@link #awaitingLookup}.
     */
    private boolean allAwaitLookup = true;

    /**
     * Creates an empty table.
     *
     * @param maxPayloadBytes the maximum heap for payloads; beyond it, payloads are evicted
     */
    public StateTable(long maxPayloadBytes) {
        this.maxPayloadBytes = maxPayloadBytes;
    }

    /** Applies a record of the Kafka topic {@code state} about an entity that has no owner. */
    public void apply(EntityId id, byte @Nullable [] value) throws UndecodableException {
        apply(id, value, null);
    }

    /**
     * Applies a record of the Kafka topic {@code state}.
     *
     * @param value a framed {@link EntityState}, which must not be modified afterward; null for a tombstone
     * @param owner the owner of the entity; null if it has none
     * @throws UndecodableException if the value is not a valid state; the table is then unchanged
     */
    @Override
    public synchronized void apply(EntityId id, byte @Nullable [] value, @Nullable String owner)
            throws UndecodableException {
        StateRow before = byId.get(id.value());
        int group = Math.floorMod(Objects.hashCode(owner), GROUPS);
        StateRow after = value == null ? null : decode(id.value(), value, group, before);
        replace(before, after);
        if (before != null) {
            release(before.payloads());
        } else if (after != null) {
            requestLookup(after.id());
        }
        if (after != null && !after.payloads().equals(LastPayloads.NONE)) {
            retain(after.payloads());
        }
    }

    private StateRow decode(String id, byte[] value, int group, @Nullable StateRow before) throws UndecodableException {
        EntityState state = Framing.decode(value, EntityState.class);
        StateFix fix = state.getFix();
        if (fix != null && !Location.isValid(fix.getLon(), fix.getLat())) {
            throw new UndecodableException("the fix is outside lon -180..180, lat -90..90");
        }
        LastPayloads kept = state.getPayloads().isEmpty() ? LastPayloads.NONE : new LastPayloads(value, group);
        // The map keeps the original key object, so the new row reuses that string to save memory.
        return before == null
                ? new StateRow(id, state, kept, null, serial++)
                : new StateRow(before.id(), state, kept, before.physical(), serial++);
    }

    private void replace(@Nullable StateRow before, @Nullable StateRow after) {
        PlaceIndex rest = before == null ? byPlace : byPlace.without(before);
        byPlace = after == null ? rest : rest.with(after);
        count(before, -1);
        count(after, 1);
        if (after != null) {
            byId.put(after.id(), after);
        } else if (before != null) {
            byId.remove(before.id());
            awaitingLookup.remove(before.id());
        }
    }

    private void count(@Nullable StateRow row, int change) {
        if (row != null) {
            silent += row.isSilent() ? change : 0;
            alarmed += row.isAlarmed() ? change : 0;
        }
    }

    /** Returns the number of silent entities, in constant time. */
    synchronized int silent() {
        return silent;
    }

    /** Returns the number of entities that have a raised alarm, in constant time. */
    synchronized int alarmed() {
        return alarmed;
    }

    private void retain(LastPayloads added) {
        payloads.get(added.group()).add(added);
        groupBytes[added.group()] += added.bytes();
        payloadBytes += added.bytes();
        while (payloadBytes > maxPayloadBytes) {
            int largest = 0;
            for (int group = 1; group < GROUPS; group++) {
                largest = groupBytes[group] > groupBytes[largest] ? group : largest;
            }
            LastPayloads oldest = payloads.get(largest).iterator().next();
            release(oldest);
            oldest.evict();
            evicted++;
        }
    }

    private void release(LastPayloads removed) {
        if (payloads.get(removed.group()).remove(removed)) {
            groupBytes[removed.group()] -= removed.bytes();
            payloadBytes -= removed.bytes();
        } else if (removed.isEvicted()) {
            evicted--;
        }
    }

    @Override
    public synchronized void clear() {
        byId.clear();
        byPlace = PlaceIndex.EMPTY;
        payloads.forEach(Set::clear);
        Arrays.fill(groupBytes, 0);
        payloadBytes = 0;
        evicted = 0;
        silent = 0;
        alarmed = 0;
        requestLookupOfAll();
    }

    /** Marks an entity to be looked up in the world model. Does nothing if the entity is not in this table. */
    synchronized void requestLookup(String id) {
        if (!allAwaitLookup && byId.containsKey(id)) {
            awaitingLookup.add(id);
        }
    }

    synchronized void requestLookupOfAll() {
        allAwaitLookup = true;
        awaitingLookup = new HashSet<>();
    }

    /** Returns the ids of the entities that are marked to be looked up in the world model, and clears the marks. */
    synchronized List<String> drainLookupRequests() {
        List<String> ids = new ArrayList<>(allAwaitLookup ? byId.keySet() : awaitingLookup);
        allAwaitLookup = false;
        awaitingLookup = new HashSet<>();
        return ids;
    }

    /**
     * Attaches an entity of the world model to the row with this id, if there is such a row.
     *
     * @param physical null if the world model has no entity with this id
     */
    synchronized void join(String id, @Nullable PhysicalEntity physical) {
        StateRow before = byId.get(id);
        if (before != null && !Objects.equals(before.physical(), physical)) {
            replace(before, new StateRow(before, physical));
        }
    }

    VisibleStates visibleIn(EntityScope scope) {
        return new VisibleStates(this, scope);
    }

    /** Returns the last fix of an entity, unless that fix is replayed or dated before {@code oldest}. */
    Optional<Location> position(EntityId id, Instant oldest) {
        return Optional.ofNullable(byId.get(id.value()))
                .filter(row -> row.eventTime() >= oldest.toEpochMilli())
                .flatMap(StateRow::liveFix);
    }

    /** Returns a read-only view of the rows by entity id. The view reflects later changes. */
    NavigableMap<String, StateRow> byId() {
        return Collections.unmodifiableNavigableMap(byId);
    }

    /** Returns an immutable snapshot of the spatial index. */
    PlaceIndex byPlace() {
        return byPlace;
    }

    synchronized long payloadBytes() {
        return payloadBytes;
    }

    synchronized int evicted() {
        return evicted;
    }
}
