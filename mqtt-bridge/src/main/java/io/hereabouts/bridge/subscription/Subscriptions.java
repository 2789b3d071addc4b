package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.Grants;
import io.hereabouts.bridge.subscription.Interests.Position;
import io.hereabouts.bridge.subscription.PendingSubscription.State;
import io.hereabouts.edgeapi.subscription.Subscription;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.index.Deadlines;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Group;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.SystemTopics;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Activates and removes the subscriptions of an edge. Activation has two steps:
 *
 * <ol>
 *   <li>{@link #begin} requests an interest. The subscription is ready when the resolver has answered and the routers
 *       have applied the interest.
 *   <li>{@link #commit} <em>serves</em> the subscription: it adds the subscription to the {@link SubscriptionTable}, so
 *       that it receives deliveries. An older subscription with the same key is replaced, and its interest is released.
 * </ol>
 *
 * <p>If a step fails, the earlier steps are rolled back, so a refused replacement leaves the old subscription intact.
 *
 * <p>A subscription with a new interest is not ready until its session has caught up. The session's previous edge has
 * no deliveries for that interest, and the session would drop the deliveries at this edge as duplicates.
 *
 * <p>Performs no I/O: side effects go through {@link Requests}, and times are passed as arguments, in milliseconds.
 * Confined to the edge loop.
 */
public final class Subscriptions {

    /**
     * Sends requests for interests, and their withdrawals, to the resolvers. An implementation must keep their order,
     * and retry failed writes.
     */
    public interface Requests {
        /**
         * Asks the resolvers to activate an interest.
         *
         * @param user the user whose SUBSCRIBE has caused the request; null if there is none
         */
        void request(Interest interest, String descriptor, long requestId, @Nullable String user);

        void withdraw(Interest interest);
    }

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

    /** The limit on the memory of one client's subscriptions. */
    private static final long MAX_CLIENT_BYTES = 32L << 20;

    static final long MAX_BYTES = 256L << 20;
    private static final String EDGE_FULL = "the edge's subscriptions would take more than " + (MAX_BYTES >> 20)
            + " MiB, or exceed the user's share of that limit";

    private final EdgeId edge;
    private final ClientTable sessions;

    /** The offsets of {@code filters} that routers have applied. Not private, because tests read it. */
    final AppliedPositions applied = new AppliedPositions();

    /**
     * The subscriptions whose area may have left their region, and for which no change of region is under way.
     * {@link RegionChanges#retry} processes them.
     */
    final Set<Subscription.Key> regionsToCheck = new HashSet<>();

    private final Interests interests;
    private final SubscriptionTable table;
    private final RecentGroups groups = new RecentGroups();
    private final Map<String, Set<PendingSubscription>> pending = new HashMap<>();
    private final Deadlines<PendingSubscription> timeouts = new Deadlines<>();

    /**
     * For each handle, the number of pending subscriptions that are routed and not shared. A new shared subscription is
     * refused if its handle collides with one of these.
     */
    private final Map<Long, Integer> pendingHandles = new HashMap<>();

    /** By client id, the keys of the subscriptions that have changed since {@link #takeChanged}. */
    private final Map<String, Set<Subscription.Key>> changed = new HashMap<>();

    private final Map<String, Long> pendingBytes = new HashMap<>();
    private final Set<Interest> held = new LinkedHashSet<>();

    /**
     * @param generations the generations in which an interest has to be active
     * @param retryMillis the time after which an unanswered request for an interest is sent again
     * @param firstRequestId the number after which request ids start. The ids must differ from those that the edge used
     *     before a restart.
     */
    public Subscriptions(
            EdgeId edge,
            Requests requests,
            ClientTable sessions,
            List<Integer> generations,
            long retryMillis,
            long firstRequestId) {

        this.edge = edge;
        this.sessions = sessions;
        this.table = new SubscriptionTable(sessions.locations(), Subscription::handle, sessions::userOf);

        this.interests = new Interests(requests, applied, generations, retryMillis, firstRequestId);
    }

    /**
     * Begins to activate a subscription: reserves its memory, and requests its interests.
     *
     * @param timeoutMillis the time after which the subscription is refused if it is not ready
     * @param outcome is notified when the subscription is ready or refused, possibly during this call
     */
    public PendingSubscription begin(
            Subscription wanted, long now, long timeoutMillis, PendingSubscription.Outcome outcome) {
        PendingSubscription pendingSubscription = new PendingSubscription(wanted, timeoutMillis, outcome);
        Optional<String> full = reserveMemory(pendingSubscription);
        pending.computeIfAbsent(wanted.client(), client -> new LinkedHashSet<>())
                .add(pendingSubscription);
        timeouts.put(pendingSubscription, now + timeoutMillis);
        pendingBytes.merge(wanted.client(), wanted.bytes(), Long::sum);
        if (full.isPresent()) {
            refuse(pendingSubscription, ReasonCode.QUOTA_EXCEEDED, full.get());
        } else if (!wanted.isRouted()) {
            ready(pendingSubscription);
        } else {
            awaitAreas(
                    pendingSubscription,
                    wanted.constraint().resolvedAreas().entrySet().iterator(),
                    now);
        }
        return pendingSubscription;
    }

    /**
     * Requests the remaining areas of a subscription from the resolver, one at a time. When all have arrived, requests
     * the interest in the subscription's publications.
     */
    private void awaitAreas(
            PendingSubscription pendingSubscription, Iterator<Map.Entry<NeighborhoodId, String>> areas, long now) {
        if (!areas.hasNext()) {
            route(pendingSubscription, now);
            return;
        }
        Map.Entry<NeighborhoodId, String> area = areas.next();
        table.expectArea(area.getKey(), pendingSubscription.client());
        await(pendingSubscription, areaInterest(area.getKey()), area.getValue(), now, () -> {
            if (table.resolvedArea(area.getKey()) == null) {
                refuse(
                        pendingSubscription,
                        ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR,
                        reasonForClient(
                                pendingSubscription,
                                Geofence.OfEntity.ofCanonical(area.getValue())
                                        .map(Geofence.OfEntity::refusal)
                                        .orElse("the resolver has sent no area for the moving stage")));
            } else if (table.memory.available(sessions.userOf(pendingSubscription.client())) < 0) {
                refuse(pendingSubscription, ReasonCode.QUOTA_EXCEEDED, EDGE_FULL);
            } else {
                awaitAreas(pendingSubscription, areas, now);
            }
        });
    }

    /** Returns the interest that makes a resolver send an area to this edge. No publication matches this interest. */
    private Interest areaInterest(NeighborhoodId id) {
        return new Interest(id, SystemTopics.ACCESS, edge);
    }

    /**
     * Reserves the memory for a subscription. Returns empty on success, and otherwise the reason string that names the
     * exceeded limit.
     */
    private Optional<String> reserveMemory(PendingSubscription pendingSubscription) {
        Subscription wanted = pendingSubscription.wanted;
        Subscription replaced = table.get(wanted.key());
        long more = wanted.bytes() - (replaced == null ? 0 : replaced.bytes());
        if (more <= 0) {
            return Optional.empty();
        }
        // The client's pending subscriptions count toward its limit, because all topic filters of one SUBSCRIBE are
        // pending together.
        long own = more + table.bytes(wanted.client()) + pendingBytes.getOrDefault(wanted.client(), 0L);
        if (own > MAX_CLIENT_BYTES) {
            return Optional.of("the client's subscriptions would take more than " + (MAX_CLIENT_BYTES >> 20) + " MiB");
        }
        if (!table.memory.tryAdd(sessions.userOf(wanted.client()), more)) {
            return Optional.of(EDGE_FULL);
        }
        pendingSubscription.reservedBytes = more;
        return Optional.empty();
    }

    /** Requests the interest that makes routers send the subscription's publications to this edge. */
    private void route(PendingSubscription pendingSubscription, long now) {
        if (pendingSubscription.wanted.changesRegion()) {
            pendingSubscription.wanted = pendingSubscription.wanted.routedFor(table.areaOf(pendingSubscription.wanted));
        }
        Subscription wanted = pendingSubscription.wanted;
        if (hasHandleCollision(wanted)) {
            refuse(
                    pendingSubscription,
                    ReasonCode.QUOTA_EXCEEDED,
                    "deliveries could not be distinguished from those for another subscription");
            return;
        }
        rememberGroup(wanted);
        if (!wanted.isShared()) {
            pendingSubscription.hasCountedHandle = true;
            pendingHandles.merge(wanted.handle(), 1, Integer::sum);
        }
        await(
                pendingSubscription,
                wanted.interest(edge),
                wanted.constraint().routedDescriptor(),
                now,
                () -> activated(pendingSubscription));
    }

    private void await(
            PendingSubscription pendingSubscription, Interest interest, String descriptor, long now, Runnable then) {
        Interests.Waiter waiter = new Interests.Waiter() {
            @Override
            public @Nullable String user() {
                return sessions.userOf(pendingSubscription.client());
            }

            @Override
            public void active() {
                then.run();
            }

            @Override
            public void refused(ReasonCode reasonCode, String reason) {

                refuse(pendingSubscription, reasonCode, reasonForClient(pendingSubscription, reason));
            }
        };
        pendingSubscription.interests.add(interest);
        pendingSubscription.waiter = waiter;
        interests.acquire(interest, descriptor, now, waiter);
    }

    /**
     * Returns the reason string for a refusal, or a generic text if the client may not inspect the neighborhood. The
     * resolver's reasons can contain entity ids and counts.
     */
    private String reasonForClient(PendingSubscription pendingSubscription, String reason) {
        NeighborhoodId awaited = pendingSubscription.awaited().neighborhood();
        return !awaited.hasMembers() || mayInspect(pendingSubscription.client(), awaited)
                ? reason
                : "the neighborhood or ENTITY geofence was not resolved; details need the permission read-world";
    }

    /** Returns whether the client may learn about a neighborhood; see {@link Grants#mayInspect}. */
    public boolean mayInspect(String client, NeighborhoodId neighborhood) {
        return sessions.of(client).grants().mayInspect(neighborhood);
    }

    /**
     * Adds a subscription that is ready to the table, where it replaces any subscription with the same key.
     *
     * @return false if the subscription is not ready, because it was refused or aborted
     */
    public boolean commit(PendingSubscription pendingSubscription) {
        if (pendingSubscription.state != State.READY) {
            return false;
        }
        finish(pendingSubscription);
        serve(pendingSubscription.wanted);
        return true;
    }

    private void serve(Subscription subscription) {
        Subscription previous = table.put(subscription);
        markChanged(subscription.key());
        if (previous != null) {
            release(previous);
        }
    }

    /**
     * Rolls back {@link #begin}, unless the subscription has already been refused or committed. If the subscription was
     * not ready yet, its {@link PendingSubscription.Outcome} receives a refusal with this reason.
     */
    public void abort(PendingSubscription pendingSubscription, String reason) {
        if (pendingSubscription.state != State.DONE) {
            refuse(pendingSubscription, ReasonCode.QUOTA_EXCEEDED, reason);
        }
    }

    /**
     * Adds a subscription of a restored session to the table, and requests its interest. Unlike {@link #begin}, this
     * method does not wait for the interest to become active.
     */
    public void restore(Subscription subscription, long now) {
        acquire(subscription, now);
        serve(subscription);
        if (subscription.changesRegion()) {
            regionsToCheck.add(subscription.key());
        }
    }

    /**
     * Requests the interests of a subscription, and keeps them until {@link #release} is called. The subscription is
     * not added to the table.
     */
    public void acquire(Subscription subscription, long now) {
        if (subscription.isRouted()) {
            rememberGroup(subscription);
            interests.acquire(
                    subscription.interest(edge), subscription.constraint().routedDescriptor(), now, null);
            subscription
                    .constraint()
                    .resolvedAreas()
                    .forEach((id, descriptor) -> interests.acquire(areaInterest(id), descriptor, now, null));
        }
    }

    /** Releases the interests of a subscription. An interest is withdrawn if nothing else at this edge needs it. */
    public void release(Subscription subscription) {
        if (subscription.isRouted()) {
            rememberGroup(subscription);
            interests.release(subscription.interest(edge), null);
            subscription.constraint().resolvedAreas().keySet().forEach(id -> interests.release(areaInterest(id), null));
        }
    }

    /**
     * Returns whether the interest of each of the client's subscriptions is active, or refused by the resolver.
     *
     * @param wake if the result is false, this callback later receives the client id, and the caller should then ask
     *     again. The callback must not call this class.
     */
    public boolean areSettledOrWatch(String client, Consumer<String> wake) {
        return areSettledOrWatch(
                table.ofClient(client).stream().map(each -> each.interest(edge)), new Watcher(client, wake));
    }

    /**
     * Returns whether all the interests are active or refused. If not, registers the watcher on the last interest that
     * is neither, because interests are answered roughly in the order of their requests.
     */
    private boolean areSettledOrWatch(Stream<Interest> awaited, Watcher watcher) {
        Optional<Interest> last =
                awaited.filter(each -> !interests.isSettled(each)).reduce((earlier, later) -> later);
        last.ifPresent(interest -> interests.whenSettled(interest, watcher));
        return last.isEmpty();
    }

    /**
     * Returns whether the areas of all the client's subscriptions are {@linkplain #isAreaKnown known}. If not,
     * {@code wake} is called later, as in {@link #areSettledOrWatch}.
     */
    public boolean areAreasKnownOrWatch(String client, Consumer<String> wake) {
        return areSettledOrWatch(
                table.ofClient(client).stream().flatMap(this::missingAreas), new Watcher(client, wake));
    }

    private Stream<Interest> missingAreas(Subscription subscription) {
        return subscription.constraint().resolvedAreas().keySet().stream()
                .filter(id -> table.resolvedArea(id) == null)
                .map(this::areaInterest);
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
     * Returns whether the resolver has answered the requests for the areas of the subscription's {@code ENTITY}
     * geofence and moving stage. True if the subscription has neither.
     */
    public boolean isAreaKnown(Subscription subscription) {
        return missingAreas(subscription).allMatch(interests::isSettled);
    }

    /** Returns whether any active or pending subscription needs the resolver's area with this id. */
    boolean needsArea(NeighborhoodId id) {
        return interests.contains(areaInterest(id));
    }

    /** Returns whether this edge currently needs the interest, even if the interest is not active yet. */
    boolean holds(Interest interest) {
        return interests.contains(interest);
    }

    /** Returns a view of the shared subscription groups in which this edge has an interest, by their handles. */
    public Map<Long, Group> interestedGroups() {
        return interests.groups();
    }

    /**
     * Sets the neighborhoods that the edge itself needs to have resolved, such as those in the security file. They
     * replace the neighborhoods of the previous call. Their interests have the topic filter
     * {@link SystemTopics#ACCESS}, so no publications are delivered for them.
     */
    public void hold(Set<NeighborhoodDescriptor> neighborhoods, long now) {
        Map<Interest, String> next = new LinkedHashMap<>();
        neighborhoods.forEach(n -> next.put(new Interest(n.id(), SystemTopics.ACCESS, edge), n.canonicalText()));
        next.forEach((interest, descriptor) -> {
            if (held.add(interest)) {
                interests.acquire(interest, descriptor, now, null);
            }
        });
        for (Interest interest : List.copyOf(held)) {
            if (!next.containsKey(interest)) {
                held.remove(interest);
                interests.release(interest, null);
            }
        }
    }

    /** Requests an interest again that another process has withdrawn. Returns false if the edge no longer needs it. */
    public boolean renew(Interest interest, long now) {
        return interests.renew(interest, now);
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

    /** Removes the active and pending subscriptions of a session that has ended. Returns the active ones. */
    public List<Subscription> removeClient(String client) {
        abortAllOf(client);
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

    /** Aborts the pending subscriptions of a client whose connection has ended. */
    public void abortAllOf(String client) {
        pendingOf(client).forEach(each -> abort(each, "the client has disconnected"));
    }

    /**
     * Reports that the client's session has caught up. Its pending subscriptions that only waited for that are ready.
     */
    public void caughtUp(String client) {
        pendingOf(client).stream().filter(each -> each.state == State.ACTIVE).forEach(this::ready);
    }

    private List<PendingSubscription> pendingOf(String client) {
        return List.copyOf(pending.getOrDefault(client, Set.of()));
    }

    /** Sets the generations in which every interest must be active. */
    public void generations(List<Integer> wanted, long now) {
        interests.generations(wanted, now);
    }

    /**
     * Returns whether a new generation has caught up with the others: every interest that is active in all other
     * generations is also active in this one.
     */
    public boolean areActiveIn(int generation) {
        return interests.areActiveIn(generation);
    }

    /**
     * Processes a resolver's answer to the request for an interest.
     *
     * @param positions for each partition of {@code filters}, the offset that a router must apply before the interest
     *     is active
     */
    public void resolved(
            long requestId, int generation, ReasonCode reasonCode, String reason, Map<Integer, Long> positions) {
        interests.resolved(
                requestId,
                generation,
                reasonCode,
                reason,
                positions.entrySet().stream()
                        .map(p -> new Position(p.getKey(), p.getValue()))
                        .toList());
    }

    /** Activates the interests that routers have now applied. Must be called after {@link #applied}. */
    public void appliedMoved() {
        interests.appliedMoved();
    }

    /** Retries the overdue requests for interests, and refuses the pending subscriptions that have timed out. */
    public void tick(long now) {
        interests.tick(now);
        timeouts.takeDue(now, pendingSubscription -> {
            String waiting = pendingSubscription.state == State.ACTIVE
                    ? "the session is catching up"
                    : reasonForClient(pendingSubscription, interests.waitingFor(pendingSubscription.awaited()));

            refuse(
                    pendingSubscription,
                    ReasonCode.QUOTA_EXCEEDED,
                    (pendingSubscription.wanted.neighborhood().hasMembers() ? "neighborhood" : "subscription")
                            + " not active after " + pendingSubscription.timeout + " ms: " + waiting);
        });
    }

    public EdgeId edge() {
        return edge;
    }

    /** Returns the active subscriptions. */
    public SubscriptionTable table() {
        return table;
    }

    private void rememberGroup(Subscription subscription) {
        if (subscription.isShared()) {
            groups.add(subscription.group());
        }
    }

    /** Remembers a group for which deliveries may arrive although it has no member on this edge. */
    public void expect(Group group) {
        groups.add(group);
    }

    /** Returns whether deliveries may arrive for any shared subscription group. */
    public boolean hasGroups() {
        return !groups.isEmpty();
    }

    /** Returns the group with this handle; null if the edge expects no deliveries for such a group. */
    public @Nullable Group group(long handle) {
        return groups.get(handle);
    }

    /**
     * Returns the neighborhood for which the edge has requested an interest under this request id; null if the request
     * is no longer open.
     */
    public @Nullable NeighborhoodId requested(long requestId) {
        return interests.requested(requestId);
    }

    /** Returns the neighborhoods of this edge's interests, whether these are active or only requested. */
    public Set<NeighborhoodId> neighborhoods() {
        return interests.neighborhoods();
    }

    /** Returns the number of this edge's interests, whether they are active or only requested. */
    public int interestCount() {
        return interests.size();
    }

    /** Returns the number of requested interests that a resolver or a router has not confirmed yet. */
    public int waitingInterests() {
        return interests.waiting();
    }

    /** Describes why the interest of a subscription is not active yet. Returns "nothing" if it is active. */
    public String waitingFor(Subscription subscription) {
        return interests.waitingFor(subscription.interest(edge));
    }

    /**
     * Returns whether a delivery or a control record comes from the router task that currently owns the partition of
     * {@code publications} and {@code filters}. If not, the task is a zombie, and the record must be dropped.
     *
     * @param owner the ownership epoch of the router task that wrote the record
     */
    public boolean accept(int generation, int partition, long owner) {
        return applied.accept(generation, partition, owner);
    }

    /**
     * Records that a router task has applied a partition of {@code filters} up to and including the offset. Call
     * {@link #appliedMoved} afterwards.
     *
     * @param owner the ownership epoch of that task
     * @return false if the task is fenced, in which case the offset is ignored
     */
    public boolean applied(int generation, int partition, long owner, long offset) {
        return applied.applied(generation, partition, owner, offset);
    }

    private boolean hasHandleCollision(Subscription wanted) {
        long handle = wanted.handle();
        Group known = groups.get(handle);
        if (table.hasHandleCollision(wanted)
                || (known != null && !(wanted.isShared() && known.equals(wanted.group())))) {
            return true;
        }
        return wanted.isShared() && pendingHandles.containsKey(handle);
    }

    private void activated(PendingSubscription pendingSubscription) {
        Subscription wanted = pendingSubscription.wanted;
        Subscription present = table.get(wanted.key());
        if (!sessions.of(wanted.client()).isCatchingUp() || (present != null && present.hasSameDeliveriesAs(wanted))) {
            ready(pendingSubscription);
        } else {
            pendingSubscription.state = State.ACTIVE;
        }
    }

    private void ready(PendingSubscription pendingSubscription) {
        if (pendingSubscription.state != State.DONE) {
            pendingSubscription.state = State.READY;
            timeouts.remove(pendingSubscription);
            pendingSubscription.outcome.ready();
        }
    }

    private void refuse(PendingSubscription pendingSubscription, ReasonCode reasonCode, String reason) {
        State state = pendingSubscription.state;
        finish(pendingSubscription);
        pendingSubscription.interests.forEach(interest -> interests.release(interest, pendingSubscription.waiter));
        if (state != State.READY) {
            pendingSubscription.outcome.refused(reasonCode, reason);
        }
    }

    private void finish(PendingSubscription pendingSubscription) {
        if (pendingSubscription.state == State.DONE) {
            throw new IllegalStateException("already done: " + pendingSubscription.wanted);
        }
        pendingSubscription.state = State.DONE;
        pending.computeIfPresent(
                pendingSubscription.client(),
                (client, all) -> all.remove(pendingSubscription) && all.isEmpty() ? null : all);
        timeouts.remove(pendingSubscription);
        if (pendingSubscription.hasCountedHandle) {
            pendingHandles.computeIfPresent(
                    pendingSubscription.wanted.handle(), (handle, count) -> count == 1 ? null : count - 1);
        }
        table.memory.add(sessions.userOf(pendingSubscription.client()), -pendingSubscription.reservedBytes);
        long bytes = pendingSubscription.wanted.bytes();
        pendingBytes.computeIfPresent(pendingSubscription.client(), (client, all) -> all == bytes ? null : all - bytes);
    }
}
