package io.hereabouts.bridge.outbox;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The QoS 1 and 2 copies that are in flight to one client: each has a packet id, and is not yet fully acknowledged. The
 * copies are kept in the order in which they were first sent (MQTT 5.0 §4.6). The window also has a schedule of the
 * copies whose next packet has yet to be sent. Not thread-safe.
 */
final class SendWindow {

    private Map<Integer, Copy> inFlight = Collections.emptyMap();
    private @Nullable Deque<Copy> due;
    private int lastPacketId = Character.MAX_VALUE;

    /** Allocates the collections, unless they exist. Returns the copies that are due to be sent. */
    private Deque<Copy> allocate() {
        if (due == null) {
            inFlight = new LinkedHashMap<>(2);
            due = new ArrayDeque<>(0);
        }
        return due;
    }

    /** Frees the collections if the window is empty. */
    void shrink() {
        if (inFlight.isEmpty()) {
            inFlight = Collections.emptyMap();
            due = null;
        }
    }

    /** Adds a copy to the window, and assigns it an unused packet id. */
    void admit(Copy copy) {
        do {
            lastPacketId = lastPacketId == Character.MAX_VALUE ? 1 : lastPacketId + 1;
        } while (inFlight.containsKey(lastPacketId));
        put(copy, lastPacketId, Copy.State.ADMITTED);
    }

    /**
     * Adds a copy from a stored session, which may already have been sent.
     *
     * @param packetId a value from {@link #packetIds}, negative if the client's PUBREC had arrived
     */
    void restore(Copy copy, int packetId) {
        put(copy, Math.abs(packetId), packetId < 0 ? Copy.State.RECEIVED : Copy.State.SENT);
    }

    private void put(Copy copy, int packetId, Copy.State state) {
        copy.packetId = (char) packetId;
        copy.state = state;
        allocate();
        inFlight.put(packetId, copy);
    }

    @Nullable
    Copy get(int packetId) {
        return inFlight.get(packetId);
    }

    void remove(Copy copy) {
        inFlight.remove((int) copy.packetId);
        cancel(copy);
    }

    /** Schedules the copy's next packet (PUBLISH or PUBREL), after all packets that are already scheduled. */
    void schedule(Copy copy) {
        cancel(copy);
        copy.due = true;
        allocate().add(copy);
    }

    /** Schedules all copies for resending, as MQTT requires when a client reconnects (MQTT 5.0 §4.4). */
    void scheduleAll() {
        Deque<Copy> all = allocate();
        all.clear();
        all.addAll(inFlight.values());
        all.forEach(copy -> copy.due = true);
    }

    /** Removes the copy's next packet from the schedule. */
    void cancel(Copy copy) {
        if (copy.due) {
            copy.due = false;
            allocate().remove(copy);
        }
    }

    @Nullable
    Copy nextDue() {
        return due == null ? null : due.peek();
    }

    Collection<Copy> copies() {
        return inFlight.values();
    }

    int size() {
        return inFlight.size();
    }

    /** Returns the packet ids in the order of {@link #copies}. An id is negated if the client's PUBREC has arrived. */
    List<Integer> packetIds() {
        List<Integer> ids = new ArrayList<>(inFlight.size());
        for (Copy copy : inFlight.values()) {
            ids.add(copy.state == Copy.State.RECEIVED ? -copy.packetId : copy.packetId);
        }
        return ids;
    }
}
