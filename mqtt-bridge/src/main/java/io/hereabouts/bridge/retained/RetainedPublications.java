package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.DeliveryInterceptor;
import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.delivery.Outboxes;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.publish.PublicationWriter;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.subscription.RetainedSource;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.schemas.kafka.Generations;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Retains the last publication of each topic name and entity, and delivers it to new subscriptions and to those whose
 * neighborhood the entity enters. Owned by the edge loop once started.
 */
public final class RetainedPublications implements RetainedSource, DeliveryInterceptor {

    private final EdgeRuntime runtime;
    private final Supplier<Generations> generations;
    private final RetainedWriter writer;
    private final RetainedReader reader;
    private final RetainedDeliveries deliveries;

    /** Blocks until the Kafka topic {@code retained} has been read to its end. */
    public RetainedPublications(
            EdgeRuntime runtime,
            PublicationWriter publications,
            Supplier<Generations> generations,
            Subscriptions subscriptions,
            Outboxes outboxes) {
        RetainedTable table = new RetainedTable(runtime.config().publish().retainedBytes());
        this.runtime = runtime;
        this.generations = generations;
        this.writer = new RetainedWriter(publications, runtime.config().topics().retained(), table, runtime.clock());
        this.reader = RetainedReader.load(runtime, table, writer, generations);
        this.deliveries = new RetainedDeliveries(
                subscriptions.table(), table, outboxes, runtime.loop(), runtime.clock(), reader::submit);
        runtime.every(EdgeRuntime.SWEEP, deliveries::sweep);
        runtime.every(EdgeRuntime.SWEEP, () -> reader.follow(subscriptions.neighborhoods()));
        runtime.gauge("hereabouts.edge.retained", table::size);
        runtime.gauge("hereabouts.edge.retained.bytes", table::bytes);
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
        reader.start(new RoutingWatermark(runtime, dispatched, generations.get()), deliveries);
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
