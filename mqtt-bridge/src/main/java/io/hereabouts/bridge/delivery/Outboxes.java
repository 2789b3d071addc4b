package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.SharedBudget;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The outboxes of an edge's sessions, and what they share: memory, the loader, and the counting of outcomes. Has no
 * I/O. Owned by the edge's thread.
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

    /** Finds another receiver for what a member of a shared subscription did not get. */
    public interface Reassigner {
        /**
         * Passes the message on.
         *
         * @param here is given another member at this edge, if there is one
         * @return completes when another edge has it or it is dropped; at once for a member here
         */
        CompletableFuture<Void> reassign(Recipient left, Message message, Consumer<Recipient> here, long now);
    }

    final EdgeConfig.Queues limits;
    final long retentionMillis;
    final EdgeMetrics metrics;
    final InstantSource clock;
    final FanOut fanOut;
    final UserPropertyNames names;
    final SharedBudget payloads;
    final SharedBudget queues;
    int round;

    private final MessageLoader loader;
    private final Reassigner shared;
    private final Map<String, Outbox> byClient = new HashMap<>();
    final Set<String> unlisted = new HashSet<>();
    private final List<Outbox> unflushed = new ArrayList<>();
    private final Deque<Copy> orphans = new ArrayDeque<>();
    private final LastDrops drops = new LastDrops();
    private final DropLog log = new DropLog();
    private boolean reassigning;

    public Outboxes(
            EdgeConfig config,
            EdgeMetrics metrics,
            InstantSource clock,
            DeliveryLog logs,
            FanOut fanOut,
            Reassigner shared) {
        this.fanOut = fanOut;
        this.names = config.names();
        this.limits = config.queues();
        this.retentionMillis = config.topics().deliveryRetention().toMillis();
        this.metrics = metrics;
        this.clock = clock;
        this.payloads = new SharedBudget(limits.bufferBytes());
        this.queues = new SharedBudget(limits.bufferBytes());
        this.loader = new MessageLoader(logs);
        this.shared = shared;
    }

    public FanOut fanOut() {
        return fanOut;
    }

    void add(Outbox outbox) {
        byClient.put(outbox.client, outbox);
        outbox.user = fanOut.sessions.userOf(outbox.client);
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
            unlisted.add(outbox.client);
        }
        // a checkpoint of this edge does not keep the log of another, so such a copy makes the outbox lag
        outbox.offer(new Copy(ref, recipient, outbox.isCatchingUp() ? Copy.RESTORED : round), message, now);
    }

    /** The edge's Kafka topic was recreated, so its offsets begin again. */
    void rewind(EdgeId edge) {
        byClient.values().stream()
                .filter(outbox -> outbox.progress.edge.equals(edge))
                .forEach(outbox -> outbox.progress.offset = 0);
    }

    void flushLater(Outbox outbox) {
        unflushed.add(outbox);
    }

    /** Passes what is ready to the links, one batch for each. */
    public void flush() {
        unflushed.forEach(Outbox::flush);
        unflushed.clear();
    }

    /** Begins a round: the time between two checkpoints. */
    public void nextRound() {
        round = (round + 1) & Integer.MAX_VALUE;
    }

    /**
     * The clients that were offered a copy since the last call which only their cursor can keep: a retained one, or one
     * of a shared subscription.
     */
    public List<String> takeUnlisted() {
        List<String> clients = List.copyOf(unlisted);
        unlisted.clear();
        return clients;
    }

    /** See {@link DeliveryDispatcher#remove}. */
    Runnable remove(Outbox outbox) {
        byClient.remove(outbox.client, outbox);
        List<Copy> shared = new ArrayList<>(0);
        outbox.clear(copy -> {
            if (isReassignable(copy)) {
                shared.add(copy);
            }
        });
        return () -> {
            shared.forEach(this::orphan);
            reassign();
        };
    }

    /**
     * Ends an outbox with its session. Shared copies that the client has not acknowledged go to another member of the
     * group, except those of QoS 2 that it was sent (MQTT 5.0 §4.8.2).
     */
    void end(Outbox outbox) {
        byClient.remove(outbox.client, outbox);
        outbox.clear(copy -> {
            if (isReassignable(copy)) {
                orphan(copy);
            } else if (copy.state != Copy.State.RECEIVED) {
                dropped(copy, DropReason.SESSION_ENDED);
            }
        });
        reassign();
    }

    private static boolean isReassignable(Copy copy) {
        boolean wasSent = copy.state == Copy.State.SENT || copy.state == Copy.State.RECEIVED;
        return copy.recipient.group() != null && !(wasSent && copy.recipient.qos() == 2);
    }

    private void orphan(Copy copy) {
        orphans.add(copy);
        queues.add(null, CopyQueue.COPY_BYTES);
    }

    /** A batch at a time, since their payloads have to be loaded. */
    private void reassign() {
        if (reassigning || orphans.isEmpty()) {
            return;
        }
        reassigning = true;
        List<Copy> next = new ArrayList<>();
        for (long bytes = 0;
                !orphans.isEmpty() && bytes < (4L << 20);
                bytes += next.get(next.size() - 1).ref.loadedBytes()) {
            next.add(orphans.remove());
            queues.add(null, -CopyQueue.COPY_BYTES);
        }
        List<CompletableFuture<Void>> passed = new ArrayList<>();
        load(
                next,
                (copy, message) -> message.ifPresentOrElse(
                        found -> passed.add(reassign(copy, found, clock.millis())),
                        () -> dropped(copy, DropReason.RETENTION)),
                () -> {
                    flush();
                    EdgeLoop.watch(CompletableFuture.allOf(passed.toArray(CompletableFuture<?>[]::new))
                            .handle((done, failure) -> {
                                reassigning = false;
                                reassign();
                                return null;
                            }));
                });
    }

    private CompletableFuture<Void> reassign(Copy copy, Message message, long now) {
        return shared.reassign(copy.recipient, message, member -> offer(member, copy.ref, message, now), now);
    }

    /** Whether copies of ended sessions are on their way to other members. */
    public boolean isReassigning() {
        return reassigning;
    }

    /** Loads the messages of the copies, then passes each on, in order; it is empty if the log does not have it. */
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

    /** Measures the latency, but not of replayed publications, which no edge received, nor of retained ones. */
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
            // another member may be inside
            orphan(copy);
            reassign();
        } else {
            dropped(copy.recipient.client(), copy.recipient.qos(), reason);
        }
    }

    void dropped(String client, int qos, DropReason reason) {
        drops.dropped(client, new Drop(reason, qos, clock.millis()));
        switch (reason) {
            case CLIENT_QUEUE_FULL ->
                discarded(client, qos, reason, "its queue is full; see edge.queue-messages and edge.queue-bytes");
            case PACKET_TOO_LARGE -> discarded(client, qos, reason, "they exceed the client's Maximum Packet Size");
            case RETENTION -> discarded(client, qos, reason, "Kafka has deleted them; see topics.retention");
            default -> metrics.dropped(reason, qos);
        }
    }

    private void discarded(String client, int qos, DropReason reason, String cause) {
        metrics.dropped(reason, qos);
        log.dropped(client, reason, cause, clock.millis());
    }

    /** Disconnects a client that does not keep up, if that is configured. Its session stays, with what waits in it. */
    void slow(Link link) {
        if (limits.disconnectsSlow()) {
            metrics.refused("connection", "slow");
            link.disconnect(ReasonCode.QUOTA_EXCEEDED, "too much waits for the client: it does not keep up");
        }
    }

    /** The copies that the client has yet to get. */
    public Backlog backlog(String client) {
        Outbox outbox = byClient.get(client);
        return outbox == null ? new Backlog(0, 0) : outbox.backlog();
    }

    /** The sum over all clients; linear in their number. */
    public long total(ToIntFunction<Backlog> of) {
        return byClient.values().stream()
                .mapToLong(outbox -> of.applyAsInt(outbox.backlog()))
                .sum();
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
