package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.DeliveryLog;
import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.location.ClientLocations;
import io.hereabouts.bridge.outbox.DeliveryDispatcher;
import io.hereabouts.bridge.outbox.Outboxes;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.Activations;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.avro.Applied;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.subscription.Subscription;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * One run of an edge in {@link RetainedSimulationTest}, with the real code for retained messages, deliveries, outboxes
 * and the catch-up of sessions. Each thread is a queue of tasks, so any thread can fall behind.
 */
final class SimulatedRun implements DeliveryLog, Interests.Requests {
    private static final EdgeMetrics METRICS = new EdgeMetrics(EdgeId.of("all"), new SimpleMeterRegistry());
    private static final Map<EdgeId, EdgeConfig> CONFIGS = new ConcurrentHashMap<>();

    final EdgeId id;
    final ClientTable clients = new ClientTable(new ClientLocations(Optional.empty()));
    final Subscriptions subscriptions;
    final Outboxes outboxes;
    final FanOut fanOut;
    final DeliveryDispatcher dispatcher;
    final SimulatedRetained retained;
    final Queue<Runnable> loop = new ArrayDeque<>();
    final Queue<Runnable> searcher = new ArrayDeque<>();

    /** The writes to the Kafka topic {@code retained} that are in flight. A crash loses them. */
    final Queue<Runnable> writes = new ArrayDeque<>();

    /** The publications whose records are among the {@link #writes}. */
    final List<SimulatedCluster.Version> unacknowledged = new ArrayList<>();

    private final SimulatedCluster cluster;
    private final Interests interests;
    private final Queue<Runnable> requests = new ArrayDeque<>();
    private final Map<Long, Interest> requested = new HashMap<>();
    private final Set<Interest> active = new HashSet<>();
    private final List<BooleanSupplier> waits = new ArrayList<>();

    SimulatedRun(EdgeId id, SimulatedCluster cluster, LogPosition checkpoint) {
        this.id = id;
        this.cluster = cluster;
        EdgeConfig config = CONFIGS.computeIfAbsent(
                id,
                first -> EdgeConfig.builder(id, KafkaConnection.to("unused:0"), TopicCatalogue.withPartitions(1))
                        .build());
        this.interests = new Interests(id, this, List.of(1), Integer.MAX_VALUE, cluster.random.nextLong() >>> 2);
        this.subscriptions = new Subscriptions(interests, clients);
        this.fanOut = new FanOut(
                subscriptions.table(), clients, METRICS, new CpuQuotas(() -> 0, () -> 0), UserPropertyNames.DEFAULT);
        this.outboxes = new Outboxes(config, METRICS, cluster, this, clients, fanOut, (left, message, here, now) -> {
            throw new AssertionError("no subscription is shared");
        });
        this.retained = new SimulatedRetained(this, cluster, interests);
        this.dispatcher = new DeliveryDispatcher(
                clients,
                subscriptions,
                new Activations(interests, subscriptions, clients),
                interests.routers(),
                fanOut,
                outboxes,
                METRICS,
                this,
                retained.interceptors(),
                new DeliveryDispatcher.Start(checkpoint, cluster.deliveries(id).size()));
    }

    /** Lets one thread take one step. */
    void step() {
        switch (cluster.random.nextInt(10)) {
            case 0 -> runOne(writes);
            case 1 -> runOne(requests);
            case 2 -> runOne(searcher);
            case 3, 4 -> retained.read();
            case 5, 6 -> consume(1 + cluster.random.nextInt(3));
            default -> runOne(loop);
        }
        endWaits();
    }

    /** Lets each thread finish the work that it has. */
    void drain() {
        runAll(writes);
        runAll(requests);
        runAll(searcher);
        retained.readAll();
        consume(Integer.MAX_VALUE);
        endWaits();
        runAll(loop);
    }

    void tick() {
        dispatcher.catchUp();
        retained.tick();
    }

    private static void runOne(Queue<Runnable> tasks) {
        Optional.ofNullable(tasks.poll()).ifPresent(Runnable::run);
    }

    static void runAll(Queue<Runnable> tasks) {
        while (!tasks.isEmpty()) {
            tasks.remove().run();
        }
    }

    /** Runs a task on the edge loop once the condition holds. */
    void when(BooleanSupplier condition, Runnable task) {
        waits.add(() -> condition.getAsBoolean() && loop.add(task));
    }

    private void endWaits() {
        waits.removeIf(BooleanSupplier::getAsBoolean);
    }

    boolean isActive(Subscription subscription) {
        return active.contains(subscription.interest(id));
    }

    private void consume(int limit) {
        var log = cluster.deliveries(id);
        int from = (int) dispatcher.position().offset();
        int end = from + Math.min(limit, log.size() - from);
        try {
            for (var record : log.subList(from, end)) {
                switch (Framing.decode(record.value())) {
                    case Delivery delivery -> {
                        Routed routed = Routed.of(of(id), record, delivery);
                        cluster.trace(id + " dispatches "
                                + routed.message().publication().getPublicationId() + " to " + delivery.getHandles());
                        dispatcher.dispatch(routed, cluster.now);
                    }
                    case Applied applied -> resolved(applied.getOffset());
                    default -> throw new AssertionError(record);
                }
            }
        } catch (UndecodableException e) {
            throw new AssertionError(e);
        }
        dispatcher.dispatchedUpTo(end);
    }

    private void resolved(long requestId) {
        Optional.ofNullable(requested.remove(requestId)).ifPresent(active::add);
        interests.resolved(requestId, 1, ReasonCode.SUCCESS, "", Map.of());
    }

    @Override
    public void request(Interest interest, String descriptor, long requestId, @Nullable String user) {
        requested.put(requestId, interest);
        requests.add(() -> cluster.activate(interest, requestId));
    }

    @Override
    public void withdraw(Interest interest) {
        throw new AssertionError("an edge keeps the interests of the sessions that have left it");
    }

    @Override
    public TopicPartition of(EdgeId edge) {
        return cluster.logs.of(edge);
    }

    @Override
    public CompletableFuture<Batch> read(TopicPartition log, long offset) {
        return cluster.logs
                .read(log, offset)
                .thenApplyAsync(
                        batch -> log.equals(SimulatedCluster.RETAINED)
                                ? new Batch(
                                        batch.from(),
                                        batch.next(),
                                        List.copyOf(cluster.retained.subList((int) batch.from(), (int) batch.next())))
                                : batch,
                        loop::add);
    }

    @Override
    public CompletableFuture<Long> cut(EdgeId edge) {
        var cut = new CompletableFuture<Long>();
        when(
                cluster.whenRouted(),
                () -> cut.complete((long) cluster.deliveries(edge).size()));
        return cut;
    }

    @Override
    public boolean hasDeleted(RecordRef ref) {
        return false;
    }

    @Override
    public void deleteBefore(EdgeId edge, long offset) {
        throw new AssertionError("no round deletes deliveries");
    }
}
