package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.schemas.mqtt.DropReason;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends the copies of an {@link Outbox} on one connection, and carries out the exchanges of QoS 1 and 2 (MQTT 5.0
 * §4.3). The number of unacknowledged messages never exceeds the client's Receive Maximum.
 *
 * <p>For each QoS 2 message, a persistent session is stored twice (MQTT 5.0 §4.3.3). The write before the PUBLISH
 * ensures that the PUBLISH is resent with the same packet id after a crash. The write before the PUBREL ensures that
 * the PUBLISH is not resent afterwards.
 *
 * <p>A transmitter is discarded when the client disconnects. The state that the next connection needs is in the
 * {@link SendWindow} and its copies. Times are milliseconds since 1970. Owned by the edge loop.
 */
final class Transmitter {

    /** The estimated memory of an unwritten PUBREL. A client can cause any number of them by repeating its PUBREC. */
    private static final int RELEASE_BYTES = 128;

    final Link link;
    final long connectedAt;

    private final Outbox outbox;
    private final SendWindow window;
    private final Payloads payloads;
    private final LossReport losses;
    private final PacketWriter writer;
    private final PublishPackets packets;
    private final Outbox.@Nullable Storage storage;
    private final int maxInFlight;

    /**
     * True if an overflow of the queue marks the client as slow. False until the queue has been empty once, because a
     * backlog from the time offline is not the client's fault.
     */
    boolean mayBeSlow;

    /**
     * @param storage stores the session; null if the session ends with the connection
     * @param maxInFlight the edge's limit on unacknowledged messages. A lower Receive Maximum takes precedence.
     */
    Transmitter(
            Outbox outbox,
            Link link,
            Outbox.@Nullable Storage storage,
            PacketWriter writer,
            PublishPackets packets,
            int maxInFlight,
            long now) {
        this.outbox = outbox;
        this.window = outbox.window;
        this.payloads = outbox.payloads();
        this.losses = outbox.losses;
        this.link = link;
        this.storage = storage;
        this.writer = writer;
        this.packets = packets;
        this.maxInFlight = Math.min(link.options().receiveMaximum(), maxInFlight);
        this.connectedAt = now;
        this.mayBeSlow = outbox.isEmpty();
    }

    boolean isPersistent() {
        return storage != null;
    }

    /**
     * Prepares packets until the queues are empty, the send window is full, or too many bytes wait for the socket. The
     * packets go out at the next {@link #flush}.
     */
    void pump(long now) {
        boolean progressed = true;
        while (progressed && !writer.isFull()) {
            progressed = sendDue(now) || admit(now);
            progressed |= sendQos0(now);
        }
    }

    void flush() {
        writer.flush();
    }

    void close() {
        writer.close();
    }

    /**
     * Moves the next queued copy into the send window, or drops that copy if it has expired. Returns false if nothing
     * could be done, because no copy is ready, the window is full, or the payload must be loaded first.
     */
    private boolean admit(long now) {
        CopyQueue waiting = outbox.waiting;
        Copy copy = outbox.nextToSend().peek();
        if (copy == null || !outbox.hasNextWaiting() || window.size() >= maxInFlight) {
            return false;
        }
        if (!outbox.mayWidenWindow() || !hasMemoryToSend(copy)) {
            return false;
        }
        // The last copy of a page is loaded even if it has expired. Other tasks run during that read, so that dropping
        // millions of expired copies does not block the edge loop.
        if (copy.ref.expiresAt() <= now && !(waiting.isAtEndOfPage() && copy.needsLoading())) {
            outbox.drop(waiting.remove(), DropReason.EXPIRED);
        } else if (copy.needsLoading()) {
            // Loading is limited by memory. Otherwise payloads would pile up in the send window while a QoS 2 packet at
            // its head waits for the session to be stored.
            if (window.nextDue() == null || !payloads.isFull()) {
                loadNext();
            }
            return false;
        } else {
            window.admit(waiting.remove());
            window.schedule(copy);
            if (copy.recipient.qos() == 2) {
                holdUntilStored(copy);
            }
        }
        return true;
    }

    /**
     * Sends the next pending PUBLISH or PUBREL of the send window, or drops its copy if that cannot be sent. Returns
     * false if no packet is pending, or if the packet must wait for its payload or for the session to be stored.
     */
    private boolean sendDue(long now) {
        Copy copy = window.nextDue();
        if (copy == null || copy.storing || (copy.state != Copy.State.RECEIVED && !hasMemoryToSend(copy))) {
            return false;
        }
        if (copy.needsLoading()) {
            loadNext();
            return false;
        }
        window.cancel(copy);
        if (copy.state == Copy.State.RECEIVED) {
            writer.write(new Outbound.Release(copy.packetId), RELEASE_BYTES);
            return true;
        }
        DropReason failure = send(copy, now);
        if (failure == null) {
            copy.state = Copy.State.SENT;
            payloads.free(copy);
            return true;
        }
        losses.reportedWith(copy, 0);
        if (copy.state == Copy.State.SENT && copy.recipient.qos() == 2) {
            // The PUBLISH cannot be resent, but a PUBREL is still sent. The client may have stored the packet id, and
            // without a PUBREL it would discard the next message with that id as a duplicate.
            outbox.countDrop(copy, failure);
            release(copy);
        } else {
            window.remove(copy);
            outbox.drop(copy, failure);
        }
        return true;
    }

    /** Returns whether a copy of QoS 1 or 2 can be written. If not, the copy keeps its payload only if that fits. */
    private boolean hasMemoryToSend(Copy copy) {
        boolean hasMemory = writer.hasMemoryOrRetry(copy);
        if (!hasMemory && payloads.available() < 0) {
            payloads.free(copy);
        }
        return hasMemory;
    }

    private boolean sendQos0(long now) {
        if (!outbox.hasNextQos0()
                || outbox.qos0().head().storing
                || !writer.hasMemoryOrRetry(outbox.qos0().head())) {
            return false;
        }
        Copy copy = outbox.qos0().remove();
        DropReason failure = send(copy, now);
        if (failure == null) {
            packets.delivered(copy);
            confirmLossReport(copy);
        } else {
            outbox.countDrop(copy, failure);
        }
        return true;
    }

    /**
     * Adds the copy's PUBLISH to the next batch of packets, and returns null. If the copy cannot be sent, returns the
     * reason instead.
     */
    private @Nullable DropReason send(Copy copy, long now) {
        DropReason failure = packets.whyUnsendable(copy, now);
        if (failure != null) {
            return failure;
        }
        Outbound.Publish packet = packets.of(copy, link.options());
        if (packet == null) {
            return DropReason.NOT_AUTHORIZED;
        }
        if (!writer.accepts(packet)) {
            return DropReason.PACKET_TOO_LARGE;
        }
        writer.write(losses.count() == 0 ? packet : addLossReport(copy, packet), copy.ref.loadedBytes());
        packets.sent(packet, now);
        return null;
    }

    /**
     * Returns the packet with the user property {@code messages-lost}. If that would exceed the client's Maximum Packet
     * Size, returns the packet unchanged, and a later packet reports the loss.
     */
    private Outbound.Publish addLossReport(Copy copy, Outbound.Publish packet) {
        Outbound.Publish reporting = packet.withLost(losses.toReportWith(copy));
        Outbound.Publish chosen = writer.accepts(reporting) ? reporting : packet;
        losses.reportedWith(copy, chosen.lost());
        return chosen;
    }

    private void confirmLossReport(Copy copy) {
        if (losses.confirm(copy)) {
            outbox.markChanged();
        }
    }

    private void loadNext() {
        if (!payloads.isLoading()) {
            Stream<Copy> due = window.copies().stream().filter(copy -> copy.due);
            payloads.load(Stream.concat(due, outbox.nextToSend().stream()), outbox::isConnected, outbox::resume);
        }
    }

    /** Applies a PUBACK, PUBREC or PUBCOMP. Ignores it if no PUBLISH with its packet id is unacknowledged. */
    void acknowledged(Acknowledgement acknowledgement) {
        Copy copy = window.get(acknowledgement.packetId());
        if (copy == null || copy.state == Copy.State.ADMITTED) {
            return;
        }
        if (copy.state == Copy.State.SENT) {
            packets.delivered(copy);
        }
        confirmLossReport(copy);
        if (acknowledgement.kind() == Acknowledgement.Kind.RECEIVED) {
            release(copy);
        } else {
            window.remove(copy);
            outbox.finish(copy);
        }
    }

    /** Schedules the PUBREL of a QoS 2 copy, which is sent once the session is stored. */
    private void release(Copy copy) {
        payloads.free(copy);
        copy.state = Copy.State.RECEIVED;
        outbox.markChanged();
        window.schedule(copy);
        holdUntilStored(copy);
    }

    /** Stores a persistent session, and holds back the copy's next packet until then, also on a later connection. */
    void holdUntilStored(Copy copy) {
        if (storage != null && !copy.storing) {
            copy.storing = true;
            storage.whenStored(() -> outbox.stored(copy));
        }
    }
}
