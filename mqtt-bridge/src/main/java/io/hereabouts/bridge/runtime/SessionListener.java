package io.hereabouts.bridge.runtime;

/**
 * A feature that keeps state for clients. Listeners are called on the edge's thread, each event for all of them in the
 * order of their list, after the {@link SessionTable} is up to date.
 */
public interface SessionListener {

    /** The client's session and its subscriptions have come from another edge, or from an earlier run of this one. */
    default void restored(String client) {}

    /**
     * The client's CONNACK is on its way.
     *
     * @param restored whether this is its first connection since its session was {@linkplain #restored restored}
     */
    default void connected(String client, boolean restored) {}

    /** The client has lost its connection; its session may go on. */
    default void offline(String client) {}

    /** The client's session has ended or gone to another edge: nothing of it may stay. */
    default void removed(String client) {}
}
