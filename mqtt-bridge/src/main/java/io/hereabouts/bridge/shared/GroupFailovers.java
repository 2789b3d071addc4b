package io.hereabouts.bridge.shared;

import io.hereabouts.bridge.delivery.DeliveryLog;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.Peers;
import io.hereabouts.bridge.subscription.KnownGroups;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Group;
import io.hereabouts.schemas.avro.EdgeCheckpoint;
import io.hereabouts.schemas.avro.GroupFailover;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Reroutes the deliveries of shared subscriptions on behalf of an edge that is down. For each group, rendezvous hashing
 * chooses one of the other edges that have members of the group. The chosen edge reads the failed edge's deliveries,
 * starting at the failed edge's checkpoint. The chosen edge records its progress in its own checkpoint, so that no edge
 * handles these deliveries again. Performs no I/O. Confined to the edge loop.
 */
final class GroupFailovers {

    private static final Duration SILENCE = Duration.ofSeconds(10);

    private record Share(String edge, long group) {}

    /** The progress of reading the deliveries of one failed edge. */
    private static final class Scan {
        Watermarks seen = new Watermarks();
        long next = -1;
        boolean busy;
    }

    private final Peers peers;
    private final KnownGroups groups;
    private final DeliveryLog logs;
    private final Rerouter rerouter;
    private final InstantSource clock;
    private final Map<Share, Long> rerouted = new LinkedHashMap<>();
    private final Map<String, Scan> scans = new HashMap<>();

    GroupFailovers(Peers peers, KnownGroups groups, DeliveryLog logs, Rerouter rerouter, InstantSource clock) {
        this.peers = peers;
        this.groups = groups;
        this.logs = logs;
        this.rerouter = rerouter;
        this.clock = clock;
        peers.checkpoint(peers.self().value())
                .ifPresent(last -> last.getFailovers()
                        .forEach(each -> rerouted.put(new Share(each.getEdge(), each.getGroup()), each.getOffset())));
    }

    /**
     * Returns the offset in an edge's deliveries below which other edges have rerouted a group's publications on its
     * behalf; 0 if they have rerouted none.
     *
     * @param group the group's handle
     */
    long reroutedUpTo(String edge, long group) {
        return peers.registry().checkpoints().values().stream()
                .flatMap(checkpoint -> checkpoint.value().getFailovers().stream())
                .filter(each -> each.getGroup() == group && each.getEdge().equals(edge))
                .mapToLong(GroupFailover::getOffset)
                .reduce(rerouted.getOrDefault(new Share(edge, group), 0L), Math::max);
    }

    /**
     * Returns how far this edge has rerouted the deliveries of failed edges, for its checkpoint. An entry is removed
     * once the failed edge has restarted and read past the entry's offset, or has deleted its checkpoint.
     */
    List<GroupFailover> progress() {
        rerouted.entrySet()
                .removeIf(each -> peers.checkpoint(each.getKey().edge())
                        .map(last -> last.getRead() >= each.getValue())
                        .orElse(true));
        return rerouted.entrySet().stream()
                .map(each ->
                        new GroupFailover(each.getKey().edge(), each.getKey().group(), each.getValue()))
                .toList();
    }

    /** Forgets the progress, which risks duplicates, because it could hide new deliveries after a log truncation. */
    void forgetProgress() {
        rerouted.clear();
    }

    void tick() {
        scans.entrySet().removeIf(scan -> !scan.getValue().busy && !peers.isDown(scan.getKey(), SILENCE));
        peers.registry().checkpoints().keySet().forEach(this::advance);
    }

    private void advance(String edge) {
        EdgeCheckpoint last = peers.checkpoint(edge).orElse(null);
        if (last == null || !peers.isDown(edge, SILENCE)) {
            return;
        }
        Map<Long, Long> shares = new HashMap<>();
        for (long group : last.getGroups()) {
            if (groups.joined().contains(group)
                    && peers.isChosen(group, other -> other.getGroups().contains(group))) {
                shares.put(group, Math.max(last.getRead(), reroutedUpTo(edge, group)));
            }
        }
        Scan scan = scans.computeIfAbsent(edge, of -> new Scan());
        if (shares.isEmpty() || scan.busy) {
            return;
        }
        long from = Collections.min(shares.values());
        if (from != scan.next) {
            scan.seen = Watermarks.of(last.getReadWatermarks());
        }
        scan.busy = true;
        EdgeLoop.watch(logs.read(logs.of(EdgeId.of(edge)), from)
                .thenCompose(batch -> reroute(EdgeId.of(edge), batch, shares, scan.seen)
                        .thenRun(() -> {
                            shares.forEach((group, offset) ->
                                    rerouted.put(new Share(edge, group), Math.max(offset, batch.next())));
                            scan.next = batch.next();
                            scan.busy = false;
                            if (batch.next() > from) {
                                advance(edge);
                            }
                        })));
    }

    private CompletableFuture<Void> reroute(
            EdgeId edge, DeliveryLog.Batch batch, Map<Long, Long> shares, Watermarks seen) {
        List<CompletableFuture<Void>> sent = new ArrayList<>();
        for (ConsumerRecord<byte[], byte[]> record : batch.records()) {
            Routed.reread(logs.of(edge), record, shares::containsKey)
                    .filter(routed -> seen.advance(routed.delivery()))
                    .ifPresent(routed -> {
                        for (long handle : routed.delivery().getHandles()) {
                            Group group = groups.get(handle);
                            if (group != null && record.offset() >= shares.getOrDefault(handle, Long.MAX_VALUE)) {
                                sent.add(rerouter.reroute(
                                        group.interestOf(edge), routed.message(), Rerouter.NO_OFFSET, clock.millis()));
                            }
                        }
                    });
        }
        return CompletableFuture.allOf(sent.toArray(CompletableFuture<?>[]::new));
    }
}
