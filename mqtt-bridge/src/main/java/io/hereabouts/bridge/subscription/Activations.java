package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.bridge.subscription.PendingSubscription.State;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.index.Deadlines;
import io.hereabouts.model.interest.Group;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.descriptor.MovingReferences;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Activates new subscriptions, and keeps them while they are pending. Activation has two steps:
 *
 * <ol>
 *   <li>{@link #begin} reserves memory and requests an interest. The subscription is ready when the resolver has
 *       answered and the routers have applied the interest.
 *   <li>{@link #commit} passes the subscription to {@link Subscriptions}, so that it receives deliveries. An older
 *       subscription with the same key is replaced, and its interest is released.
 * </ol>
 *
 * <p>If a step fails or the client disconnects, the earlier steps are rolled back, so a refused replacement leaves the
 * old subscription intact.
 *
 * <p>A subscription with a new interest is not ready until its session has caught up. The session's previous edge has
 * no deliveries for that interest, and the session would drop the deliveries at this edge as duplicates.
 *
 * <p>Performs no I/O. Times are passed as arguments, in milliseconds. Confined to the edge loop.
 */
public final class Activations implements SessionListener {

    private static final long MAX_CLIENT_BYTES = 32L << 20;

    private static final String EDGE_FULL =
            "the subscription would exceed edge.session-bytes, or the user's share of it";

    private final Interests interests;
    private final KnownGroups groups;
    private final Subscriptions subscriptions;
    private final SubscriptionTable table;
    private final ClientTable sessions;
    private final ReferenceFollowing following;
    private final Map<String, Set<PendingSubscription>> byClient = new HashMap<>();
    private final Deadlines<PendingSubscription> timeouts = new Deadlines<>();

    /** By client id, the total memory of the client's pending subscriptions. */
    private final Map<String, Long> pendingBytes = new HashMap<>();

    /**
     * For each handle, the number of pending subscriptions that are routed and not shared. A new shared subscription is
     * refused if its handle collides with one of these.
     */
    private final Map<Long, Integer> pendingHandles = new HashMap<>();

    public Activations(Interests interests, Subscriptions subscriptions, ClientTable sessions) {
        this.interests = interests;
        this.groups = interests.groups();
        this.subscriptions = subscriptions;
        this.table = subscriptions.table();
        this.sessions = sessions;
        this.following = new ReferenceFollowing(interests, table, sessions);
    }

    ReferenceFollowing following() {
        return following;
    }

    /**
     * Begins to activate a subscription: reserves its memory, and requests its interests.
     *
     * @param timeoutMillis the time after which the subscription is refused if it is not ready
     * @param outcome is notified when the subscription is ready or refused, possibly during this call
     */
    PendingSubscription begin(Subscription wanted, long now, long timeoutMillis, PendingSubscription.Outcome outcome) {
        PendingSubscription pending = new PendingSubscription(following.adjust(wanted), timeoutMillis, outcome);
        Optional<String> full = reserveMemory(pending);
        byClient.computeIfAbsent(wanted.client(), client -> new LinkedHashSet<>())
                .add(pending);
        timeouts.put(pending, now + timeoutMillis);
        pendingBytes.merge(wanted.client(), wanted.bytes(), Long::sum);
        if (full.isPresent()) {
            refuse(pending, ReasonCode.QUOTA_EXCEEDED, full.get());
        } else if (!wanted.isRouted()) {
            ready(pending);
        } else {
            request(pending, now);
        }
        return pending;
    }

    private void request(PendingSubscription pending, long now) {
        awaitAreas(
                pending, pending.wanted.constraint().resolvedAreas().entrySet().iterator(), now);
    }

    /**
     * Requests the remaining areas of a subscription from the resolver, one at a time. When all have arrived, requests
     * the interest in the subscription's publications.
     */
    private void awaitAreas(PendingSubscription pending, Iterator<Map.Entry<NeighborhoodId, String>> areas, long now) {
        if (!areas.hasNext()) {
            route(pending, now);
            return;
        }
        Map.Entry<NeighborhoodId, String> area = areas.next();
        table.expectArea(area.getKey(), pending.client());
        await(pending, interests.toResolve(area.getKey()), area.getValue(), now, () -> {
            Geofence geofence = Geofence.Resolved.ofCanonical(area.getValue()).orElse(null);
            // A geofence around an entity is accepted without an area, because the entity may report its position
            // later.
            if (table.resolvedArea(area.getKey()) == null && !(geofence instanceof Geofence.AroundEntity)) {
                refuse(
                        pending,
                        ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR,
                        reasonForClient(
                                pending,
                                geofence instanceof Geofence.OfEntity of
                                        ? of.refusal()
                                        : "the resolver has sent no area for the moving stage"));
            } else if (table.memory.available(sessions.userOf(pending.client())) < 0) {
                refuse(pending, ReasonCode.QUOTA_EXCEEDED, EDGE_FULL);
            } else {
                awaitAreas(pending, areas, now);
            }
        });
    }

    /**
     * Reserves the memory for a subscription. Returns empty on success, and otherwise the reason string that names the
     * exceeded limit.
     */
    private Optional<String> reserveMemory(PendingSubscription pending) {
        Subscription wanted = pending.wanted;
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
        long reserved = more + (replaced == null ? SubscriptionTable.ENTRY_BYTES : 0);
        if (!table.memory.tryAdd(sessions.userOf(wanted.client()), reserved)) {
            return Optional.of(EDGE_FULL);
        }
        pending.reservedBytes = reserved;
        return Optional.empty();
    }

    /** Requests the interest that makes routers send the subscription's publications to this edge. */
    private void route(PendingSubscription pending, long now) {
        if (pending.wanted.changesRegion()) {
            pending.wanted = pending.wanted.routedFor(table.areaOf(pending.wanted));
        }
        Subscription wanted = pending.wanted;
        if (hasHandleCollision(wanted)) {
            refuse(
                    pending,
                    ReasonCode.QUOTA_EXCEEDED,
                    "deliveries could not be distinguished from those for another subscription");
            return;
        }
        if (!wanted.isShared()) {
            pending.hasCountedHandle = true;
            pendingHandles.merge(wanted.handle(), 1, Integer::sum);
        }
        await(
                pending,
                wanted.interest(interests.edge()),
                wanted.constraint().routedDescriptor(),
                now,
                () -> activated(pending));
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

    private void await(PendingSubscription pending, Interest interest, String descriptor, long now, Runnable then) {
        Interests.Waiter waiter = new Interests.Waiter() {
            @Override
            public @Nullable String user() {
                return sessions.userOf(pending.client());
            }

            @Override
            public void active() {
                then.run();
            }

            @Override
            public void refused(ReasonCode reasonCode, String reason) {
                Constraint constraint = pending.wanted.constraint();
                if (MovingReferences.areReportedIn(reason)
                        && !constraint.descriptor().isEmpty()
                        && !constraint.followsReferences()) {
                    followReferences(pending, reasonCode, reason, now);
                } else {
                    refuse(pending, reasonCode, reasonForClient(pending, reason));
                }
            }
        };
        pending.interests.add(interest);
        pending.waiter = waiter;
        interests.acquire(interest, descriptor, now, waiter);
    }

    /**
     * Begins again with the marked descriptor, after the resolver has refused a neighborhood for its moving reference.
     * A client that may neither follow nor inspect the neighborhood gets the same answer as for an unknown reference.
     */
    private void followReferences(PendingSubscription pending, ReasonCode refusal, String reason, long now) {
        SubscribeResult obstacle = following.obstacle(pending.wanted).orElse(null);
        if (obstacle == null) {
            uncountHandle(pending);
            pending.interests.forEach(interest -> interests.release(interest, pending.waiter));
            pending.interests.clear();
            pending.wanted = pending.wanted.with(pending.wanted.constraint().followingReferences());
            request(pending, now);
        } else if (obstacle.code() != ReasonCode.NOT_AUTHORIZED || mayInspectAwaited(pending)) {
            refuse(pending, obstacle.code(), reasonForClient(pending, reason) + "; " + obstacle.reason());
        } else {
            refuse(pending, refusal, reasonForClient(pending, reason));
        }
    }

    /**
     * Returns the reason string for a refusal, or a generic text if the client may not inspect the neighborhood. The
     * resolver's reasons can contain entity ids and counts.
     */
    private String reasonForClient(PendingSubscription pending, String reason) {
        return mayInspectAwaited(pending)
                ? MovingReferences.withoutFlag(reason)
                : "the neighborhood or ENTITY geofence was not resolved; details need the permission read-world";
    }

    private boolean mayInspectAwaited(PendingSubscription pending) {
        NeighborhoodId awaited = pending.awaited().neighborhood();
        Constraint constraint = pending.wanted.constraint();
        return !awaited.hasMembers()
                || sessions.of(pending.client())
                        .grants()
                        .mayInspect(awaited.equals(constraint.described()) ? constraint.granted() : awaited);
    }

    private void activated(PendingSubscription pending) {
        Subscription wanted = pending.wanted;
        Subscription present = table.get(wanted.key());
        if (!sessions.of(wanted.client()).isCatchingUp() || (present != null && present.hasSameDeliveriesAs(wanted))) {
            ready(pending);
        } else {
            pending.state = State.ACTIVE;
        }
    }

    /**
     * Reports that the client's session has caught up. Its pending subscriptions that only waited for that are ready.
     */
    public void caughtUp(String client) {
        pendingOf(client).stream().filter(each -> each.state == State.ACTIVE).forEach(this::ready);
    }

    private void ready(PendingSubscription pending) {
        if (pending.state != State.DONE) {
            pending.state = State.READY;
            timeouts.remove(pending);
            pending.outcome.ready();
        }
    }

    /**
     * Adds a subscription that is ready to the table, where it replaces any subscription with the same key.
     *
     * @return false if the subscription is not ready, because it was refused or aborted
     */
    boolean commit(PendingSubscription pending) {
        if (pending.state != State.READY) {
            return false;
        }
        finish(pending);
        subscriptions.serve(pending.wanted);
        return true;
    }

    /**
     * Rolls back {@link #begin}, unless the subscription has already been refused or committed. If the subscription was
     * not ready yet, its {@link PendingSubscription.Outcome} receives a refusal with this reason.
     */
    void abort(PendingSubscription pending, String reason) {
        if (pending.state != State.DONE) {
            refuse(pending, ReasonCode.QUOTA_EXCEEDED, reason);
        }
    }

    @Override
    public void offline(String client) {
        abortAllOf(client);
    }

    @Override
    public void removed(String client) {
        abortAllOf(client);
    }

    private void abortAllOf(String client) {
        pendingOf(client).forEach(each -> abort(each, "the client has disconnected"));
    }

    private List<PendingSubscription> pendingOf(String client) {
        return List.copyOf(byClient.getOrDefault(client, Set.of()));
    }

    /** Refuses the pending subscriptions that have timed out. */
    public void tick(long now) {
        timeouts.takeDue(now, pending -> {
            String waiting = pending.state == State.ACTIVE
                    ? "the session is catching up"
                    : reasonForClient(pending, interests.waitingFor(pending.awaited()));
            refuse(
                    pending,
                    ReasonCode.QUOTA_EXCEEDED,
                    (pending.wanted.neighborhood().hasMembers() ? "neighborhood" : "subscription")
                            + " not active after " + pending.timeout + " ms: " + waiting);
        });
    }

    private void refuse(PendingSubscription pending, ReasonCode reasonCode, String reason) {
        State state = pending.state;
        finish(pending);
        pending.interests.forEach(interest -> interests.release(interest, pending.waiter));
        if (state != State.READY) {
            pending.outcome.refused(reasonCode, reason);
        }
    }

    private void finish(PendingSubscription pending) {
        if (pending.state == State.DONE) {
            throw new IllegalStateException("already done: " + pending.wanted);
        }
        pending.state = State.DONE;
        byClient.computeIfPresent(pending.client(), (client, all) -> all.remove(pending) && all.isEmpty() ? null : all);
        timeouts.remove(pending);
        uncountHandle(pending);
        table.memory.add(sessions.userOf(pending.client()), -pending.reservedBytes);
        long bytes = pending.wanted.bytes();
        pendingBytes.computeIfPresent(pending.client(), (client, all) -> all == bytes ? null : all - bytes);
    }

    private void uncountHandle(PendingSubscription pending) {
        if (pending.hasCountedHandle) {
            pending.hasCountedHandle = false;
            pendingHandles.computeIfPresent(pending.wanted.handle(), (handle, count) -> count == 1 ? null : count - 1);
        }
    }
}
