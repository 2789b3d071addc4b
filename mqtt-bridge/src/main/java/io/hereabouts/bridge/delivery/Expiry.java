package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.avro.Publication;

/** The rules for MQTT's Message Expiry Interval. */
public final class Expiry {

    private static final long LONGEST_SECONDS = 0xFFFF_FFFFL;

    private Expiry() {}

    /**
     * Returns when a publication expires. For an MQTT publication, the interval begins when its edge received it (MQTT
     * 5.0 §3.3.2.3.3), so that time spent waiting for Kafka counts. For a replayed publication, it begins at {@code
     * appendedAt}.
     *
     * @param appendedAt when Kafka appended the record, in milliseconds since 1970
     * @return milliseconds since 1970, or {@link Long#MAX_VALUE} for never
     */
    public static long of(Publication publication, long appendedAt) {
        Long seconds = publication.getMessageExpiryInterval();
        if (seconds == null) {
            return Long.MAX_VALUE;
        }
        long from = publication.getEdge().isEmpty() ? appendedAt : publication.getEventTime();
        return from + seconds * 1_000;
    }

    /** Returns whether a message has expired. A QoS 2 message no longer expires once it was sent (MQTT 5.0 §4.3.3). */
    public static boolean isTooLate(long expiresAt, int qos, boolean sentBefore, long now) {
        return expiresAt <= now && !(qos == 2 && sentBefore);
    }

    /**
     * Returns the Message Expiry Interval of a message that is sent now, in seconds, rounded up. The result never
     * exceeds the publication's interval, although the clock may have been set back, or may be behind the clock of the
     * publisher's edge.
     */
    static long interval(Publication publication, long expiresAt, long now) {
        Long original = publication.getMessageExpiryInterval();
        // A negative interval is not the publisher's. It makes up for the clock of a field edge; see UplinkProtocol.
        long longest = original == null || original < 0 ? LONGEST_SECONDS : Math.min(LONGEST_SECONDS, original);
        return Math.min(longest, Math.max(1, (expiresAt - now + 999) / 1_000));
    }
}
