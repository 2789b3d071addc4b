package io.hereabouts.bridge.retained;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.DeliveryInterceptor;
import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.outbox.Outboxes;
import io.hereabouts.bridge.publish.KafkaPublicationLookup;
import io.hereabouts.bridge.publish.PublicationWriter;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.bridge.subscription.MoveListener;
import io.hereabouts.bridge.subscription.RetainedSource;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;

/**
 * The retained messages of an ordinary edge. This class keeps the last publication with RETAIN for each topic name and
 * entity. It delivers that publication to new subscriptions, and to existing subscriptions when the entity enters their
 * neighborhood, or when they move to the publication's place. Confined to the edge loop once started.
 */
public final class RetainedPublications implements RetainedSource {

    private final EdgeConfig config;
    private final Admin admin;
    private final Supplier<Generations> generations;
    private final RetainedWriter writer;
    private final RetainedReader reader;
    private final RetainedSenders senders;
    private final RetainedDeliveries deliveries;
    private final LiveVersions versions;
    private final RetainedRecovery recovery;
    private final RetainedCatalog catalog;

    /**
     * Loads the retained messages. Blocks until the Kafka topic {@code retained} has been read to its end.
     *
     * @param kafkaTime returns a recent time by Kafka's clock, in milliseconds since 1970; must be thread-safe
     */
    public RetainedPublications(
            EdgeLifecycle lifecycle,
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            Admin admin,
            LongSupplier kafkaTime,
            PublicationWriter publications,
            Supplier<Generations> generations,
            Interests interests,
            SubscriptionTable subscriptions,
            ClientTable clients,
            Outboxes outboxes,
            FanOut fanOut) {
        RetainedTable table = new RetainedTable(config.retainedBytes());
        this.catalog = table.catalog();
        this.config = config;
        this.admin = admin;
        this.generations = generations;
        this.writer = new RetainedWriter(publications, config.topics().retained(), table, loop.clock());
        LongSupplier cutoff = RetainedCleaner.cutoff(loop.clock(), kafkaTime);
        var backlog = new ExpiredBacklog(cutoff.getAsLong(), ExpiredBacklog.MAX_SCAN_BYTES);
        this.reader = RetainedReader.load(lifecycle, config, loop, metrics, admin, table, writer, generations, backlog);
        var cleaner = new RetainedCleaner(config, table, backlog, reader, writer, cutoff);
        lifecycle.afterStart(() -> lifecycle.own(cleaner.start()));
        var search = RetainedDeliveries.searchThrough(reader::submit);
        this.senders =
                new RetainedSenders(subscriptions, clients, outboxes, fanOut, loop, loop.clock(), MONOTONIC, search);
        this.versions = new LiveVersions(table.places(), clients, senders, Routed::position, MONOTONIC);
        this.deliveries = new RetainedDeliveries(
                subscriptions, table, outboxes, senders, versions, loop, MONOTONIC, reader::submit);
        var moves = RetainedMoves.start(lifecycle, table.places(), subscriptions, clients, senders, versions);
        this.recovery = new RetainedRecovery(
                subscriptions, clients, outboxes, deliveries, moves, MONOTONIC, RetainedReader.graceMillis(config));
        loop.every(EdgeLoop.TICK, recovery::searchRestored);
        loop.every(EdgeLoop.SWEEP, recovery::sweep);
        loop.every(EdgeLoop.SWEEP, deliveries::sweep);
        loop.every(EdgeLoop.SWEEP, () -> reader.follow(interests.neighborhoods()));
        metrics.gauge("hereabouts.edge.retained", table::size);
        metrics.gauge("hereabouts.edge.retained.bytes", table::bytes);
    }

    /** Returns the writer for publications with RETAIN. Thread-safe. */
    public Publishing.RetainedSink sink() {
        return writer;
    }

    /** Returns the writer that retains a publication which a crashed edge has left unfinished. Thread-safe. */
    public KafkaPublicationLookup.Retainer retainer() {
        return writer;
    }

    /**
     * Starts the thread that follows the Kafka topic {@code retained}.
     *
     * @param dispatched returns the position up to which the edge has dispatched its deliveries; called on that thread
     */
    public void start(Supplier<LogPosition> dispatched) {
        reader.start(
                new RoutingWatermark(config, admin, dispatched, generations.get()),
                deliveries,
                versions,
                recovery::reached);
    }

    @Override
    public CompletableFuture<Matches> lookUp(List<Subscription> granted) {
        return recovery.lookUp(granted);
    }

    @Override
    public void restored(String client) {
        senders.restore(client);
    }

    public RetainedCatalog catalog() {
        return catalog;
    }

    public List<DeliveryInterceptor> interceptors() {
        return List.of(deliveries, versions, recovery);
    }

    @Override
    public MoveListener moves() {
        return recovery;
    }
}
