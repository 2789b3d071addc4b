package io.hereabouts.bridge.session;

import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.session.SessionState.Transition;
import io.hereabouts.bridge.will.Wills;
import io.hereabouts.cluster.session.StoredClaim;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.avro.SessionCursor;
import io.hereabouts.schemas.kafka.SessionKey;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Ensures that a client id has only one session among all edges (MQTT 5.0 §3.1.4), and moves that session to the edge
 * that claims the client id. The order of the records in the Kafka topic {@code sessions} decides which claim wins; no
 * clocks are compared. A hand-over has three steps:
 *
 * <ol>
 *   <li>The new edge writes a claim, and reads the Kafka topic up to that claim.
 *   <li>The old edge reads the claim, disconnects the client, and writes a last cursor.
 *   <li>The new edge restores the session from that cursor, or from the previous cursor if the old edge does not
 *       answer. It stores the session under its own claim, and deletes the earlier claims.
 * </ol>
 *
 * <p>After a crash between any two writes, the next claim still finds the session. Performs no I/O. Confined to the
 * edge loop.
 */
final class HandOver {

    /** The longest time that the new edge waits for the last cursor of an old edge that is still alive. */
    static final long RELEASE_TIMEOUT_MILLIS = 5_000;

    /** The time that the last messages of the old connection have. It leaves the rest of the hand-over its time. */
    private static final Duration LAST_MESSAGES_TIMEOUT = Duration.ofSeconds(2);

    /**
     * The time that is added to {@link #RELEASE_TIMEOUT_MILLIS} if the old edge may still be writing a QoS 2
     * publication of the client, for example while Kafka elects a new leader. The new edge would not find that
     * publication yet, and would write it a second time.
     */
    private static final long WRITE_TIMEOUT_MILLIS = 60_000;

    private final Peers peers;
    private final InstantSource monotonic;
    private final EdgeMetrics metrics;
    private final OwnClaims claims;
    private final SessionLifecycle lifecycle;
    private final Wills wills;
    private final HeldInterests held;
    private final SessionWriter writer;
    private final UnreadableSessions unreadable;

    /**
     * For each client in {@link SessionState#ACQUIRING}, the time at which this edge stops waiting for the previous
     * owner's last cursor.
     */
    private final Map<String, Long> acquiring = new LinkedHashMap<>();

    private final Set<String> releasing = new LinkedHashSet<>();

    HandOver(
            Peers peers,
            InstantSource monotonic,
            EdgeMetrics metrics,
            OwnClaims claims,
            SessionLifecycle lifecycle,
            Wills wills,
            HeldInterests held,
            SessionWriter writer) {
        this.peers = peers;
        this.monotonic = monotonic;
        this.metrics = metrics;
        this.claims = claims;
        this.lifecycle = lifecycle;
        this.wills = wills;
        this.held = held;
        this.writer = writer;
        this.unreadable = new UnreadableSessions(peers, writer);
    }

    /**
     * Returns this edge's claim of the client id. If there is none, creates a claim and adds it to the next commit.
     *
     * @param adopts the id of the failed edge's claim that is being adopted; null if a client has connected
     */
    OwnClaim claimIfAbsent(
            String client, @Nullable String user, boolean cleanStart, @Nullable String adopts, OwnClaim.Driver driver) {
        OwnClaim existing = claims.get(client);
        if (existing != null) {
            return existing;
        }
        OwnClaim own = new OwnClaim(
                peers.registry().deduplicate(client),
                claims.nextId(),
                new SessionClaim(peers.self().value(), user, cleanStart, adopts),
                driver);
        claims.add(own);
        writer.changed(own);
        return own;
    }

    /**
     * Restores a client's session after a restart of this edge, under the last claim that the edge made before the
     * restart.
     */
    void recover(String client, OwnClaim.Driver driver) {
        if (peers.registry().unreadable(client).isPresent()) {
            unreadable.keepCheckpoint(client);
            return;
        }
        StoredClaim stored = null;
        for (StoredClaim each : peers.registry().records(client)) {
            if (each.isOrphan()) {
                each.keys().forEach(writer::delete);
            } else if (each.edge().equals(peers.self().value())) {
                stored = each;
            }
        }
        if (stored == null
                || !(isOwner(stored) || peers.registry().session(client, "").equals(Optional.of(stored)))) {
            held.restore(client);
            return;
        }
        OwnClaim own = new OwnClaim(client, stored.id(), stored.claim(), driver);
        claims.add(own);
        SessionCursor cursor = stored.hasCursor() ? stored.cursor() : null;
        SessionEncoder.loadWritten(own, stored, cursor);
        if (cursor == null) {
            held.restore(client);
        } else if (!isOwner(stored) && cursor.getReleased()) {
            // A session that this edge had handed over before its restart is not restored, because the session and its
            // wills now belong to the edge with the later claim.
            claims.remove(client);
            held.restore(client);
        } else {
            own.apply(Transition.RECOVER);
            lifecycle.restore(own, stored, cursor, true);
            own.written.session = own.session;
            if (isStillValid(cursor, own)) {
                writer.keep(own, cursor.getQueue().getOffset());
            } else {
                writer.changed(own);
            }
        }
    }

    /**
     * Returns whether the stored cursor still describes a recovered session, and no record has to be deleted. A page
     * can be newer than the cursor, and then refers to parked messages that the cursor does not keep in Kafka.
     */
    private boolean isStillValid(SessionCursor cursor, OwnClaim own) {
        return own.session != null
                && !own.session.outbox.hasChanged()
                && cursor.getQueue().getFollowsCheckpoint()
                && cursor.getQueue().getPages() == 0
                && cursor.getDisconnectedAt() != null
                && cursor.getExpiryInterval() == own.session.expirySeconds
                && cursor.getEvents() == null
                && !own.written.parts.containsKey(
                        SessionKey.CHECKPOINT_PREFIX + peers.self().value())
                && peers.registry().records(own.client).size() == 1
                && peers.checkpoint(peers.self().value()).isPresent();
    }

    private boolean isOwner(StoredClaim stored) {
        return peers.registry().owner(stored.client()).equals(Optional.of(stored));
    }

    /**
     * Returns the client ids that wait for the last cursor of another edge. Call {@link #advance} for them when an edge
     * stops or becomes silent.
     */
    List<String> acquiring() {
        return List.copyOf(acquiring.keySet());
    }

    /**
     * Returns the client ids that this edge has lost, but cannot release until Kafka acknowledges their writes in
     * flight. Call {@link #advance} for them at each tick.
     */
    List<String> releasing() {
        return List.copyOf(releasing);
    }

    /**
     * Performs the steps of the hand-over that are now possible for this edge's claim of the client id. Must be called
     * after each record about the client in the Kafka topic {@code sessions}.
     */
    void advance(String client) {
        OwnClaim own = claims.get(client);
        if (own == null) {
            return;
        }
        StoredClaim stored = peers.registry()
                .find(client, own.id)
                .filter(found -> !found.isOrphan())
                .orElse(null);
        if (own.state() == SessionState.CLAIMING) {
            if (stored == null) {
                return;
            }
            if (!peers.registry().claims(client).contains(stored)) {
                writer.delete(own);
                own.apply(Transition.REJECT);
                claims.remove(client);
                return;
            }
            own.apply(Transition.CONFIRM);
            // The stored claim equals these two claims, so they share its instance to save memory.
            own.claim = stored.claim();
            own.written.claim = own.claim;
            acquiring.put(client, monotonic.millis() + RELEASE_TIMEOUT_MILLIS);
        }
        if (own.state() != SessionState.RELEASING && (stored == null || successor(stored) != null)) {
            lose(own, stored == null);
        }
        if (own.state() == SessionState.ACQUIRING) {
            acquire(own);
        } else if (own.state() == SessionState.RELEASING && lifecycle.isSettled(own)) {
            release(own, stored == null);
        }
    }

    private @Nullable StoredClaim successor(StoredClaim stored) {
        List<StoredClaim> records = peers.registry().records(stored.client());
        return peers.registry()
                .owner(stored.client())
                .filter(owner -> records.indexOf(owner) > records.indexOf(stored))
                .orElse(null);
    }

    private void acquire(OwnClaim own) {
        if (peers.registry().unreadable(own.client).isPresent()) {
            // Owning the client id would delete the earlier claims with the records that this edge cannot read.
            acquiring.remove(own.client);
            writer.delete(own);
            own.apply(Transition.DROP);
            claims.remove(own.client);
            return;
        }
        StoredClaim before = peers.registry().lastWithCursor(own.client, own.id).orElse(null);
        SessionCursor cursor = before == null ? null : before.cursor();
        if (before != null
                && cursor != null
                && isReleasing(before, cursor)
                && monotonic.millis() < releaseDeadline(own, cursor)) {
            return;
        }
        acquiring.remove(own.client);
        own.apply(Transition.ACQUIRE);
        if (before != null && cursor != null) {
            // The session ends if this claim, or any claim since the stored cursor, comes from a CONNECT with Clean
            // Start. The session is loaded even then, because its wills still have to be published.
            boolean resumable = !own.claim.getCleanStart()
                    && peers.registry().session(own.client, own.id).isPresent();
            lifecycle.restore(own, before, cursor, resumable);
            if (own.session != null) {
                metrics.session(own.claim.getAdopts() == null ? "resumed" : "adopted");
            }
        }
        held.release(own.client);
        writer.changed(own);
    }

    private long releaseDeadline(OwnClaim own, SessionCursor before) {
        boolean mayBeWriting = !own.claim.getCleanStart()
                && before.getReceived().stream()
                        .anyMatch(publish -> !publish.getKey().isEmpty());
        return acquiring.getOrDefault(own.client, 0L) + (mayBeWriting ? WRITE_TIMEOUT_MILLIS : 0);
    }

    private boolean isReleasing(StoredClaim before, SessionCursor cursor) {
        return !before.edge().equals(peers.self().value())
                && (peers.isResponsive(before.edge()) || before.id().equals(SessionTransfer.OFFERED))
                && !cursor.getReleased();
    }

    /**
     * Begins to release a client id that a later claim has won: disconnects the client, and suspends its wills. A
     * connected client keeps its session until its connection has ended, which calls {@link #advance} again. The will
     * and the new connection therefore cannot overtake the client's last messages.
     *
     * @param deleted whether the new owner has already deleted this edge's claim, and so has taken over its wills
     */
    private void lose(OwnClaim own, boolean deleted) {
        Optional<StoredClaim> owner = peers.registry().owner(own.client);
        Session session = own.session;
        if (deleted) {
            wills.forget(own.client);
        }
        if (session != null && session.connection != null) {
            // A connection that has no CONNACK yet is refused by Connects instead.
            if (own.state() == SessionState.ONLINE) {
                String to = owner.map(claim -> "edge " + claim.edge()).orElse("another edge");
                session.connection.takenOver(
                        "the client has connected to " + to, deleted ? Duration.ZERO : LAST_MESSAGES_TIMEOUT);
                if (!deleted) {
                    return;
                }
            }
            lifecycle.detach(own, session, false, session.expirySeconds);
        }
        if (session != null && session.isPersistent()) {
            session.received.freeze();
        }
        if (owner.filter(claim -> claim.id().equals(SessionTransfer.TAKEN)).isPresent()) {
            // The session moves to another field edge. That edge cannot read this edge's store, so the due wills have
            // to be published here.
            wills.publishUnconfirmed(own.client);
        }
        wills.suspend(own.client);
        own.apply(Transition.LOSE);
        acquiring.remove(own.client);
        releasing.add(own.client);
    }

    private void release(OwnClaim own, boolean deleted) {
        own.apply(Transition.RELEASE);
        if (!deleted) {
            // The claim is not deleted, because its Clean Start may have ended an earlier session, which could
            // otherwise be resumed.
            writer.writeNow(own);
        }
        writer.forget(own);
        releasing.remove(own.client);
        if (own.session != null) {
            metrics.session("released");
            // The interests stay active here until the session has caught up at its new edge.
            held.hold(own.client);
        }
        Runnable reassignShared = lifecycle.handOver(own);
        claims.remove(own.client);
        writer.afterCommit(() -> {
            // If the new owner has already deleted this edge's claim, it has restored the session without the last
            // cursor, and lacks the copies that are listed there. The copies of shared subscriptions are then passed to
            // other members of their groups.
            if (peers.registry()
                    .find(own.client, own.id)
                    .filter(stored -> !stored.isOrphan())
                    .isEmpty()) {
                reassignShared.run();
            }
        });
    }

    /** Deletes a session that only another release can read. Returns false if the client id has no such session. */
    boolean deleteIfUnreadable(String client) {
        return unreadable.delete(client);
    }

    /** Deletes this edge's claim of the client id if the client has neither a session nor a will here. */
    void dropIfUnused(String client) {
        OwnClaim own = claims.get(client);
        if (own == null || own.session != null || !wills.of(client).isEmpty()) {
            return;
        }
        boolean endsNothing = own.written.claim == null
                && own.claim.getAdopts() == null
                && peers.registry().records(client).isEmpty();
        if (own.state().isOwned() || endsNothing) {
            writer.delete(own);
            own.apply(Transition.DROP);
            claims.remove(client);
        }
    }
}
