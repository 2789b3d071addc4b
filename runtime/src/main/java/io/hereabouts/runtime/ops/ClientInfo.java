package io.hereabouts.runtime.ops;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A client with a session, as the HTTP API shows it.
 *
 * @param user proved only if there is a security file
 * @param address of its latest connection to this run of the edge
 * @param protocol the MQTT version of that connection: 3.1, 3.1.1 or 5.0
 * @param inFlight copies that it has not acknowledged
 * @param queued copies that wait to be sent, without those that only HiveMQ delivers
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
        @Nullable Drop lastDrop) {

    /** @param at RFC 3339 */
    public record Drop(String reason, int qos, String at) {}

    /** Whether it belongs to this user; never to an anonymous one. */
    public boolean isOf(Optional<String> someUser) {
        return someUser.isPresent() && someUser.get().equals(user);
    }
}
