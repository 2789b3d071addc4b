package io.hereabouts.bridge.listener;

import io.hereabouts.bridge.connection.SubscribeIntake;
import io.hereabouts.bridge.publish.Backpressure;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Passes the requests of a connection to the edge so that they take effect in order, and pauses reading while too many
 * of them wait.
 *
 * <p>Consecutive SUBSCRIBE or UNSUBSCRIBE packets are passed on without waiting, so that they share commits to Kafka.
 * Until they are answered, the client's other requests are held back. For example, a client that subscribes and then
 * publishes without waiting for the SUBACK receives its own message. Requests also wait behind a PUBLISH that
 * {@link Backpressure} or {@link PublishRate} delays, or whose large payload is being read. PINGREQ packets and
 * acknowledgements are not requests, and overtake the waiting ones. Confined to the connection's event loop.
 */
final class RequestOrder {

    /**
     * The memory of a connection's waiting requests at which reading pauses. The limit is low, because all connections
     * may be paused at once, and because these packets bypass backpressure when the connection closes.
     */
    static final long MAX_HELD_BYTES = 16 << 10;

    /**
     * The limit on the memory of a connection's unanswered SUBSCRIBE or UNSUBSCRIBE packets. Beyond it, further packets
     * are held back.
     */
    private static final long MAX_UNANSWERED_BYTES = 512 << 10;

    /**
     * The memory of waiting requests beyond which the last packets of a closed connection are dropped. Reading cannot
     * pause then, and one WebSocket frame can hold hundreds of thousands of packets. None of them is acknowledged.
     */
    private static final long MAX_HELD_BYTES_AT_CLOSE = 4 << 20;

    private final PacketFramer framer;
    private final ConnectionWriter writer;
    private final KeepAlive keepAlive;
    private final PublishRate rate;
    private final Backpressure.Publisher publisher;
    private final IncomingPublishes publishes;
    private final SubscribeIntake subscriptions;
    private final Runnable resized;
    private final Runnable disconnected;
    private final Deque<Inbound.Request> held = new ArrayDeque<>(0);
    private long heldBytes;
    private long unansweredBytes;
    private Class<?> unansweredType = Inbound.Subscribe.class;
    private boolean awaitsTurn;

    /**
     * @param resized runs when {@link #bytes} may have changed
     * @param disconnected runs when all requests before the client's DISCONNECT have been processed
     */
    RequestOrder(
            PacketFramer framer,
            ConnectionWriter writer,
            KeepAlive keepAlive,
            PublishRate rate,
            Backpressure.Publisher publisher,
            IncomingPublishes publishes,
            SubscribeIntake subscriptions,
            Runnable resized,
            Runnable disconnected) {
        this.framer = framer;
        this.writer = writer;
        this.keepAlive = keepAlive;
        this.rate = rate;
        this.publisher = publisher;
        this.publishes = publishes;
        this.subscriptions = subscriptions;
        this.resized = resized;
        this.disconnected = disconnected;
    }

    void add(Inbound.Request request) {
        if (heldBytes > MAX_HELD_BYTES_AT_CLOSE && !writer.isOpen()) {
            drop(request);
            return;
        }
        if (request instanceof Inbound.Disconnect) {
            rate.clientLeft();
        }
        held.add(request);
        heldBytes += request.bytes();
        processHeld();
    }

    private void processHeld() {
        while (!held.isEmpty() && writer.isOpen() && mayProcess(held.element())) {
            heldBytes -= held.element().bytes();
            process(held.remove());
        }
        if (!awaitsTurn) {
            publisher.release();
        }
        updatePause();
        resized.run();
    }

    /** Returns the estimated memory of the requests that wait or are unanswered. */
    long bytes() {
        return heldBytes + unansweredBytes;
    }

    private boolean mayProcess(Inbound.Request request) {
        if (unansweredBytes > 0) {
            return unansweredType.isInstance(request) && unansweredBytes < MAX_UNANSWERED_BYTES;
        }
        if (request instanceof Inbound.Publish publish
                && (rate.delays(publish.packetBytes(), () -> writer.executeIfOpen(this::processHeld))
                        || publishes.delays(publish, this::processHeld))) {
            return false;
        }
        if (request instanceof Inbound.Publish && !awaitsTurn && !publisher.tryAcquire(request.bytes())) {
            awaitsTurn = true;
            publisher.awaitTurn(
                    request.bytes(),
                    () -> writer.executeIfOpen(() -> {
                        awaitsTurn = false;
                        processHeld();
                    }));
        }
        return !awaitsTurn;
    }

    private void process(Inbound.Request request) {
        if (request instanceof Inbound.Publish publish) {
            rate.charge(publish.packetBytes());
            publishes.receive(publish);
        } else if (request instanceof Inbound.Subscribe subscribe) {
            awaitAnswer(request);
            subscriptions.subscribe(
                    subscribe.packet(), answer -> answer(request, () -> writer.suback(subscribe, answer)));
        } else if (request instanceof Inbound.Unsubscribe unsubscribe) {
            awaitAnswer(request);
            subscriptions.unsubscribe(
                    unsubscribe.packet(),
                    answer -> answer(request, () -> writer.unsuback(unsubscribe.packetId(), answer)));
        } else {
            disconnected.run();
        }
    }

    private void awaitAnswer(Inbound.Request request) {
        unansweredBytes += request.bytes();
        unansweredType = request.getClass();
    }

    /** Sends a SUBACK or UNSUBACK, and then processes the requests that were held back. May be called on any thread. */
    private void answer(Inbound.Request request, Runnable write) {
        writer.executeIfOpen(() -> {
            write.run();
            writer.flush();
            unansweredBytes -= request.bytes();
            processHeld();
        });
    }

    /** Pauses or resumes reading, according to the waiting requests and the answers that the client has not read. */
    void updatePause() {
        if (writer.isOpen()) {
            keepAlive.pause(heldBytes >= MAX_HELD_BYTES);
            framer.pause(heldBytes >= MAX_HELD_BYTES || writer.hasTooManyUnread());
        }
    }

    /**
     * Processes the waiting PUBLISH packets at once, and drops the other requests. Call it when the client has left. A
     * client may close its socket without waiting for any answer, and its messages must still precede its will.
     */
    void publishHeld() {
        while (!held.isEmpty()) {
            if (held.remove() instanceof Inbound.Publish publish) {
                process(publish);
            }
        }
    }

    /** Drops the waiting requests, and gives up the connection's turn. */
    void close() {
        held.forEach(this::drop);
        held.clear();
        publisher.close();
    }

    private void drop(Inbound.Request request) {
        if (request instanceof Inbound.Publish publish) {
            publishes.drop(publish);
        }
    }
}
