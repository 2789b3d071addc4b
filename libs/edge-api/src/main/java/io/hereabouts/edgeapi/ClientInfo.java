package io.hereabouts.edgeapi;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * An MQTT client that has a session on an edge, as the HTTP API returns it.
 *
 * @param user the user name, which is authenticated only if the edge has a security file
 * @param address the network address of the client's latest connection; null if the client has not connected since the
 *     edge started
 * @param protocol the MQTT version of that connection: 3.1, 3.1.1 or 5.0
 * @param inFlight the number of messages that were sent to the client and that it has not acknowledged
 * @param queued the number of messages that are waiting to be sent to the client
 * @param problems the client's current mistakes for which the edge refuses nothing; the texts are safe to print
 */
public record ClientInfo(
        String id,
        String edge,
        @Nullable String user,
        boolean connected,
        @Nullable String address,
        @Nullable String protocol,
        int subscriptions,
        int inFlight,
        int queued,
        @Nullable Drop lastDrop,
        List<String> problems) {

    /**
     * A message for the client that the edge has dropped.
     *
     * @param at the time of the drop, in the format of RFC 3339
     */
    public record Drop(String reason, int qos, String at) {}

    /** Returns whether this client belongs to the given user. Returns false for an anonymous user, which is empty. */
    public boolean isOf(Optional<String> someUser) {
        return someUser.isPresent() && someUser.get().equals(user);
    }
}
