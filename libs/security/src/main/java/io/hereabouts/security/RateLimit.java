package io.hereabouts.security;

/**
 * The rate at which a user may publish on each edge. The limit is not part of the {@link Acl}, so that changing
 * it ends no session.
 *
 * @param messagesPerSecond the number of PUBLISH packets; 0 if it is not limited
 * @param bytesPerSecond the size of these packets, with topic names and properties; 0 if it is not limited
 */
public record RateLimit(double messagesPerSecond, double bytesPerSecond) {

    public static final RateLimit NONE = new RateLimit(0, 0);

    /** Combines the limits of two roles. The higher limit applies, but a role without a limit lifts none. */
    RateLimit max(RateLimit other) {
        return new RateLimit(
                Math.max(messagesPerSecond, other.messagesPerSecond), Math.max(bytesPerSecond, other.bytesPerSecond));
    }
}
