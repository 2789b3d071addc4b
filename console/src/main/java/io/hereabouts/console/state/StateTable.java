package io.hereabouts.console.state;

import io.hereabouts.cluster.state.StateFollower;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The latest state of all entities in memory, indexed by id and by position. A change takes logarithmic time.
 *
 * <p>If the rows exceed their memory, the owners who use the most lose the payloads of their least recently heard
 * entities, and then these entities. The table can therefore load whatever the trackers have stored, and no owner can
 * displace a smaller one. An evicted entity returns with its next record.
 *
 * <p>Thread-safe: writes are serialized by a lock, and reading the two indexes needs no lock.
 */
public final class StateTable implements StateFollower.Table {

    private static final Logger LOG = LoggerFactory.getLogger(StateTable.class);

    /** An eviction frees the limit divided by this number, because it reads all rows, and so must be rare. */
    private static final int EVICTION_DIVISOR = 16;

    /** Silent and alarmed entities come last, because operators look for them, and they may never publish again. */
    private static final Comparator<StateRow> EVICTION_ORDER = Comparator.comparing(
                    (StateRow row) -> row.isSilent() || row.isAlarmed())
            .thenComparingLong(StateRow::lastHeard);

    private final ConcurrentNavigableMap<String, StateRow> byId = new ConcurrentSkipListMap<>();
    private volatile PlaceIndex byPlace = PlaceIndex.EMPTY;

    private volatile Set<String> incompleteOwners = Set.of();
    private final long maxBytes;

    // The remaining fields are guarded by this object's monitor.

    private long bytes;

    /** The owners who exceeded their share at the last eviction. */
    private Set<String> overShare = Set.of();

    /** The number of records for which these owners lose new payloads, instead of causing another eviction. */
    private long recordsUntilEviction;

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

    /** Creates an empty table whose rows may take this much heap. */
    public StateTable(long maxBytes) {
        this.maxBytes = maxBytes;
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
        StateRow after =
                value == null ? null : decode(id.value(), value, Objects.requireNonNullElse(owner, ""), before);
        replace(before, after);
        if (before == null && after != null) {
            requestLookup(after.id());
        }
        // A few large records must not cause one eviction after the other.
        recordsUntilEviction--;
        if (bytes > maxBytes && recordsUntilEviction > 0 && after != null && overShare.contains(after.owner())) {
            evictPayloads(after);
        }
        if (bytes > maxBytes) {
            evict(maxBytes - maxBytes / EVICTION_DIVISOR);
        }
    }

    /** Adds or replaces an entity that has no owner, without regard to the limit on memory. */
    synchronized void put(String id, EntityState state) {
        replace(byId.get(id), new StateRow(id, "", state, new LastPayloads(Framing.encode(state)), null, serial++));
    }

    private StateRow decode(String id, byte[] value, String owner, @Nullable StateRow before)
            throws UndecodableException {
        EntityState state = Framing.decode(value, EntityState.class);
        StateFix fix = state.getFix();
        if (fix != null && !Location.isValid(fix.getLon(), fix.getLat())) {
            throw new UndecodableException("the fix is outside lon -180..180, lat -90..90");
        }
        LastPayloads kept = state.getPayloads().isEmpty() ? LastPayloads.NONE : new LastPayloads(value);
        // The map keeps the original key object, so the new row reuses that string to save memory.
        return before == null
                ? new StateRow(id, owner, state, kept, null, serial++)
                : new StateRow(before.id(), owner, state, kept, before.physical(), serial++);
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
            evicted += row.payloads().isEvicted() ? change : 0;
            bytes += change * row.heapBytes();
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

    /** Evicts payloads, and then rows, until the table takes no more than the target in bytes. */
    private void evict(long target) {
        Map<String, Long> used = new HashMap<>();
        byId.values().forEach(row -> used.merge(row.owner(), row.heapBytes(), Long::sum));
        long share = fairShare(used.values(), target);
        Predicate<StateRow> isExcess = row -> bytes > target && used.getOrDefault(row.owner(), 0L) > share;
        List<StateRow> oldestFirst =
                byId.values().stream().filter(isExcess).sorted(EVICTION_ORDER).toList();
        overShare = oldestFirst.stream().map(StateRow::owner).collect(Collectors.toSet());
        recordsUntilEviction = byId.size() / EVICTION_DIVISOR;
        for (StateRow row : oldestFirst) {
            if (isExcess.test(row)) {
                used.merge(row.owner(), (long) -row.payloads().bytes(), Long::sum);
                evictPayloads(row);
            }
        }
        Set<String> incomplete = new HashSet<>(incompleteOwners);
        for (StateRow row : oldestFirst) {
            if (isExcess.test(row)) {
                used.merge(row.owner(), -row.heapBytes(), Long::sum);
                replace(row, null);
                if (incomplete.add(row.owner()) && incomplete.size() == 1) {
                    LOG.warn(
                            "The console omits entities such as {}, because the latest state exceeds {} bytes; raise"
                                    + " -Xmx or console.state-bytes, and restart the console",
                            row.id(),
                            maxBytes);
                }
            }
        }
        incompleteOwners = incomplete;
    }

    private void evictPayloads(StateRow row) {
        if (row.payloads().bytes() > 0) {
            count(row, -1);
            row.payloads().evict();
            count(row, 1);
        }
    }

    /** Returns the largest share to which the amounts can be cut so that their sum is at most the total. */
    private static long fairShare(Collection<Long> amounts, long total) {
        long[] ascending = amounts.stream().mapToLong(Long::longValue).sorted().toArray();
        long left = total;
        int index = 0;
        while (index < ascending.length - 1 && ascending[index] <= left / (ascending.length - index)) {
            left -= ascending[index++];
        }
        return left / (ascending.length - index);
    }

    /** Returns the owners whose rows have been evicted since the table was loaded. */
    Set<String> incompleteOwners() {
        return incompleteOwners;
    }

    @Override
    public synchronized void clear() {
        byId.clear();
        byPlace = PlaceIndex.EMPTY;
        incompleteOwners = Set.of();
        bytes = 0;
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

    synchronized long bytes() {
        return bytes;
    }

    synchronized int evicted() {
        return evicted;
    }
}
