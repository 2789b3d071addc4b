package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.PresumedCauses;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.event.Events;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.avro.StoredPlaceholder;
import io.hereabouts.schemas.avro.StoredRetainedGap;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The messages that one session has yet to receive or acknowledge. Each offered copy is delivered, dropped for exactly
 * one reason, or passed to another member of its shared subscription.
 *
 * <p>A copy waits in the {@link Qos0Queue} or, at QoS 1 and 2, in the {@link CopyQueue}, if {@link QueueLimits} finds
 * space for it. A {@link Placeholder} holds back both queues. While the client is connected, a {@link Transmitter}
 * sends the copies, and keeps those of QoS 1 and 2 in the {@link SendWindow} until they are acknowledged. An offline
 * session has no QoS 0 copies and no {@link Payloads} in memory.
 *
 * <p>The outbox also knows whether its {@linkplain StoredOutbox stored form} has to be written again. Does no I/O
 * itself. Times are milliseconds since 1970. Owned by the edge loop.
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

    /** The parts that an outbox needs only while it has a connection, a placeholder, or a load under way. */
    private record Buffers(Payloads payloads, Qos0Queue qos0, List<Placeholder> placeholders) {}

    final String client;
    final SessionProgress progress;
    final CopyQueue waiting;
    final SendWindow window = new SendWindow();
    final LossReport losses = new LossReport();

    /** The placeholders with which the outbox was decoded, until {@link Placeholder#takeStored} is called. */
    List<StoredPlaceholder> storedPlaceholders = List.of();

    /** The gap with which the session was stored, until {@link Outboxes#takeRetainedGap} takes it. */
    @Nullable
    StoredRetainedGap storedGap;

    /** See {@link #wasServedFor}. */
    long servedMillis;

    /** The user whose share of memory this outbox consumes; null without a security file. */
    @Nullable
    String user;

    /**
     * True if the session's stored cursor is out of date. Queuing an ordinary copy does not set this field, because a
     * restored session finds that copy in the deliveries again. Changes of the event state do not set it either; see
     * {@link #hasChanged}.
     */
    boolean changed;

    /** See {@link #lacksCauses()}. */
    boolean lacksCauses;

    /** See {@link #hasUnlistedChanges}. */
    boolean unlisted;

    /** True if the last cursor was written during a catch-up, and so has to be replaced when the catch-up ends. */
    boolean storedWhileCatchingUp;

    /** True if the next call of {@link Outboxes#takeActiveClients} will return this client. */
    boolean watched;

    private Runnable onPossibleLoss = () -> {};

    /**
     * True if the session treats QoS 0 publications as QoS 1. The choice of the last connection also applies while the
     * client is offline.
     */
    boolean upgradesQos;

    /** The rounded queue length under which {@link LongestQueues} has sorted this outbox. */
    int roundedLength;

    /** The memory that {@link QueueLimits} has charged for {@link #waiting}. */
    long chargedQueueBytes;

    /** The number of copies in the {@link #window} that {@link QueueLimits} has charged. */
    int chargedInFlight;

    private final Outboxes outboxes;
    private final QueueLimits limits;
    private final Events events;

    /** Null while the client is offline. */
    private @Nullable Transmitter transmitter;

    private @Nullable Buffers buffers;
    private int countedInFlight;
    private int countedWaiting;

    Outbox(String client, SessionProgress progress, Outboxes outboxes, QueueLimits limits, Events events) {
        this.client = client;
        this.progress = progress;
        this.outboxes = outboxes;
        this.limits = limits;
        this.events = events;
        this.waiting = new CopyQueue(client);
    }

    private Buffers buffers() {
        if (buffers == null) {
            Payloads payloads = outboxes.newPayloads(user);
            buffers = new Buffers(payloads, new Qos0Queue(payloads), new ArrayList<>(0));
        }
        return buffers;
    }

    Payloads payloads() {
        return buffers().payloads;
    }

    Qos0Queue qos0() {
        return buffers().qos0;
    }

    private int qos0Size() {
        return buffers == null ? 0 : buffers.qos0.size();
    }

    List<Placeholder> placeholders() {
        return buffers == null ? Collections.emptyList() : buffers.placeholders;
    }

    void add(Placeholder placeholder) {
        buffers().placeholders.add(placeholder);
    }

    /** Frees the memory that an offline session does not need. A load that is under way still refers to its copies. */
    private void shrinkIfOffline() {
        if (!isConnected() && buffers != null && !buffers.payloads.isLoading()) {
            waiting.pack();
            window.shrink();
            if (placeholders().isEmpty()) {
                buffers = null;
            }
        }
    }

    /** Charges the outbox's memory to a user, in place of the previous one. The client must be offline. */
    public void chargeTo(@Nullable String owner) {
        limits.refund(this);
        user = owner;
        if (buffers != null) {
            buffers.payloads.chargeTo(owner);
        }
        account();
    }

    /**
     * Starts sending on a new connection. Unacknowledged packets of earlier connections are sent again first.
     *
     * @param persistent stores the session; null if the session ends with the connection
     */
    public void connected(Link link, @Nullable Storage persistent, long now) {
        disconnected();
        transmitter = outboxes.newTransmitter(this, link, persistent, now);
        if (upgradesQos != link.options().upgradesQos()) {
            upgradesQos = link.options().upgradesQos();
            outboxes.upgradesQosChanged(this);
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
        if (transmitter == null) {
            return;
        }
        transmitter.close();
        transmitter = null;
        while (qos0Size() > 0) {
            countDrop(qos0().remove(), DropReason.OFFLINE);
        }
        window.copies().forEach(payloads()::free);
        waiting.unpacked().forEach(payloads()::free);
        placeholders().forEach(Placeholder::unload);
        account();
    }

    boolean isConnected() {
        return transmitter != null;
    }

    OptionalLong connectedAt() {
        return transmitter == null ? OptionalLong.empty() : OptionalLong.of(transmitter.connectedAt);
    }

    /** Returns whether the session ends with its current connection. Such a session has no stored cursor. */
    boolean isTransient() {
        return transmitter != null && !transmitter.isPersistent();
    }

    /**
     * Queues a copy, or drops a copy if the queue is full. Packets that are ready go out at the next
     * {@link Outboxes#flush}.
     */
    void offer(Copy copy, Message message, long now) {
        if (copy.recipient.qos() == 0) {
            offerQos0(copy, message);
        } else if (limits.makeSpace(this, copy, now)) {
            if (isConnected() && payloads().hasSpaceFor(copy) && waiting.hasSpaceInFront()) {
                payloads().keep(copy, message);
            }
            waiting.add(copy);
            markUnlisted();
        }
        pump(now);
    }

    private void offerQos0(Copy copy, Message message) {
        if (!isConnected()) {
            countDrop(copy, DropReason.OFFLINE);
        } else if (limits.makeSpaceAtQos0(this, copy)) {
            qos0().add(copy, message);
        }
    }

    /** Queues retained messages ahead of all other copies, whatever the limits. The client must be connected. */
    void insertAtHead(List<Placeholder.Insertion> batch) {
        for (int i = batch.size() - 1; i >= 0; i--) {
            Placeholder.Insertion next = batch.get(i);
            // Only the oldest copy decides whether the outbox is lagging, and copies from earlier rounds may wait
            // behind this one. RESTORED keeps the outbox lagging, so that a restore does not skip those copies.
            Copy copy = new Copy(next.ref(), next.recipient(), Copy.RESTORED);
            if (copy.recipient.qos() > 0) {
                outboxes.needCursor(client);
                waiting.addFirst(copy);
                payloads().keep(copy, next.message());
            } else {
                qos0().addFirst(copy, next.message());
            }
        }
        markChanged();
        // QoS 0 means at most once, so these copies wait until the stored placeholder no longer includes them.
        if (transmitter != null && hasNextQos0()) {
            transmitter.holdUntilStored(qos0().head());
        }
    }

    /** Returns the next queued copies of QoS 1 and 2, as objects that can have payloads. */
    Queue<Copy> nextToSend() {
        if (waiting.size() > 0 && waiting.unpacked().isEmpty()) {
            waiting.unpack(limits.copiesToUnpack(this));
        }
        return waiting.unpacked();
    }

    boolean mayWidenWindow() {
        return limits.mayWidenWindow(this);
    }

    /** Returns whether a QoS 1 or 2 copy is queued and is not held back by a placeholder. */
    boolean hasNextWaiting() {
        return waiting.size() > 0
                && (placeholders().isEmpty()
                        || waiting.headIndex < placeholders().get(0).waitingIndex);
    }

    /** Returns whether a QoS 0 copy is queued and is not held back by a placeholder. */
    boolean hasNextQos0() {
        return qos0Size() > 0
                && (placeholders().isEmpty()
                        || qos0().headIndex < placeholders().get(0).qos0Index);
    }

    /**
     * Applies the client's acknowledgements, and sends further copies. Ignores them if {@code link} is not the current
     * connection.
     */
    public void acknowledged(Link link, List<Acknowledgement> acknowledgements, long now) {
        Transmitter current = transmitter;
        if (current == null || !current.link.equals(link)) {
            return;
        }
        for (Acknowledgement each : acknowledgements) {
            current.acknowledged(each);
        }
        current.mayBeSlow |= isEmpty();
        pumpAndFlush(now);
    }

    /** Continues with a copy that was {@linkplain Transmitter#holdUntilStored held} until the session was stored. */
    void stored(Copy copy) {
        copy.storing = false;
        pump(outboxes.now());
    }

    /** Sends all copies that can be sent now. Call it when something has ended for which the outbox was waiting. */
    void resume() {
        pumpAndFlush(outboxes.now());
    }

    private void pumpAndFlush(long now) {
        pump(now);
        if (transmitter != null) {
            transmitter.flush();
        }
    }

    private void pump(long now) {
        if (transmitter != null) {
            transmitter.pump(now);
            // A session that is catching up may still lack the neighborhoods and areas that select its retained
            // messages.
            if (!placeholders().isEmpty()
                    && !isCatchingUp()
                    && !hasNextWaiting()
                    && !hasNextQos0()
                    && window.nextDue() == null) {
                placeholders().get(0).reachedHead();
            }
        }
        account();
    }

    /** Reports the current size of the queues to {@link QueueLimits}, and to the edge's totals. */
    void account() {
        shrinkIfOffline();
        limits.charge(this);
        int queued = waiting.size() + qos0Size();
        outboxes.addToBacklog(window.size() - countedInFlight, queued - countedWaiting);
        countedInFlight = window.size();
        countedWaiting = queued;
    }

    /** Ends a copy of QoS 1 or 2 that the caller has removed from the queue or the send window. */
    void finish(Copy copy) {
        if (copy.message != null) {
            payloads().free(copy);
        }
        copy.state = Copy.State.DONE;
        markCopyRemoved();
    }

    /** {@linkplain #finish Finishes} a copy that the client has not received. */
    void drop(Copy copy, DropReason reason) {
        finish(copy);
        countDrop(copy, reason);
    }

    /** Reports that the client will not receive a copy, and leaves the state of the copy as it is. */
    void countDrop(Copy copy, DropReason reason) {
        outboxes.dropped(copy, reason);
    }

    /** Counts a copy for which the queue had no space, and applies {@code edge.slow-clients}. */
    void overflowed(Copy copy) {
        countDrop(copy, DropReason.CLIENT_QUEUE_FULL);
        if (transmitter != null && transmitter.mayBeSlow && copy.recipient.retain() != RetainFlag.RETAINED) {
            transmitter.mayBeSlow = false;
            outboxes.handleSlowClient(transmitter.link);
        }
    }

    /** Adds to the number of lost messages that the next PUBLISH reports in {@code messages-lost}. */
    public void countLosses(int count) {
        losses.add(count);
        markChanged();
    }

    /** Makes the next PUBLISH report at least one lost message, because Kafka has lost an unknown number of records. */
    void countPossibleLoss() {
        countLosses(losses.hasUnreported() ? 0 : 1);
        onPossibleLoss.run();
    }

    /** Sets a task that runs whenever Kafka has lost records, which may include the newest state of the session. */
    public void onPossibleLoss(Runnable task) {
        onPossibleLoss = task;
    }

    /**
     * Removes all copies from the outbox. The result stays encoded as pages, because a queue may contain millions of
     * copies.
     *
     * @param sentAtQos2 receives the QoS 2 copies that were already sent to the client
     * @return all other copies of QoS 1 and 2, in order
     */
    List<CopyPage> clear(Consumer<Copy> sentAtQos2) {
        disconnected();
        List.copyOf(placeholders()).forEach(Placeholder::release);
        List<Copy> inFlight = new ArrayList<>();
        for (Copy copy : List.copyOf(window.copies())) {
            window.remove(copy);
            if (copy.recipient.qos() == 2 && copy.state != Copy.State.ADMITTED) {
                sentAtQos2.accept(copy);
            } else {
                inFlight.add(copy);
            }
        }
        List<CopyPage> pages = waiting.removeAll();
        if (!inFlight.isEmpty()) {
            pages.add(0, CopyPage.of(inFlight));
        }
        account();
        return pages;
    }

    /** Returns the number of copies of QoS 1 and 2 that are queued or unacknowledged. */
    int size() {
        return window.size() + waiting.size();
    }

    /** Returns whether no copy of QoS 1 or 2 is queued or unacknowledged. */
    public boolean isEmpty() {
        return size() == 0;
    }

    Outboxes.Backlog backlog() {
        return new Outboxes.Backlog(window.size(), waiting.size() + qos0Size());
    }

    /**
     * Returns whether the session is still reading deliveries that it has missed, from this edge or from its old edge.
     */
    public boolean isCatchingUp() {
        return progress.catchingUp;
    }

    /**
     * Returns whether the session subscribes to events. Such a session must process all deliveries in one order,
     * whatever their QoS.
     */
    boolean detectsEvents() {
        return events.areDetectedFor(client);
    }

    /** Passes on the Kafka topic and the offset of each delivery whose fix waits, and which may become a copy. */
    void forEachWaitingFix(BiConsumer<String, Long> each) {
        events.forEachWaiting(client, each);
    }

    /**
     * Returns whether the session must store its own cursor, because the edge's checkpoint at the start of the current
     * {@linkplain Outboxes#nextRound round} does not describe it. That is the case if the session is catching up, or
     * has a copy from an earlier round, an unreported loss, unsent retained messages, or event state that is not
     * stored.
     */
    public boolean isLagging() {
        Copy oldest = oldest();
        return needsOwnOffset()
                || losses.count() > 0
                || (!placeholders().isEmpty()
                        && placeholders().stream()
                                .anyMatch(each -> each.toRecord().isPresent()))
                || (oldest != null && oldest.round != outboxes.round());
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

    /**
     * Returns whether the session's cursor is out of date since the last {@link StoredOutbox#of}, for example because
     * copies were acknowledged or dropped, or because events occurred.
     */
    public boolean hasChanged() {
        return changed || events.haveChanged(client);
    }

    /** Notes for how long the previous edge has kept serving a decoded outbox after it had stored the outbox. */
    public void wasServedFor(long millis) {
        servedMillis = millis;
    }

    /** Returns whether no offset in the edge's checkpoint can replace the offset in the session's cursor. */
    public boolean needsOwnOffset() {
        return isCatchingUp() || events.needOwnCursor(client);
    }

    /**
     * Returns whether deliveries have added or displaced copies since the last {@link StoredOutbox#of}. Storing such
     * changes can wait, because a restored session repeats them when it reads these deliveries again.
     */
    public boolean hasUnlistedChanges() {
        return unlisted;
    }

    private void markUnlisted() {
        unlisted = true;
        outboxes.watch(this);
    }

    /** Notes that a copy is gone. A full queue of an offline session must not cause a write in every round. */
    void markCopyRemoved() {
        changed |= isConnected();
        markUnlisted();
    }

    void markChanged() {
        changed = true;
        outboxes.watch(this);
    }

    /** Lets the action point the copies of QoS 1 and 2 to other records; see {@link CopyQueue#redirect}. */
    void redirect(Predicate<CopyPage> selected, Consumer<Copy> action) {
        window.copies().forEach(action);
        waiting.redirect(selected, action);
        account();
    }

    /** Returns whether the outbox was restored with copies that need {@link #presumeCauses}. */
    public boolean lacksCauses() {
        return lacksCauses;
    }

    /**
     * Gives {@link PresumedCauses} to the copies that need them. The client must be offline.
     *
     * @param subscriptions those with which the session was stored
     */
    public void presumeCauses(List<Subscription> subscriptions) {
        Map<Recipient, Recipient> completed = new HashMap<>();
        redirect(CopyPage::lacksCauses, copy -> {
            if (PresumedCauses.areNeeded(copy.recipient)) {
                copy.recipient =
                        completed.computeIfAbsent(copy.recipient, each -> PresumedCauses.addTo(each, subscriptions));
            }
        });
        lacksCauses = false;
        markChanged();
    }

    /** Returns the copies of QoS 1 and 2 in order, and leaves them in the outbox. */
    Stream<CopyPage> toPages() {
        return Stream.concat(Stream.of(CopyPage.of(window.copies())), waiting.toPages());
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
}
