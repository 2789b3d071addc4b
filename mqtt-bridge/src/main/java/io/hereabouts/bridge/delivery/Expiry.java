package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.avro.Publication;

/** When a publication is no longer to be delivered. Stateless. */
final class Expiry {

    private static final long LONGEST_SECONDS = 0xFFFF_FFFFL;

    private Expiry() {}

    /**
     * When a publication expires. One that came over MQTT began to expire when its edge received it (MQTT 5 section
     * 3.3.2.3.3), because it may have waited for Kafka since; a replayed one began when Kafka appended it.
     *
     * @param appendedAt when Kafka appended it, milliseconds since 1970
     * @return milliseconds since 1970, or {@link Long#MAX_VALUE}
     */
    static long of(Publication publication, long appendedAt) {
        Long seconds = publication.getMessageExpiryInterval();
        if (seconds == null) {
            return Long.MAX_VALUE;
        }
        long from = publication.getEdge().isEmpty() ? appendedAt : publication.getEventTime();
        return from + seconds * 1_000;
    }

    /** Whether it is too late to send a message. Never for one of QoS 2 that was sent before (MQTT 5.0 §4.3.3). */
    static boolean isTooLate(long expiresAt, int qos, boolean sentBefore, long now) {
        return expiresAt <= now && !(qos == 2 && sentBefore);
    }

    /**
     * The Message Expiry Interval of a message that is sent now: seconds, rounded up, at least 1. No more than MQTT can
     * express, even if the clock of the edge that took it was ahead.
     */
    static long interval(long expiresAt, long now) {
        return Math.min(LONGEST_SECONDS, Math.max(1, (expiresAt - now + 999) / 1_000));
    }
}
