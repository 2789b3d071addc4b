package io.hereabouts.bridge.session;

import org.jspecify.annotations.Nullable;

/**
 * An edge's statement in Kafka that it has the session of a client.
 *
 * @param holder edge and run of the edge
 * @param connection number of the client's connection in that run
 * @param user the user that the client id belongs to; null: anybody may take it
 * @param reasserted whether the edge reasserts it against a claim of another user, which then has to yield
 */
record Claim(Holder holder, long connection, @Nullable String user, boolean reasserted) {

    /**
     * A process that claims.
     *
     * @param run distinguishes this process from all others that have or had the edge's id
     */
    public record Holder(String edge, String run) {}

    boolean isOfAnotherUserThan(@Nullable String other) {
        return user != null && other != null && !user.equals(other);
    }
}
