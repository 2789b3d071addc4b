package io.hereabouts.perf.mobility;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.field.overlay.Codec;
import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.Filter;
import io.hereabouts.field.overlay.OverlayMessage;
import io.hereabouts.field.overlay.VersionVector;
import io.hereabouts.field.overlay.mft.MftSubscriber;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;

/**
 * A simulated publisher or subscriber. It attaches to a broker whose messages it receives, and stays attached until
 * that broker falls silent or a frame between the two fails. A publisher keeps each publication until a broker has
 * confirmed it.
 */
final class ClientNode extends Station {
    private static final int NONE = -1;
    private static final double SILENCE_SECONDS = 3;

    /**
     * The time that a client needs to notice that its broker has dropped it. After the same time without a broker, a
     * client also accepts a broker with a weak signal.
     */
    private static final double NOTICE_SECONDS = 1;

    private static final double STRONG = Channel.milliwatts(-88);

    private final boolean replicates;
    private final boolean subscribes;
    private final List<Filter> filters;
    private final MftSubscriber subscriber;
    private final VersionVector delivered = new VersionVector();
    private final Deque<Entry> unconfirmed = new ArrayDeque<>();
    private int broker = NONE;
    private int attachments;
    private double heardAt;
    private boolean sending;

    ClientNode(int number, Simulation simulation, Simulation.Routing routing) {
        super(number, simulation);
        this.replicates = routing == Simulation.Routing.REPLICATE;
        this.subscribes = simulation.setup.subscribers().anyMatch(each -> each == number);
        this.filters = simulation.setup.filtersOf(number);
        this.subscriber = new MftSubscriber(String.valueOf(number), new LinkedHashSet<>(filters));
    }

    @Override
    void received(int from, Object message, double milliwatts) {
        double silence = simulation.schedule.now() - heardAt;
        boolean seeks = broker == NONE ? milliwatts >= STRONG || silence > NOTICE_SECONDS : silence > SILENCE_SECONDS;
        if (seeks
                && from != broker
                && (message instanceof OverlayMessage.Heartbeat || message instanceof OverlayMessage.Announce)) {
            attach(from);
        }
        heardAt = from == broker ? simulation.schedule.now() : heardAt;
        switch (message) {
            case OverlayMessage.Pub pub -> deliver(pub.publication());
            case OverlayMessage.Rep rep -> rep.publications().forEach(each -> deliver(each.publication()));
            case OverlayMessage.Filters held
            when from == broker -> subscriber.repair(held).forEach(this::send);
            default -> {}
        }
    }

    private void deliver(Entry publication) {
        delivered.advance(publication.run(), publication.counter());
        simulation.delivered(number, numberOf(publication));
    }

    private void attach(int to) {
        broker = to;
        attachments++;
        if (subscribes) {
            send(replicates ? new BrokerNode.Connect(filters, delivered.copy()) : subscriber.attach());
        }
        sendNext();
    }

    @Override
    void publish(int publication) {
        int topic = simulation.topicOf(publication);
        byte[] body = {};
        for (String payload = "{\"kind\":" + topic + "}"; body.length < Setup.PAYLOAD_BYTES; payload += " ") {
            body = encode(publication, "t" + topic, payload);
        }
        unconfirmed.add(new Entry(2 * number, publication + 1L, "t" + topic, 0, body));
        sendNext();
    }

    /** Encodes a publication as a field edge does, so that the brokers can test its content. */
    private static byte[] encode(int number, String topic, String payload) {
        var publication = new Publication(
                topic,
                null,
                null,
                "",
                "",
                "",
                1,
                false,
                0L,
                null,
                null,
                null,
                null,
                null,
                List.of(),
                UTF_8.encode(payload));
        return Framing.encode(new RelayedPublication(
                1L,
                (long) number,
                "e",
                null,
                List.of(),
                false,
                "",
                ByteBuffer.wrap(Framing.encode(publication)),
                false));
    }

    private static int numberOf(Entry publication) {
        try {
            return (int)
                    Framing.decode(publication.body(), RelayedPublication.class).getSequence();
        } catch (UndecodableException e) {
            throw new IllegalStateException(e);
        }
    }

    private void sendNext() {
        if (!sending && broker != NONE && !unconfirmed.isEmpty()) {
            sending = true;
            send(new OverlayMessage.Pub(unconfirmed.element()));
        }
    }

    private void send(Object message) {
        send(broker, message, Codec.encode(message).length);
    }

    @Override
    void confirmed(int to, Object message) {
        if (message instanceof OverlayMessage.Pub) {
            sending = false;
            unconfirmed.remove();
            sendNext();
        } else if (!(message instanceof OverlayMessage.Mig)) {
            simulation.subscribed(number);
        }
    }

    @Override
    void failed(int to, List<Object> lost) {
        sending = false;
        detach(to);
        sendNext();
    }

    /**
     * Handles that a broker has dropped this client. The client notices only after a delay, as with a broken MQTT
     * connection.
     *
     * @param by the broker's node number
     */
    void dropped(int by) {
        int attachment = attachments;
        simulation.schedule.after(NOTICE_SECONDS, () -> {
            if (attachment == attachments) {
                detach(by);
            }
        });
    }

    private void detach(int from) {
        if (from == broker) {
            broker = NONE;
            heardAt = simulation.schedule.now();
        }
    }
}
