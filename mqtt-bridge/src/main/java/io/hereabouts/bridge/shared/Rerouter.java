package io.hereabouts.bridge.shared;

import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.schemas.kafka.RerouteHeader;
import io.hereabouts.schemas.mqtt.DropReason;
import io.hereabouts.schemas.record.Framing;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/**
 * Sends publications to another edge of their group, and knows which of them Kafka does not have yet. Owned by the
 * edge's thread.
 */
final class Rerouter {

    /** The offset of a publication that the edge's checkpoint need not wait for. */
    static final long NO_OFFSET = Long.MAX_VALUE;

    /** Publications that may be on their way before the edge applies backpressure. */
    private static final int MAX_PENDING = 8_000;

    /** For each hop so far. One that comes back waits for its group's next edge, as when the only member moves. */
    private static final long BACKOFF_MILLIS = 100;

    private record Delayed(long until, long number, Runnable send) {}

    private final RerouteWriter writer;
    private final EdgeMetrics metrics;
    private final PriorityQueue<Delayed> delayed =
            new PriorityQueue<>(Comparator.comparingLong(Delayed::until).thenComparingLong(Delayed::number));
    private final TreeMap<Long, Integer> pendingByOffset = new TreeMap<>();
    private CompletableFuture<Void> capacity = CompletableFuture.completedFuture(null);
    private int pending;
    private long count;
    private long reroutedAt;

    Rerouter(RerouteWriter writer, EdgeMetrics metrics) {
        this.writer = writer;
        this.metrics = metrics;
    }

    /**
     * Completes when Kafka has the publication, or it is dropped.
     *
     * @param tried the group's interest of the edge that has no member for it
     * @param offset of its record in this edge's deliveries, or {@link #NO_OFFSET}
     */
    CompletableFuture<Void> reroute(Interest tried, Message message, long offset, long now) {
        int qos = message.publication().getQos();
        reroutedAt = now;
        // routers end the way of one with a geofence after the last edge of the group
        boolean fenced = message.geofence() != null;
        if (message.hops() >= (fenced ? Byte.MAX_VALUE : RerouteHeader.MAX_HOPS)) {
            metrics.dropped(DropReason.GROUP_GONE, qos);
            return CompletableFuture.completedFuture(null);
        }
        metrics.rerouted("edge");
        pendingByOffset.merge(offset, 1, Integer::sum);
        if (++pending > MAX_PENDING && capacity.isDone()) {
            capacity = new CompletableFuture<>();
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        Runnable send = () -> {
            RerouteHeader header = new RerouteHeader(tried, message.hops() + 1);
            EdgeLoop.watch(writer.reroute(qos, message.key(), Framing.encode(message.publication()), header)
                    .handle((ok, failure) -> {
                        if (failure != null) {
                            metrics.dropped(DropReason.NOT_REROUTED, qos);
                        }
                        finished(offset);
                        done.complete(null);
                        return null;
                    }));
        };
        if (message.hops() == 0 || fenced) {
            send.run();
        } else {
            delayed.add(new Delayed(now + message.hops() * BACKOFF_MILLIS, count++, send));
        }
        return done;
    }

    private void finished(long offset) {
        pendingByOffset.computeIfPresent(offset, (at, many) -> many == 1 ? null : many - 1);
        if (--pending <= MAX_PENDING) {
            capacity.complete(null);
        }
    }

    void tick(long now) {
        while (!delayed.isEmpty() && delayed.element().until() <= now) {
            delayed.remove().send().run();
        }
        writer.tick();
    }

    /** The lowest offset of what is on its way; {@link #NO_OFFSET} if there is none. */
    long lowestPending() {
        return pendingByOffset.isEmpty() ? NO_OFFSET : pendingByOffset.firstKey();
    }

    /** Completes when more may be read. */
    CompletableFuture<Void> capacity() {
        return capacity;
    }

    /** When something was last on its way, milliseconds since 1970; 0 for never. */
    long busyAt(long now) {
        return pending > 0 ? now : reroutedAt;
    }
}
