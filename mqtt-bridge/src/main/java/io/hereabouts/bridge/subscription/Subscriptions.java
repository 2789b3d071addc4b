package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.runtime.SessionTable;
import io.hereabouts.bridge.subscription.Interests.Position;
import io.hereabouts.bridge.subscription.PendingSubscription.State;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Group;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Makes subscriptions active, and replaces an old one only when the new one is ready. The steps of a SUBSCRIBE are:
 * interest requested → resolved, and applied by every partition that the resolver named → subscription stored by the
 * broker → served in place of the old one, whose interest is released. If a step fails, those before it are rolled
 * back, so that a refused replacement leaves the old subscription whole. A plain subscription is granted even if its
 * interest is not active in time, because the broker serves it with messages without an entity meanwhile.
 *
 * <p>A session that is catching up gets no new interest before it has: its old edge has nothing for that one, and its
 * watermarks would drop what this edge has.
 *
 * <p>Has no I/O: side effects go to {@link Requests}, time is an argument in milliseconds. Owned by one thread.
 */
public final class Subscriptions {

    /** Where interests go; they must arrive in order, and are retried by the receiver until they have. */
    public interface Requests {
        void request(Interest interest, String descriptor, long requestId);

        void withdraw(Interest interest);
    }

    private final EdgeId edge;
    private final SessionTable sessions;

    /** Visible to tests. */
    final AppliedPositions applied = new AppliedPositions();

    private final Interests interests;
    private final SubscriptionTable table = new SubscriptionTable();
    private final RecentGroups groups = new RecentGroups();
    private final Map<PendingSubscription, Interests.Waiter> pending = new LinkedHashMap<>();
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

        this.interests = new Interests(requests, applied, generations, retryMillis, firstRequestId);
    }

    /**
     * Begins to make a subscription active.
     *
     * @param timeoutMillis after which it is refused or, if it is plain, granted all the same; 0 to grant a plain one
     *     at once, because Kafka does not answer
     */
    public PendingSubscription begin(
            Subscription wanted, long now, long timeoutMillis, PendingSubscription.Outcome outcome) {
        PendingSubscription pendingSubscription =
                new PendingSubscription(wanted, wanted.interest(edge), now + timeoutMillis, timeoutMillis, outcome);
        Interests.Waiter waiter = new Interests.Waiter() {
            @Override
            public void active() {
                activated(pendingSubscription);
            }

            @Override
            public void refused(ReasonCode reasonCode, String reason) {
                if (wanted.isHidden()) {
                    refuse(pendingSubscription, reasonCode, reason);
                } else {
                    grantInactive(pendingSubscription, reason);
                }
            }
        };
        pending.put(pendingSubscription, waiter);
        if (!wanted.isRouted()) {
            ready(pendingSubscription, "");
            return pendingSubscription;
        }
        boolean ambiguous = isAmbiguous(wanted);
        interests.acquire(
                pendingSubscription.interest, wanted.constraint().canonicalText(), now, ambiguous ? null : waiter);
        if (ambiguous) {
            refuse(
                    pendingSubscription,
                    ReasonCode.QUOTA_EXCEEDED,
                    "deliveries could not be distinguished from those for another subscription");
            return pendingSubscription;
        }
        rememberGroup(wanted);
        if (timeoutMillis == 0 && !wanted.isHidden()) {
            grantInactive(pendingSubscription, "Kafka does not answer");
        }
        return pendingSubscription;
    }

    /**
     * The broker has stored the subscription and is about to send the SUBACK: from now on it is served.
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
    }

    /** Holds the interest of a subscription without serving it, until {@link #release}. */
    public void acquire(Subscription subscription, long now) {
        if (subscription.isRouted()) {
            rememberGroup(subscription);
            interests.acquire(
                    subscription.interest(edge), subscription.constraint().canonicalText(), now, null);
        }
    }

    /** Undoes {@link #acquire}. */
    public void release(Subscription subscription) {
        if (subscription.isRouted()) {
            rememberGroup(subscription);
            interests.release(subscription.interest(edge), null);
        }
    }

    /** Whether each interest of the client is active, or refused by the resolver. */
    public boolean areSettled(String client) {
        return table.ofClient(client).stream()
                .allMatch(subscription -> interests.isSettled(subscription.interest(edge)));
    }

    boolean isCatchingUp(String client) {
        return sessions.isCatchingUp(client);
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
        neighborhoods.forEach(n -> next.put(new Interest(n.id(), HiddenTopics.ACCESS, edge), n.canonicalText()));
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
        for (PendingSubscription pendingSubscription : List.copyOf(pending.keySet())) {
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
        for (PendingSubscription pendingSubscription : List.copyOf(pending.keySet())) {
            if (pendingSubscription.state == State.ACTIVE) {
                activated(pendingSubscription);
            }
            if (pendingSubscription.state != State.READY && now >= pendingSubscription.deadline) {
                String waiting = pendingSubscription.state == State.ACTIVE
                        ? "the session is catching up"
                        : interests.waitingFor(pendingSubscription.interest);
                if (pendingSubscription.wanted.isHidden()) {
                    refuse(
                            pendingSubscription,
                            ReasonCode.QUOTA_EXCEEDED,
                            "neighborhood not active after " + pendingSubscription.timeout + " ms: " + waiting);
                } else {
                    grantInactive(pendingSubscription, waiting);
                }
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
                && pending.keySet().stream()
                        .anyMatch(other -> !other.wanted.isShared() && other.wanted.handle() == handle);
    }

    private void activated(PendingSubscription pendingSubscription) {
        Subscription wanted = pendingSubscription.wanted;
        Subscription present = table.get(wanted.key());
        if (!sessions.isCatchingUp(wanted.client()) || (present != null && present.isServedAs(wanted))) {
            ready(pendingSubscription, "");
        } else {
            pendingSubscription.state = State.ACTIVE;
        }
    }

    private void grantInactive(PendingSubscription plain, String cause) {
        if (plain.state == State.REQUESTED || plain.state == State.ACTIVE) {
            interests.stopWaiting(plain.interest, pending.get(plain));
            ready(plain, plain.wanted.filter() + " is not active yet for publications with an entity: " + cause);
        }
    }

    private void ready(PendingSubscription pendingSubscription, String warning) {
        if (pendingSubscription.state != State.DONE) {
            pendingSubscription.state = State.READY;
            pendingSubscription.outcome.ready(warning);
        }
    }

    private void refuse(PendingSubscription pendingSubscription, ReasonCode reasonCode, String reason) {
        State state = pendingSubscription.state;
        Interests.Waiter waiter = finish(pendingSubscription);
        if (pendingSubscription.wanted.isRouted()) {
            interests.release(pendingSubscription.interest, waiter);
        }
        if (state != State.READY) {
            pendingSubscription.outcome.refused(reasonCode, reason);
        }
    }

    private Interests.Waiter finish(PendingSubscription pendingSubscription) {
        pendingSubscription.state = State.DONE;
        Interests.Waiter waiter = pending.remove(pendingSubscription);
        if (waiter == null) {
            throw new IllegalStateException("already done: " + pendingSubscription.wanted);
        }
        return waiter;
    }
}
