package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.mqtt.DropReason;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends the copies of one session, with a sliding window of the client's Receive Maximum. Each offered copy is
 * delivered, dropped for exactly one reason, or left to another member of its shared subscription. The next PUBLISH
 * after a loss tells the client how many messages it has lost.
 *
 * <p>A copy of QoS 1 or 2 keeps its payload only while the client keeps up. Otherwise only a {@link RecordRef} is kept,
 * and the payload is loaded again when the copy is due.
 *
 * <p>At QoS 2, a persistent session is stored twice (MQTT 5.0 §4.3.3). The write before the PUBLISH ensures that the
 * packet is resent with the same id after a crash. The write before the PUBREL ensures that it is not resent
 * afterwards. Has no I/O; times are milliseconds since 1970. Owned by the edge loop.
 */
public final class Outbox {

    /** Stores the session. */
    public interface Storage {
        /**
         * Runs the task once Kafka has the present state of the session, or once the session has ended or moved. The
         * task never runs within this call. The implementation must call {@link Outboxes#flush} after the task.
         */
        void whenStored(Runnable task);
    }

    /** The most memory that one client's payloads of QoS 1 and 2 may take. */
    private static final long MAX_LOADED_BYTES = 8L << 20;

    private static final long LOAD_BYTES = 1L << 20;

    /** The most bytes that may wait for the socket. The link reports its progress every {@link #REPORT_BYTES}. */
    private static final long MAX_UNWRITTEN_BYTES = 512L << 10;

    private static final long REPORT_BYTES = 64L << 10;

    final String client;
    final CopyQueue waiting;
    final SendWindow window = new SendWindow();
    final Deque<Placeholder> placeholders = new ArrayDeque<>(0);

    /**
     * The user who is charged for this outbox's memory; null without a security file. An outbox holds no more payloads
     * than remain available to that user, so there is always memory for the user's other clients.
     */
    @Nullable
    String user;

    Progress progress;

    /**
     * Whether the stored cursor is out of date. New copies do not count, because a restored session finds them again.
     */
    boolean changed;

    /** Whether the next call of {@link Outboxes#takeActiveClients} returns this client. */
    boolean watched;

    /** See {@link Link.Options#upgradesQos}. The last connection's choice also applies while the client is offline. */
    boolean upgradesQos;

    /** The length of the queue by which {@link LongestQueues} has sorted this outbox. */
    int roundedLength;

    /** The number of lost messages whose report the client has not acknowledged. */
    long lost;

    /** The part of {@link #lost} that unacknowledged PUBLISH packets already report. */
    private long lostInFlight;

    private final Outboxes outboxes;
    private final Deque<Copy> qos0 = new ArrayDeque<>(2);
    private @Nullable Connection connection;
    private @Nullable Storage storage;
    private long qos0Bytes;
    private long qos0HeadIndex;
    private long loadedBytes;
    private long queueBytes;
    private int countedInFlight;
    private int countedWaiting;
    private boolean loading;

    /** The state that ends with a connection. */
    private static final class Connection {
        final Link link;
        final int window;
        List<Outbound> batch = new ArrayList<>();
        long unwrittenBytes;
        long unreportedBytes;

        /**
         * False until the queue has been empty once, because a backlog from being offline does not make a client slow.
         */
        boolean mayBeSlow;

        Connection(Link link, int maxWindow) {
            this.link = link;
            this.window = Math.min(link.options().receiveMaximum(), maxWindow);
        }

        boolean accepts(Outbound.Publish packet) {
            long limit = link.options().maxPacketBytes();
            return limit >= PacketSize.MAX || PacketSize.of(packet) <= limit;
        }
    }

    Outbox(String client, Progress progress, Outboxes outboxes) {
        this.client = client;
        this.progress = progress;
        this.outboxes = outboxes;
        this.waiting = new CopyQueue(client);
    }

    /**
     * Starts sending on a link, beginning with the copies that are in flight.
     *
     * @param persistent stores the session; null if the session ends with the connection
     */
    public void connected(Link link, @Nullable Storage persistent, long now) {
        disconnected();
        Connection opened = new Connection(link, outboxes.maxInFlight);
        opened.mayBeSlow = isEmpty();
        connection = opened;
        storage = persistent;
        if (upgradesQos != link.options().upgradesQos()) {
            upgradesQos = link.options().upgradesQos();
            outboxes.fanOut.setUpgradesQos(client, upgradesQos);
            if (persistent != null) {
                // Nothing else may cause a write, and the choice has to survive a crash.
                persistent.whenStored(() -> {});
            }
        }
        window.scheduleAll();
        pumpAndFlush(now);
    }

    /** Stops sending, drops the copies of QoS 0, and frees all payloads. */
    public void disconnected() {
        if (connection == null) {
            return;
        }
        flush();
        connection = null;
        while (!qos0.isEmpty()) {
            outboxes.dropped(removeQos0(), DropReason.OFFLINE);
        }
        window.copies().forEach(this::unload);
        waiting.front().forEach(this::unload);
        account();
    }

    /** Queues a copy, and sends it at the next {@link #flush} if it can. */
    void offer(Copy copy, Message message, long now) {
        if (copy.recipient.qos() == 0) {
            offerQos0(copy, message);
        } else if (makeSpaceFor(copy, now)) {
            long bytes = loadedBytes + copy.ref.loadedBytes();
            boolean fits = loadedBytes == 0 || bytes <= Math.min(MAX_LOADED_BYTES, outboxes.payloads.available(user));
            if (connection != null && fits && waiting.hasSpaceInFront()) {
                load(copy, message);
            }
            waiting.add(copy);
            outboxes.watch(this);
        }
        pump(now);
    }

    private void offerQos0(Copy copy, Message message) {
        if (connection == null) {
            outboxes.dropped(copy, DropReason.OFFLINE);
            return;
        }
        int bytes = copy.ref.loadedBytes();
        while (!qos0.isEmpty()
                && qos0Bytes + bytes > Math.min(outboxes.limits.queueBytes(), outboxes.payloads.available(user))) {
            boolean discardsOldest = outboxes.discardsOldest();
            overflowed(discardsOldest ? removeQos0() : copy);
            if (!discardsOldest) {
                return;
            }
        }
        copy.message = message;
        qos0.add(copy);
        qos0Bytes += bytes;
        outboxes.payloads.add(user, bytes);
    }

    private Copy removeQos0() {
        Copy copy = qos0.remove();
        qos0HeadIndex++;
        qos0Bytes -= copy.ref.loadedBytes();
        outboxes.payloads.add(user, -copy.ref.loadedBytes());
        return copy;
    }

    /** Enforces the limits on length and memory. Returns false if the new copy itself was dropped. */
    private boolean makeSpaceFor(Copy copy, long now) {
        Copy oldest = waiting.peek();
        if (oldest == null || (waiting.size() + window.size() < outboxes.maxMessages && findMemory(now))) {
            return true;
        }
        if (outboxes.discardsOldest() || whyUndeliverable(oldest, now) != null) {
            dropOldest(now);
            return true;
        }
        overflowed(copy);
        return false;
    }

    /**
     * Returns whether there is memory for one more copy. If the user's share is used up, the user's longest queue frees
     * the memory of one copy, which takes at most about a page of drops. Fails if no queue is longer than this one.
     */
    private boolean findMemory(long now) {
        account();
        long goal = Math.min(0, outboxes.queues.available(user)) + CopyQueue.COPY_BYTES;
        while (outboxes.queues.available(user) < goal) {
            Outbox longest = outboxes.longestQueues.longerThan(this);
            if (longest == null) {
                return false;
            }
            longest.dropOldest(now);
            // Decoding the next page takes memory, which further drops of this loop have to pay for.
            longest.waiting.peek();
            longest.account();
        }
        return true;
    }

    private void dropOldest(long now) {
        Copy oldest = Objects.requireNonNull(waiting.peek());
        finish(waiting.remove());
        DropReason reason = whyUndeliverable(oldest, now);
        if (reason == null) {
            overflowed(oldest);
        } else {
            outboxes.dropped(oldest, reason);
        }
    }

    private @Nullable DropReason whyUndeliverable(Copy copy, long now) {
        if (copy.ref.expiresAt() <= now) {
            return DropReason.EXPIRED;
        }
        return now - copy.ref.appendedAt() > outboxes.retentionMillis ? DropReason.RETENTION : null;
    }

    private void overflowed(Copy dropped) {
        outboxes.dropped(dropped, DropReason.CLIENT_QUEUE_FULL);
        if (connection != null && connection.mayBeSlow && dropped.recipient.retain() != RetainFlag.RETAINED) {
            connection.mayBeSlow = false;
            outboxes.slow(connection.link);
        }
    }

    /** Applies the client's acknowledgements. Those of an earlier connection are ignored. */
    public void acknowledged(Link link, List<Acknowledgement> acknowledgements, long now) {
        Connection present = connection;
        if (present == null || !present.link.equals(link)) {
            return;
        }
        for (Acknowledgement each : acknowledgements) {
            Copy copy = window.get(each.packetId());
            if (copy != null && copy.state != Copy.State.ADMITTED) {
                acknowledged(copy, each.kind());
            }
        }
        present.mayBeSlow |= isEmpty();
        pumpAndFlush(now);
    }

    private void acknowledged(Copy copy, Acknowledgement.Kind kind) {
        if (copy.state == Copy.State.SENT) {
            outboxes.metrics.delivered(copy.recipient.qos());
        }
        confirmLossReport(copy);
        if (kind == Acknowledgement.Kind.RECEIVED) {
            release(copy);
        } else {
            window.remove(copy);
            finish(copy);
        }
    }

    private void release(Copy copy) {
        unload(copy);
        copy.state = Copy.State.RECEIVED;
        markChanged();
        window.schedule(copy);
        store(copy);
    }

    private void store(Copy copy) {
        if (storage != null && !copy.storing) {
            copy.storing = true;
            storage.whenStored(() -> {
                copy.storing = false;
                pump(outboxes.clock.millis());
            });
        }
    }

    void append(Placeholder placeholder) {
        placeholder.waitingIndex = waiting.headIndex + waiting.size();
        placeholder.qos0Index = qos0HeadIndex + qos0.size();
        placeholders.add(placeholder);
    }

    void insertBefore(Placeholder head, List<Placeholder.Insertion> batch) {
        // Copies behind the placeholder may have been dropped from a full queue.
        head.waitingIndex = waiting.headIndex;
        head.qos0Index = qos0HeadIndex;
        for (int i = batch.size() - 1; i >= 0; i--) {
            Placeholder.Insertion next = batch.get(i);
            // Copies of earlier rounds may wait behind this one, so the outbox has to count as lagging.
            Copy copy = new Copy(next.ref(), next.recipient(), Copy.RESTORED);
            if (copy.recipient.qos() > 0) {
                outboxes.needingCursor.add(client);
                waiting.addFirst(copy);
                if (connection != null) {
                    load(copy, next.message());
                }
            } else if (connection == null) {
                outboxes.dropped(copy, DropReason.OFFLINE);
            } else {
                copy.message = next.message();
                qos0.addFirst(copy);
                qos0HeadIndex--;
                qos0Bytes += copy.ref.loadedBytes();
                outboxes.payloads.add(user, copy.ref.loadedBytes());
            }
        }
    }

    /** Whether a copy of QoS 1 or 2 waits before all placeholders. */
    private boolean hasNextWaiting() {
        return waiting.size() > 0
                && (placeholders.isEmpty() || waiting.headIndex < placeholders.element().waitingIndex);
    }

    /** Whether a copy of QoS 0 waits before all placeholders. */
    private boolean hasNextQos0() {
        return !qos0.isEmpty() && (placeholders.isEmpty() || qos0HeadIndex < placeholders.element().qos0Index);
    }

    void pumpAndFlush(long now) {
        pump(now);
        flush();
    }

    private void pump(long now) {
        Connection to = connection;
        boolean progressed = true;
        while (to != null && progressed && to.unwrittenBytes < MAX_UNWRITTEN_BYTES) {
            progressed = sendDue(to, now) || admit(to, now);
            progressed |= sendQos0(to, now);
        }
        if (!placeholders.isEmpty() && !hasNextWaiting() && !hasNextQos0() && window.nextDue() == null) {
            placeholders.element().reachedHead();
        }
        account();
    }

    /**
     * Reports the present size of the queue to the shared budget, the totals of the edge, and {@link LongestQueues}.
     */
    void account() {
        if (waiting.bytes() != queueBytes) {
            outboxes.queues.add(user, waiting.bytes() - queueBytes);
            queueBytes = waiting.bytes();
        }
        outboxes.longestQueues.update(this);
        outboxes.inFlight += window.size() - countedInFlight;
        countedInFlight = window.size();
        outboxes.waiting += waiting.size() + qos0.size() - countedWaiting;
        countedWaiting = waiting.size() + qos0.size();
    }

    private boolean sendQos0(Connection to, long now) {
        if (!hasNextQos0()) {
            return false;
        }
        Copy copy = removeQos0();
        DropReason failure = send(to, copy, now);
        if (failure == null) {
            outboxes.metrics.delivered(0);
            confirmLossReport(copy);
        } else {
            outboxes.dropped(copy, failure);
        }
        return true;
    }

    /** Moves the next copy into the window. */
    private boolean admit(Connection to, long now) {
        Copy copy = waiting.peek();
        if (copy == null || !hasNextWaiting() || window.size() >= to.window) {
            return false;
        }
        // The last copy of a page is loaded even if it has expired. Other tasks run during that read, so millions of
        // expired copies do not block the edge loop.
        if (copy.ref.expiresAt() <= now && !(waiting.isAtEndOfPage() && copy.needsLoading())) {
            drop(waiting.remove(), DropReason.EXPIRED);
        } else if (copy.needsLoading()) {
            // Without this limit, payloads would pile up in the window while its next packet waits for storage.
            if (window.nextDue() == null
                    || loadedBytes < Math.min(MAX_LOADED_BYTES, outboxes.payloads.available(user))) {
                loadNext();
            }
            return false;
        } else {
            window.admit(waiting.remove());
            window.schedule(copy);
            if (copy.recipient.qos() == 2) {
                store(copy);
            }
        }
        return true;
    }

    /** Sends the next packet of the window. */
    private boolean sendDue(Connection to, long now) {
        Copy copy = window.nextDue();
        if (copy == null || copy.storing) {
            return false;
        }
        if (copy.needsLoading()) {
            loadNext();
            return false;
        }
        window.cancel(copy);
        if (copy.state == Copy.State.RECEIVED) {
            write(to, new Outbound.Release(copy.packetId));
            return true;
        }
        DropReason failure = send(to, copy, now);
        if (failure == null) {
            copy.state = Copy.State.SENT;
            unload(copy);
            return true;
        }
        withdrawLossReport(copy);
        if (copy.state == Copy.State.SENT && copy.recipient.qos() == 2) {
            // The client may hold this packet id, and would discard the next message with that id as a duplicate.
            outboxes.dropped(copy, failure);
            release(copy);
        } else {
            window.remove(copy);
            drop(copy, failure);
        }
        return true;
    }

    /** Sends the copy and returns null, or returns why the copy cannot be sent. */
    private @Nullable DropReason send(Connection to, Copy copy, long now) {
        boolean duplicate = copy.state == Copy.State.SENT;
        if (Expiry.isTooLate(copy.ref.expiresAt(), copy.recipient.qos(), duplicate, now)) {
            return DropReason.EXPIRED;
        }
        if (copy.message == null) {
            return DropReason.RETENTION;
        }
        if (!duplicate && !outboxes.fanOut.isInside(client, copy.message)) {
            return DropReason.OUTSIDE_GEOFENCE;
        }
        CopyForm form = copy.recipient.form();
        if (!form.fits(copy.message)) {
            return DropReason.PACKET_TOO_LARGE;
        }
        Message message = form.apply(copy.message, outboxes.names);
        var packet = new Outbound.Publish(
                copy.recipient,
                to.link.options().wantsEventTimes() ? message.withEventTime(outboxes.names) : message,
                copy.packetId,
                duplicate,
                copy.ref.expiresAt(),
                outboxes.names);
        if (!to.accepts(packet)) {
            return DropReason.PACKET_TOO_LARGE;
        }
        write(to, lost == 0 ? packet : addLossReport(to, copy, packet));
        to.unwrittenBytes += copy.ref.loadedBytes();
        to.unreportedBytes += copy.ref.loadedBytes();
        outboxes.sent(packet, now);
        return null;
    }

    /** Adds the number of lost messages to the packet. If the packet would become too large, a later one reports it. */
    private Outbound.Publish addLossReport(Connection to, Copy copy, Outbound.Publish packet) {
        // A client may discard a duplicate of QoS 2 unread, so such a packet reports nothing new.
        boolean mayBeDiscarded = packet.duplicate() && copy.recipient.qos() == 2;
        Outbound.Publish reporting = packet.withLost(copy.reportedLost + (mayBeDiscarded ? 0 : lost - lostInFlight));
        withdrawLossReport(copy);
        if (!to.accepts(reporting)) {
            return packet;
        }
        copy.reportedLost = reporting.lost();
        lostInFlight += copy.reportedLost;
        return reporting;
    }

    private void confirmLossReport(Copy copy) {
        if (copy.reportedLost > 0) {
            markChanged();
        }
        lost -= copy.reportedLost;
        withdrawLossReport(copy);
    }

    private void withdrawLossReport(Copy copy) {
        lostInFlight -= copy.reportedLost;
        copy.reportedLost = 0;
    }

    private void write(Connection to, Outbound packet) {
        if (to.batch.isEmpty()) {
            outboxes.flushLater(this);
        }
        to.batch.add(packet);
    }

    /** Passes the packets that are ready to the link, all in one call. */
    void flush() {
        Connection to = connection;
        if (to == null || to.batch.isEmpty()) {
            return;
        }
        List<Outbound> batch = to.batch;
        to.batch = new ArrayList<>();
        long bytes = to.unreportedBytes;
        if (bytes < REPORT_BYTES) {
            to.link.send(batch, null);
            return;
        }
        to.unreportedBytes = 0;
        to.link.send(batch, () -> {
            to.unwrittenBytes -= bytes;
            pumpAndFlush(outboxes.clock.millis());
        });
    }

    /** Asks the log for the next payloads, at least one. */
    private void loadNext() {
        if (loading) {
            return;
        }
        List<Copy> next = new ArrayList<>();
        long free = Math.min(LOAD_BYTES, outboxes.payloads.available(user));
        Iterator<Copy> copies = Stream.concat(
                        window.copies().stream().filter(copy -> copy.due), waiting.front().stream())
                .filter(Copy::needsLoading)
                .iterator();
        while (copies.hasNext() && (next.isEmpty() || free > 0)) {
            Copy copy = copies.next();
            next.add(copy);
            free -= copy.ref.loadedBytes();
        }
        loading = true;
        outboxes.load(
                next,
                (copy, message) -> {
                    copy.missing = message.isEmpty();
                    if (connection != null && copy.needsLoading()) {
                        load(copy, message.orElseThrow());
                    }
                },
                () -> {
                    loading = false;
                    pumpAndFlush(outboxes.clock.millis());
                });
    }

    private void load(Copy copy, Message message) {
        copy.message = message;
        loadedBytes += copy.ref.loadedBytes();
        outboxes.payloads.add(user, copy.ref.loadedBytes());
    }

    private void unload(Copy copy) {
        if (copy.message != null) {
            copy.message = null;
            loadedBytes -= copy.ref.loadedBytes();
            outboxes.payloads.add(user, -copy.ref.loadedBytes());
        }
    }

    private void drop(Copy copy, DropReason reason) {
        finish(copy);
        outboxes.dropped(copy, reason);
    }

    private void finish(Copy copy) {
        unload(copy);
        copy.state = Copy.State.DONE;
        markChanged();
    }

    /**
     * Removes all copies of QoS 1 and 2. Pages stay encoded, because a queue may have millions of copies.
     *
     * @param sentAtQos2 receives the copies of QoS 2 that the client may already have
     * @return all other copies, in order
     */
    List<Page> clear(Consumer<Copy> sentAtQos2) {
        disconnected();
        List.copyOf(placeholders).forEach(Placeholder::release);
        List<Copy> inFlight = new ArrayList<>();
        for (Copy copy : List.copyOf(window.copies())) {
            window.remove(copy);
            if (copy.recipient.qos() == 2 && copy.state != Copy.State.ADMITTED) {
                sentAtQos2.accept(copy);
            } else {
                inFlight.add(copy);
            }
        }
        List<Page> pages = waiting.removeAll();
        if (!inFlight.isEmpty()) {
            pages.add(0, Page.of(inFlight));
        }
        account();
        return pages;
    }

    /** Whether no copy of QoS 1 or 2 is left. */
    public boolean isEmpty() {
        return window.size() == 0 && waiting.size() == 0;
    }

    /** Whether the session reads behind the edge's consumer, or from another edge's log. */
    public boolean isCatchingUp() {
        return progress.catchingUp;
    }

    /**
     * Whether the session needs a cursor of its own, because a checkpoint at the beginning of the present {@linkplain
     * Outboxes#nextRound round} does not describe it. That checkpoint would skip an unacknowledged copy, an unreported
     * loss, or locations that the stored event state lacks.
     */
    public boolean isLagging() {
        Copy oldest = oldest();
        return isCatchingUp()
                || outboxes.fanOut.events.needOwnCursor(client)
                || lost > 0
                || (oldest != null && oldest.round != outboxes.round);
    }

    /**
     * Whether the session subscribes to events. Such a session needs all deliveries in one order, whatever their QoS.
     */
    boolean detectsEvents() {
        return outboxes.fanOut.events.areDetectedFor(client);
    }

    /** Whether copies were completed, catching up has advanced, or events occurred since {@link StoredOutbox#of}. */
    public boolean hasChanged() {
        return changed || outboxes.fanOut.events.haveChanged(client);
    }

    /** The lowest offset of a Kafka topic that a copy refers to; {@link Long#MAX_VALUE} if there is none. */
    long lowestOffsetIn(String topic) {
        return LongStream.concat(
                        Stream.of(window.copies(), waiting.front(), waiting.back())
                                .flatMap(Collection::stream)
                                .filter(copy -> copy.ref.log().topic().equals(topic))
                                .mapToLong(copy -> copy.ref.offset()),
                        waiting.pages().stream().mapToLong(page -> page.needs().getOrDefault(topic, Long.MAX_VALUE)))
                .min()
                .orElse(Long.MAX_VALUE);
    }

    /** Whether a restored session is still catching up, or still has copies from before it had caught up. */
    public boolean hasRestoredBacklog() {
        Copy oldest = oldest();
        return isCatchingUp() || (progress.restored != null && oldest != null && oldest.round == Copy.RESTORED);
    }

    private @Nullable Copy oldest() {
        return window.size() > 0 ? window.copies().iterator().next() : waiting.peek();
    }

    void markChanged() {
        changed = true;
        outboxes.watch(this);
    }

    void countLoss() {
        lost++;
        markChanged();
    }

    /** Whether the session ends with its present connection, so that no cursor lists its copies. */
    boolean isTransient() {
        return connection != null && storage == null;
    }

    Outboxes.Backlog backlog() {
        return new Outboxes.Backlog(window.size(), waiting.size() + qos0.size());
    }
}
