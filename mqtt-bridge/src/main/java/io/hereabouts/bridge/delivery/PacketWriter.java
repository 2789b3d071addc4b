package io.hereabouts.bridge.delivery;

import java.util.ArrayList;
import java.util.List;

/**
 * Collects the packets for one connection, and passes them to its {@link Link} in batches. It also counts the bytes
 * that wait for the socket, so that a client that does not read cannot fill the edge's memory. Owned by the edge loop.
 */
final class PacketWriter {

    /**
     * The limit on the bytes that may wait for the socket. Sending pauses at this limit. The link confirms its writes
     * about every {@link #REPORT_BYTES}.
     */
    private static final long MAX_UNWRITTEN_BYTES = 512L << 10;

    private static final long REPORT_BYTES = 64L << 10;

    private final Link link;
    private final Outbox outbox;
    private final Outboxes outboxes;
    private List<Outbound> batch = new ArrayList<>();
    private long unwrittenBytes;
    private long unreportedBytes;

    /**
     * @param outbox is resumed when the link has written packets
     * @param outboxes flushes the writer at the end of the current task
     */
    PacketWriter(Link link, Outbox outbox, Outboxes outboxes) {
        this.link = link;
        this.outbox = outbox;
        this.outboxes = outboxes;
    }

    boolean isFull() {
        return unwrittenBytes >= MAX_UNWRITTEN_BYTES;
    }

    /** Returns whether the packet is within the client's Maximum Packet Size. */
    boolean accepts(Outbound.Publish packet) {
        long limit = link.options().maxPacketBytes();
        return limit >= PacketSize.MAX || PacketSize.of(packet) <= limit;
    }

    /** Adds a packet to the next batch. The packet keeps {@code bytes} of memory until it is written to the socket. */
    void write(Outbound packet, int bytes) {
        if (batch.isEmpty()) {
            outboxes.flushLater(this);
        }
        batch.add(packet);
        unwrittenBytes += bytes;
        unreportedBytes += bytes;
    }

    void flush() {
        if (batch.isEmpty()) {
            return;
        }
        List<Outbound> packets = batch;
        batch = new ArrayList<>();
        long bytes = unreportedBytes;
        if (bytes < REPORT_BYTES) {
            link.send(packets, null);
            return;
        }
        unreportedBytes = 0;
        link.send(packets, () -> {
            unwrittenBytes -= bytes;
            outbox.resume();
        });
    }
}
