package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Records what an outbox sends. Its socket takes nothing until the test says so. */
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

    /** The PUBLISH packets that the test has not taken. */
    public List<Outbound.Publish> publishes() {
        return packets.stream()
                .filter(Outbound.Publish.class::isInstance)
                .map(Outbound.Publish.class::cast)
                .toList();
    }

    /** The values of {@code messages-lost} in each PUBLISH that the test has not taken; empty for none. */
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

    /** Takes the packets: a PUBLISH as its publication id and DUP flag, and a PUBREL as that word. */
    List<String> take() {
        List<String> taken = packets.stream()
                .map(packet -> packet instanceof Outbound.Publish publish
                        ? publish.message().publication().getPublicationId() + (publish.duplicate() ? " DUP" : "")
                        : "PUBREL")
                .toList();
        packets.clear();
        return taken;
    }

    /** The socket takes all that is sent. */
    void write() {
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
