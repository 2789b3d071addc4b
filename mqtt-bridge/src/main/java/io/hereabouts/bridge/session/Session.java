package io.hereabouts.bridge.session;

import io.hereabouts.bridge.outbox.Outbox;
import io.hereabouts.bridge.publish.ReceivedPublishes;
import org.jspecify.annotations.Nullable;

/** The data of an MQTT session, apart from its subscriptions and wills. Confined to the edge loop. */
final class Session {

    final Outbox outbox;
    final ReceivedPublishes received;

    /** The only user who may resume the session; null until a client has logged in to it under a security file. */
    @Nullable
    String user;

    long expirySeconds;

    /** The memory that {@link SessionBudget} has charged for this session. */
    long chargedBytes;

    /**
     * The Session Expiry Interval, in seconds, from before the current CONNECT; 0 for a new session. This interval
     * applies again if the connection ends before its CONNACK.
     */
    long expiryBeforeConnect;

    /** The client's connection, which is set before the CONNACK is sent. Null while the client is offline. */
    @Nullable
    ClientConnection connection;

    /** The time at which the last connection ended, in milliseconds since 1970. Ignored while there is a connection. */
    long disconnectedAt;

    /** The cause for the audit log, if the session is about to end because it is no longer authorized. */
    @Nullable
    String revocation;

    Session(Outbox outbox, ReceivedPublishes received, @Nullable String user) {
        this.outbox = outbox;
        this.received = received;
        this.user = user;
    }

    /** Returns whether the session outlives its connection. */
    boolean isPersistent() {
        return expirySeconds > 0;
    }

    /** Returns when the session expires unless its client reconnects, in milliseconds since 1970. */
    long expiresAt() {
        return disconnectedAt + expirySeconds * 1_000;
    }

    boolean isExpired(long now) {
        return connection == null && isExpired(disconnectedAt, expirySeconds, now);
    }

    /**
     * Returns whether an offline session has expired. The interval 0xFFFFFFFF means "never" (MQTT 5.0 §3.1.2.11.2), but
     * needs no special case, because it amounts to 136 years.
     */
    static boolean isExpired(long disconnectedAt, long expirySeconds, long now) {
        return expirySeconds == 0 || now >= disconnectedAt + expirySeconds * 1_000;
    }
}
