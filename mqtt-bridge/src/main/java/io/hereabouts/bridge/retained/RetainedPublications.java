package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.DeliveryInterceptor;
import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.delivery.Outboxes;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.publish.PublicationWriter;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.RetainedSource;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.schemas.kafka.Generations;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;

/**
 * Retains the last publication of each topic name and entity, and delivers it to new subscriptions and to those whose
 * neighborhood the entity enters. Owned by the edge loop once started.
 */
public final class RetainedPublications implements RetainedSource, DeliveryInterceptor {

    /** Holds a payload of 1,000 bytes for each device, even if all devices have to fit into the share of one user. */
    private static final long BYTES_PER_DEVICE = 2_048;

    /** The default holds at least this many devices, because every edge also keeps the messages of the other edges. */
    private static final int MIN_DEVICES = 100_000;

    private final EdgeConfig config;
    private final Admin admin;
    private final Supplier<Generations> generations;
    private final RetainedWriter writer;
    private final RetainedReader reader;
    private final RetainedDeliveries deliveries;

    /** Blocks until the Kafka topic {@code retained} has been read to its end. */
    public RetainedPublications(
            EdgeLifecycle lifecycle,
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            Admin admin,
            PublicationWriter publications,
            Supplier<Generations> generations,
            Subscriptions subscriptions,
            Outboxes outboxes) {
        RetainedTable table = new RetainedTable(maxBytes(config));
        this.config = config;
        this.admin = admin;
        this.generations = generations;
        this.writer = new RetainedWriter(publications, config.topics().retained(), table, loop.clock());
        this.reader = RetainedReader.load(lifecycle, config, loop, metrics, admin, table, writer, generations);
        this.deliveries =
                new RetainedDeliveries(subscriptions.table(), table, outboxes, loop, loop.clock(), reader::submit);
        loop.every(EdgeLoop.SWEEP, deliveries::sweep);
        loop.every(EdgeLoop.SWEEP, () -> reader.follow(subscriptions.neighborhoods()));
        metrics.gauge("hereabouts.edge.retained", table::size);
        metrics.gauge("hereabouts.edge.retained.bytes", table::bytes);
    }

    /** Returns {@code edge.retained-bytes}, or by default enough for one message from each device of a full edge. */
    static long maxBytes(EdgeConfig config) {
        return config.edgeSettings()
                .retainedBytes()
                .orElse(BYTES_PER_DEVICE
                        * Math.max(MIN_DEVICES, config.listeners().maxConnections()));
    }

    /** Where publications with RETAIN are written. Thread-safe. */
    public Publishing.RetainedSink sink() {
        return writer;
    }

    /**
     * Starts the reader thread.
     *
     * @param dispatched how far the edge has dispatched its deliveries; called on the reader thread
     */
    public void start(Supplier<LogPosition> dispatched) {
        reader.start(new RoutingWatermark(config, admin, dispatched, generations.get()), deliveries);
    }

    @Override
    public CompletableFuture<Matches> lookUp(List<Subscription> granted) {
        return deliveries.lookUp(granted);
    }

    @Override
    public @Nullable Predicate<Subscription> restrict(Routed routed, long now) {
        return deliveries.restrict(routed.position(), now);
    }

    @Override
    public List<Long> intercept(Routed routed, List<Long> handles, boolean live, long now) {
        return deliveries.intercept(routed, handles, live);
    }
}
