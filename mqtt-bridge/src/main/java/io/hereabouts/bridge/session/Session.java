package io.hereabouts.bridge.session;

import io.hereabouts.bridge.delivery.Outbox;
import io.hereabouts.bridge.publish.ReceivedPublishes;
import org.jspecify.annotations.Nullable;

/** The data of an MQTT session, apart from its subscriptions and wills. Confined to the edge loop. */
final class Session {

    final Outbox outbox;
    final ReceivedPublishes received;
    final String aclDigest;
    long expirySeconds;

    /** The expiry that applies again if the present connection ends before its CONNACK; 0 for a new session. */
    long expiryBeforeConnect;

    /** Null while the client is offline; set before the CONNACK. */
    @Nullable
    ClientConnection connection;

    /** When the last connection ended, in milliseconds since 1970. Ignored while there is a connection. */
    long disconnectedAt;

    Session(Outbox outbox, ReceivedPublishes received, String aclDigest) {
        this.outbox = outbox;
        this.received = received;
        this.aclDigest = aclDigest;
    }

    /** Whether the session outlives its connection. */
    boolean isPersistent() {
        return expirySeconds > 0;
    }

    /** When the session expires unless its client returns, in milliseconds since 1970. */
    long expiresAt() {
        return disconnectedAt + expirySeconds * 1_000;
    }

    boolean isExpired(long now) {
        return connection == null && isExpired(disconnectedAt, expirySeconds, now);
    }

    /** The interval that means "never" (MQTT 5.0 §3.1.2.11.2) needs no special case, because it is 136 years. */
    static boolean isExpired(long disconnectedAt, long expirySeconds, long now) {
        return expirySeconds == 0 || now >= disconnectedAt + expirySeconds * 1_000;
    }
}
