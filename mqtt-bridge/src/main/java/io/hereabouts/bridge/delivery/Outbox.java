package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.avro.StoredPlaceholder;
import io.hereabouts.schemas.mqtt.DropReason;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Queues and sends the messages of one session. The number of unacknowledged messages never exceeds the client's
 * Receive Maximum.
 *
 * <p>Each offered copy is delivered, dropped for exactly one reason, or passed to another member of its shared
 * subscription. After a loss, the next PUBLISH reports the number of lost messages in {@code messages-lost}.
 *
 * <p>A copy of QoS 1 or 2 keeps its payload in memory only while the client keeps up. Otherwise only a
 * {@link RecordRef} is kept, and the payload is loaded from Kafka again before the copy is sent.
 *
 * <p>For each QoS 2 message, a persistent session is stored twice (MQTT 5.0 §4.3.3). The write before the PUBLISH
 * ensures that the PUBLISH is resent with the same packet id after a crash. The write before the PUBREL ensures that
 * the PUBLISH is not resent afterwards.
 *
 * <p>Does no I/O itself. Times are milliseconds since 1970. Owned by the edge loop.
 */
public final class Outbox {

    /** The callback through which an outbox has its persistent session written to Kafka. */
    public interface Storage {
        /**
         * Requests a write of the session. Runs the task once Kafka has acknowledged the current state of the session,
         * or once the session has ended or moved. The task never runs within this call. The implementation must call
         * {@link Outboxes#flush} after the task.
         */
        void whenStored(Runnable task);
    }

    /** The limit on the memory for one client's QoS 1 and 2 payloads. */
    private static final long MAX_LOADED_BYTES = 8L << 20;

    private static final long LOAD_BYTES = 1L << 20;

    /**
     * The limit on the bytes that may wait for the socket. Sending pauses at this limit. The link confirms its writes
     * about every {@link #REPORT_BYTES}.
     */
    private static final long MAX_UNWRITTEN_BYTES = 512L << 10;

    private static final long REPORT_BYTES = 64L << 10;

    final String client;
    final CopyQueue waiting;
    final SendWindow window = new SendWindow();
    final Deque<Placeholder> placeholders = new ArrayDeque<>(0);

    /** The placeholders with which the outbox was decoded, until {@link Placeholder#takeStored} is called. */
    List<StoredPlaceholder> storedPlaceholders = List.of();

    /**
     * The user whose share of memory this outbox consumes; null without a security file. The payloads of one outbox may
     * take no more memory than is still available to that user, so some always remains for the user's other clients.
     */
    @Nullable
    String user;

    Progress progress;

    /**
     * True if the session's stored cursor is out of date. Queuing an ordinary copy does not set this field, because a
     * restored session finds that copy in the deliveries again. Changes of the event state do not set it either; see
     * {@link #hasChanged}.
     */
    boolean changed;

    /** True if the next call of {@link Outboxes#takeActiveClients} will return this client. */
    boolean watched;

    /**
     * True if the session treats QoS 0 publications as QoS 1. The choice of the last connection also applies while the
     * client is offline.
     */
    boolean upgradesQos;

    /** The rounded queue length under which {@link LongestQueues} has sorted this outbox. */
    int roundedLength;

    /**
     * The number of lost messages that still have to be reported in {@code messages-lost}. A number that was reported
     * at QoS 1 or 2 is subtracted only when the client has acknowledged that PUBLISH.
     */
    long lost;

    /** The part of {@link #lost} that was reported in PUBLISH packets that are not yet acknowledged. */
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

    /** The outbox's state for the current connection, which is discarded when the client disconnects. */
    private static final class Connection {
        final Link link;
        final int window;
        final long openedAt;
        List<Outbound> batch = new ArrayList<>();
        long unwrittenBytes;
        long unreportedBytes;

        /**
         * True if an overflow of the queue marks the client as slow. False until the queue has been empty once, because
         * a backlog from the time offline is not the client's fault.
         */
        boolean mayBeSlow;

        Connection(Link link, int maxWindow, long openedAt) {
            this.openedAt = openedAt;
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
     * Starts sending on a new connection. Unacknowledged packets of earlier connections are sent again first.
     *
     * @param persistent stores the session; null if the session ends with the connection
     */
    public void connected(Link link, @Nullable Storage persistent, long now) {
        disconnected();
        Connection opened = new Connection(link, outboxes.maxInFlight, now);
        opened.mayBeSlow = isEmpty();
        connection = opened;
        storage = persistent;
        if (upgradesQos != link.options().upgradesQos()) {
            upgradesQos = link.options().upgradesQos();
            outboxes.fanOut.setUpgradesQos(client, upgradesQos);
            if (persistent != null) {
                // The session is stored now, because the choice of upgrade-qos must survive a crash. An idle session
                // might otherwise not be written for a long time.
                persistent.whenStored(() -> {});
            }
        }
        window.scheduleAll();
        pumpAndFlush(now);
    }

    /** Stops sending, drops the QoS 0 copies, and frees all payloads. Copies of QoS 1 and 2 stay queued. */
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
        placeholders.forEach(Placeholder::unload);
        account();
    }

    OptionalLong connectedAt() {
        return connection == null ? OptionalLong.empty() : OptionalLong.of(connection.openedAt);
    }

    /**
     * Queues a copy, or drops a copy if the queue is full. Packets that are ready go out at the next {@link #flush}.
     */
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

    /**
     * Makes space for a new copy if the session's queue is at its limit of length or memory, by dropping either older
     * copies or the new copy. Returns false if the new copy was dropped.
     */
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
     * Tries to find memory for one more copy in the user's share. If the share is used up, drops the oldest copies of
     * the user's longest queue until enough is free, which takes at most about one page of copies. Returns false if the
     * share is used up and no other queue is longer than this one.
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
            // The peek decodes the queue's next page now. Decoded copies take more memory than a page, and this loop
            // must free that memory too.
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
            outboxes.handleSlowClient(connection.link);
        }
    }

    /**
     * Applies the client's acknowledgements, and sends further copies. Ignores them if {@code link} is not the current
     * connection.
     */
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

    /** Schedules the PUBREL of a QoS 2 copy, which is sent once the session is stored. */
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
        // The placeholder is moved to the head of both queues. A full queue may have dropped copies behind the
        // placeholder, and the index of its head is then beyond the placeholder's index.
        head.waitingIndex = waiting.headIndex;
        head.qos0Index = qos0HeadIndex;
        for (int i = batch.size() - 1; i >= 0; i--) {
            Placeholder.Insertion next = batch.get(i);
            // Only the oldest copy decides whether the outbox is lagging, and copies from earlier rounds may wait
            // behind this one. RESTORED keeps the outbox lagging, so that a restore does not skip those copies.
            Copy copy = new Copy(next.ref(), next.recipient(), Copy.RESTORED);
            if (copy.recipient.qos() > 0) {
                outboxes.needingCursor.add(client);
                waiting.addFirst(copy);
                load(copy, next.message());
            } else {
                copy.message = next.message();
                qos0.addFirst(copy);
                qos0HeadIndex--;
                qos0Bytes += copy.ref.loadedBytes();
                outboxes.payloads.add(user, copy.ref.loadedBytes());
            }
        }
        markChanged();
        // QoS 0 means at most once, so these copies wait until the stored placeholder no longer includes them.
        if (hasNextQos0()) {
            store(qos0.element());
        }
    }

    /** Returns whether a QoS 1 or 2 copy is queued and is not held back by a placeholder. */
    private boolean hasNextWaiting() {
        return waiting.size() > 0
                && (placeholders.isEmpty() || waiting.headIndex < placeholders.element().waitingIndex);
    }

    /** Returns whether a QoS 0 copy is queued and is not held back by a placeholder. */
    private boolean hasNextQos0() {
        return !qos0.isEmpty() && (placeholders.isEmpty() || qos0HeadIndex < placeholders.element().qos0Index);
    }

    void pumpAndFlush(long now) {
        pump(now);
        flush();
    }

    /**
     * Prepares packets until the queues are empty, the send window is full, or too many bytes wait for the socket. The
     * packets go out at the next {@link #flush}.
     */
    private void pump(long now) {
        Connection to = connection;
        boolean progressed = true;
        while (to != null && progressed && to.unwrittenBytes < MAX_UNWRITTEN_BYTES) {
            progressed = sendDue(to, now) || admit(to, now);
            progressed |= sendQos0(to, now);
        }
        // A session that is catching up may still lack the neighborhoods and areas that select its retained messages.
        if (!placeholders.isEmpty()
                && to != null
                && !isCatchingUp()
                && !hasNextWaiting()
                && !hasNextQos0()
                && window.nextDue() == null) {
            placeholders.element().reachedHead();
        }
        account();
    }

    /** Reports the queue's current size to the memory budget, to the edge's totals, and to {@link LongestQueues}. */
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
        if (!hasNextQos0() || qos0.element().storing) {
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

    /**
     * Moves the next queued copy into the send window, or drops that copy if it has expired. Returns false if nothing
     * could be done, because no copy is ready, the window is full, or the payload must be loaded first.
     */
    private boolean admit(Connection to, long now) {
        Copy copy = waiting.peek();
        if (copy == null || !hasNextWaiting() || window.size() >= to.window) {
            return false;
        }
        // The last copy of a page is loaded even if it has expired. Other tasks run during that read, so that dropping
        // millions of expired copies does not block the edge loop.
        if (copy.ref.expiresAt() <= now && !(waiting.isAtEndOfPage() && copy.needsLoading())) {
            drop(waiting.remove(), DropReason.EXPIRED);
        } else if (copy.needsLoading()) {
            // Loading is limited by memory. Otherwise payloads would pile up in the send window while a QoS 2 packet at
            // its head waits for the session to be stored.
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

    /**
     * Sends the next pending PUBLISH or PUBREL of the send window, or drops its copy if that cannot be sent. Returns
     * false if no packet is pending, or if the packet must wait for its payload or for the session to be stored.
     */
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
            // The PUBLISH cannot be resent, but a PUBREL is still sent. The client may have stored the packet id, and
            // without a PUBREL it would discard the next message with that id as a duplicate.
            outboxes.dropped(copy, failure);
            release(copy);
        } else {
            window.remove(copy);
            drop(copy, failure);
        }
        return true;
    }

    /**
     * Adds the copy's PUBLISH to the next batch of packets, and returns null. If the copy cannot be sent, returns the
     * reason instead.
     */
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

    /**
     * Returns the packet with the user property {@code messages-lost}. If that would exceed the client's Maximum Packet
     * Size, returns the packet unchanged, and a later packet reports the loss.
     */
    private Outbound.Publish addLossReport(Connection to, Copy copy, Outbound.Publish packet) {
        // A client may discard a QoS 2 duplicate unread, so such a packet must not report any new loss.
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

    /** Passes all packets that are ready to the connection, as one batch. */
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

    /**
     * Starts loading the payloads of the next copies from Kafka: about {@link #LOAD_BYTES}, or less if memory is short,
     * but at least one payload. Does nothing while a load is under way.
     */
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
     * Removes all copies from the outbox. The result stays encoded as pages, because a queue may contain millions of
     * copies.
     *
     * @param sentAtQos2 receives the QoS 2 copies that were already sent to the client
     * @return all other copies of QoS 1 and 2, in order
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

    /** Returns whether no copy of QoS 1 or 2 is queued or unacknowledged. */
    public boolean isEmpty() {
        return window.size() == 0 && waiting.size() == 0;
    }

    /**
     * Returns whether the session is still reading deliveries that it has missed, from this edge or from its old edge.
     */
    public boolean isCatchingUp() {
        return progress.catchingUp;
    }

    /**
     * Returns whether the session must store its own cursor, because the edge's checkpoint at the start of the current
     * {@linkplain Outboxes#nextRound round} does not describe it. That is the case if the session is catching up, or
     * has a copy from an earlier round, an unreported loss, unsent retained messages, or event state that is not
     * stored.
     */
    public boolean isLagging() {
        Copy oldest = oldest();
        return isCatchingUp()
                || outboxes.fanOut.events.needOwnCursor(client)
                || lost > 0
                || placeholders.stream().anyMatch(each -> each.toRecord().isPresent())
                || (oldest != null && oldest.round != outboxes.round);
    }

    /**
     * Returns whether the session subscribes to events. Such a session must process all deliveries in one order,
     * whatever their QoS.
     */
    boolean detectsEvents() {
        return outboxes.fanOut.events.areDetectedFor(client);
    }

    /**
     * Returns whether the session's cursor is out of date since the last {@link StoredOutbox#of}, for example because
     * copies were acknowledged or dropped, or because events occurred.
     */
    public boolean hasChanged() {
        return changed || outboxes.fanOut.events.haveChanged(client);
    }

    /** Returns the lowest offset in the Kafka topic that any copy refers to, or {@link Long#MAX_VALUE} if none does. */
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

    /**
     * Returns whether a restored session is still catching up, or still has copies that it queued before it had caught
     * up.
     */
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

    /** Adds to the number of lost messages that the next PUBLISH reports in {@code messages-lost}. */
    public void countLosses(int count) {
        lost += count;
        markChanged();
    }

    /** Returns whether the session ends with its current connection. Such a session has no stored cursor. */
    boolean isTransient() {
        return connection != null && storage == null;
    }

    Outboxes.Backlog backlog() {
        return new Outboxes.Backlog(window.size(), waiting.size() + qos0.size());
    }
}
