package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.runtime.SessionTable;
import io.hereabouts.bridge.subscription.Interests.Position;
import io.hereabouts.bridge.subscription.PendingSubscription.State;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Group;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Makes subscriptions active, and replaces an old one only when the new one is ready. The steps of a SUBSCRIBE are:
 * interest requested → resolved, and applied by every partition that the resolver named →
 * served in place of the old one, whose interest is released. If a step fails, those before it are rolled
 * back, so that a refused replacement leaves the old subscription whole.
 *
 * <p>A session that is catching up gets no new interest before it has: its old edge has nothing for that one, and its
 * watermarks would drop what this edge has.
 *
 * <p>Has no I/O: side effects go to {@link Requests}, time is an argument in milliseconds. Owned by one thread.
 */
public final class Subscriptions {

    /** Where interests go; they must arrive in order, and are retried by the receiver until they have. */
    public interface Requests {
        /** @param user the user whose SUBSCRIBE has caused the request; null if there is none */
        void request(Interest interest, String descriptor, long requestId, @Nullable String user);

        void withdraw(Interest interest);
    }

    /** Memory for the subscriptions of one client, and of all. */
    private static final long MAX_CLIENT_BYTES = 32L << 20;

    static final long MAX_BYTES = 256L << 20;
    private static final String EDGE_FULL = "the edge's subscriptions would take more than " + (MAX_BYTES >> 20)
            + " MiB, or than the user's share of that";

    private final EdgeId edge;
    private final SessionTable sessions;

    /** Visible to tests. */
    final AppliedPositions applied = new AppliedPositions();

    /** Subscriptions whose region may not hold their area, while nobody is changing it. */
    final Set<Subscription.Key> misrouted = new HashSet<>();

    private final Interests interests;
    private final SubscriptionTable table;
    private final RecentGroups groups = new RecentGroups();
    private final Set<PendingSubscription> pending = new LinkedHashSet<>();
    private final Map<String, Long> pendingBytes = new HashMap<>();
    private final Set<Interest> held = new LinkedHashSet<>();

    /**
     * @param generations of the filters in which an interest has to be active
     * @param retryMillis how long an unanswered interest waits before it is retried
     * @param firstRequestId request ids grow from here; must not repeat those of an earlier run of this edge
     */
    public Subscriptions(
            EdgeId edge,
            Requests requests,
            SessionTable sessions,
            List<Integer> generations,
            long retryMillis,
            long firstRequestId) {

        this.edge = edge;
        this.sessions = sessions;
        this.table = new SubscriptionTable(sessions.locations(), Subscription::handle, sessions::userOf);

        this.interests = new Interests(requests, applied, generations, retryMillis, firstRequestId);
    }

    /**
     * Begins to make a subscription active.
     *
     * @param timeoutMillis after which the subscription is refused
     */
    public PendingSubscription begin(
            Subscription wanted, long now, long timeoutMillis, PendingSubscription.Outcome outcome) {
        PendingSubscription pendingSubscription =
                new PendingSubscription(wanted, now + timeoutMillis, timeoutMillis, outcome);
        Optional<String> full = reserveMemory(pendingSubscription);
        pending.add(pendingSubscription);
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

    /** Asks for the {@linkplain Constraint#resolvedAreas areas} one after the other, and then for publications. */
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
                        disclosed(
                                pendingSubscription,
                                Geofence.OfEntity.ofCanonical(area.getValue())
                                        .map(of -> "geofence: entity '" + of.entity() + "' is unknown or not an area")
                                        .orElse("the resolver has sent no area for the moving stage")));
            } else if (table.memory.available(sessions.userOf(pendingSubscription.client())) < 0) {
                refuse(pendingSubscription, ReasonCode.QUOTA_EXCEEDED, EDGE_FULL);
            } else {
                awaitAreas(pendingSubscription, areas, now);
            }
        });
    }

    /** The interest by which this edge learns an area; nothing is routed for it. */
    private Interest areaInterest(NeighborhoodId id) {
        return new Interest(id, SystemTopics.ACCESS, edge);
    }

    /** Returns the limit that the subscription would exceed; empty if its memory is reserved. */
    private Optional<String> reserveMemory(PendingSubscription pendingSubscription) {
        Subscription wanted = pendingSubscription.wanted;
        Subscription replaced = table.get(wanted.key());
        long more = wanted.bytes() - (replaced == null ? 0 : replaced.bytes());
        if (more <= 0) {
            return Optional.empty();
        }
        // the topic filters of one SUBSCRIBE are pending together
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

    /** Asks for the interest by which publications come. */
    private void route(PendingSubscription pendingSubscription, long now) {
        if (pendingSubscription.wanted.changesRegion()) {
            pendingSubscription.wanted = pendingSubscription.wanted.routedFor(table.areaOf(pendingSubscription.wanted));
        }
        Subscription wanted = pendingSubscription.wanted;
        if (isAmbiguous(wanted)) {
            refuse(
                    pendingSubscription,
                    ReasonCode.QUOTA_EXCEEDED,
                    "deliveries could not be distinguished from those for another subscription");
            return;
        }
        rememberGroup(wanted);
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

                refuse(pendingSubscription, reasonCode, disclosed(pendingSubscription, reason));
            }
        };
        pendingSubscription.interests.add(interest);
        pendingSubscription.waiter = waiter;
        interests.acquire(interest, descriptor, now, waiter);
    }

    /** Withholds a reason from a client that may not inspect the neighborhood: reasons name entities and counts. */
    private String disclosed(PendingSubscription pendingSubscription, String reason) {
        NeighborhoodId awaited = pendingSubscription.awaited().neighborhood();
        return !awaited.hasMembers() || mayInspect(pendingSubscription.client(), awaited)
                ? reason
                : "the neighborhood or ENTITY geofence was not resolved; details need the permission read-world";
    }

    /** See {@link SessionTable#mayInspect}. */
    public boolean mayInspect(String client, NeighborhoodId neighborhood) {
        return sessions.mayInspect(client, neighborhood);
    }

    /**
     * Serves a subscription that is ready, in place of the one with the same key.
     *
     * @return false if it was taken back meanwhile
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
        if (previous != null) {
            release(previous);
        }
    }

    /**
     * Takes everything back that {@link #begin} did, unless the subscription was refused or committed. If the outcome
     * is still open, it is refused.
     */
    public void abort(PendingSubscription pendingSubscription, String reason) {
        if (pendingSubscription.state != State.DONE) {
            refuse(pendingSubscription, ReasonCode.QUOTA_EXCEEDED, reason);
        }
    }

    /** Serves a subscription of a restored session at once, and asks for its interest. */
    public void restore(Subscription subscription, long now) {
        acquire(subscription, now);
        serve(subscription);
        if (subscription.changesRegion()) {
            misrouted.add(subscription.key());
        }
    }

    /** Holds the interest of a subscription without serving it, until {@link #release}. */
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

    /** Undoes {@link #acquire}. */
    public void release(Subscription subscription) {
        if (subscription.isRouted()) {
            rememberGroup(subscription);
            interests.release(subscription.interest(edge), null);
            subscription.constraint().resolvedAreas().keySet().forEach(id -> interests.release(areaInterest(id), null));
        }
    }

    /** Whether each interest of the client is active, or refused by the resolver. */
    public boolean areSettled(String client) {
        return table.ofClient(client).stream()
                .allMatch(subscription -> interests.isSettled(subscription.interest(edge)));
    }

    /** The same for its subscriptions whose topic filter matches the topic name. */
    public boolean areSettled(String client, String topic) {
        return table.ofClient(client).stream()
                .filter(subscription -> subscription.topicFilter().matches(topic))
                .allMatch(subscription -> interests.isSettled(subscription.interest(edge)));
    }

    /** Whether the resolver has answered for the subscription's {@code ENTITY} geofence and moving stage, if any. */
    public boolean isAreaKnown(Subscription subscription) {
        return subscription.constraint().resolvedAreas().keySet().stream()
                .allMatch(id -> table.resolvedArea(id) != null || interests.isSettled(areaInterest(id)));
    }

    /** Whether an area of this neighborhood would be of use. */
    boolean wantsArea(NeighborhoodId id) {
        return interests.contains(areaInterest(id));
    }

    /** Whether the interest is held or asked for. */
    boolean holds(Interest interest) {
        return interests.contains(interest);
    }

    /** The groups that this edge has an interest in, by their handles; a view. */
    public Map<Long, Group> interestedGroups() {
        return interests.groups();
    }

    /**
     * Sets the neighborhoods that the edge wants resolved for itself, without any client. Their topic filter is one
     * that nobody can publish on, so nothing is delivered for them.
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

    /** An interest was withdrawn by somebody else: it is asked for anew. False if nothing here needs it. */
    public boolean renew(Interest interest, long now) {
        return interests.renew(interest, now);
    }

    /** Removes subscriptions and what they held; returns those that there were. */
    public List<Subscription> remove(Collection<Subscription.Key> keys) {
        List<Subscription> removed = new ArrayList<>();
        for (Subscription.Key key : keys) {
            Subscription subscription = table.remove(key);
            if (subscription != null) {
                removed.add(subscription);
                release(subscription);
            }
        }
        return removed;
    }

    /** The client's session has ended: nothing of it stays. Returns the subscriptions that it had. */
    public List<Subscription> removeClient(String client) {
        abortAllOf(client);
        return remove(table.ofClient(client).stream().map(Subscription::key).toList());
    }

    /** The client's connection is gone: what was pending is taken back. */
    public void abortAllOf(String client) {
        for (PendingSubscription pendingSubscription : List.copyOf(pending)) {
            if (pendingSubscription.client().equals(client)) {
                abort(pendingSubscription, "the client is gone");
            }
        }
    }

    /** From now on an interest has to be active in these generations of the filters. */
    public void generations(List<Integer> wanted, long now) {
        interests.generations(wanted, now);
    }

    /** Whether all that is active in the other generations is active in this one, too. */
    public boolean areActiveIn(int generation) {
        return interests.areActiveIn(generation);
    }

    /** The resolver of a generation has answered; positions as (partition, offset). */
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

    /** {@link AppliedPositions} has moved. */
    public void appliedMoved() {
        interests.appliedMoved();
    }

    /** Retries requests, and ends the wait of what has timed out. */
    public void tick(long now) {
        interests.tick(now);
        for (PendingSubscription pendingSubscription : List.copyOf(pending)) {
            if (pendingSubscription.state == State.ACTIVE) {
                activated(pendingSubscription);
            }
            if (pendingSubscription.state != State.READY && now >= pendingSubscription.deadline) {
                String waiting = pendingSubscription.state == State.ACTIVE
                        ? "the session is catching up"
                        : disclosed(pendingSubscription, interests.waitingFor(pendingSubscription.awaited()));

                refuse(
                        pendingSubscription,
                        ReasonCode.QUOTA_EXCEEDED,
                        (pendingSubscription.wanted.neighborhood().hasMembers() ? "neighborhood" : "subscription")
                                + " not active after " + pendingSubscription.timeout + " ms: " + waiting);
            }
        }
    }

    public EdgeId edge() {
        return edge;
    }

    /** What is being served. */
    public SubscriptionTable table() {
        return table;
    }

    private void rememberGroup(Subscription subscription) {
        if (subscription.isShared()) {
            groups.add(subscription.group());
        }
    }

    /** Deliveries may come for this group, although it has no member here. */
    public void expect(Group group) {
        groups.add(group);
    }

    /** Whether deliveries may be for any group. */
    public boolean hasGroups() {
        return !groups.isEmpty();
    }

    /** The group with this handle, if deliveries may come for one. */
    public @Nullable Group group(long handle) {
        return groups.get(handle);
    }

    /** The neighborhood that a request is about; null if the request has been processed. */
    public @Nullable NeighborhoodId requested(long requestId) {
        return interests.requested(requestId);
    }

    /** The neighborhoods that this edge holds or asks for. */
    public Set<NeighborhoodId> neighborhoods() {
        return interests.neighborhoods();
    }

    /** How many interests this edge holds or asks for. */
    public int interestCount() {
        return interests.size();
    }

    /** How many of them the resolver or a router has yet to confirm. */
    public int waitingInterests() {
        return interests.waiting();
    }

    /**
     * What the interest of a subscription that is served waits for, in words; "nothing" if all partitions have applied
     * it.
     */
    public String waitingFor(Subscription subscription) {
        return interests.waitingFor(subscription.interest(edge));
    }

    /** Whether a record is from the current owner of its partition; one from a fenced router must be dropped. */
    public boolean accept(int generation, int partition, long owner) {
        return applied.accept(generation, partition, owner);
    }

    /**
     * A router has applied the filters up to the offset; {@link #appliedMoved} has to follow. False if it is fenced.
     */
    public boolean applied(int generation, int partition, long owner, long offset) {
        return applied.applied(generation, partition, owner, offset);
    }

    private boolean isAmbiguous(Subscription wanted) {
        long handle = wanted.handle();
        Group known = groups.get(handle);
        if (table.isAmbiguous(wanted) || (known != null && !(wanted.isShared() && known.equals(wanted.group())))) {
            return true;
        }
        return wanted.isShared()
                && pending.stream().anyMatch(other -> !other.wanted.isShared() && other.wanted.handle() == handle);
    }

    private void activated(PendingSubscription pendingSubscription) {
        Subscription wanted = pendingSubscription.wanted;
        Subscription present = table.get(wanted.key());
        if (!sessions.isCatchingUp(wanted.client()) || (present != null && present.isServedAs(wanted))) {
            ready(pendingSubscription);
        } else {
            pendingSubscription.state = State.ACTIVE;
        }
    }

    private void ready(PendingSubscription pendingSubscription) {
        if (pendingSubscription.state != State.DONE) {
            pendingSubscription.state = State.READY;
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
        pendingSubscription.state = State.DONE;
        if (!pending.remove(pendingSubscription)) {
            throw new IllegalStateException("already done: " + pendingSubscription.wanted);
        }
        table.memory.add(sessions.userOf(pendingSubscription.client()), -pendingSubscription.reservedBytes);
        long bytes = pendingSubscription.wanted.bytes();
        pendingBytes.computeIfPresent(pendingSubscription.client(), (client, all) -> all == bytes ? null : all - bytes);
    }
}
