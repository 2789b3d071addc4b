package io.hereabouts.bridge.retained;

import com.google.common.collect.Sets;
import io.hereabouts.bridge.delivery.DeliveryInterceptor;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.neighborhood.Membership;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;

/**
 * The retained messages of a {@link SimulatedRun}. It stands in for {@link RetainedReader} and {@link
 * RoutingWatermark}, which talk to Kafka.
 */
final class SimulatedRetained implements RetainedLookups.Source, Membership {
    private static final long GRACE_MILLIS = 12_000;

    final RetainedSenders senders;
    final RetainedMoves moves;
    final RetainedRecovery recovery;

    private final RetainedTable table = new RetainedTable(Long.MAX_VALUE);
    private final RetainedLog log = new RetainedLog(table, reason -> {
        throw new AssertionError(reason);
    });
    private final SimulatedRun run;
    private final SimulatedCluster cluster;
    private final Interests interests;
    private final RetainedFeed feed;
    private final RetainedLookups lookups;
    private final RetainedCheckpoints checkpoints;
    private final RetainedDeliveries deliveries;
    private final LiveVersions versions;

    /** The offset of the slice that the edge has read last, in each partition. */
    private final int[] slices = new int[SimulatedCluster.PARTITIONS];

    private int recordsRead;
    private boolean readsFilters;
    private boolean followsZone;
    private Watermarks committed = new Watermarks();

    SimulatedRetained(SimulatedRun run, SimulatedCluster cluster, Interests interests) {
        this.run = run;
        this.cluster = cluster;
        this.interests = interests;
        this.feed = new RetainedFeed(table, this, GRACE_MILLIS, cluster);
        this.lookups = new RetainedLookups(this, table, feed, cluster, GRACE_MILLIS);
        var subscriptions = run.subscriptions.table();
        var search = RetainedDeliveries.searchThrough(lookups::submit);
        this.senders = new RetainedSenders(
                subscriptions, run.clients, run.outboxes, run.fanOut, run.loop::add, cluster, cluster, search);
        this.versions = new LiveVersions(table.places(), run.clients, senders, Routed::position, cluster);
        this.deliveries = new RetainedDeliveries(
                subscriptions, table, run.outboxes, senders, versions, run.loop::add, cluster, this::submit);
        var cpu = new CpuQuotas(() -> 0, () -> 0);
        this.moves = new RetainedMoves(
                table.places(), subscriptions, run.clients, senders, versions, cpu, run.loop::add, run.searcher::add);
        this.recovery = new RetainedRecovery(
                subscriptions, run.clients, run.outboxes, deliveries, moves, cluster, GRACE_MILLIS);
        this.checkpoints = new RetainedCheckpoints(feed, lookups);
        cluster.retained.forEach(checkpoints::readRecord);
        cluster.retained.forEach(record -> log.apply(record, feed));
        recordsRead = cluster.retained.size();
    }

    List<DeliveryInterceptor> interceptors() {
        return List.of(deliveries, versions, recovery);
    }

    private void submit(RetainedLookup lookup) {
        long timeout = cluster.now + RetainedReader.LOOKUP_MILLIS;
        run.when(() -> cluster.now >= timeout, () -> lookup.result().complete(RetainedLookup.Snapshot.EMPTY));
        lookups.submit(lookup);
    }

    void tick() {
        moves.searchWaiting();
        recovery.searchRestored();
        log.rewrite(
                (key, version, last) -> run.writes.add(
                        () -> cluster.store(key, last == null ? null : last.publication(), version.headers())),
                cluster.now);
        if (cluster.random.nextInt(5) == 0) {
            deliveries.sweep();
            recovery.sweep();
            lookups.follow(interests.neighborhoods());
            table.stream()
                    .filter(each -> each.expiresAt() <= cluster.now)
                    .sorted((one, other) -> RetainedMessage.SENDING_ORDER.compare(one.position(), other.position()))
                    .forEach(expired -> run.writes.add(() ->
                            cluster.store(expired.key(), null, expired.version().headers())));
        }
    }

    /** Runs one iteration of the reader's loop, which gets one record of {@code retained} and one of {@code filters}. */
    void read() {
        advance();
        readRecord();
        readSlice(cluster.random.nextInt(slices.length));
    }

    void readAll() {
        advance();
        while (recordsRead < cluster.retained.size()) {
            readRecord();
        }
        for (int partition = 0; partition < slices.length; partition++) {
            while (readsFilters && slices[partition] < lastSlice(partition)) {
                readSlice(partition);
            }
        }
    }

    private void advance() {
        checkpoint();
        try {
            lookups.advance(this::isRouted);
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
        if (run.dispatcher.position().offset() == cluster.deliveries(run.id).size()) {
            committed = cluster.committed();
        }
        List<RetainedCandidate> due = feed.due(this::isRouted);
        List<RetainedCandidate> dueForMoves = feed.dueForMoves(this::isRouted);
        if (!due.isEmpty() || !dueForMoves.isEmpty()) {
            run.loop.add(() -> {
                cluster.trace(run.id + " offers " + due + dueForMoves);
                deliveries.deliver(due);
                dueForMoves.forEach(versions::sendIfMissed);
            });
        }
        checkpoint();
    }

    private void checkpoint() {
        checkpoints.advance(reached -> run.loop.add(() -> recovery.reached(reached)));
    }

    private boolean isRouted(Retained retained) {
        SourcePosition at = retained.position();
        return committed.merged(run.dispatcher.position().watermarks()).covers(1, at.partition(), at.offset());
    }

    private void readRecord() {
        if (recordsRead < cluster.retained.size()) {
            cluster.trace(run.id + " reads record " + recordsRead);
            checkpoints.readRecord(cluster.retained.get(recordsRead));
            log.apply(cluster.retained.get(recordsRead++), feed)
                    .filter(update -> update.hasPlace() && versions.hasRecentMove())
                    .ifPresent(feed::changedDuringMoves);
        }
    }

    private int lastSlice(int partition) {
        return cluster.partitions.get(partition).slices.size() - 1;
    }

    private SimulatedCluster.Slice slice(int partition) {
        return cluster.partitions.get(partition).slices.get(slices[partition]);
    }

    private static TopicPartition filters(int partition) {
        return new TopicPartition("filters", partition);
    }

    private void readSlice(int partition) {
        if (!readsFilters || slices[partition] == lastSlice(partition)) {
            return;
        }
        Set<String> before = slice(partition).members();
        int offset = ++slices[partition];
        SimulatedCluster.Slice after = slice(partition);
        checkpoints.readSlice(new SourcePosition(1, partition, offset));
        if (followsZone) {
            cluster.trace(run.id + " reads " + after);
            run.loop.add(() -> deliveries.left(SimulatedCluster.ZONE, Sets.difference(before, after.members())));
            Set<String> entered = Sets.difference(after.members(), before);
            lookups.entered(SimulatedCluster.ZONE, entered, filters(partition), offset);
        }
    }

    @Override
    public Map<TopicPartition, Long> retainedEnds() {
        for (int partition = 0; partition < SimulatedCluster.PARTITIONS; partition++) {
            feed.endsAt(new SourcePosition(
                    1, partition, cluster.partitions.get(partition).publications.size()));
        }
        return Map.of(SimulatedCluster.RETAINED, (long) cluster.retained.size());
    }

    @Override
    public Map<TopicPartition, Long> allEnds() {
        Map<TopicPartition, Long> ends = new HashMap<>(retainedEnds());
        IntStream.range(0, readsFilters ? slices.length : 0)
                .forEach(each -> ends.put(filters(each), lastSlice(each) + 1L));
        return ends;
    }

    @Override
    public boolean hasReached(Map<TopicPartition, Long> ends) {
        return recordsRead >= ends.getOrDefault(SimulatedCluster.RETAINED, 0L)
                && IntStream.range(0, slices.length)
                        .allMatch(each -> slices[each] + 1L >= ends.getOrDefault(filters(each), 0L));
    }

    @Override
    public void follow(Set<NeighborhoodId> neighborhoods) {
        followsZone = false;
        neighborhoods.forEach(this::add);
    }

    @Override
    public void add(NeighborhoodId neighborhood) {
        followsZone = true;
        readsFilters = true;
    }

    @Override
    public boolean contains(NeighborhoodId neighborhood, String entity) {
        return of(neighborhood).contains(entity);
    }

    @Override
    public List<Set<String>> slices(NeighborhoodId neighborhood, Predicate<SourcePosition> test) {
        return IntStream.range(0, followsZone && neighborhood.hasMembers() ? slices.length : 0)
                .filter(each -> slices[each] > 0 && test.test(new SourcePosition(1, each, slices[each])))
                .mapToObj(each -> slice(each).members())
                .toList();
    }

    @Override
    public int count(NeighborhoodId neighborhood) {
        return of(neighborhood).size();
    }

    @Override
    public List<String> of(NeighborhoodId neighborhood) {
        return IntStream.range(0, followsZone ? slices.length : 0)
                .boxed()
                .flatMap(each -> slice(each).members().stream())
                .toList();
    }
}
