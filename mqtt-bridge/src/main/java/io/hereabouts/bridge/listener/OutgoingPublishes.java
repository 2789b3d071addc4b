package io.hereabouts.bridge.listener;

import static io.hereabouts.bridge.listener.InvalidPacketException.protocolError;

import io.hereabouts.bridge.connection.ClientTransport;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.outbox.Acknowledgement;
import io.netty.handler.codec.mqtt.MqttMessageType;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes the packets of a session's outbox, and reports the client's acknowledgements.
 *
 * <p>A client can reconnect with a Receive Maximum that is lower than the number of its unacknowledged messages. The
 * PUBLISH packets that would exceed that maximum are therefore held back (MQTT 5.0 §4.9). Confined to the connection's
 * event loop.
 */
final class OutgoingPublishes {

    private record Held(Outbound.Publish publish, @Nullable Runnable written) {}

    private final Executor loop;
    private final ConnectionWriter writer;
    private final Consumer<List<Acknowledgement>> listener;
    private final int receiveMaximum;
    private final InstantSource clock;

    /**
     * The expected answer for each packet id that was sent and is not yet acknowledged. This is a {@code HashMap},
     * because a map with open addressing would take linear time to remove one of many consecutive ids.
     */
    private final Map<Integer, MqttMessageType> unacknowledged = new HashMap<>(2);

    private final Deque<Held> held = new ArrayDeque<>(0);
    private List<Acknowledgement> acknowledgements = new ArrayList<>(0);

    /** @param listener receives the acknowledgements in batches, one for each read from the socket */
    OutgoingPublishes(
            Executor loop,
            ConnectionWriter writer,
            Consumer<List<Acknowledgement>> listener,
            int receiveMaximum,
            InstantSource clock) {
        this.loop = loop;
        this.writer = writer;
        this.listener = listener;
        this.receiveMaximum = receiveMaximum;
        this.clock = clock;
    }

    /** Writes packets in order; see {@link ClientTransport#send}. */
    void send(List<Outbound> packets, @Nullable Runnable written) {
        long now = clock.millis();
        for (int i = 0; i < packets.size(); i++) {
            Outbound packet = packets.get(i);
            Runnable callback = i == packets.size() - 1 ? written : null;
            switch (packet) {
                case Outbound.Release _ -> {
                    // A resent PUBREL counts against the Receive Maximum too, although its PUBLISH was sent on an
                    // earlier connection.
                    unacknowledged.put(packet.packetId(), MqttMessageType.PUBCOMP);
                    writer.deliver(packet, now, callback);
                }
                case Outbound.Publish publish
                when publish.recipient().qos() == 0 -> writer.deliver(packet, now, callback);
                case Outbound.Publish publish -> {
                    held.add(new Held(publish, callback));
                    writeHeld(now);
                }
            }
        }
        writer.flush();
    }

    private void writeHeld(long now) {
        while (!held.isEmpty() && unacknowledged.size() < receiveMaximum) {
            Held next = held.remove();
            boolean isQos1 = next.publish().recipient().qos() == 1;
            unacknowledged.put(next.publish().packetId(), isQos1 ? MqttMessageType.PUBACK : MqttMessageType.PUBREC);
            writer.deliver(next.publish(), now, next.written());
        }
    }

    /**
     * Processes a PUBACK, PUBREC or PUBCOMP.
     *
     * @throws InvalidPacketException if the packet that was sent with this packet id needs another type of answer
     */
    void acknowledged(MqttMessageType type, Acknowledgement acknowledgement) {
        MqttMessageType expected = unacknowledged.get(acknowledgement.packetId());
        boolean repeatsPubrec = type == MqttMessageType.PUBREC && expected == MqttMessageType.PUBCOMP;
        if (expected != null && type != expected && !repeatsPubrec) {
            throw protocolError("packet id " + acknowledgement.packetId() + " needs a " + expected + ", not a " + type);
        }
        if (acknowledgements.isEmpty()) {
            loop.execute(this::report);
        }
        acknowledgements.add(acknowledgement);
        if (acknowledgement.kind() == Acknowledgement.Kind.COMPLETED
                && unacknowledged.remove(acknowledgement.packetId()) != null
                && !held.isEmpty()) {
            writeHeld(clock.millis());
            writer.flush();
        }
    }

    /**
     * Passes the collected acknowledgements to the listener. Call it before the end of the connection is reported, or
     * the session would send the last acknowledged messages again.
     */
    void report() {
        if (!acknowledgements.isEmpty()) {
            List<Acknowledgement> all = acknowledgements;
            acknowledgements = new ArrayList<>();
            listener.accept(all);
        }
    }
}
