package io.hereabouts.bridge.retained;

import com.google.common.collect.Sets;
import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.neighborhood.Membership;
import io.hereabouts.bridge.neighborhood.MembershipCache;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.kafka.RetainedKey;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

/** The retained messages of a {@link SimulatedRun}, with the thread that reads {@code retained} and {@code filters}. */
final class SimulatedRetained implements RetainedKafka, Membership {
    final RetainedDeliveries deliveries;

    private final RetainedTable table = new RetainedTable(Long.MAX_VALUE);
    private final RetainedLog log = new RetainedLog(table, reason -> {
        throw new AssertionError(reason);
    });
    private final SimulatedRun run;
    private final SimulatedCluster cluster;

    /** The offset of the slice that the edge has read last, in each partition. */
    private final int[] slices = new int[SimulatedCluster.PARTITIONS];

    private int recordsRead;
    private boolean isFollowing;

    SimulatedRetained(SimulatedRun run, SimulatedCluster cluster, Interests interests, LogPosition checkpoint) {
        this.run = run;
        this.cluster = cluster;
        this.deliveries = new RetainedDeliveries(
                table,
                this,
                new RetainedDeliveries.Start(checkpoint.watermarks(), cluster.committed()::covers),
                interests,
                run.subscriptions.table(),
                run.clients,
                run.outboxes,
                run.fanOut,
                new CpuQuotas(() -> 0, () -> 0),
                run.loop::add,
                run.searcher::add,
                cluster,
                cluster);
        cluster.retained.forEach(record -> log.apply(record).ifPresent(deliveries::loaded));
        recordsRead = cluster.retained.size();
    }

    void tick() {
        deliveries.tick();
        log.rewrite(
                (key, version, last) -> run.writes.add(
                        () -> cluster.store(key, last == null ? null : last.publication(), version.headers())),
                cluster.now);
        if (cluster.random.nextInt(5) == 0) {
            deliveries.sweep();
        }
    }

    /** Reads one record of {@code retained}, and one of {@code filters}. */
    void read() {
        readRecord();
        readSlice(cluster.random.nextInt(slices.length));
    }

    void readAll() {
        while (recordsRead < cluster.retained.size()) {
            readRecord();
        }
        for (int partition = 0; partition < slices.length; partition++) {
            while (isFollowing && slices[partition] < lastSlice(partition)) {
                readSlice(partition);
            }
        }
    }

    private void readRecord() {
        if (recordsRead < cluster.retained.size()) {
            log.apply(cluster.retained.get(recordsRead++))
                    .ifPresent(stored -> run.loop.add(() -> deliveries.stored(stored)));
        }
    }

    private int lastSlice(int partition) {
        return cluster.partitions.get(partition).slices.size() - 1;
    }

    private Set<String> slice(int partition) {
        return cluster.partitions.get(partition).slices.get(slices[partition]);
    }

    private void readSlice(int partition) {
        if (isFollowing && slices[partition] < lastSlice(partition)) {
            Set<String> before = slice(partition);
            slices[partition]++;
            Set<String> after = slice(partition);
            var change = new MembershipCache.Change(
                    SimulatedCluster.ZONE, Sets.difference(after, before), Sets.difference(before, after));
            run.loop.add(() -> {
                cluster.trace(run.id + " learns of " + change);
                deliveries.membersChanged(change);
            });
        }
    }

    private CompletableFuture<Void> when(BooleanSupplier condition) {
        var done = new CompletableFuture<Void>();
        run.when(condition, () -> done.complete(null));
        return done;
    }

    @Override
    public CompletableFuture<Void> whenRetainedIsRead() {
        int end = cluster.retained.size();
        return when(() -> recordsRead >= end);
    }

    @Override
    public CompletableFuture<Void> whenAllDispatched() {
        return run.cut(run.id)
                .thenCompose(cut -> when(() -> run.dispatcher.position().offset() >= cut));
    }

    @Override
    public boolean isReplayed() {
        return run.dispatcher.hasReachedStart();
    }

    @Override
    public Membership members() {
        return this;
    }

    @Override
    public CompletableFuture<Void> follow(Set<NeighborhoodId> neighborhoods) {
        isFollowing = true;
        int[] ends = IntStream.range(0, slices.length).map(this::lastSlice).toArray();
        return when(() -> IntStream.range(0, slices.length).allMatch(each -> slices[each] >= ends[each]));
    }

    @Override
    public void followOnly(Set<NeighborhoodId> neighborhoods) {
        isFollowing = false;
        Arrays.fill(slices, 0);
    }

    @Override
    public void write(Routed delivery) {
        Message message = delivery.message();
        RetainedKey key = DeliveredRetained.keyOf(message);
        var version = RetainedVersion.next(table.version(key), delivery.position());
        run.writes.add(() -> cluster.store(key, message.publication(), version.headers()));
    }

    @Override
    public boolean contains(NeighborhoodId neighborhood, String entity) {
        return slice(SimulatedCluster.partitionOf(entity)).contains(entity);
    }

    @Override
    public int count(NeighborhoodId neighborhood) {
        return of(neighborhood).size();
    }

    @Override
    public List<String> of(NeighborhoodId neighborhood) {
        return IntStream.range(0, slices.length)
                .boxed()
                .flatMap(each -> slice(each).stream())
                .toList();
    }

    @Override
    public List<NeighborhoodId> changedAfter(int generation, int partition, long offset) {
        return slices[partition] > offset ? List.of(SimulatedCluster.ZONE) : List.of();
    }
}
