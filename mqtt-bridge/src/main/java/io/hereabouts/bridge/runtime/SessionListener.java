package io.hereabouts.bridge.runtime;

import java.util.Collection;
import java.util.List;

/**
 * A feature that keeps state for clients. Listeners are called on the edge's thread, each event for all of them in the
 * order of their list, after the {@link SessionTable} is up to date. Time is milliseconds since 1970.
 *
 * <ul>
 *   <li>A CONNECT: {@link #offline} if it takes over a connection, {@link #sessionEnded} if it begins a new session,
 *       then {@link #connected}.
 *   <li>The end of a connection: {@link #closed}. If it was the client's current one {@link #offline} follows, and
 *       {@link #sessionEnded} if the Session Expiry Interval is 0.
 *   <li>A session that expires or that another edge takes over: {@link #sessionEnded}.
 * </ul>
 */
public interface SessionListener {

    /**
     * A connection that the broker has accepted.
     *
     * @param connection its number, unique in this run of the edge
     * @param newSession whether the CONNACK has Session Present 0
     * @param maxPacketBytes the client's Maximum Packet Size
     */
    record Accepted(String client, long connection, boolean newSession, long maxPacketBytes) {}

    /**
     * A connection that has ended. It may never have been accepted, or have been taken over already.
     *
     * @param discardsWill whether its will must not be published, as after a DISCONNECT with reason 0x00
     * @param sessionExpirySeconds how long the session lasts from now on
     */
    record Closed(String client, long connection, boolean discardsWill, long sessionExpirySeconds) {}

    default void connected(Accepted connection, long now) {}

    default void closed(Closed connection, long now) {}

    /** The client has lost its current connection; its session may go on. */
    default void offline(String client) {}

    /** Nothing of the client's session may stay. Also called for clients that the listener does not know. */
    default void sessionEnded(String client, long now) {}

    /**
     * The clients that it keeps state for; connected ones may be omitted. The broker does not report that a session
     * expires, so it is asked about these.
     */
    default Collection<String> clients() {
        return List.of();
    }
}
