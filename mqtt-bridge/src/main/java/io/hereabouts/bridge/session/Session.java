package io.hereabouts.bridge.session;

import io.hereabouts.bridge.delivery.Outbox;
import io.hereabouts.bridge.publish.ReceivedPublishes;
import org.jspecify.annotations.Nullable;

/** An MQTT session at this edge, but for its subscriptions and wills. Owned by the edge's thread. */
final class Session {

    final Outbox outbox;
    final ReceivedPublishes received;
    final String aclDigest;
    long expirySeconds;

    /** Null while the client is offline; set before the CONNACK. */
    @Nullable
    ClientConnection connection;

    /** Milliseconds since 1970; of no meaning while there is a connection. */
    long disconnectedAt;

    Session(Outbox outbox, ReceivedPublishes received, String aclDigest) {
        this.outbox = outbox;
        this.received = received;
        this.aclDigest = aclDigest;
    }

    /** Whether it outlives its connection. */
    boolean isPersistent() {
        return expirySeconds > 0;
    }

    boolean isExpired(long now) {
        return connection == null && isExpired(disconnectedAt, expirySeconds, now);
    }

    /** The longest interval means never (MQTT 5.0 §3.1.2.11.2); it is 136 years. */
    static boolean isExpired(long disconnectedAt, long expirySeconds, long now) {
        return expirySeconds == 0 || now >= disconnectedAt + expirySeconds * 1_000;
    }
}
