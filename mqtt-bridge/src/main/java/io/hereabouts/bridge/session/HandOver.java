package io.hereabouts.bridge.session;

import io.hereabouts.bridge.session.OwnClaim.Phase;
import io.hereabouts.runtime.session.StoredClaim;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Makes sure that a client id has one session among all edges (MQTT 5.0 §3.1.4), and moves it to the edge that claims
 * it. The order of the Kafka topic {@code sessions} decides; no clocks are compared.
 *
 * <ol>
 *   <li>The new edge writes a claim, and reads up to it.
 *   <li>The old edge reads the claim, disconnects the client, and writes a last cursor.
 *   <li>The new edge restores the session from that, or from what is stored if the old edge does not answer. It stores
 *       the session under its own claim, and deletes the earlier ones.
 * </ol>
 *
 * <p>A crash between any two writes leaves a session that the next claim finds. Has no I/O. Owned by the edge's thread.
 */
final class HandOver {

    /** How long an edge that still writes checkpoints may take for its last cursor. */
    private static final long RELEASE_TIMEOUT_MILLIS = 5_000;

    private final EdgeContext edge;
    private final Map<String, OwnClaim> claims;
    private final SessionStates states;
    private final SessionWriter writer;

    /** The clients whose claims wait for something other than a record. */
    private final Set<String> waiting = new LinkedHashSet<>();

    private long lastClaim;

    /** @param claims of this edge by client; only this class changes it */
    HandOver(EdgeContext edge, Map<String, OwnClaim> claims, SessionStates states, SessionWriter writer) {
        this.edge = edge;
        this.claims = claims;
        this.states = states;
        this.writer = writer;
    }

    /** Claims a client id that this edge has no claim of. */
    OwnClaim claim(String client, @Nullable String user, boolean cleanStart, @Nullable String adopts) {
        OwnClaim own = new OwnClaim(
                client, edge.run() + "." + ++lastClaim, new SessionClaim(edge.id(), user, cleanStart, adopts));
        claims.put(client, own);
        writer.changed(own);
        return own;
    }

    /** Takes up the last claim that an earlier run of this edge has made of the client id, where it left off. */
    void recover(String client) {
        StoredClaim stored = null;
        for (StoredClaim each : edge.registry().records(client)) {
            if (each.isOrphan()) {
                each.keys().forEach(writer::delete);
            } else if (each.edge().equals(edge.id())) {
                stored = each;
            }
        }
        states.held.restore(client);
        if (stored == null
                || !(isOwner(stored) || edge.registry().session(client, "").equals(Optional.of(stored)))) {
            return;
        }
        OwnClaim own = new OwnClaim(client, stored.id(), stored.claim());
        claims.put(client, own);
        SessionEncoder.written(own, stored);
        if (stored.hasCursor()) {
            own.phase = Phase.OWNED;
            // the successor decides on the wills and the expiry of a session that it has claimed
            if (isOwner(stored) || !stored.cursor().getReleased()) {
                states.restore(own, stored, true);
                states.held.release(client);
                writer.changed(own);
            } else {
                claims.remove(client);
            }
        }
    }

    private boolean isOwner(StoredClaim stored) {
        return edge.registry().owner(stored.client()).equals(Optional.of(stored));
    }

    /** The clients for which {@link #advance} is to be called as time passes; a copy. */
    List<String> waiting() {
        return List.copyOf(waiting);
    }

    /** Takes the client's claim as far as it can go now. To be called after each record of the client. */
    void advance(String client) {
        OwnClaim own = claims.get(client);
        if (own == null) {
            return;
        }
        StoredClaim stored = edge.registry()
                .find(client, own.id)
                .filter(found -> !found.isOrphan())
                .orElse(null);
        if (own.phase == Phase.CLAIMING) {
            if (stored == null) {
                return;
            }
            own.phase = Phase.ACQUIRING;
            own.acquiringSince = edge.now();
            own.isVoid = !edge.registry().claims(client).contains(stored);
        }
        if (own.phase != Phase.RELEASING) {
            StoredClaim successor = stored == null ? null : successor(stored);
            if (stored == null || own.isVoid || successor != null) {
                lose(own, stored == null);
            }
        }
        if (own.phase == Phase.ACQUIRING) {
            acquire(own);
        } else if (own.phase == Phase.RELEASING && states.isSettled(own)) {
            release(own, stored == null);
        }
        if (own.phase == Phase.ACQUIRING || own.phase == Phase.RELEASING) {
            waiting.add(client);
        } else {
            waiting.remove(client);
        }
    }

    private @Nullable StoredClaim successor(StoredClaim stored) {
        List<StoredClaim> records = edge.registry().records(stored.client());
        return edge.registry()
                .owner(stored.client())
                .filter(owner -> records.indexOf(owner) > records.indexOf(stored))
                .orElse(null);
    }

    private void acquire(OwnClaim own) {
        StoredClaim before = edge.registry().session(own.client, own.id).orElse(null);
        if (before != null && isReleasing(before) && edge.now() - own.acquiringSince < RELEASE_TIMEOUT_MILLIS) {
            return;
        }
        own.phase = Phase.OWNED;
        if (before != null) {
            states.restore(own, before, !own.claim.getCleanStart());
            if (own.session != null && own.session.movedHere) {
                edge.metrics().session(own.claim.getAdopts() == null ? "resumed" : "adopted");
            }
        }
        states.held.release(own.client);
        writer.changed(own);
    }

    private boolean isReleasing(StoredClaim before) {
        return !before.edge().equals(edge.id())
                && (edge.peers().isResponsive(before.edge()) || before.id().equals(SessionTransfer.OFFERED))
                && !before.cursor().getReleased();
    }

    /** @param deleted whether the claim is deleted already, by somebody who has dealt with its wills */
    private void lose(OwnClaim own, boolean deleted) {
        own.phase = Phase.RELEASING;
        Session session = own.session;
        if (deleted) {
            states.wills.forget(own.client);
        }
        if (session == null) {
            return;
        }
        ClientConnection connection = session.connection;
        if (connection != null) {
            String to = edge.registry()
                    .owner(own.client)
                    .map(owner -> "edge " + owner.edge())
                    .orElse("another edge");
            connection.takenOver(
                    own.isVoid ? "takeover" : "taken_over",
                    own.isVoid ? ReasonCode.NOT_AUTHORIZED : ReasonCode.SESSION_TAKEN_OVER,
                    own.isVoid ? "the client id belongs to another user" : "the client has connected to " + to);
            states.detach(own, session, false, session.expirySeconds);
        }
        if (session.isPersistent()) {
            session.received.freeze();
            states.wills.suspend(own.client);
        }
        if (own.isVoid) {
            states.end(own);
        }
    }

    private void release(OwnClaim own, boolean deleted) {
        if (own.isVoid) {
            writer.delete(own);
        } else if (deleted) {
            writer.forget(own);
        } else {
            // the claim stays, since it may say that the session before it has ended
            writer.release(own);
        }
        if (own.session != null) {
            edge.metrics().session("released");
        }
        Runnable reassignShared = states.handOver(own);
        claims.remove(own.client);
        writer.afterCommit(() -> {
            // a successor that has deleted the claim by now did not wait for the last cursor
            if (edge.registry()
                    .find(own.client, own.id)
                    .filter(stored -> !stored.isOrphan())
                    .isEmpty()) {
                reassignShared.run();
            }
        });
    }

    /** Deletes the client's claim if nothing is left under it. */
    void dropIfUnused(String client) {
        OwnClaim own = claims.get(client);
        if (own == null || own.session != null || !states.wills.of(client).isEmpty()) {
            return;
        }
        boolean endsNothing = own.written.claim == null
                && own.claim.getAdopts() == null
                && edge.registry().records(client).isEmpty();
        if (own.phase == Phase.OWNED || endsNothing) {
            writer.delete(own);
            claims.remove(client);
        }
    }
}
