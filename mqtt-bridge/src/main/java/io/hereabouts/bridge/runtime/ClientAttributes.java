package io.hereabouts.bridge.runtime;

import io.hereabouts.bridge.location.ClientLocations;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.StoredAdmission;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Which clients are connected, where they are, and whose sessions are catching up. Owned by the edge loop. */
public final class ClientAttributes {

    /**
     * Why the edge ends a session on its own initiative.
     *
     * @param tag the tag {@code reason} of the counter
     * @param code the reason code of the DISCONNECT
     * @param reason the reason string of the DISCONNECT
     */
    public record Abort(String tag, ReasonCode code, String reason) {
        public static final Abort BUG =
                new Abort("bug", ReasonCode.UNSPECIFIED_ERROR, "the session has ended because of an internal error");
    }

    /** What the security file allows a session, also while its client is offline. */
    public interface Grants {
        /** See {@link ClientAttributes#mayInspect}. */
        boolean mayInspect(NeighborhoodId neighborhood);

        /** See {@link ClientAttributes#mayReadTopic}. */
        boolean mayReadTopic(String topic);
    }

    private final Map<String, Abort> aborted = new HashMap<>();
    private final Map<String, Long> connections = new HashMap<>();
    private final Set<String> catchingUp = new HashSet<>();
    private final Map<String, String> users = new HashMap<>();
    private final Map<String, StoredAdmission> admissions = new HashMap<>();
    private final Map<String, Grants> grants = new HashMap<>();
    private final ClientLocations locations;

    public ClientAttributes(ClientLocations locations) {
        this.locations = locations;
    }

    public ClientLocations locations() {
        return locations;
    }

    /**
     * The user whom the client's session belongs to, also while the client is offline. All anonymous clients have the
     * user {@code ""}. One hash lookup.
     *
     * @return null without a security file, or if the client has no session at this edge
     */
    public @Nullable String userOf(String client) {
        return users.get(client);
    }

    /** Sets the user before a session gets its first subscription; null after all listeners have removed it. */
    public void setUser(String client, @Nullable String user) {
        users.compute(client, (same, before) -> user);
    }

    /**
     * How the client of a session was last authenticated. Null without a security file, and for a session from version
     * 1.0 or from another field edge until its client connects.
     */
    public @Nullable StoredAdmission admissionOf(String client) {
        return admissions.get(client);
    }

    public void setAdmission(String client, @Nullable StoredAdmission admission) {
        admissions.compute(client, (same, before) -> admission);
    }

    /** The clients whose sessions have an {@linkplain #admissionOf admission}; a view. */
    public Set<String> admittedClients() {
        return Collections.unmodifiableSet(admissions.keySet());
    }

    /** Whether the client may learn the size and the members of a neighborhood, and the resolver's hints about it. */
    public boolean mayInspect(String client, NeighborhoodId neighborhood) {
        Grants ofClient = grants.get(client);
        return ofClient == null || ofClient.mayInspect(neighborhood);
    }

    /** Whether the client could get every message on this topic name by a plain subscription. */
    public boolean mayReadTopic(String client, String topic) {
        Grants ofClient = grants.get(client);
        return ofClient == null ? userOf(client) == null : ofClient.mayReadTopic(topic);
    }

    /**
     * Sets the grants of the client's session, which {@link #mayInspect} and {@link #mayReadTopic} consult.
     *
     * @param ofClient null to remove the grants when the session has ended
     */
    public void setGrants(String client, @Nullable Grants ofClient) {
        grants.compute(client, (same, before) -> ofClient);
    }

    public boolean isConnected(String client) {
        return connections.containsKey(client);
    }

    /** Whether this is the number of the client's present connection. */
    public boolean isCurrent(String client, long connection) {
        return connections.getOrDefault(client, -1L) == connection;
    }

    public void connect(String client, long connection) {
        connections.put(client, connection);
    }

    public void disconnect(String client) {
        connections.remove(client);
    }

    /** Whether the client's session is still being given what was routed before it came to this run of the edge. */
    public boolean isCatchingUp(String client) {
        return catchingUp.contains(client);
    }

    public void catchingUp(String client, boolean is) {
        if (is) {
            catchingUp.add(client);
        } else {
            catchingUp.remove(client);
        }
    }

    /**
     * Asks for the client's session to be ended. That happens after the current task and within one
     * {@link EdgeLoop#TICK}, so the caller may be iterating over subscriptions.
     */
    public void abort(String client, Abort why) {
        aborted.putIfAbsent(client, why);
    }

    public boolean isAborted(String client) {
        return aborted.containsKey(client);
    }

    /** A copy of the client ids whose sessions are {@linkplain #abort aborted} but have not ended yet. */
    public List<String> abortedClients() {
        return List.copyOf(aborted.keySet());
    }

    /** Removes and returns the request to {@linkplain #abort abort} the client's session. */
    public Optional<Abort> takeAbort(String client) {
        return Optional.ofNullable(aborted.remove(client));
    }
}
