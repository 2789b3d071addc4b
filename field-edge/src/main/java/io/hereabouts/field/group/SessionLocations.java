package io.hereabouts.field.group;

import io.hereabouts.cluster.session.StoredSessions;
import io.hereabouts.field.group.Announcement.Header;
import io.hereabouts.model.interest.EdgeId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The rules by which a persistent session moves between the field edges of a group. For each client id, this state
 * machine tracks where the session is. Each event returns the {@link Action}s that {@link Roaming} must carry out, in
 * their order.
 *
 * <pre>
 * state        event                                          next state
 * any          another edge announces the session             Elsewhere
 * Elsewhere    the client resumes here, with replicate        Offered
 * Elsewhere    the client resumes here, with mft              Resuming
 * Elsewhere    any other CONNECT that is not refused          Unannounced
 * Resuming     the broker has stored the session              Announced
 * Resuming     the broker has not taken the session           Elsewhere
 * Offered      the broker has stored the offer                Arriving
 * Arriving     the final cursor is read, or 2 s have passed   Unannounced
 * Unannounced  the broker has stored the session              Announced
 * Announced    the group has an outdated announcement         Unannounced
 * </pre>
 *
 * <p>A client id has no state before its first session, and after its session has ended. The edges of a split group can
 * each have a copy of a session. After the merge, the overlay protocol lets one announcement win, and the other edges
 * give up their copies. Performs no I/O, and takes the time as milliseconds of a monotonic clock. Not thread-safe.
 */
final class SessionLocations {
    /** The longest time that an arriving session waits for the final cursor of its old edge. */
    static final long RELEASE_MILLIS = 2_000;

    private sealed interface State {}

    /** The session is at another edge. */
    private record Elsewhere(Announcement session, long heardAt) implements State {
        boolean isExpired(long now) {
            return !session.header().connected()
                    && now - heardAt > session.header().expirySeconds() * 1_000;
        }
    }

    /**
     * The client resumes its session here, and the broker is storing a copy. The claim is announced only afterwards,
     * because it makes the old edge delete the session, and a crash of this edge would then leave no copy.
     *
     * @param before the header that the session had at the old edge
     */
    private record Offered(Header before, Announcement claim) implements State {}

    /**
     * This edge has claimed the session, and waits until the deadline for the old edge's final cursor.
     *
     * @param before the header that the session had at the old edge
     */
    record Arriving(Header before, Announcement claim, long deadline) implements State {}

    /**
     * The client resumes its session here, and the group has not been told. If the broker refuses the CONNECT, the
     * session is still at its old edge, and must not be withdrawn.
     */
    private record Resuming(Elsewhere from) implements State {}

    /** The client id belongs to this edge, which has yet to announce the session or its end. */
    private record Unannounced() implements State {}

    /** The session is at this edge, which has told the group so. */
    private record Announced(Announcement session) implements State {}

    /**
     * What the broker of this edge has of a client id.
     *
     * @param isMoving whether the broker is acquiring or releasing the client id
     * @param isEvicted whether the broker has begun to remove the session, because of an {@link Evict}
     * @param session the persistent session, as it would be announced now; null if there is none
     */
    record Local(
            boolean isMoving, boolean isEvicted, @Nullable Announcement session) {
        boolean isConnected() {
            return session != null && session.header().connected();
        }
    }

    /** The fields of an authenticated CONNECT that decide whether it resumes a session. */
    record Connect(@Nullable String user, boolean cleanStart, long expirySeconds) {}

    /** A step for one client id. */
    sealed interface Action {}

    /** Tells the group that the session is at this edge. */
    record Announce(Announcement session) implements Action {}

    /** Tells the group that the session has ended. */
    record Withdraw() implements Action {}

    /**
     * Replicates which publications the client has received.
     *
     * @param released whether the client has left this edge, so that no newer cursor will follow
     */
    record StoreCursor(boolean released) implements Action {}

    /**
     * Stores the final cursor of a session that another edge has claimed, unless another edge has written the current
     * cursor. That edge has already resumed the session, so its cursor is newer.
     */
    record ReleaseCursor() implements Action {}

    /** Sends the publications that the client has not received to its new edge. */
    record Replay() implements Action {}

    /**
     * Disconnects the client, and removes its session from the broker.
     *
     * @param resumed whether the session continues at the edge {@code to}
     */
    record Evict(EdgeId to, boolean resumed) implements Action {}

    /** Gives the broker a copy of another edge's session. The CONNACK waits until the copy is resumed. */
    record Offer(Announcement session) implements Action {}

    /** Reads the replicated cursor, and reports it to {@link #cursorRead}. */
    record ReadCursor(Arriving arriving) implements Action {}

    /** Resumes the offered session at the end of the journal, to which the old edge will replay what it has queued. */
    record ResumeAtEnd(Header before) implements Action {}

    private final EdgeId self;
    private final boolean replicates;
    private final Map<String, State> states = new LinkedHashMap<>();

    /** The clients in the state {@link Arriving}, so that polling them does not visit all sessions of the group. */
    private final Set<String> arriving = new LinkedHashSet<>();

    /**
     * Creates the state machine of an edge that has just started.
     *
     * @param replicates true if every edge has all publications, so that only a cursor has to move; false if the old
     *     edge has to replay them
     */
    SessionLocations(EdgeId self, boolean replicates) {
        this.self = self;
        this.replicates = replicates;
    }

    /**
     * Returns whether an {@link Evict} has missed a session that the broker was still acquiring. That session is
     * evicted again when it is stored. Until then the client must be refused, because an offer would compete with it.
     *
     * @param lookup called only if the session is elsewhere, because it exports the whole local session
     */
    boolean hasLeftover(String client, Supplier<Local> lookup) {
        if (!(states.get(client) instanceof Elsewhere)) {
            return false;
        }
        Local local = lookup.get();
        return !local.isEvicted && (local.isMoving || local.session != null);
    }

    /** Handles a CONNECT at this edge, before the broker looks for the client's session. */
    List<Action> connecting(String client, Connect connect, long now) {
        if (!(states.get(client) instanceof Elsewhere elsewhere)) {
            return List.of();
        }
        Announcement session = elsewhere.session;
        Header before = session.header();
        if (!elsewhere.isExpired(now) && StoredSessions.areDifferentUsers(before.owner(), connect.user)) {
            // The copy shows the broker that the client id has another owner, so the broker refuses the CONNECT.
            return List.of(new Offer(session));
        }
        Header claim = Header.of(self, connect.user, before.aclDigest(), connect.expirySeconds, /* connected= */ true);
        if (elsewhere.isExpired(now) || connect.cleanStart) {
            enter(client, new Unannounced());
            return List.of(new Announce(new Announcement(claim, Set.of())));
        }
        if (!replicates) {
            // A session that ends with this connection is never announced, so it is withdrawn.
            enter(client, connect.expirySeconds > 0 ? new Resuming(elsewhere) : new Unannounced());
            return List.of(new Offer(session), new ResumeAtEnd(before));
        }
        enter(client, new Offered(before, new Announcement(claim, session.subscriptions())));
        return List.of(new Offer(session));
    }

    /** Handles a change that the broker has stored for a client id, or a session that it has restored at startup. */
    List<Action> changed(String client, Local local, long now) {
        State state = states.get(client);
        if (state instanceof Offered offered) {
            return claim(client, new Arriving(offered.before, offered.claim, now + RELEASE_MILLIS));
        }
        if (local.isMoving || state instanceof Arriving) {
            return List.of();
        }
        if (state instanceof Elsewhere elsewhere) {
            return hasLeftover(client, () -> local)
                    ? List.of(new Evict(elsewhere.session.edge(), /* resumed= */ true))
                    : List.of();
        }
        Announcement session = local.session;
        if (session == null && state instanceof Resuming resuming) {
            enter(client, resuming.from);
            return List.of();
        }
        if (session == null) {
            enter(client, null);
            return state == null ? List.of() : List.of(new Withdraw());
        }
        Announced next = new Announced(session);
        if (next.equals(state)) {
            return List.of();
        }
        enter(client, next);
        return replicates
                ? List.of(new StoreCursor(!local.isConnected()), new Announce(session))
                : List.of(new Announce(session));
    }

    /**
     * Handles an announcement that has superseded all that this edge has announced about the client id.
     *
     * @param session null if the session has ended
     */
    List<Action> heard(String client, @Nullable Announcement session, Local local, long now) {
        State state = states.get(client);
        boolean namesThisEdge = session != null && session.edge().equals(self);
        if (session != null && namesThisEdge && state == null && local.isMoving && replicates) {
            // This edge has restarted while it waited for the cursor, and the broker has restored the offer.
            return claim(client, new Arriving(session.header(), session, now + RELEASE_MILLIS));
        }
        boolean awaitsConnack = state instanceof Offered
                || state instanceof Arriving
                || ((state instanceof Unannounced || state instanceof Resuming) && local.isMoving);
        // An evicted session looks connected until its connection has ended. Claiming the session back would lose it,
        // because the eviction deletes the local copy.
        boolean isConnectedHere = (local.isConnected() && !local.isEvicted) || awaitsConnack;
        boolean isConnectedThere = session != null && session.header().connected();
        if (namesThisEdge || (isConnectedHere && !isConnectedThere)) {
            return correct(client, local, now);
        }
        if (session == null) {
            enter(client, null);
            return List.of(new Evict(self, /* resumed= */ false));
        }
        enter(client, new Elsewhere(session, now));
        List<Action> actions = new ArrayList<>();
        if (local.session != null) {
            actions.add(replicates ? new ReleaseCursor() : new Replay());
        }
        actions.add(new Evict(session.edge(), /* resumed= */ true));
        return actions;
    }

    /**
     * Announces the session again. The group's announcement either dates from before a restart of this edge, or is
     * contradicted by the client's connection to this edge.
     */
    private List<Action> correct(String client, Local local, long now) {
        State state = states.get(client);
        if (state instanceof Offered) {
            return List.of();
        }
        if (state instanceof Arriving waiting) {
            return claim(client, waiting);
        }
        if (!(state instanceof Resuming)) {
            enter(client, new Unannounced());
        }
        return changed(client, local, now);
    }

    private List<Action> claim(String client, Arriving next) {
        enter(client, next);
        return List.of(new Announce(next.claim), new ReadCursor(next));
    }

    /** Returns the clients that wait for a cursor. Call {@link #poll} for them about ten times a second. */
    List<String> arriving() {
        return List.copyOf(arriving);
    }

    /** Handles a timer tick, or a new cursor of the client in the journal. */
    List<Action> poll(String client) {
        return states.get(client) instanceof Arriving waiting ? List.of(new ReadCursor(waiting)) : List.of();
    }

    /**
     * Handles the result of {@link ReadCursor}, and returns whether the session must now resume from that cursor.
     *
     * @param isFinal whether the old edge has released the session, or no peer is in range that could send a newer
     *     cursor
     */
    boolean cursorRead(String client, ReadCursor read, boolean isFinal, long now) {
        boolean resumes = read.arriving.equals(states.get(client)) && (isFinal || now >= read.arriving.deadline);
        if (resumes) {
            enter(client, new Unannounced());
        }
        return resumes;
    }

    /** Returns the clients whose sessions are at this edge. */
    List<String> here() {
        return states.entrySet().stream()
                .filter(each -> each.getValue() instanceof Announced || each.getValue() instanceof Unannounced)
                .map(Map.Entry::getKey)
                .toList();
    }

    private void enter(String client, @Nullable State next) {
        states.compute(client, (same, before) -> next);
        if (next instanceof Arriving) {
            arriving.add(client);
        } else {
            arriving.remove(client);
        }
    }
}
