package io.hereabouts.bridge.listener;

import io.hereabouts.bridge.connection.PreparedRecord;
import io.hereabouts.bridge.connection.PublishIntake;
import io.hereabouts.bridge.connection.SubscribeIntake;
import io.hereabouts.bridge.publish.Backpressure;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The one place in which the requests of a connection wait. They take effect in the order of their arrival, and reading
 * pauses while too many of them wait. {@link #publish} lists all that a PUBLISH can wait for.
 *
 * <p>Consecutive SUBSCRIBE or UNSUBSCRIBE packets are passed on without waiting, so that they share commits to Kafka.
 * Until they are answered, the client's other requests wait. For example, a client that subscribes and then publishes
 * without waiting for the SUBACK receives its own message. PINGREQ packets and acknowledgements are not requests, and
 * overtake the waiting ones.
 *
 * <p>The queue outlives its socket, because a client may leave right after a message of QoS 0. The messages of a closed
 * connection wait like any others, until {@link #dropAfter} ends their time. Confined to the connection's event loop.
 */
final class RequestQueue {

    /**
     * The memory of a connection's waiting requests at which reading pauses. The limit is low, because all connections
     * may be paused at once.
     */
    static final long MAX_WAITING_BYTES = 16 << 10;

    /**
     * The limit on the memory of a connection's unanswered SUBSCRIBE or UNSUBSCRIBE packets. Beyond it, further packets
     * wait.
     */
    private static final long MAX_UNANSWERED_BYTES = 512 << 10;

    /**
     * The memory of waiting requests beyond which the last packets of a closed connection are dropped. Reading cannot
     * pause then, and one WebSocket frame can hold hundreds of thousands of packets. None of them is acknowledged.
     */
    private static final long MAX_WAITING_BYTES_AT_CLOSE = 4 << 20;

    /** The number of records after which the other connections of the event loop get their turn. */
    private static final int RECORDS_PER_TURN = 256;

    private final PacketFramer framer;
    private final ConnectionWriter writer;
    private final KeepAlive keepAlive;
    private final PublishRate rate;
    private final Backpressure.Publisher backpressure;
    private final IncomingPublishes publishes;
    private final PublishIntake intake;
    private final SubscribeIntake subscriptions;
    private final Runnable resized;
    private final Runnable disconnected;
    private final Deque<Inbound.Request> requests = new ArrayDeque<>(0);
    private long waitingBytes;
    private long unansweredBytes;
    private Class<?> unansweredType = Inbound.Subscribe.class;

    /** The progress of the first request, if that is a PUBLISH whose preparation has begun. */
    private @Nullable PublishInProgress head;

    /** What the queue waits for. It stays set until the queue has resumed on the event loop. */
    private @Nullable CompletableFuture<?> awaited;

    private boolean awaitsBackpressure;
    private @Nullable CompletableFuture<Void> replayPermit;
    private int recordsInTurn;

    /** Set from the end of the connection until the queue is empty. */
    private @Nullable Runnable whenEmpty;

    private @Nullable ScheduledFuture<?> dropTimer;

    /**
     * @param resized runs when {@link #bytes} may have changed
     * @param disconnected runs when all requests before the client's DISCONNECT have been processed
     */
    RequestQueue(
            PacketFramer framer,
            ConnectionWriter writer,
            KeepAlive keepAlive,
            PublishRate rate,
            Backpressure.Publisher backpressure,
            IncomingPublishes publishes,
            PublishIntake intake,
            SubscribeIntake subscriptions,
            Runnable resized,
            Runnable disconnected) {
        this.framer = framer;
        this.writer = writer;
        this.keepAlive = keepAlive;
        this.rate = rate;
        this.backpressure = backpressure;
        this.publishes = publishes;
        this.intake = intake;
        this.subscriptions = subscriptions;
        this.resized = resized;
        this.disconnected = disconnected;
    }

    void add(Inbound.Request request) {
        if (waitingBytes > MAX_WAITING_BYTES_AT_CLOSE && !writer.isOpen()) {
            countDropped(request, 1);
            return;
        }
        if (request instanceof Inbound.Disconnect) {
            rate.clientLeft();
        }
        requests.add(request);
        waitingBytes += request.bytes();
        advance();
    }

    /** Processes requests until the queue is empty or has to wait. */
    private void advance() {
        recordsInTurn = 0;
        while (awaited == null && !requests.isEmpty() && !awaitsAnswers(requests.element())) {
            if (!(requests.element() instanceof Inbound.Publish publish)) {
                pass(removeFirst());
            } else if (publish(publish)) {
                removeFirst();
            }
        }
        if (!awaitsBackpressure) {
            backpressure.release();
        }
        updatePause();
        resized.run();
        if (whenEmpty != null && requests.isEmpty()) {
            end(whenEmpty);
        }
    }

    /**
     * Takes the first PUBLISH as far as it can go: prepares its records, admits and writes each record, and arranges
     * the acknowledgement. Returns false if the PUBLISH has to wait, in which case this method is called again later.
     */
    private boolean publish(Inbound.Publish packet) {
        if (head == null) {
            if (waitsFor(publishes.spaceFor(packet))) {
                return false;
            }
            if (publishes.ignoresPublishes()) {
                countDropped(packet, 1);
                return true;
            }
            head = new PublishInProgress(
                    packet.packetBytes(), intake.prepare(packet.packetId(), packet.message(), packet.packetBytes()));
        }
        PublishInProgress publish = head;
        if (waitsFor(publish.prepared())) {
            return false;
        }
        if (!publish.hasBegun() && publishes.ignoresPublishes()) {
            countDropped(packet, publish.unwritten());
            return true;
        }
        while (publish.hasNext()) {
            if (!admit(publish.next())) {
                return false;
            }
            publishes.beginWriting();
            publish.writeNext();
        }
        if (publish.hasFailedHalfway()) {
            countDropped(packet, publish.unwritten());
        }
        publishes.acknowledgeWhen(packet, publish.stored());
        return true;
    }

    /** Returns whether a record may be written now. However often it is asked, a record is charged only once. */
    private boolean admit(PreparedRecord record) {
        if (++recordsInTurn > RECORDS_PER_TURN && waitsFor(writer.after(Duration.ZERO))) {
            return false;
        }
        Duration delay = rate.delayOfNext(record.bytes());
        if (!delay.isZero() && waitsFor(writer.after(delay))) {
            return false;
        }
        if (record.isReplayed()) {
            replayPermit = replayPermit == null ? intake.replayPermit() : replayPermit;
            if (waitsFor(replayPermit)) {
                return false;
            }
        }
        if (!backpressure.tryAcquire(record.bytes())) {
            awaitsBackpressure = true;
            waitFor(backpressure.awaitTurn(record.bytes()));
            return false;
        }
        rate.passed();
        replayPermit = null;
        return true;
    }

    /** Returns whether the event is still to come. If so, the queue rests until then. */
    private boolean waitsFor(CompletableFuture<?> event) {
        boolean isPending = !event.isDone();
        if (isPending) {
            waitFor(event);
        }
        return isPending;
    }

    private void waitFor(CompletableFuture<?> event) {
        awaited = event;
        var _ = event.whenComplete((result, failure) -> writer.execute(() -> {
            awaited = null;
            awaitsBackpressure = false;
            advance();
        }));
    }

    private Inbound.Request removeFirst() {
        head = null;
        waitingBytes -= requests.element().bytes();
        return requests.remove();
    }

    private boolean awaitsAnswers(Inbound.Request next) {
        return unansweredBytes > 0
                && writer.isOpen()
                && !(unansweredType.isInstance(next) && unansweredBytes < MAX_UNANSWERED_BYTES);
    }

    /** Passes on any request but a PUBLISH. After the end of the connection, such a request has no effect. */
    private void pass(Inbound.Request request) {
        if (!writer.isOpen()) {
            return;
        }
        if (request instanceof Inbound.Subscribe subscribe) {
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

    /** Sends a SUBACK or UNSUBACK, and then processes the requests that have waited. May be called on any thread. */
    private void answer(Inbound.Request request, Runnable write) {
        writer.executeIfOpen(() -> {
            write.run();
            writer.flush();
            unansweredBytes -= request.bytes();
            advance();
        });
    }

    /** Returns the estimated memory of the requests that wait or are unanswered, and of the prepared records. */
    long bytes() {
        return waitingBytes + unansweredBytes + (head == null ? 0 : head.addedBytes());
    }

    /** Pauses or resumes reading, according to the waiting requests and the answers that the client has not read. */
    void updatePause() {
        if (writer.isOpen()) {
            keepAlive.pause(waitingBytes >= MAX_WAITING_BYTES);
            framer.pause(waitingBytes >= MAX_WAITING_BYTES || writer.hasTooManyUnread());
        }
    }

    /**
     * Notes that the connection has closed, so that no more requests come.
     *
     * @param whenEmpty runs when the last PUBLISH has been written or dropped
     */
    void close(Runnable whenEmpty) {
        this.whenEmpty = whenEmpty;
        rate.clientLeft();
        publishes.close();
        if (publishes.ignoresPublishes()) {
            dropAll();
        } else {
            advance();
        }
    }

    private void end(Runnable task) {
        whenEmpty = null;
        backpressure.close();
        // This also keeps the pool from preparing a message that was dropped.
        Stream.of(awaited, dropTimer).filter(Objects::nonNull).forEach(pending -> pending.cancel(false));
        task.run();
    }

    /**
     * Limits the time that is left to the queue of a closed connection.
     *
     * @param timedOut runs before the rest is dropped, if there is any
     */
    void dropAfter(Duration timeout, Runnable timedOut) {
        if (whenEmpty == null || (dropTimer != null && dropTimer.getDelay(TimeUnit.NANOSECONDS) <= timeout.toNanos())) {
            return;
        }
        if (dropTimer != null) {
            dropTimer.cancel(false);
        }
        dropTimer = writer.schedule(timeout, () -> {
            timedOut.run();
            dropAll();
        });
    }

    /** Drops all requests that wait, and all PUBLISH packets that are still to come. */
    void dropAll() {
        publishes.ignoreFurtherPublishes();
        while (!requests.isEmpty()) {
            countDropped(requests.element(), head == null ? 1 : head.unwritten());
            removeFirst();
        }
        advance();
    }

    /** Only QoS 0 counts as dropped. Any other message is not acknowledged, so the client can send it again. */
    private void countDropped(Inbound.Request request, int records) {
        if (request instanceof Inbound.Publish publish && publish.message().qos() == 0) {
            intake.dropped(records);
        }
    }
}
