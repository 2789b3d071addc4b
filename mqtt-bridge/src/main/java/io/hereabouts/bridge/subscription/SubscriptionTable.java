package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.location.ClientLocations;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.geofence.Intersection;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.model.topic.TopicTree;
import io.hereabouts.runtime.ops.SharedBudget;
import io.hereabouts.schemas.mqtt.UplinkProtocol;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The active subscriptions of this edge, with the current areas of their geofences. The table is indexed by client, and
 * also so that it finds the subscriptions for a delivery by {@linkplain Subscription#handle handle}, topic name and
 * location. That search takes time in proportion to the number of candidates found. Confined to the edge loop.
 */
public final class SubscriptionTable {

    /**
     * The estimated memory of a subscription in addition to {@link Subscription#bytes}. For a topic filter such as
     * {@code cmd/123456}, their sum covers the entries in this table and the interest, but not the stored record.
     */
    public static final int ENTRY_BYTES = 110;

    /**
     * A listener for the subscriptions to events. {@link #forEachCandidate} does not return such subscriptions, so the
     * listener has to index them itself.
     */
    public interface DetectionListener {

        /** Called when a subscription is added or replaced, or its area changes. The area is null if it is unknown. */
        void put(Subscription subscription, @Nullable Area area);

        void removed(Subscription subscription);
    }

    /** A listener for all subscriptions. */
    public interface ChangeListener {

        /** Reports that a subscription was added, replaced or removed. An absent subscription is null. */
        void changed(@Nullable Subscription before, @Nullable Subscription after);
    }

    private record ClientFilter(String client, String text) {
        static ClientFilter of(Subscription subscription) {
            return new ClientFilter(
                    subscription.client(), subscription.subscribed().text());
        }
    }

    /** The total number of subscriptions that {@link #ofClient} has returned. Only tests read it. */
    long listed;

    private final Map<String, SubscriptionsByKey> byClient = new ConcurrentHashMap<>();

    /** The keys of constrained subscriptions, by the topic filter that an UNSUBSCRIBE names, and then by name. */
    private final Map<ClientFilter, Map<String, Subscription.Key>> constrained = new HashMap<>();

    private final Map<Long, SubscriptionsByFilter> byHandle = new HashMap<>();
    /**
     * The shared subscriptions by neighborhood. They need this index of their own, because {@link #byHandle} lists them
     * under the handle of their group and not of their neighborhood.
     */
    private final Map<NeighborhoodId, Set<Subscription>> shared = new HashMap<>();

    private final Map<String, Set<Subscription>> toStatuses = new HashMap<>();

    /** The subscriptions with an {@code AROUND} geofence, by client id. */
    private final Map<String, Set<Subscription>> around = new HashMap<>();

    private final Map<NeighborhoodId, Set<Subscription>> ofResolvedArea = new HashMap<>();
    private final Set<String> fieldEdges = new HashSet<>();
    private final Map<NeighborhoodId, Area> resolvedAreas = new HashMap<>();

    /** The budget to which all active and pending subscriptions and their resolved areas are charged, in bytes. */
    final SharedBudget memory;

    /** For each resolved area, the user who is charged for its memory: the first user who requested the area. */
    private final Map<NeighborhoodId, String> areaUsers = new HashMap<>();

    private final List<DetectionListener> listeners = new ArrayList<>(1);
    private final List<ChangeListener> changeListeners = new ArrayList<>(0);
    private final ClientLocations locations;
    private final ToLongFunction<Subscription> handles;
    private final Function<String, @Nullable String> userOf;
    private int size;

    public SubscriptionTable(ClientLocations locations) {
        this(locations, Subscription::handle, client -> null, new SharedBudget(Long.MAX_VALUE));
    }

    SubscriptionTable(
            ClientLocations locations,
            ToLongFunction<Subscription> handles,
            Function<String, @Nullable String> userOf,
            SharedBudget memory) {
        this.memory = memory;
        this.userOf = userOf;
        this.locations = locations;
        this.handles = handles;
    }

    /** Adds a listener. Must be called before the first subscription is added. */
    public void addListener(DetectionListener listener) {
        listeners.add(listener);
    }

    /** Adds a listener. Must be called before the first subscription is added. */
    public void onChange(ChangeListener listener) {
        changeListeners.add(listener);
    }

    private void notifyListeners(@Nullable Subscription before, @Nullable Subscription after) {
        if (after != null && after.constraint().detection() != null) {
            listeners.forEach(listener -> listener.put(after, areaOf(after)));
        } else if (before != null && before.constraint().detection() != null) {
            listeners.forEach(listener -> listener.removed(before));
        }
    }

    /** Adds a subscription. Returns the subscription with the same key that it replaces, if any. */
    public @Nullable Subscription put(Subscription subscription) {
        Subscription.Key key = subscription.key();
        Subscription previous = byClient.computeIfAbsent(subscription.client(), c -> new SubscriptionsByKey())
                .put(subscription);
        if (UplinkProtocol.isFieldEdge(subscription.client())) {
            fieldEdges.add(subscription.client());
        }
        if (previous == null) {
            size++;
        } else {
            unlink(previous);
        }
        account(subscription, 1);
        changeListeners.forEach(listener -> listener.changed(previous, subscription));
        key.name()
                .ifPresent(name -> constrained
                        .computeIfAbsent(ClientFilter.of(subscription), absent -> new LinkedHashMap<>(2))
                        .put(name, key));
        if (subscription.mayMatchStatuses()) {
            toStatuses
                    .computeIfAbsent(subscription.client(), client -> new LinkedHashSet<>())
                    .add(subscription);
        }
        if (!subscription.isRouted()) {
            return previous;
        }
        byHandle.computeIfAbsent(handles.applyAsLong(subscription), h -> new SubscriptionsByFilter())
                .add(subscription, areaOf(subscription));
        notifyListeners(previous, subscription);
        Geofence geofence = subscription.constraint().geofence();
        if (geofence instanceof Geofence.Around) {
            around.computeIfAbsent(subscription.client(), client -> new HashSet<>(2))
                    .add(subscription);
        }
        for (NeighborhoodId id : subscription.constraint().resolvedAreas().keySet()) {
            expectArea(id, subscription.client());
            ofResolvedArea.computeIfAbsent(id, same -> new HashSet<>(2)).add(subscription);
        }
        if (subscription.isShared()) {
            shared.computeIfAbsent(subscription.neighborhood(), n -> new LinkedHashSet<>())
                    .add(subscription);
        }
        return previous;
    }

    public @Nullable Subscription get(Subscription.Key key) {
        SubscriptionsByKey ofClient = byClient.get(key.client());
        return ofClient == null ? null : ofClient.get(key);
    }

    public @Nullable Subscription remove(Subscription.Key key) {
        SubscriptionsByKey ofClient = byClient.get(key.client());
        Subscription removed = ofClient == null ? null : ofClient.remove(key);
        if (ofClient != null && ofClient.values().isEmpty()) {
            byClient.remove(key.client());
            fieldEdges.remove(key.client());
        }
        if (removed != null) {
            size--;
            unlink(removed);
            notifyListeners(removed, null);
            changeListeners.forEach(listener -> listener.changed(removed, null));
        }
        return removed;
    }

    /** Returns a copy of the client's subscriptions, oldest first. */
    public List<Subscription> ofClient(String client) {
        SubscriptionsByKey ofClient = byClient.get(client);
        listed += countOf(client);
        return ofClient == null ? List.of() : List.copyOf(ofClient.values());
    }

    /**
     * Returns the keys of the client's constrained subscriptions that have this topic filter.
     *
     * @param topicFilter the topic filter exactly as the client sent it
     * @param names restricts the result to constraints with these names, unless it is empty
     */
    List<Subscription.Key> constrainedKeys(String client, String topicFilter, List<String> names) {
        var byName = constrained.getOrDefault(new ClientFilter(client, topicFilter), Map.of());
        return names.isEmpty()
                ? List.copyOf(byName.values())
                : names.stream()
                        .flatMap(name -> Stream.ofNullable(byName.get(name)))
                        .toList();
    }

    /**
     * Returns whether the subscription's handle collides with that of a different neighborhood or group in the table,
     * by chance or through an attack. The edge could then not distinguish the deliveries for the two.
     */
    boolean hasHandleCollision(Subscription subscription) {
        SubscriptionsByFilter ofHandle = byHandle.get(handles.applyAsLong(subscription));
        return ofHandle != null && !ofHandle.any().hasSameDeliveriesAs(subscription);
    }

    /** Returns whether any subscription has this {@linkplain Subscription#handle handle}. */
    public boolean hasAny(long handle) {
        return byHandle.containsKey(handle);
    }

    /**
     * Visits the subscriptions with this handle whose topic filter matches the topic name, except subscriptions to
     * events. A subscription is skipped if its geofence is far from the location. The caller must still test the
     * geofence of each visited subscription exactly.
     *
     * @param location the publication's location; if it is null, subscriptions with a geofence are skipped
     */
    public void forEachCandidate(long handle, String topic, @Nullable Location location, Consumer<Subscription> each) {
        SubscriptionsByFilter ofHandle = byHandle.get(handle);
        if (ofHandle != null) {
            ofHandle.forEachCandidate(topic, location, each);
        }
    }

    public boolean anyMatch(long handle, Predicate<Subscription> test) {
        SubscriptionsByFilter ofHandle = byHandle.get(handle);
        return ofHandle != null && ofHandle.all.stream().anyMatch(test);
    }

    /** Returns the ids of the clients that have a subscription with this handle, such as the members of a group. */
    public List<String> clientsOf(long handle) {
        SubscriptionsByFilter ofHandle = byHandle.get(handle);
        return ofHandle == null
                ? List.of()
                : ofHandle.all.stream().map(Subscription::client).distinct().toList();
    }

    /** Returns the number of subscriptions without a geofence that have this handle and match the topic name. */
    public int countUnfenced(long handle, String topic) {
        int[] count = {0};
        SubscriptionsByFilter ofHandle = byHandle.get(handle);
        if (ofHandle != null) {
            ofHandle.byFilter.forEachMatching(topic, same -> count[0] += same.unfenced());
        }
        return count[0];
    }

    /** Returns a view of the ids of the clients that are field edges and have subscriptions. */
    public Set<String> fieldEdges() {
        return Collections.unmodifiableSet(fieldEdges);
    }

    /** Returns the locations of the clients. After changing a location, the caller must call {@link #moved}. */
    public ClientLocations locations() {
        return locations;
    }

    /**
     * Returns the current area of a subscription: that of its geofence, that of its moving stage, or their intersection
     * if it has both. Returns null if the subscription has neither, or if one of the areas is unknown.
     */
    public @Nullable Area areaOf(Subscription subscription) {
        Constraint constraint = subscription.constraint();
        Area fence = geofenceOf(subscription);
        if (constraint.moving() == null) {
            return fence;
        }
        Area stage = resolvedArea(constraint.moving());
        if (constraint.geofence() == null) {
            return stage;
        }
        return fence == null || stage == null ? null : new Intersection(fence, stage);
    }

    /** Returns the area that a resolver has sent for a moving stage or a geofence; null if none. */
    public @Nullable Area resolvedArea(NeighborhoodId id) {
        return resolvedAreas.get(id);
    }

    /** Returns the current area of a subscription's geofence; null if it has no geofence, or the area is unknown. */
    public @Nullable Area geofenceOf(Subscription subscription) {
        return switch (subscription.constraint().geofence()) {
            case null -> null;
            case Area area -> area;
            case Geofence.Resolved of -> resolvedArea(of.id());
            case Geofence.Around circle -> {
                Location location = locations.of(subscription.client());
                yield location == null ? null : circle.at(location);
            }
        };
    }

    /**
     * Updates the index after a client has moved. Returns the client's subscriptions with an {@code AROUND} geofence.
     */
    public List<Subscription> moved(String client) {
        return reindex(around.getOrDefault(client, Set.of()));
    }

    /**
     * Stores an area that a resolver has sent, or removes the area if it is null. Returns the subscriptions whose area
     * has changed as a result.
     */
    List<Subscription> changed(NeighborhoodId id, @Nullable Area area) {
        if (Objects.equals(area, resolvedArea(id))) {
            return List.of();
        }
        Area before = area == null ? resolvedAreas.remove(id) : resolvedAreas.put(id, area);
        memory.add(areaUsers.get(id), Subscription.bytes(area) - Subscription.bytes(before));
        return reindex(ofResolvedArea.getOrDefault(id, Set.of()));
    }

    private List<Subscription> reindex(Set<Subscription> followers) {
        for (Subscription each : followers) {
            SubscriptionsByFilter ofHandle = Objects.requireNonNull(byHandle.get(handles.applyAsLong(each)));
            ofHandle.unindex(each);
            ofHandle.index(each, areaOf(each));
            notifyListeners(each, each);
        }
        return List.copyOf(followers);
    }

    /** Discards the areas from the resolver whose ids do not pass the test. */
    void retainAreas(Predicate<NeighborhoodId> wanted) {
        resolvedAreas.keySet().stream().filter(wanted.negate()).toList().forEach(id -> changed(id, null));
        areaUsers.keySet().removeIf(wanted.negate());
    }

    /**
     * Records that the client's user will be charged for the memory of an area when the resolver sends it. Does nothing
     * if the area is already known, or if another user has requested it first.
     */
    void expectArea(NeighborhoodId id, String client) {
        String user = userOf.apply(client);
        if (user != null && !resolvedAreas.containsKey(id)) {
            areaUsers.putIfAbsent(id, user);
        }
    }

    /** Returns the estimated memory of one client's subscriptions, in bytes. */
    long bytes(String client) {
        SubscriptionsByKey ofClient = byClient.get(client);
        return ofClient == null ? 0 : ofClient.bytes();
    }

    /** Returns the memory that has been charged for the client's active subscriptions, in bytes. */
    public long chargedBytes(String client) {
        return bytes(client) + (long) ENTRY_BYTES * countOf(client);
    }

    private void account(Subscription subscription, int sign) {
        memory.add(userOf.apply(subscription.client()), sign * (subscription.bytes() + ENTRY_BYTES));
    }

    /** Visits the subscriptions that have a constraint. The time does not depend on the plain subscriptions. */
    public void forEachConstrained(Consumer<Subscription> each) {
        constrained
                .values()
                .forEach(byName -> byName.values().forEach(key -> each.accept(Objects.requireNonNull(get(key)))));
    }

    /** Returns a view of the subscriptions whose geofence or moving stage has the resolver's area with this id. */
    public Collection<Subscription> withArea(NeighborhoodId id) {
        return ofResolvedArea.getOrDefault(id, Set.of());
    }

    /** Visits every subscription to the neighborhood, shared ones included. */
    public void forEachOf(NeighborhoodId neighborhood, Consumer<Subscription> each) {
        shared.getOrDefault(neighborhood, Set.of()).forEach(each);
        withArea(neighborhood).stream()
                .filter(subscription -> subscription.neighborhood().isRegion()
                        && neighborhood.equals(subscription.constraint().described()))
                .forEach(each);
        SubscriptionsByFilter ofHandle = byHandle.get(neighborhood.handle());
        if (ofHandle != null) {
            ofHandle.all.stream()
                    .filter(subscription -> subscription.neighborhood().equals(neighborhood))
                    .forEach(each);
        }
    }

    /**
     * Returns a view of the client's subscriptions that {@linkplain Subscription#mayMatchStatuses can receive status
     * messages}.
     */
    public Collection<Subscription> statusSubscriptionsOf(String client) {
        return toStatuses.getOrDefault(client, Set.of());
    }

    /** Returns the number of the client's subscriptions. On another thread, the result can be out of date. */
    public int countOf(String client) {
        SubscriptionsByKey ofClient = byClient.get(client);
        return ofClient == null ? 0 : ofClient.size();
    }

    /** Returns whether the client has any subscription. Unlike the other methods, this method is thread-safe. */
    public boolean isSubscriber(String client) {
        return byClient.containsKey(client);
    }

    public int size() {
        return size;
    }

    private void unlink(Subscription subscription) {
        account(subscription, -1);
        subscription
                .name()
                .ifPresent(name -> constrained.computeIfPresent(
                        ClientFilter.of(subscription),
                        (filter, byName) -> byName.remove(name) != null && byName.isEmpty() ? null : byName));
        remove(toStatuses, subscription.client(), subscription);
        if (!subscription.isRouted()) {
            return;
        }
        remove(shared, subscription.neighborhood(), subscription);
        remove(around, subscription.client(), subscription);
        subscription.constraint().resolvedAreas().keySet().forEach(id -> remove(ofResolvedArea, id, subscription));
        byHandle.computeIfPresent(
                handles.applyAsLong(subscription), (handle, same) -> same.remove(subscription) ? null : same);
    }

    private static <K> void remove(Map<K, Set<Subscription>> from, K key, Subscription subscription) {
        from.computeIfPresent(key, (same, all) -> all.remove(subscription) && all.isEmpty() ? null : all);
    }

    private static final class SubscriptionsByFilter {
        private final Set<Subscription> all = new LinkedHashSet<>(2);
        private final TopicTree<SubscriptionsByFence> byFilter = new TopicTree<>();
        private int filters;

        /**
         * A shortcut to the entry of {@link #byFilter} if it has only one, because testing one topic filter is faster
         * than a tree search. If this is null, the tree is searched.
         */
        private @Nullable SubscriptionsByFence onlyEntry;

        void forEachCandidate(String topic, @Nullable Location location, Consumer<Subscription> each) {
            if (onlyEntry == null) {
                byFilter.forEachMatching(topic, same -> same.forEachCandidate(location, each));
            } else if (onlyEntry.filter.matches(topic)) {
                onlyEntry.forEachCandidate(location, each);
            }
        }

        private SubscriptionsByFence newEntry(TopicFilter filter) {
            SubscriptionsByFence entry = new SubscriptionsByFence(filter);
            filters++;
            onlyEntry = filters == 1 ? entry : null;
            return entry;
        }

        void add(Subscription subscription, @Nullable Area area) {
            all.add(subscription);
            index(subscription, area);
        }

        /** Removes a subscription, and returns true if it was the last one. */
        boolean remove(Subscription subscription) {
            all.remove(subscription);
            unindex(subscription);
            return all.isEmpty();
        }

        void index(Subscription subscription, @Nullable Area area) {
            if (subscription.constraint().detection() != null) {
                return;
            }
            if (area != null || !subscription.constraint().isFenced()) {
                byFilter.computeIfAbsent(subscription.topicFilter(), () -> newEntry(subscription.topicFilter()))
                        .add(subscription, area);
            }
        }

        void unindex(Subscription subscription) {
            SubscriptionsByFence same = byFilter.get(subscription.topicFilter());
            if (same != null) {
                same.remove(subscription.key());
                if (same.isEmpty()) {
                    byFilter.remove(subscription.topicFilter());
                    filters--;
                    onlyEntry = null;
                }
            }
        }

        Subscription any() {
            return all.iterator().next();
        }
    }
}
