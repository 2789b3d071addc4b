package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.List;

/**
 * The delivery windows of one client, one for QoS 0 and one for QoS 1 and 2, with the state of its connection. Owned by
 * one thread.
 */
final class ClientWindows {

    /** MQTT's limit: such a client takes anything. */
    static final long MAX_PACKET_BYTES = 268_435_460L;

    /** HiveMQ drops QoS 0 beyond 5 MiB for a client, and reckons with more for a message than the edge does. */
    private static final long QOS_0_BYTES = 3L << 20;

    /** For a queue that the broker bounds. */
    private static final int UNBOUNDED = 1 << 30;

    /** HiveMQ goes through all its queues in 17 minutes; until then what has expired takes up space there. */
    private static final long REMOVED_MILLIS = 1_200_000;

    /** How often to look for what has expired: each time it looks at every copy. */
    private static final long EXPIRY_CHECK_MILLIS = 60_000;

    /**
     * A connected client gets one message beyond a window that has made no progress for so long, and another each time
     * as long has passed again.
     */
    private static final long STALLED_MILLIS = 5_000;

    final List<DeliveryWindow<OutboundPublish>> all;
    boolean connected;
    boolean overflowed;
    long maxPacketBytes = MAX_PACKET_BYTES;
    /** The turn of the copy that was queued last; see {@link FairScheduler}. */
    long slot = -1;

    ClientWindows(DeliveryBounds bounds, BackpressureBudget budget, FairScheduler scheduler, long lastToken) {
        DeliveryWindow<OutboundPublish> qos0 =
                DeliveryWindow.bufferedInBridge(bounds.window(), QOS_0_BYTES, bounds.maxBytes(), lastToken, budget);
        DeliveryWindow<OutboundPublish> others = bounds.persistent()
                .map(persistent -> DeliveryWindow.bufferedInBroker(
                        bounds.discardsOldest() ? UNBOUNDED : persistent.queue(),
                        bounds.maxBytes(),
                        lastToken,
                        OutboundPublish::stripped,
                        budget,
                        scheduler))
                .orElseGet(() -> DeliveryWindow.bufferedInBridge(
                        bounds.window(), Long.MAX_VALUE, bounds.maxBytes(), lastToken, budget));
        all = List.of(qos0, others);
    }

    DeliveryWindow<OutboundPublish> window(int qos) {
        return all.get(Math.min(1, qos));
    }

    boolean fitsMaxPacketSize(OutboundPublish message, UserPropertyNames names) {
        return maxPacketBytes >= MAX_PACKET_BYTES || PacketSize.of(message, names) <= maxPacketBytes;
    }

    /** Whether the window has made no progress for a while; says so again when as long has passed again. */
    boolean isStalled(DeliveryWindow<OutboundPublish> w, long now) {
        boolean stalled = connected && now - w.progressAt >= STALLED_MILLIS;
        if (stalled) {
            w.progressAt = now;
        }
        return stalled;
    }

    /** Evicts what has expired in a window that cannot hold so many more bytes. Returns it. */
    List<OutboundPublish> evictExpired(DeliveryWindow<OutboundPublish> w, long bytes, long now) {
        if (w.fits(bytes) || now - w.expiryCheckedAt < EXPIRY_CHECK_MILLIS) {
            return List.of();
        }
        w.expiryCheckedAt = now;
        return w.evict(
                buffered -> buffered.expiresAt() <= now, persistent -> persistent.expiresAt() <= now - REMOVED_MILLIS);
    }

    /**
     * Forgets what an earlier connection left unacknowledged at QoS 1, if it has expired. The broker does not send it
     * again, and may have removed it without a word. Returns it.
     */
    List<OutboundPublish> evictNotResent(long now) {
        return window(1)
                .evictWritten(message -> Expiry.isTooLate(
                        message.expiresAt(), message.recipient().qos(), /* sentBefore= */ true, now));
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
