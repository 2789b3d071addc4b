package io.hereabouts.bridge.runtime;

import io.hereabouts.bridge.config.HeapPlan;
import io.hereabouts.bridge.location.ClientLocations;
import io.hereabouts.runtime.ops.SharedBudget;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.security.Admission;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ClientAttributes} of all clients that have a session at this edge, with their locations and the requests
 * to abort their sessions. Clients are identified by client id. The attributes of a session take about 80 bytes,
 * including their entry in the table. Confined to the edge loop.
 */
public final class ClientTable {

    /**
     * The reason why the edge ends a session on its own initiative.
     *
     * @param tag the value of the tag {@code reason} in the counter of refusals
     * @param code the reason code of the DISCONNECT
     * @param reason the reason string of the DISCONNECT
     */
    public record Abort(String tag, ReasonCode code, String reason) {
        public static final Abort BUG =
                new Abort("bug", ReasonCode.UNSPECIFIED_ERROR, "the session has ended because of an internal error");
    }

    private static final ClientAttributes NO_SESSION = new ClientAttributes(null);

    private final Map<String, ClientAttributes> byClient = new HashMap<>();
    private final Map<String, Abort> aborted = new HashMap<>();
    private final ClientLocations locations;
    private final SharedBudget memory;

    /** Creates a table whose {@link #memory} has the default size. */
    public ClientTable(ClientLocations locations) {
        this(locations, HeapPlan.SESSIONS.bytes());
    }

    public ClientTable(ClientLocations locations, long maxBytes) {
        this.locations = locations;
        this.memory = new SharedBudget(maxBytes);
    }

    /** Returns the budget of {@code edge.session-bytes}, to which sessions, subscriptions and wills are charged. */
    public SharedBudget memory() {
        return memory;
    }

    public ClientLocations locations() {
        return locations;
    }

    /**
     * Returns the attributes of a client, with one hash lookup. A client without a session at this edge is offline, and
     * has no user and no grants.
     */
    public ClientAttributes of(String client) {
        return byClient.getOrDefault(client, NO_SESSION);
    }

    /** Returns the {@linkplain ClientAttributes#user user} of a client, for the budgets that are shared by user. */
    public @Nullable String userOf(String client) {
        return of(client).user();
    }

    /** Adds a new or restored session, offline and without grants. Must precede the session's first subscription. */
    public void add(String client, @Nullable String user, @Nullable StoredAdmission admission) {
        byClient.put(client, new ClientAttributes(user));
        admit(client, admission);
    }

    /**
     * Sets the user of a session that has none.
     *
     * @param chargedBytes the part of {@link #memory} that the session has in use, which is now charged to the user
     */
    public void assign(String client, String user, long chargedBytes) {
        ofSession(client).user = user;
        memory.add(null, -chargedBytes);
        memory.add(user, chargedBytes);
    }

    /** Forgets the attributes of a session. Must be called after all listeners have removed the session. */
    public void remove(String client) {
        byClient.remove(client);
    }

    /** Records how the client has been authenticated for its new connection. */
    public void admit(String client, @Nullable StoredAdmission admission) {
        ClientAttributes attributes = ofSession(client);
        attributes.admission = admission == null ? null : Admission.withoutHashes(admission);
        if (attributes.admission != null && attributes.admission.getUser().equals(attributes.user())) {
            // The session keeps only one instance of its user's name.
            attributes.admission.put("user", attributes.user());
        }
    }

    public void grant(String client, Grants grants) {
        ofSession(client).grants = grants;
    }

    public void connect(String client, long connection) {
        ofSession(client).connection = connection;
    }

    public void disconnect(String client) {
        ofSession(client).connection = ClientAttributes.OFFLINE;
    }

    /** Records whether a session is catching up. The end of a catch-up may be reported after {@link #remove}. */
    public void catchingUp(String client, boolean isCatchingUp) {
        if (of(client).isCatchingUp != isCatchingUp) {
            ofSession(client).isCatchingUp = isCatchingUp;
        }
    }

    private ClientAttributes ofSession(String client) {
        ClientAttributes attributes = byClient.get(client);
        if (attributes == null) {
            throw new IllegalStateException("Client " + client + " has no session at this edge");
        }
        return attributes;
    }

    /**
     * Requests that the client's session be ended. The session ends after the current task of the edge loop, and within
     * one {@link EdgeLoop#TICK}. The caller may therefore be iterating over subscriptions.
     */
    public void abort(String client, Abort why) {
        aborted.putIfAbsent(client, why);
    }

    public boolean isAborted(String client) {
        return aborted.containsKey(client);
    }

    /** Returns a copy of the client ids whose sessions are {@linkplain #abort aborted} but have not ended yet. */
    public List<String> abortedClients() {
        return List.copyOf(aborted.keySet());
    }

    /** Removes and returns the request to {@linkplain #abort abort} the client's session. */
    public Optional<Abort> takeAbort(String client) {
        return Optional.ofNullable(aborted.remove(client));
    }
}
