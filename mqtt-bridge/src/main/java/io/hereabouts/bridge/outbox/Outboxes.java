package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.config.HeapPlan;
import io.hereabouts.bridge.delivery.DeliveryLog;
import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.event.Detected;
import io.hereabouts.bridge.event.Events;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.ops.SharedBudget;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.avro.StoredRetainedGap;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.subscription.Subscription;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The {@link Outbox} of every session on an edge, together with the resources that they share: the memory budgets, the
 * loader of payloads, and the counters for sent and dropped messages. Does no I/O itself. Owned by the edge loop.
 */
public final class Outboxes {

    /**
     * The numbers of copies that one client has not yet received or acknowledged.
     *
     * @param inFlight the copies in the send window, which the client has not acknowledged
     * @param waiting the copies that are queued behind the send window
     */
    public record Backlog(int inFlight, int waiting) {}

    /**
     * The record of a message that was dropped instead of being sent to a client.
     *
     * @param at the time of the drop, in milliseconds since 1970
     */
    public record Drop(DropReason reason, int qos, long at) {}

    /** Finds another member of a shared subscription for a message that the chosen member did not get. */
    public interface Reassigner {
        /**
         * Passes the message to another member of the shared subscription.
         *
         * @param left the recipient that did not get the message
         * @param here receives the new recipient, if that member is on this edge
         * @return a future that completes at once for a member on this edge, and otherwise when the message has been
         *     rerouted or dropped
         */
        CompletableFuture<Void> reassign(Recipient left, Message message, Consumer<Recipient> here, long now);
    }

    /** The memory for the payloads of all outboxes. Not private, because tests read it. */
    final SharedBudget payloads;

    private final SharedBudget queues;
    private final SharedBudget unwritten = new SharedBudget(HeapPlan.UNWRITTEN_PACKETS.bytes());
    private final QueueLimits limits;
    private final PublishPackets packets;
    private final MessageLoader loader;
    private final ClientTable sessions;
    private final FanOut fanOut;
    private final Events events;
    private final EdgeMetrics metrics;
    private final InstantSource clock;
    private final StackSettings.SlowClients slowClients;
    private final int maxInFlight;
    private final Map<String, Outbox> byClient = new HashMap<>();
    private final Set<String> needingCursor = new HashSet<>();
    private final List<Outbox> watched = new ArrayList<>();
    private final List<PacketWriter> unflushed = new ArrayList<>();
    private final Set<Outbox> awaitingMemory = new LinkedHashSet<>();

    /** The outboxes of the sessions that end with their connections. */
    private final Set<Outbox> unstored = new HashSet<>();

    private final OrphanedCopies orphans;
    private final LastDrops drops = new LastDrops();
    private final DropLog log = new DropLog();
    private Watermarks lastRestored = new Watermarks();
    private int round;
    private long gaps;
    private long inFlight;
    private long waiting;

    public Outboxes(
            EdgeConfig config,
            EdgeMetrics metrics,
            InstantSource clock,
            DeliveryLog logs,
            ClientTable sessions,
            FanOut fanOut,
            Reassigner shared) {
        this.metrics = metrics;
        this.clock = clock;
        this.sessions = sessions;
        this.fanOut = fanOut;
        this.events = fanOut.events();
        this.slowClients = config.edgeSettings().slowClients();
        this.maxInFlight = config.tuning().window();
        this.payloads = new SharedBudget(config.bufferBytes());
        this.queues = new SharedBudget(config.bufferBytes());
        this.limits = new QueueLimits(config, queues, logs);
        this.packets = new PublishPackets(fanOut, config.names(), metrics);
        this.loader = new MessageLoader(logs);
        this.orphans = new OrphanedCopies(this, shared, loader, queues, metrics);
    }

    /** Creates an empty outbox, which gets no copies until it is {@linkplain #add added}. */
    Outbox newOutbox(String client, SessionProgress progress) {
        return new Outbox(client, progress, this, limits, events);
    }

    /** Creates the progress of a restored session. Most sessions are restored with the watermarks of one checkpoint. */
    SessionProgress restoredProgress(EdgeId edge, long offset, Watermarks seen) {
        lastRestored = seen.sharedWith(lastRestored);
        return new SessionProgress(edge, offset, lastRestored);
    }

    Payloads newPayloads(@Nullable String user) {
        return new Payloads(payloads, loader, user);
    }

    Transmitter newTransmitter(Outbox outbox, Link link, Outbox.@Nullable Storage storage, long now) {
        if (storage == null) {
            unstored.add(outbox);
        }
        var writer = new PacketWriter(link, outbox, this, unwritten);
        return new Transmitter(outbox, link, storage, writer, packets, maxInFlight, now);
    }

    /** Returns the time in milliseconds since 1970. */
    long now() {
        return clock.millis();
    }

    void add(Outbox outbox) {
        byClient.put(outbox.client, outbox);
        outbox.chargeTo(sessions.userOf(outbox.client));
        upgradesQosChanged(outbox);
    }

    void upgradesQosChanged(Outbox outbox) {
        fanOut.setUpgradesQos(outbox.client, outbox.upgradesQos);
    }

    @Nullable
    Outbox of(String client) {
        return byClient.get(client);
    }

    /** Queues a copy in the recipient's outbox, if the recipient has a session. Call {@link #flush} afterwards. */
    public void offer(Recipient recipient, RecordRef ref, Message message, long now) {
        Outbox outbox = byClient.get(recipient.client());
        if (outbox != null) {
            offer(outbox, recipient, ref, message, now);
        }
    }

    /**
     * Returns whether the client's session got past a delivery on its previous edge or in its catch-up. It then gets no
     * copy from the edge's consumer, even if it has subscribed or moved since.
     *
     * @param offset the offset in this edge's deliveries
     */
    public boolean hasPassed(String client, SourcePosition publication, long offset) {
        Outbox outbox = byClient.get(client);
        return outbox != null && outbox.progress.hasPassed(publication, offset);
    }

    /** Returns the publications that a restored session has got past, on its previous edge or in its catch-up. */
    public Watermarks passedBy(String client) {
        Outbox outbox = byClient.get(client);
        return outbox == null ? new Watermarks() : outbox.progress.seen();
    }

    /**
     * Returns, only once, the retained messages that a session which has just been restored may have missed. Returns
     * null if its edge {@linkplain Outbox#wasServedFor has served it} for more than this time after storing the gap.
     */
    public @Nullable StoredRetainedGap takeRetainedGap(String client, long maxServedMillis) {
        Outbox outbox = Objects.requireNonNull(byClient.get(client));
        StoredRetainedGap stored = outbox.storedGap;
        outbox.storedGap = null;
        return outbox.servedMillis > maxServedMillis ? null : stored;
    }

    /**
     * Sends a message that is in no Kafka topic, such as the status of a neighborhood, at QoS 0. Does nothing if the
     * client is offline.
     *
     * @param matching the client's subscriptions that match the message; not empty
     */
    public void sendUnstored(List<Subscription> matching, Publication publication) {
        String client = matching.get(0).client();
        if (!sessions.of(client).isConnected()) {
            return;
        }
        List<Integer> identifiers = matching.stream()
                .flatMap(each -> Stream.ofNullable(each.options().identifier()))
                .distinct()
                .toList();
        var recipient = new Recipient(client, 0, List.of(), identifiers, RetainFlag.CLEARED, null);
        var message = new Message(Keys.ofPublisher(""), publication, 0, null, null);
        offer(recipient, RecordRef.unstored(publication), message, clock.millis());
        flush();
    }

    void offer(Outbox outbox, Recipient recipient, RecordRef ref, Message message, long now) {
        if (!recipient.isReproducible() && recipient.qos() > 0) {
            needCursor(outbox.client);
        }
        RecordRef kept = recipient.form().reportsChange() ? ref.withoutExpiry() : ref;
        // A copy that is read while catching up may lie before this edge's checkpoint, or in another edge's deliveries.
        // RESTORED makes the session lagging, so that it stores its own cursor.
        outbox.offer(new Copy(kept, recipient, outbox.isCatchingUp() ? Copy.RESTORED : round), message, now);
    }

    /** Queues the copies for those events whose fixes have waited. Call {@link #flush} afterwards. */
    void offerWaited(List<Detected> detected, long now) {
        if (detected.isEmpty()) {
            return;
        }
        fanOut.expandWaited(detected, (waited, recipient) -> {
            Outbox outbox = byClient.get(recipient.client());
            if (outbox == null) {
                return;
            }
            if (recipient.qos() == 0 && waited.ref().appendedAt() <= outbox.progress.resumedAt) {
                // QoS 0 means at most once, and the copy may have been sent before the session was restored.
                dropped(outbox.client, 0, DropReason.OFFLINE);
                return;
            }
            RecordRef ref = recipient.form().reportsChange() ? waited.ref().withoutExpiry() : waited.ref();
            // The record can lie before this edge's checkpoint, so the session must store its own cursor.
            outbox.offer(new Copy(ref, recipient, Copy.RESTORED), waited.message(), now);
        });
    }

    /** Moves the outboxes that follow the edge's deliveries back to the offset from which Kafka has lost the log. */
    void rewind(EdgeId edge, long offset) {
        for (Outbox outbox : byClient.values()) {
            if (outbox.progress.edge.equals(edge)) {
                outbox.progress.offset = Math.min(outbox.progress.offset, offset);
                outbox.markChanged();
            }
        }
    }

    /**
     * Reports to each affected session that Kafka has deleted or lost records. Sessions that are catching up are
     * skipped, because {@link CatchUp} detects their gaps.
     */
    void reportGap(Predicate<Outbox> isAffected) {
        gaps++;
        byClient.values().stream()
                .filter(outbox -> !outbox.isCatchingUp() && isAffected.test(outbox))
                .forEach(Outbox::countPossibleLoss);
    }

    /** Returns how often {@link #reportGap} has been called. */
    long gaps() {
        return gaps;
    }

    void retryLater(Outbox outbox) {
        awaitingMemory.add(outbox);
    }

    /** Resumes the outboxes that found no memory for their next packet. Must be called at each tick. */
    public void retry() {
        List<Outbox> due = List.copyOf(awaitingMemory);
        awaitingMemory.clear();
        due.forEach(Outbox::resume);
    }

    void flushLater(PacketWriter writer) {
        unflushed.add(writer);
    }

    /** Sends the packets that the outboxes have prepared, as one batch for each connection. */
    public void flush() {
        unflushed.forEach(PacketWriter::flush);
        unflushed.clear();
    }

    /** Makes the next {@link #takeActiveClients} return the outbox's client. */
    void watch(Outbox outbox) {
        if (!outbox.watched) {
            outbox.watched = true;
            watched.add(outbox);
        }
    }

    /**
     * Returns the clients whose stored cursors may have become outdated in this round. Idle sessions are left out,
     * unless they detect events. Must be called once at the end of each round.
     */
    public List<String> takeActiveClients() {
        List<String> clients = new ArrayList<>(events.clients());
        for (Outbox outbox : watched) {
            clients.add(outbox.client);
            // An outbox that still has copies is checked again after the next round, because it becomes lagging if
            // these copies are still unacknowledged then.
            outbox.watched = !outbox.isEmpty() && (outbox.hasChanged() || !outbox.isLagging());
        }
        watched.removeIf(outbox -> !outbox.watched);
        return clients;
    }

    /**
     * Begins the next round. A round is the interval between two checkpoints of the edge. An outbox that still has a
     * copy from an earlier round is {@linkplain Outbox#isLagging lagging}.
     */
    public void nextRound() {
        round = (round + 1) & Integer.MAX_VALUE;
    }

    int round() {
        return round;
    }

    /** Makes the next {@link #takeClientsNeedingCursor} return the client. */
    void needCursor(String client) {
        needingCursor.add(client);
    }

    /**
     * Returns and clears the list of clients whose cursor must be written with the next commit. A retained message or a
     * copy of a shared subscription was queued for these clients, and a restored session could not find such a copy
     * again in the deliveries.
     */
    public List<String> takeClientsNeedingCursor() {
        List<String> clients = List.copyOf(needingCursor);
        needingCursor.clear();
        return clients;
    }

    /** Removes the outbox of a session that has moved to another edge; see {@link DeliveryDispatcher#remove}. */
    Runnable remove(Outbox outbox) {
        forget(outbox);
        List<CopyPage> pages = outbox.clear(sent -> {});
        pages.removeIf(page -> !page.hasSharedCopies());
        return () -> orphans.add(pages);
    }

    /**
     * Removes the outbox of a session that has ended, and counts its copies as dropped. Unacknowledged copies of shared
     * subscriptions go to another member of the group instead, except QoS 2 copies that were already sent (MQTT 5.0
     * §4.8.2).
     *
     * @return the number of dropped copies of QoS 1 and 2
     */
    int end(Outbox outbox) {
        forget(outbox);
        List<Copy> sentAtQos2 = new ArrayList<>();
        List<CopyPage> pages = outbox.clear(sent -> {
            if (sent.state != Copy.State.RECEIVED) {
                sentAtQos2.add(sent);
            }
        });
        sentAtQos2.forEach(sent -> dropped(sent, DropReason.SESSION_ENDED));
        int qos1 = pages.stream().mapToInt(CopyPage::unsharedQos1).sum();
        int qos2 = pages.stream().mapToInt(CopyPage::unsharedQos2).sum();
        droppedAtEnd(outbox.client, 1, qos1);
        droppedAtEnd(outbox.client, 2, qos2);
        orphans.add(pages);
        return sentAtQos2.size() + qos1 + qos2;
    }

    private void forget(Outbox outbox) {
        unstored.remove(outbox);
        if (byClient.remove(outbox.client, outbox)) {
            fanOut.setUpgradesQos(outbox.client, false);
        }
    }

    private void droppedAtEnd(String client, int qos, int count) {
        if (count > 0) {
            drops.dropped(client, new Drop(DropReason.SESSION_ENDED, qos, clock.millis()));
            metrics.dropped(DropReason.SESSION_ENDED, qos, count);
        }
    }

    /**
     * Returns the lowest offset in the Kafka topic that is needed by a session without a stored cursor, or
     * {@link Long#MAX_VALUE} if there is none. Takes time linear in the number of such sessions.
     */
    long lowestUnstoredOffsetIn(String topic) {
        return unstored.stream()
                .filter(outbox -> outbox.isTransient() && !outbox.isEmpty())
                .mapToLong(outbox -> outbox.lowestOffsetIn(topic))
                .min()
                .orElse(Long.MAX_VALUE);
    }

    Collection<Outbox> all() {
        return byClient.values();
    }

    MessageLoader loader() {
        return loader;
    }

    public OrphanedCopies orphans() {
        return orphans;
    }

    void dropped(Copy copy, DropReason reason) {
        // Another member of a shared subscription may be inside the geofence, or authorized. Only a copy of QoS 2 is
        // still in the state SENT here, and must not go to a second member (MQTT 5.0 §4.8.2).
        boolean suitsOthers = reason == DropReason.OUTSIDE_GEOFENCE || reason == DropReason.NOT_AUTHORIZED;
        if (suitsOthers && copy.recipient.group() != null && copy.state != Copy.State.SENT) {
            orphans.add(copy);
        } else {
            dropped(copy.recipient.client(), copy.recipient.qos(), reason);
        }
    }

    void dropped(String client, int qos, DropReason reason) {
        drops.dropped(client, new Drop(reason, qos, clock.millis()));
        switch (reason) {
            case CLIENT_QUEUE_FULL ->
                recordLoss(
                        client,
                        qos,
                        reason,
                        "its queue is full; see edge.buffer-bytes, edge.queue-bytes and edge.queue-messages");
            case PACKET_TOO_LARGE -> recordLoss(client, qos, reason, "they exceed the client's Maximum Packet Size");
            case RETENTION ->
                recordLoss(
                        client,
                        qos,
                        reason,
                        "Kafka or the journal has deleted them; see topics.retention or field.journal-bytes");
            default -> metrics.dropped(reason, qos);
        }
    }

    /**
     * Counts and logs a drop that is a real loss, unlike an expiry that the publisher has asked for. The session
     * reports the loss in {@code messages-lost}.
     */
    private void recordLoss(String client, int qos, DropReason reason, String cause) {
        Outbox outbox = byClient.get(client);
        if (outbox != null) {
            outbox.losses.add(1);
            outbox.markCopyRemoved();
        }
        metrics.dropped(reason, qos);
        log.dropped(client, reason, cause);
    }

    /**
     * Disconnects a client whose queue has overflowed, if {@code edge.slow-clients} is {@code disconnect}. The session
     * and its queue remain.
     */
    void handleSlowClient(Link link) {
        if (slowClients == StackSettings.SlowClients.DISCONNECT) {
            metrics.refused("connection", "slow");
            link.disconnect(
                    ReasonCode.QUOTA_EXCEEDED, "the client's queue is full: the client receives messages too slowly");
        }
    }

    /** Returns the numbers of unacknowledged and queued copies of a client. Both are 0 if it has no session. */
    public Backlog backlog(String client) {
        Outbox outbox = byClient.get(client);
        return outbox == null ? new Backlog(0, 0) : outbox.backlog();
    }

    void addToBacklog(int moreInFlight, int moreWaiting) {
        inFlight += moreInFlight;
        waiting += moreWaiting;
    }

    /** Returns the number of unacknowledged copies of all clients together. */
    public long inFlight() {
        return inFlight;
    }

    /** Returns the number of queued copies of all clients together, without those in flight. */
    public long waiting() {
        return waiting;
    }

    /** Returns the memory that the payloads and queues of all outboxes use, in bytes. */
    public long bufferedBytes() {
        return payloads.used() + queues.used();
    }

    /** Returns the client's most recent dropped message since this edge started, if that is still recorded. */
    public Optional<Drop> lastDrop(String client) {
        return drops.of(client);
    }
}
