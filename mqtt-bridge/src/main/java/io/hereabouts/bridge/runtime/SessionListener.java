package io.hereabouts.bridge.runtime;

/**
 * Receives the life cycle events of sessions, for a feature that keeps state for each session. Listeners are called on
 * the edge loop, in the order of their list, after {@link ClientTable} has been updated.
 */
public interface SessionListener {

    /** Called when a session and its subscriptions have been restored, after a move from another edge or a restart. */
    default void restored(String client) {}

    /** Called after {@link #restored} if the session's last edge has failed while the client was connected. */
    default void recovered(String client) {}

    /** Called when the client's connection has been accepted, and its CONNACK is being sent. */
    default void connected(String client) {}

    /** Called when the client's connection has ended. Its session may continue. */
    default void offline(String client) {}

    /**
     * Called when the session has ended or moved to another edge. The listener must discard its state for the client.
     */
    default void removed(String client) {}
}
