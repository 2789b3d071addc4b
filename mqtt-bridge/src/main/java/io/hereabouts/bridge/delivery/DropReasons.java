package io.hereabouts.bridge.delivery;

/** Why a client did not get a copy, as metrics and {@code explain} say it. No state. */
public final class DropReasons {

    /** The queue of the client is full. */
    public static final String CLIENT_QUEUE_FULL = "client_queue_full";

    /** The broker's own queue was full. */
    public static final String BROKER_QUEUE = "broker_queue";

    /** QoS 0 for a client that is not connected. */
    public static final String OFFLINE = "offline";

    /** The session ended first. */
    public static final String SESSION_ENDED = "session_ended";

    /** The message expired first, here or in the broker's queue. */
    public static final String EXPIRED = "expired";

    /** The broker had no subscription that it could deliver by. */
    public static final String NOT_SUBSCRIBED = "not_subscribed";

    /** The client does not take packets of this size. */
    public static final String PACKET_TOO_LARGE = "packet_too_large";

    /** Another extension of the broker kept it from the client. */
    public static final String PREVENTED = "prevented";

    private DropReasons() {}
}
