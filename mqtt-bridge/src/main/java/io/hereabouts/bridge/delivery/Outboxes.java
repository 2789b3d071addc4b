package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.SharedBudget;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The outboxes of an edge's sessions, and what they share: memory, the loader, and the counting of outcomes. Has no
 * I/O. Owned by the edge loop.
 */
public final class Outboxes {

    /**
     * The copies not yet delivered to one client.
     *
     * @param inFlight copies that the client has not acknowledged
     * @param waiting copies that have not been sent
     */
    public record Backlog(int inFlight, int waiting) {}

    /**
     * A message for a client that was dropped.
     *
     * @param at milliseconds since 1970
     */
    public record Drop(DropReason reason, int qos, long at) {}

    /** Finds another member of a shared subscription for a message that the chosen member did not get. */
    public interface Reassigner {
        /**
         * Passes the message to another member.
         *
         * @param here receives the new recipient, if that member is at this edge
         * @return completes at once for a member at this edge; otherwise when the message is rerouted or dropped
         */
        CompletableFuture<Void> reassign(Recipient left, Message message, Consumer<Recipient> here, long now);
    }

    final StackSettings.Edge limits;
    final int maxInFlight;
    final int maxMessages;
    final long retentionMillis;
    final EdgeMetrics metrics;
    final InstantSource clock;
    final FanOut fanOut;
    final UserPropertyNames names;
    final SharedBudget payloads;
    final SharedBudget queues;
    final LongestQueues longestQueues = new LongestQueues();
    int round;
    long inFlight;
    long waiting;

    private final MessageLoader loader;
    private final Map<String, Outbox> byClient = new HashMap<>();
    final Set<String> needingCursor = new HashSet<>();
    private final List<Outbox> watched = new ArrayList<>();
    private final List<Outbox> unflushed = new ArrayList<>();
    private final OrphanedCopies orphans;
    private final LastDrops drops = new LastDrops();
    private final DropLog log = new DropLog();

    public Outboxes(
            EdgeConfig config,
            EdgeMetrics metrics,
            InstantSource clock,
            DeliveryLog logs,
            FanOut fanOut,
            Reassigner shared) {
        this.fanOut = fanOut;
        this.names = config.names();
        this.limits = config.edgeSettings();
        this.maxInFlight = config.tuning().window();
        this.maxMessages = limits.queueMessages().orElse(Integer.MAX_VALUE);
        this.retentionMillis = config.topics().deliveryRetention().toMillis();
        this.metrics = metrics;
        this.clock = clock;
        this.payloads = new SharedBudget(limits.bufferBytes());
        this.queues = new SharedBudget(limits.bufferBytes());
        this.loader = new MessageLoader(logs);
        this.orphans = new OrphanedCopies(this, shared);
    }

    boolean discardsOldest() {
        return limits.queueStrategy() == StackSettings.QueueStrategy.DISCARD_OLDEST;
    }

    public FanOut fanOut() {
        return fanOut;
    }

    void add(Outbox outbox) {
        byClient.put(outbox.client, outbox);
        outbox.user = fanOut.sessions.userOf(outbox.client);
        fanOut.setUpgradesQos(outbox.client, outbox.upgradesQos);
        outbox.account();
    }

    @Nullable
    Outbox of(String client) {
        return byClient.get(client);
    }

    /** Queues a copy; {@link #flush} has to follow. */
    public void offer(Recipient recipient, RecordRef ref, Message message, long now) {
        Outbox outbox = byClient.get(recipient.client());
        if (outbox != null) {
            offer(outbox, recipient, ref, message, now);
        }
    }

    /**
     * Sends a message that is in no Kafka topic, such as the status of a neighborhood, at QoS 0. Does nothing if the
     * client is offline.
     *
     * @param matching the client's subscriptions that match the message; not empty
     */
    public void sendUnstored(List<Subscription> matching, Publication publication) {
        String client = matching.get(0).client();
        if (!fanOut.sessions.isConnected(client)) {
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
            needingCursor.add(outbox.client);
        }
        RecordRef kept = recipient.form().reportsChange() ? ref.withoutExpiry() : ref;
        // This edge's checkpoint does not cover a copy from catching up, so such a copy must make the outbox lag.
        outbox.offer(new Copy(kept, recipient, outbox.isCatchingUp() ? Copy.RESTORED : round), message, now);
    }

    /** The edge's Kafka topic was recreated, so its offsets begin again. */
    void rewind(EdgeId edge) {
        byClient.values().forEach(this::watch);
        byClient.values().stream()
                .filter(outbox -> outbox.progress.edge.equals(edge))
                .forEach(outbox -> outbox.progress.offset = 0);
    }

    /**
     * Tells subscribers that Kafka has deleted deliveries before the edge read them. Their recipients are unknown, so
     * the gap counts as one lost message for each session. {@link CatchUp} does the same for the sessions it reads for.
     */
    void reportGap(Predicate<Outbox> isAffected) {
        byClient.values().stream()
                .filter(outbox -> !outbox.isCatchingUp() && isAffected.test(outbox))
                .forEach(Outbox::countLoss);
    }

    void flushLater(Outbox outbox) {
        unflushed.add(outbox);
    }

    /** Passes what is ready to the links, one batch for each. */
    public void flush() {
        unflushed.forEach(Outbox::flush);
        unflushed.clear();
    }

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
        List<String> clients = new ArrayList<>(fanOut.events.clients());
        for (Outbox outbox : watched) {
            clients.add(outbox.client);
            // Copies of this round make the outbox lag if they are still there at the end of the next round.
            outbox.watched = !outbox.isEmpty() && (outbox.hasChanged() || !outbox.isLagging());
        }
        watched.removeIf(outbox -> !outbox.watched);
        return clients;
    }

    /** Begins a round: the time between two checkpoints. */
    public void nextRound() {
        round = (round + 1) & Integer.MAX_VALUE;
    }

    /**
     * Returns the clients whose cursor must be written with the next commit, and forgets them. These clients were
     * offered a retained or a shared copy, which a restored session could not find again in the deliveries.
     */
    public List<String> takeClientsNeedingCursor() {
        List<String> clients = List.copyOf(needingCursor);
        needingCursor.clear();
        return clients;
    }

    /** See {@link DeliveryDispatcher#remove}. */
    Runnable remove(Outbox outbox) {
        forget(outbox);
        List<Page> pages = outbox.clear(sent -> {});
        pages.removeIf(page -> !page.hasSharedCopies());
        return () -> orphans.add(pages);
    }

    /**
     * Ends an outbox with its session. Shared copies that the client has not acknowledged go to another member of the
     * group, except those of QoS 2 that it was sent (MQTT 5.0 §4.8.2).
     */
    void end(Outbox outbox) {
        forget(outbox);
        List<Page> pages = outbox.clear(sent -> {
            if (sent.state != Copy.State.RECEIVED) {
                dropped(sent, DropReason.SESSION_ENDED);
            }
        });
        droppedAtEnd(
                outbox.client, 1, pages.stream().mapToInt(Page::unsharedQos1).sum());
        droppedAtEnd(
                outbox.client, 2, pages.stream().mapToInt(Page::unsharedQos2).sum());
        orphans.add(pages);
    }

    private void forget(Outbox outbox) {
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

    /** The lowest offset of a Kafka topic that is needed by a copy which no cursor lists. Linear in the sessions. */
    long lowestUnstoredOffsetIn(String topic) {
        return byClient.values().stream()
                .filter(outbox -> outbox.isTransient() && !outbox.isEmpty())
                .mapToLong(outbox -> outbox.lowestOffsetIn(topic))
                .min()
                .orElse(Long.MAX_VALUE);
    }

    public OrphanedCopies orphans() {
        return orphans;
    }

    /** Loads the messages of the copies and passes them on in order. A message is empty if the log no longer has it. */
    void load(List<Copy> copies, BiConsumer<Copy, Optional<Message>> each, Runnable done) {
        var messages = loader.load(copies.stream().map(copy -> copy.ref).toList());
        EdgeLoop.watch(CompletableFuture.allOf(messages.toArray(CompletableFuture<?>[]::new))
                .thenRun(() -> {
                    for (int i = 0; i < copies.size(); i++) {
                        each.accept(copies.get(i), messages.get(i).join());
                    }
                    done.run();
                }));
    }

    /** Records the latency of a packet. Replayed and retained publications have no meaningful latency. */
    void sent(Outbound.Publish packet, long now) {
        Publication publication = packet.message().publication();
        if (packet.duplicate()) {
            return;
        }
        if (packet.recipient().retain() == RetainFlag.RETAINED) {
            metrics.retainedDelivered(packet.recipient().qos());
        } else if (!publication.getEdge().isEmpty()) {
            metrics.latency(packet.recipient().qos(), now - publication.getEventTime());
        }
    }

    void dropped(Copy copy, DropReason reason) {
        if (reason == DropReason.OUTSIDE_GEOFENCE && copy.recipient.group() != null) {
            // Another member may be inside the geofence.
            orphans.add(copy);
        } else {
            dropped(copy.recipient.client(), copy.recipient.qos(), reason);
        }
    }

    void dropped(String client, int qos, DropReason reason) {
        drops.dropped(client, new Drop(reason, qos, clock.millis()));
        switch (reason) {
            case CLIENT_QUEUE_FULL ->
                discarded(
                        client,
                        qos,
                        reason,
                        "its queue is full; see edge.buffer-bytes, edge.queue-bytes and edge.queue-messages");
            case PACKET_TOO_LARGE -> discarded(client, qos, reason, "they exceed the client's Maximum Packet Size");
            case RETENTION -> discarded(client, qos, reason, "Kafka has deleted them; see topics.retention");
            default -> metrics.dropped(reason, qos);
        }
    }

    /** Counts and logs a drop that neither publisher nor subscriber has asked for, and lets the session report it. */
    private void discarded(String client, int qos, DropReason reason, String cause) {
        Outbox outbox = byClient.get(client);
        if (outbox != null) {
            outbox.countLoss();
        }
        metrics.dropped(reason, qos);
        log.dropped(client, reason, cause, clock.millis());
    }

    /** Disconnects a client that does not keep up, if that is configured. The session and its queue remain. */
    void slow(Link link) {
        if (limits.slowClients() == StackSettings.SlowClients.DISCONNECT) {
            metrics.refused("connection", "slow");
            link.disconnect(ReasonCode.QUOTA_EXCEEDED, "too much waits for the client: it does not keep up");
        }
    }

    /** The copies that the client has yet to get. */
    public Backlog backlog(String client) {
        Outbox outbox = byClient.get(client);
        return outbox == null ? new Backlog(0, 0) : outbox.backlog();
    }

    /** The sum of {@link Backlog#inFlight} over all clients. */
    public long inFlight() {
        return inFlight;
    }

    /** The sum of {@link Backlog#waiting} over all clients. */
    public long waiting() {
        return waiting;
    }

    /** The memory that payloads and queues take, in bytes. */
    public long bufferedBytes() {
        return payloads.used() + queues.used();
    }

    /** The last message for the client that this run of the edge has dropped. */
    public Optional<Drop> lastDrop(String client) {
        return drops.of(client);
    }
}
