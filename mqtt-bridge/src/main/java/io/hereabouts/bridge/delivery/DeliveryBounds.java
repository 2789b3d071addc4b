package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.util.Optional;

/**
 * The buffer limits of one client.
 *
 * @param window copies that may be with the broker at a time, QoS 0 apart from QoS 1 and 2
 * @param maxBytes bytes that may wait, QoS 0 apart from QoS 1 and 2
 * @param discardsOldest what is dropped when the buffer is full: true for the oldest copy, false for the new one
 * @param persistent bounds of QoS 1 and 2 with persistent sessions; empty without
 * @param names of what the edge adds to a copy, which counts against a client's Maximum Packet Size
 */
record DeliveryBounds(
        int window, long maxBytes, boolean discardsOldest, Optional<Persistent> persistent, UserPropertyNames names) {

    /**
     * Bounds of the copies that outlive this process, because the broker keeps them.
     *
     * @param queue copies that a client may have with the broker or in flight to it; where the oldest are discarded,
     *     the capacity of the broker's own queue, which then drops them itself
     * @param maxEnqueuing copies of all clients that may be in flight at a time; the broker takes them one after the
     *     other
     */
    public record Persistent(int queue, int maxEnqueuing) {}
}
