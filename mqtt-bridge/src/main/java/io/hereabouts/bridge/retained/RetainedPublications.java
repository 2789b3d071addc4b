package io.hereabouts.bridge.retained;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.DeliveryInterceptor;
import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.neighborhood.Membership;
import io.hereabouts.bridge.outbox.DeliveryDispatcher;
import io.hereabouts.bridge.outbox.Outboxes;
import io.hereabouts.bridge.publish.KafkaPublicationLookup;
import io.hereabouts.bridge.publish.PublicationWriter;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.CpuQuotas;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.Interests;
import io.hereabouts.bridge.subscription.RetainedSource;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The retained messages of an ordinary edge. This class keeps the last publication with RETAIN for each topic name and
 * entity. It delivers that publication to new subscriptions, and to existing subscriptions when the entity enters their
 * neighborhood, or when they move to the publication's place. Confined to the edge loop once started.
 */
public final class RetainedPublications {
    private static final Logger LOG = LoggerFactory.getLogger(RetainedPublications.class);
    private static final int COMMITTED_TIMEOUT_MILLIS = 5_000;

    /** An offset of the deliveries, and the future that completes when the dispatcher has reached it. */
    private record Cut(long offset, CompletableFuture<Void> reached) {}

    private final RetainedTable table;
    private final RetainedWriter writer;
    private final RetainedReader reader;
    private final RetainedDeliveries deliveries;

    private final Queue<Cut> cuts = new ArrayDeque<>();

    private @Nullable DeliveryDispatcher dispatcher;

    /**
     * Loads the retained messages. Blocks until the Kafka topic {@code retained} has been read to its end. The edge
     * must open its deliveries afterwards.
     *
     * @param kafkaTime returns a recent time by Kafka's clock, in milliseconds since 1970; must be thread-safe
     * @param checkpoint the position in the deliveries that the edge stored before its restart
     */
    public RetainedPublications(
            EdgeLifecycle lifecycle,
            EdgeConfig config,
            EdgeMetrics metrics,
            Admin admin,
            LongSupplier kafkaTime,
            PublicationWriter publications,
            Supplier<Generations> generations,
            Optional<LogPosition> checkpoint,
            Interests interests,
            SubscriptionTable subscriptions,
            ClientTable clients,
            Outboxes outboxes,
            FanOut fanOut)
            throws InterruptedException {
        EdgeLoop loop = lifecycle.loop();
        this.table = new RetainedTable(config.retainedBytes());
        this.writer = new RetainedWriter(publications, config.topics().retained(), table, loop.clock());
        this.reader = new RetainedReader(lifecycle, config, metrics, admin, table, writer, generations);
        var start = new RetainedDeliveries.Start(
                checkpoint.map(LogPosition::watermarks).orElseGet(Watermarks::new),
                committed(admin, config.topics(), generations.get().current()));
        this.deliveries = new RetainedDeliveries(
                table,
                new Kafka(config.edge()),
                start,
                interests,
                subscriptions,
                clients,
                outboxes,
                fanOut,
                new CpuQuotas(),
                loop,
                RetainedMoves.searcher(lifecycle),
                loop.clock(),
                MONOTONIC);
        LongSupplier cutoff = RetainedCleaner.cutoff(loop.clock(), kafkaTime);
        var backlog = new ExpiredBacklog(cutoff.getAsLong(), ExpiredBacklog.MAX_SCAN_BYTES);
        reader.load(backlog, deliveries::loaded);
        var cleaner = new RetainedCleaner(config, table, backlog, reader, writer, cutoff);
        lifecycle.afterStart(() -> lifecycle.own(cleaner.start()));
        loop.every(EdgeLoop.TICK, this::tick);
        loop.every(EdgeLoop.SWEEP, deliveries::sweep);
        metrics.gauge("hereabouts.edge.retained", table::size);
        metrics.gauge("hereabouts.edge.retained.bytes", table::bytes);
    }

    /**
     * Returns a test of whether the routers have committed a publication by now. Without their offsets, the edge learns
     * that later, from its deliveries.
     */
    private static Predicate<SourcePosition> committed(Admin admin, TopicCatalogue all, Generation current)
            throws InterruptedException {
        TopicCatalogue topics = all.at(current);
        var committed = new Watermarks();
        try {
            var options = new ListConsumerGroupOffsetsOptions().timeoutMs(COMMITTED_TIMEOUT_MILLIS);
            admin.listConsumerGroupOffsets(topics.routerGroup(), options)
                    .partitionsToOffsetAndMetadata()
                    .get()
                    .forEach((partition, next) -> {
                        if (next != null && partition.topic().equals(topics.publications())) {
                            committed.advance(
                                    new SourcePosition(current.number(), partition.partition(), next.offset() - 1));
                        }
                    });
        } catch (ExecutionException e) {
            LOG.debug("Failed to fetch the offsets of the routers: {}", e.toString());
        }
        return position -> position.generation() < current.number()
                || position.partition() == SourcePosition.PARTITION_OF_KEY
                || committed.covers(position);
    }

    /** Returns the writer for publications with RETAIN. Thread-safe. */
    public Publishing.RetainedSink sink() {
        return writer;
    }

    /** Returns the writer that retains a publication which a crashed edge has left unfinished. Thread-safe. */
    public KafkaPublicationLookup.Retainer retainer() {
        return writer;
    }

    public RetainedSource source() {
        return deliveries;
    }

    public List<DeliveryInterceptor> interceptors() {
        return deliveries.interceptors();
    }

    public RetainedCatalog catalog() {
        return table.catalog(deliveries.view().byPlace());
    }

    /** Follows the Kafka topic {@code retained} as soon as the broker listens. */
    public void start(DeliveryDispatcher ofEdge) {
        dispatcher = ofEdge;
        reader.start(deliveries);
    }

    private void tick() {
        deliveries.tick();
        while (!cuts.isEmpty()
                && Objects.requireNonNull(dispatcher).position().offset()
                        >= cuts.element().offset()) {
            cuts.remove().reached().complete(null);
        }
    }

    private final class Kafka implements RetainedKafka {
        private final EdgeId edge;

        Kafka(EdgeId edge) {
            this.edge = edge;
        }

        @Override
        public CompletableFuture<Void> whenRetainedIsRead() {
            return reader.whenCaughtUp();
        }

        @Override
        public CompletableFuture<Void> whenAllDispatched() {
            var dispatched = new CompletableFuture<Void>();
            EdgeLoop.watch(Objects.requireNonNull(dispatcher)
                    .logs()
                    .cut(edge)
                    .thenAccept(offset -> cuts.add(new Cut(offset, dispatched))));
            return dispatched;
        }

        @Override
        public boolean isReplayed() {
            return Objects.requireNonNull(dispatcher).hasReachedStart();
        }

        @Override
        public Membership members() {
            return reader.members();
        }

        @Override
        public CompletableFuture<Void> follow(Set<NeighborhoodId> neighborhoods) {
            return reader.changeMembers(members -> neighborhoods.forEach(members::add));
        }

        @Override
        public void followOnly(Set<NeighborhoodId> neighborhoods) {
            var _ = reader.changeMembers(members -> members.follow(neighborhoods));
        }

        @Override
        public void write(Routed delivery) {
            writer.complete(delivery);
        }
    }
}
