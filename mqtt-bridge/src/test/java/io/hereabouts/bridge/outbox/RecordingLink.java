package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.delivery.PacketSize;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A link that records the packets that an outbox sends. Writes to its simulated socket complete only when the test
 * calls {@link #write}.
 */
public final class RecordingLink implements Link {

    final Deque<Outbound> packets = new ArrayDeque<>();
    final List<ReasonCode> disconnects = new ArrayList<>();
    long maxPacketBytes = PacketSize.MAX;
    boolean upgradesQos;

    private final int receiveMaximum;
    private final Deque<Runnable> unwritten = new ArrayDeque<>();

    RecordingLink(int receiveMaximum) {
        this.receiveMaximum = receiveMaximum;
    }

    /** Returns the PUBLISH packets that were sent since the last call of {@link #take}. */
    public List<Outbound.Publish> publishes() {
        return packets.stream()
                .filter(Outbound.Publish.class::isInstance)
                .map(Outbound.Publish.class::cast)
                .toList();
    }

    /**
     * Returns the value of {@code messages-lost} for each packet in {@link #publishes}, or the empty string for a
     * packet without that user property.
     */
    List<String> lossReports() {
        return publishes().stream()
                .map(publish -> {
                    StringBuilder values = new StringBuilder();
                    publish.forEachUserProperty(
                            (name, value) -> values.append(name.equals("messages-lost") ? value : ""));
                    return values.toString();
                })
                .toList();
    }

    /**
     * Removes and returns the recorded packets as text. A PUBLISH appears as its publication id, followed by "DUP" if
     * that flag is set. A PUBREL appears as "PUBREL".
     */
    List<String> take() {
        List<String> taken = packets.stream()
                .map(packet -> packet instanceof Outbound.Publish publish
                        ? publish.message().publication().getPublicationId() + (publish.duplicate() ? " DUP" : "")
                        : "PUBREL")
                .toList();
        packets.clear();
        return taken;
    }

    /** Completes all pending writes to the simulated socket. */
    public void write() {
        while (!unwritten.isEmpty()) {
            unwritten.remove().run();
        }
    }

    @Override
    public Options options() {
        return new Options(receiveMaximum, maxPacketBytes, false, upgradesQos);
    }

    @Override
    public void send(List<Outbound> batch, @Nullable Runnable written) {
        packets.addAll(batch);
        if (written != null) {
            unwritten.add(written);
        }
    }

    @Override
    public void disconnect(ReasonCode code, String reason) {
        disconnects.add(code);
    }
}
