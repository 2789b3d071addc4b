package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The subscriptions of the sessions on an edge. Each subscription in the {@link SubscriptionTable} holds its interests,
 * and each change is recorded until the session is {@linkplain #takeChanged stored}.
 *
 * <p>A new subscription comes from {@link Activations}, when its interests are already active. A {@linkplain #restore
 * restored} subscription is in the table before that, so its session has to ask whether the interests are
 * {@linkplain #areSettledOrWatch settled}.
 *
 * <p>Performs no I/O. Times are passed as arguments, in milliseconds. Confined to the edge loop.
 */
public final class Subscriptions {

    /**
     * A task that passes a client id to a callback. It is a record so that equal tasks are registered only once, even
     * if the client asks repeatedly.
     */
    private record Watcher(String client, Consumer<String> wake) implements Runnable {
        @Override
        public void run() {
            wake.accept(client);
        }
    }

    private final EdgeId edge;
    private final Interests interests;
    private final SubscriptionTable table;
    private final Set<Subscription.Key> restoredWithRegion = new HashSet<>();
    private final Set<Subscription.Key> namedToCheck = new HashSet<>();

    /** By client id, the keys of the subscriptions that have changed since {@link #takeChanged}. */
    private final Map<String, Set<Subscription.Key>> changed = new HashMap<>();

    public Subscriptions(Interests interests, ClientTable sessions) {
        this.edge = interests.edge();
        this.interests = interests;
        this.table =
                new SubscriptionTable(sessions.locations(), Subscription::handle, sessions::userOf, sessions.memory());
    }

    public SubscriptionTable table() {
        return table;
    }

    public EdgeId edge() {
        return edge;
    }

    /** Adds a subscription whose interests have been acquired, in place of any subscription with the same key. */
    void serve(Subscription subscription) {
        put(subscription);
        // The rules may have changed while the SUBSCRIBE was pending, or while the session was stored.
        checkIfNamed(subscription);
    }

    private void put(Subscription subscription) {
        Subscription previous = table.put(subscription);
        markChanged(subscription.key());
        if (previous != null) {
            release(previous);
        }
    }

    /**
     * Adds a subscription of a restored session to the table, and requests its interest. Unlike
     * {@link Activations#begin}, this method does not wait for the interest to become active.
     */
    public void restore(Subscription subscription, long now) {
        acquire(subscription, now);
        serve(subscription);
        if (subscription.changesRegion()) {
            restoredWithRegion.add(subscription.key());
        }
    }

    /**
     * Returns the subscriptions that were restored since the last call, and whose region depends on a location or an
     * entity. A crash may have interrupted their change of region.
     */
    List<Subscription.Key> takeRestoredWithRegion() {
        List<Subscription.Key> keys = List.copyOf(restoredWithRegion);
        restoredWithRegion.clear();
        return keys;
    }

    /** Makes a named subscription match nothing, with immediate effect. The caller must store the session. */
    public void suspend(Subscription served, long now) {
        Subscription suspended = served.with(new Constraint.Suspended(((Constraint.Named) served.constraint()).id()));
        acquire(suspended, now);
        put(suspended);
    }

    /** Marks a subscription below {@code hereabouts/in/} for a comparison with the rules and the security file. */
    public void checkIfNamed(Subscription subscription) {
        if (subscription.constraint().isByTopic()) {
            namedToCheck.add(subscription.key());
        }
    }

    /** Returns the named subscriptions that were added, restored or marked since the last call. */
    public List<Subscription.Key> takeNamedToCheck() {
        List<Subscription.Key> keys = List.copyOf(namedToCheck);
        namedToCheck.clear();
        return keys;
    }

    /** Removes subscriptions, and releases their interests. Returns the subscriptions that existed. */
    public List<Subscription> remove(Collection<Subscription.Key> keys) {
        List<Subscription> removed = new ArrayList<>();
        for (Subscription.Key key : keys) {
            Subscription subscription = table.remove(key);
            if (subscription != null) {
                removed.add(subscription);
                markChanged(key);
                release(subscription);
            }
        }
        return removed;
    }

    /**
     * Removes and returns the subscriptions of a session that has ended or moved. Its pending subscriptions are aborted
     * by {@link Activations#removed}.
     */
    public List<Subscription> removeClient(String client) {
        List<Subscription> removed =
                remove(table.ofClient(client).stream().map(Subscription::key).toList());
        changed.remove(client);
        return removed;
    }

    private void markChanged(Subscription.Key key) {
        changed.computeIfAbsent(key.client(), client -> new LinkedHashSet<>(2)).add(key);
    }

    /** Returns the keys of the session's subscriptions that were added, replaced or removed since the last call. */
    public Set<Subscription.Key> takeChanged(String client) {
        return Objects.requireNonNullElse(changed.remove(client), Set.of());
    }

    /**
     * Requests the interests of a subscription, and keeps them until {@link #release} is called. The subscription is
     * not added to the table.
     */
    public void acquire(Subscription subscription, long now) {
        if (subscription.isRouted()) {
            interests.acquire(
                    subscription.interest(edge), subscription.constraint().routedDescriptor(), now);
            subscription
                    .constraint()
                    .resolvedAreas()
                    .forEach((id, descriptor) -> interests.acquire(interests.toResolve(id), descriptor, now));
        }
    }

    /** Releases the interests of a subscription. An interest is withdrawn if nothing else at this edge needs it. */
    public void release(Subscription subscription) {
        if (subscription.isRouted()) {
            interests.release(subscription.interest(edge));
            subscription
                    .constraint()
                    .resolvedAreas()
                    .keySet()
                    .forEach(id -> interests.release(interests.toResolve(id)));
        }
    }

    /**
     * Returns whether the interest of each of the client's subscriptions is active, or refused by the resolver.
     *
     * @param wake if the result is false, this callback later receives the client id, and the caller should then ask
     *     again. The callback must not call this class.
     */
    public boolean areSettledOrWatch(String client, Consumer<String> wake) {
        List<Interest> awaited = new ArrayList<>();
        for (Subscription subscription : table.ofClient(client)) {
            awaited.add(subscription.interest(edge));
        }
        return areSettledOrWatch(awaited, new Watcher(client, wake));
    }

    /**
     * Returns whether all the interests are active or refused. If not, registers the watcher on the last interest that
     * is neither, because interests are answered roughly in the order of their requests.
     */
    private boolean areSettledOrWatch(List<Interest> awaited, Watcher watcher) {
        for (int i = awaited.size() - 1; i >= 0; i--) {
            if (!interests.isSettled(awaited.get(i))) {
                interests.whenSettled(awaited.get(i), watcher);
                return false;
            }
        }
        return true;
    }

    /**
     * Returns whether each subscription of the client that matches the topic name has an active or refused interest.
     */
    public boolean areSettled(String client, String topic) {
        return table.ofClient(client).stream()
                .filter(subscription -> subscription.topicFilter().matches(topic))
                .allMatch(subscription -> interests.isSettled(subscription.interest(edge)));
    }

    /**
     * Returns whether the areas of all the client's subscriptions are {@linkplain #isAreaKnown known}. If not,
     * {@code wake} is called later, as in {@link #areSettledOrWatch}.
     */
    public boolean areAreasKnownOrWatch(String client, Consumer<String> wake) {
        List<Interest> awaited = new ArrayList<>();
        for (Subscription subscription : table.ofClient(client)) {
            awaited.addAll(missingAreas(subscription));
        }
        return areSettledOrWatch(awaited, new Watcher(client, wake));
    }

    /**
     * Returns whether the resolver has answered the requests for the areas of the subscription's geofence and moving
     * stage. True if the subscription needs no such area.
     */
    public boolean isAreaKnown(Subscription subscription) {
        return missingAreas(subscription).stream().allMatch(interests::isSettled);
    }

    private List<Interest> missingAreas(Subscription subscription) {
        List<Interest> missing = new ArrayList<>(0);
        for (NeighborhoodId id : subscription.constraint().resolvedAreas().keySet()) {
            if (table.resolvedArea(id) == null) {
                missing.add(interests.toResolve(id));
            }
        }
        return missing;
    }

    /** Describes why the interest of a subscription is not active yet. Returns "nothing" if it is active. */
    public String waitingFor(Subscription subscription) {
        return interests.waitingFor(subscription.interest(edge));
    }
}
