package io.hereabouts.bridge.delivery;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The copies of QoS 1 and 2 that have a packet id and are not acknowledged, in the order of their first sending (MQTT
 * 5.0 §4.6). Owned by one thread.
 */
final class SendWindow {

    private final Map<Integer, Copy> inFlight = new LinkedHashMap<>(2);
    private final Deque<Copy> due = new ArrayDeque<>(0);
    private int lastPacketId = Character.MAX_VALUE;

    /** Gives the copy a free packet id. */
    void admit(Copy copy) {
        do {
            lastPacketId = lastPacketId == Character.MAX_VALUE ? 1 : lastPacketId + 1;
        } while (inFlight.containsKey(lastPacketId));
        put(copy, lastPacketId, Copy.State.ADMITTED);
    }

    /** Adds a copy that may have been sent, as {@link #packetIds} stored it. */
    void restore(Copy copy, int packetId) {
        put(copy, Math.abs(packetId), packetId < 0 ? Copy.State.RECEIVED : Copy.State.SENT);
    }

    private void put(Copy copy, int packetId, Copy.State state) {
        copy.packetId = (char) packetId;
        copy.state = state;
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

    /** Schedules the copy's next packet after the packets that are already due. */
    void schedule(Copy copy) {
        cancel(copy);
        copy.due = true;
        due.add(copy);
    }

    /** Schedules all copies again, as a new connection requires (MQTT 5.0 §4.4). */
    void scheduleAll() {
        due.clear();
        due.addAll(inFlight.values());
        due.forEach(copy -> copy.due = true);
    }

    /** Removes the copy's next packet from the schedule. */
    void cancel(Copy copy) {
        if (copy.due) {
            copy.due = false;
            due.remove(copy);
        }
    }

    @Nullable
    Copy nextDue() {
        return due.peek();
    }

    Collection<Copy> copies() {
        return inFlight.values();
    }

    int size() {
        return inFlight.size();
    }

    /** The packet ids in the order of {@link #copies}. An id is negated if the client has sent its PUBREC. */
    List<Integer> packetIds() {
        return inFlight.values().stream()
                .map(copy -> copy.state == Copy.State.RECEIVED ? -copy.packetId : (int) copy.packetId)
                .toList();
    }
}
