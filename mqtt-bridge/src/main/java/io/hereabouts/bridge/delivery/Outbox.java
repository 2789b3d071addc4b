package io.hereabouts.bridge.delivery;

import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.mqtt.DropReason;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends one session its copies, with a sliding window of the client's Receive Maximum. Each copy that is offered is
 * delivered, dropped for one reason, or left to another member of its group.
 *
 * <p>A copy of QoS 1 or 2 keeps its payload only while the client keeps up; otherwise it is a {@link RecordRef}, and
 * loaded again when it is its turn. At QoS 2 a persistent session is stored before the PUBLISH, so that it is resent
 * with the same packet id after a crash, and again before the PUBREL, so that it is not resent after that (MQTT 5.0
 * §4.3.3). Has no I/O; time is an argument in milliseconds since 1970. Owned by the edge's thread.
 */
public final class Outbox {

    /** Stores the session. */
    public interface Storage {
        /**
         * Runs the task, later, when Kafka has the session as it is now; also if it ends or moves before that.
         * {@link Outboxes#flush} has to follow.
         */
        void whenStored(Runnable task);
    }

    /** Payloads of QoS 1 and 2 that one client may have in memory, and as are loaded for it at a time. */
    private static final long MAX_LOADED_BYTES = 8L << 20;

    private static final long LOAD_BYTES = 1L << 20;

    /** What may be on its way to the socket, and after how much the link is asked to report. */
    private static final long MAX_UNWRITTEN_BYTES = 512L << 10;

    private static final long REPORT_BYTES = 64L << 10;

    final String client;
    final CopyQueue waiting;
    final SendWindow window = new SendWindow();
    final Deque<Placeholder> placeholders = new ArrayDeque<>(0);

    /**
     * The user who is charged for its memory; null without a security file. An outbox takes no more than remains
     * available to that user, so there is always memory for the user's other clients.
     */
    @Nullable
    String user;

    /** Up to where it has been offered its copies. */
    Progress progress;

    /** Whether what a cursor says about its copies and progress is out of date, other than by new copies. */
    boolean changed;

    private final Outboxes all;
    private final Deque<Copy> qos0 = new ArrayDeque<>(2);
    private @Nullable Connection connection;
    private @Nullable Storage storage;
    private long qos0Bytes;
    private long qos0HeadIndex;
    private long loadedBytes;
    private long queueBytes;
    private boolean loading;

    /** What belongs to one link. */
    private static final class Connection {
        final Link link;
        final int window;
        List<Outbound> batch = new ArrayList<>();
        long unwrittenBytes;
        long unreportedBytes;

        /** A queue that filled up while the client was offline does not mean that it is slow. */
        boolean mayBeSlow;

        Connection(Link link, int maxWindow) {
            this.link = link;
            this.window = Math.min(link.options().receiveMaximum(), maxWindow);
        }
    }

    Outbox(String client, Progress progress, Outboxes all) {
        this.client = client;
        this.progress = progress;
        this.all = all;
        this.waiting = new CopyQueue(client);
    }

    /**
     * Sends on this link from now on, first what is in flight.
     *
     * @param persistent null if the session ends with the connection
     */
    public void connected(Link link, @Nullable Storage persistent, long now) {
        disconnected();
        Connection opened = new Connection(link, all.limits.window());
        opened.mayBeSlow = isEmpty();
        connection = opened;
        storage = persistent;
        window.scheduleAll();
        pumpAndFlush(now);
    }

    /** Sends nothing more, and keeps no payloads. */
    public void disconnected() {
        if (connection == null) {
            return;
        }
        flush();
        connection = null;
        while (!qos0.isEmpty()) {
            all.dropped(removeQos0(), DropReason.OFFLINE);
        }
        window.copies().forEach(this::unload);
        waiting.front().forEach(this::unload);
    }

    /** Queues a copy, and sends it at the next {@link #flush} if it can. */
    void offer(Copy copy, Message message, long now) {
        if (copy.recipient.qos() == 0) {
            offerQos0(copy, message);
        } else if (hasSpaceInQueue(copy, now)) {
            long bytes = loadedBytes + copy.ref.loadedBytes();
            boolean fits = loadedBytes == 0 || bytes <= Math.min(MAX_LOADED_BYTES, all.payloads.available(user));
            if (connection != null && fits && waiting.hasSpaceInFront()) {
                load(copy, message);
            }
            waiting.add(copy);
        }
        pump(now);
    }

    private void offerQos0(Copy copy, Message message) {
        if (connection == null) {
            all.dropped(copy, DropReason.OFFLINE);
            return;
        }
        int bytes = copy.ref.loadedBytes();
        while (!qos0.isEmpty() && qos0Bytes + bytes > Math.min(all.limits.bytes(), all.payloads.available(user))) {
            boolean discardsOldest = all.limits.discardsOldest();
            overflowed(discardsOldest ? removeQos0() : copy);
            if (!discardsOldest) {
                return;
            }
        }
        copy.message = message;
        qos0.add(copy);
        qos0Bytes += bytes;
        all.payloads.add(user, bytes);
    }

    private Copy removeQos0() {
        Copy copy = qos0.remove();
        qos0HeadIndex++;
        qos0Bytes -= copy.ref.loadedBytes();
        all.payloads.add(user, -copy.ref.loadedBytes());
        return copy;
    }

    /** Drops the oldest copy if it is of no use any more or the strategy says so, or else the new one. */
    private boolean hasSpaceInQueue(Copy copy, long now) {
        Copy oldest = waiting.peek();
        if (oldest == null
                || (waiting.size() + window.size() < all.limits.messages()
                        && queueBytes <= all.queues.available(user))) {
            return true;
        }
        if (oldest.ref.expiresAt() <= now) {
            drop(waiting.remove(), DropReason.EXPIRED);
        } else if (now - oldest.ref.appendedAt() > all.retentionMillis) {
            drop(waiting.remove(), DropReason.RETENTION);
        } else if (all.limits.discardsOldest()) {
            finish(waiting.remove());
            overflowed(oldest);
        } else {
            overflowed(copy);
            return false;
        }
        return true;
    }

    private void overflowed(Copy dropped) {
        all.dropped(dropped, DropReason.CLIENT_QUEUE_FULL);
        if (connection != null && connection.mayBeSlow && dropped.recipient.retain() != RetainFlag.RETAINED) {
            connection.mayBeSlow = false;
            all.slow(connection.link);
        }
    }

    /** Applies what a link reports; ignores a link that is not the present one. */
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
            all.metrics.delivered(copy.recipient.qos());
        }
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
        changed = true;
        window.schedule(copy);
        store(copy);
    }

    private void store(Copy copy) {
        if (storage != null && !copy.storing) {
            copy.storing = true;
            storage.whenStored(() -> {
                copy.storing = false;
                pump(all.clock.millis());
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
                all.unlisted.add(client);
                waiting.addFirst(copy);
                if (connection != null) {
                    load(copy, next.message());
                }
            } else if (connection == null) {
                all.dropped(copy, DropReason.OFFLINE);
            } else {
                copy.message = next.message();
                qos0.addFirst(copy);
                qos0HeadIndex--;
                qos0Bytes += copy.ref.loadedBytes();
                all.payloads.add(user, copy.ref.loadedBytes());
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

    /** Keeps the budget of all queues up to date. */
    void account() {
        if (waiting.bytes() != queueBytes) {
            all.queues.add(user, waiting.bytes() - queueBytes);
            queueBytes = waiting.bytes();
        }
    }

    private boolean sendQos0(Connection to, long now) {
        if (!hasNextQos0()) {
            return false;
        }
        Copy copy = removeQos0();
        DropReason failure = send(to, copy, now);
        if (failure == null) {
            all.metrics.delivered(0);
        } else {
            all.dropped(copy, failure);
        }
        return true;
    }

    /** Moves the next copy into the window. */
    private boolean admit(Connection to, long now) {
        Copy copy = waiting.peek();
        if (copy == null || !hasNextWaiting() || window.size() >= to.window) {
            return false;
        }
        if (copy.ref.expiresAt() <= now) {
            drop(waiting.remove(), DropReason.EXPIRED);
        } else if (copy.needsLoading()) {
            // payloads would pile up in the window while its next packet waits for storage
            if (window.nextDue() == null || loadedBytes < Math.min(MAX_LOADED_BYTES, all.payloads.available(user))) {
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
        } else if (copy.state == Copy.State.SENT && copy.recipient.qos() == 2) {
            // the client may have it, and would take the next one with its packet id for a duplicate
            all.dropped(copy, failure);
            release(copy);
        } else {
            window.remove(copy);
            drop(copy, failure);
        }
        return true;
    }

    /** Returns why the copy cannot be sent; null if it is. */
    private @Nullable DropReason send(Connection to, Copy copy, long now) {
        boolean duplicate = copy.state == Copy.State.SENT;
        if (Expiry.isTooLate(copy.ref.expiresAt(), copy.recipient.qos(), duplicate, now)) {
            return DropReason.EXPIRED;
        }
        if (copy.message == null) {
            return DropReason.RETENTION;
        }
        if (!duplicate && !all.fanOut.isInside(client, copy.message)) {
            return DropReason.OUTSIDE_GEOFENCE;
        }
        CopyForm form = copy.recipient.form();
        if (!form.fits(copy.message)) {
            return DropReason.PACKET_TOO_LARGE;
        }
        Message message = form.apply(copy.message, all.names);
        var packet = new Outbound.Publish(
                copy.recipient,
                to.link.options().wantsEventTimes() ? message.withEventTime(all.names) : message,
                copy.packetId,
                duplicate,
                copy.ref.expiresAt(),
                all.names);
        if (to.link.options().maxPacketBytes() < PacketSize.MAX
                && PacketSize.of(packet) > to.link.options().maxPacketBytes()) {
            return DropReason.PACKET_TOO_LARGE;
        }
        write(to, packet);
        to.unwrittenBytes += copy.ref.loadedBytes();
        to.unreportedBytes += copy.ref.loadedBytes();
        all.sent(packet, now);
        return null;
    }

    private void write(Connection to, Outbound packet) {
        if (to.batch.isEmpty()) {
            all.flushLater(this);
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
            pumpAndFlush(all.clock.millis());
        });
    }

    /** Asks the log for the next payloads, at least one. */
    private void loadNext() {
        if (loading) {
            return;
        }
        List<Copy> next = new ArrayList<>();
        long free = Math.min(LOAD_BYTES, all.payloads.available(user));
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
        all.load(
                next,
                (copy, message) -> {
                    copy.missing = message.isEmpty();
                    if (connection != null && copy.needsLoading()) {
                        load(copy, message.orElseThrow());
                    }
                },
                () -> {
                    loading = false;
                    pumpAndFlush(all.clock.millis());
                });
    }

    private void load(Copy copy, Message message) {
        copy.message = message;
        loadedBytes += copy.ref.loadedBytes();
        all.payloads.add(user, copy.ref.loadedBytes());
    }

    private void unload(Copy copy) {
        if (copy.message != null) {
            copy.message = null;
            loadedBytes -= copy.ref.loadedBytes();
            all.payloads.add(user, -copy.ref.loadedBytes());
        }
    }

    private void drop(Copy copy, DropReason reason) {
        finish(copy);
        all.dropped(copy, reason);
    }

    private void finish(Copy copy) {
        unload(copy);
        copy.state = Copy.State.DONE;
        changed = true;
    }

    /** Takes out all copies of QoS 1 and 2, in order. */
    void clear(Consumer<Copy> each) {
        disconnected();
        List.copyOf(placeholders).forEach(Placeholder::release);
        for (Copy copy : List.copyOf(window.copies())) {
            window.remove(copy);
            each.accept(copy);
        }
        while (waiting.peek() != null) {
            each.accept(waiting.remove());
        }
        account();
    }

    /** Whether no copy of QoS 1 or 2 is left. */
    public boolean isEmpty() {
        return window.size() == 0 && waiting.size() == 0;
    }

    /** Whether it is offered its copies from an earlier place than the edge has read, or from another edge's log. */
    public boolean isCatchingUp() {
        return progress.catchingUp;
    }

    /**
     * Whether a checkpoint at the beginning of the present {@linkplain Outboxes#nextRound round} would pass a copy, or
     * fixes that its stored event state lacks.
     */
    public boolean isLagging() {
        Copy oldest = window.size() > 0 ? window.copies().iterator().next() : waiting.peek();
        return isCatchingUp() || detectsEvents() || (oldest != null && oldest.round != all.round);
    }

    /** Then it has to be offered all deliveries in one order, whatever their QoS. */
    boolean detectsEvents() {
        return all.fanOut.events.areDetectedFor(client);
    }

    /** Whether copies are gone, catching up has got further or there were events since {@link StoredOutbox#of}. */
    public boolean hasChanged() {
        return changed || all.fanOut.events.haveChanged(client);
    }

    Outboxes.Backlog backlog() {
        return new Outboxes.Backlog(window.size(), waiting.size() + qos0.size());
    }
}
