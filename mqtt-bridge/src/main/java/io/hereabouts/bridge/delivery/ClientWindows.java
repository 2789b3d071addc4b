package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.List;

/**
 * The delivery windows of one client, one for QoS 0 and one for QoS 1 and 2, with the state of its connection. Owned by
 * one thread.
 */
final class ClientWindows {

    /** MQTT's limit: such a client takes anything. */
    static final long LARGEST_PACKET = 268_435_460L;

    /** HiveMQ drops QoS 0 beyond 5 MiB for a client, and reckons with more for a message than the edge does. */
    private static final long QOS_0_BYTES = 3L << 20;

    /** For a queue that the broker bounds. */
    private static final int UNBOUNDED = 1 << 30;

    /** HiveMQ goes through all its queues in 17 minutes; until then what has expired takes room there. */
    private static final long REMOVED_MILLIS = 1_200_000;

    /** How often to look for what has expired: each time it looks at every copy. */
    private static final long LOOK_MILLIS = 60_000;

    /**
     * A connected client gets one message beyond a window that has made no progress for so long, and another each time
     * as long has passed again.
     */
    private static final long STALLED_MILLIS = 5_000;

    final List<DeliveryWindow<OutboundPublish>> all;
    boolean connected;
    boolean overflowed;
    long maxPacketBytes = LARGEST_PACKET;
    /** The turn of the copy that was queued last; see {@link FairScheduler}. */
    long turn = -1;

    ClientWindows(DeliveryBounds bounds, BackpressureBudget staging, FairScheduler turns, long lastToken) {
        DeliveryWindow<OutboundPublish> qos0 =
                DeliveryWindow.waitingHere(bounds.window(), QOS_0_BYTES, bounds.maxBytes(), lastToken, staging);
        DeliveryWindow<OutboundPublish> others = bounds.kept()
                .map(kept -> DeliveryWindow.waitingThere(
                        bounds.discardsOldest() ? UNBOUNDED : kept.queue(),
                        bounds.maxBytes(),
                        lastToken,
                        OutboundPublish::noted,
                        staging,
                        turns))
                .orElseGet(() -> DeliveryWindow.waitingHere(
                        bounds.window(), Long.MAX_VALUE, bounds.maxBytes(), lastToken, staging));
        all = List.of(qos0, others);
    }

    DeliveryWindow<OutboundPublish> window(int qos) {
        return all.get(Math.min(1, qos));
    }

    boolean takes(OutboundPublish message, UserPropertyNames names) {
        return maxPacketBytes >= LARGEST_PACKET || PacketSize.of(message, names) <= maxPacketBytes;
    }

    /** Whether the window has made no progress for a while; says so again when as long has passed again. */
    boolean stalls(DeliveryWindow<OutboundPublish> w, long now) {
        boolean stalls = connected && now - w.progressAt >= STALLED_MILLIS;
        if (stalls) {
            w.progressAt = now;
        }
        return stalls;
    }

    /** Forgets what has expired in a window that has no room for so many bytes more. Returns it. */
    List<OutboundPublish> forgetExpired(DeliveryWindow<OutboundPublish> w, long bytes, long now) {
        if (w.fits(bytes) || now - w.lookedAt < LOOK_MILLIS) {
            return List.of();
        }
        w.lookedAt = now;
        return w.forget(waits -> waits.expiresAt() <= now, kept -> kept.expiresAt() <= now - REMOVED_MILLIS);
    }

    /**
     * Forgets what an earlier connection left unacknowledged at QoS 1, if it has expired. The broker does not send it
     * again, and may have removed it without a word. Returns it.
     */
    List<OutboundPublish> forgetNotResent(long now) {
        return window(1)
                .forgetWritten(message ->
                        Expiry.isTooLate(message.expiresAt(), message.copy().qos(), /* sentBefore= */ true, now));
    }

    int inFlight() {
        return all.stream().mapToInt(DeliveryWindow::inFlight).sum();
    }

    long waitingBytes() {
        return all.stream().mapToLong(DeliveryWindow::waitingBytes).sum();
    }

    Backlog backlog() {
        return new Backlog(
                inFlight(), all.stream().mapToInt(DeliveryWindow::waiting).sum(), waitingBytes());
    }
}
