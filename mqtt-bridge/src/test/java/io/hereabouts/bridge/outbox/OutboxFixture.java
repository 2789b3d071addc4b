package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.delivery.Outbound;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.delivery.ScriptedLog;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.location.ClientLocations;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.Activations;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.bridge.subscription.RequestLog;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RetainFlag;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.UndecodableException;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;

/** A fixture with the outboxes of an edge. The test controls the delivery log, the clock and the meters. */
public final class OutboxFixture {

    static final EdgeId EDGE = EdgeId.of("e");

    final ScriptedLog log = new ScriptedLog();
    final List<String> reassigned = new ArrayList<>();
    long now;

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    final ClientTable sessions = new ClientTable(new ClientLocations(Optional.empty()));
    final Interests interests = new Interests(EDGE, new RequestLog(), List.of(1), 1_000, 0);
    final Subscriptions subscriptions = new Subscriptions(interests, sessions);
    final Activations activations = new Activations(interests, subscriptions, sessions);
    final EdgeMetrics metrics = new EdgeMetrics(EDGE, meters);
    private final FanOut fanOut =
            new FanOut(subscriptions.table(), sessions, metrics, new CpuQuotas(), UserPropertyNames.DEFAULT);
    private final Outboxes outboxes;

    /** Creates the fixture. The function {@code limits} can change the edge's default configuration. */
    public OutboxFixture(UnaryOperator<EdgeConfig.Builder> limits) {
        EdgeConfig config = limits.apply(
                        EdgeConfig.builder(EDGE, KafkaConnection.to("unused:0"), TopicCatalogue.withPartitions(1)))
                .build();
        outboxes = new Outboxes(
                config, metrics, () -> Instant.ofEpochMilli(now), log, sessions, fanOut, (left, message, here, at) -> {
                    reassigned.add(message.publication().getPublicationId());
                    return CompletableFuture.completedFuture(null);
                });
    }

    public SubscriptionTable table() {
        return subscriptions.table();
    }

    public ClientTable clients() {
        return sessions;
    }

    public FanOut fanOut() {
        return fanOut;
    }

    public Outboxes outboxes() {
        return outboxes;
    }

    /** Opens an outbox for each client, all on one link. */
    public RecordingLink connect(String... clients) {
        RecordingLink link = new RecordingLink(100);
        for (String client : clients) {
            open(client).connected(link, null, now);
        }
        return link;
    }

    /** Connects a client that has a persistent session. Each write of the session adds its task to the queue. */
    public RecordingLink reconnect(String client, Queue<Runnable> writes) {
        RecordingLink link = new RecordingLink(100);
        Objects.requireNonNull(outboxes.of(client))
                .connected(
                        link,
                        task -> writes.add(() -> {
                            task.run();
                            outboxes.flush();
                        }),
                        now);
        return link;
    }

    /** Ends the client's connection, and keeps its outbox. */
    public void disconnect(String client) {
        Objects.requireNonNull(outboxes.of(client)).disconnected();
    }

    /** Encodes the client's outbox as a commit of its session would. */
    public StoredOutbox store(String client) {
        Outbox outbox = Objects.requireNonNull(outboxes.of(client));
        return StoredOutbox.of(
                outbox, new LogPosition(EDGE, 0, new Watermarks()), outbox.isLagging(), false, log, null);
    }

    /** Replaces the client's outbox by a stored one that has caught up, as after a crash with a later checkpoint. */
    public void restore(String client, StoredOutbox stored) throws UndecodableException {
        var _ = outboxes.remove(Objects.requireNonNull(outboxes.of(client)));
        Outbox outbox = stored.restore(client, new LogPosition(EDGE, 1, new Watermarks()), outboxes);
        outbox.progress.catchingUp = false;
        outboxes.add(outbox);
    }

    /** Sets the clock, in milliseconds since 1970. */
    public void setTime(long millis) {
        now = millis;
    }

    /** Reports the client's PUBACK for a packet. */
    public void acknowledge(RecordingLink link, Outbound.Publish packet) {
        Objects.requireNonNull(outboxes.of(packet.recipient().client()))
                .acknowledged(
                        link, List.of(new Acknowledgement(Acknowledgement.Kind.COMPLETED, packet.packetId())), now);
    }

    Outbox open(String client) {
        Outbox outbox = outboxes.newOutbox(client, new SessionProgress(EDGE, 0, null));
        outboxes.add(outbox);
        return outbox;
    }

    static Recipient recipient(String client, int qos) {
        return new Recipient(client, qos, List.of(), List.of(), RetainFlag.CLEARED, null);
    }

    /** Appends the publication to the delivery log, and offers it to the recipient's outbox. */
    void offer(Recipient recipient, Publication publication) {
        Routed routed = log.append(EDGE, 0, publication);
        outboxes.offer(recipient, routed.ref(), routed.message(), now);
        outboxes.flush();
    }

    long dropped(DropReason reason) {
        return count("dropped", "reason", reason.tag());
    }

    /** Returns the sum of the counters {@code hereabouts.edge.<name>} that have these tags. */
    long count(String name, String... tags) {
        return (long) meters.find("hereabouts.edge." + name).tags(tags).counters().stream()
                .mapToDouble(Counter::count)
                .sum();
    }
}
