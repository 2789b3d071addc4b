package io.hereabouts.bridge.runtime;

/**
 * A feature that keeps state for sessions. Listeners are called on the edge loop, in the order of their list, after the
 * {@link ClientAttributes} has been updated.
 */
public interface SessionListener {

    /** Called when a session and its subscriptions were restored from another edge, or from an earlier run. */
    default void restored(String client) {}

    /** The client's CONNACK is on its way. */
    default void connected(String client) {}

    /** Called when the client's connection has ended. Its session may continue. */
    default void offline(String client) {}

    /**
     * Called when the session has ended or moved to another edge. The listener must discard its state for the client.
     */
    default void removed(String client) {}
}
