package io.hereabouts.bridge.retained;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.neighborhood.MembershipCache;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the Kafka topic {@code retained} on its own thread, and searches the retained messages for new subscriptions.
 * As soon as any message is retained, the reader also follows the members of this edge's neighborhoods in the Kafka
 * topic {@code filters}. {@link RetainedLookups} decides when a search may run.
 */
final class RetainedReader {

    private static final Logger LOG = LoggerFactory.getLogger(RetainedReader.class);

    /**
     * The longest time that a SUBSCRIBE waits for the search of its retained messages. After this time the subscription
     * starts without them, so they may arrive after live messages.
     */
    static final long LOOKUP_MILLIS = 3_000;

    private static final Duration IDLE = Duration.ofSeconds(1);
    private static final Duration WAITING = Duration.ofMillis(50);
    private static final int TRUNCATION_CHECK_MILLIS = 1_000;
    private static final long RECENT_SLICE_BYTES = 16L << 20;

    /**
     * The margin of the grace period, which is the longest expected delay between a publication and its record in the
     * Kafka topic {@code retained}. That record can wait for {@code edge.publish-timeout} until a broker answers, and as
     * long again to be stored.
     */
    private static final Duration GRACE = Duration.ofSeconds(2);

    /**
     * The maximum number of retained messages that one task of the edge loop sends to existing subscriptions, so that
     * other tasks can run in between.
     */
    private static final int BATCH = 200;

    private final EdgeLifecycle lifecycle;
    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final Admin admin;
    private final TopicReader reader;
    private final RetainedTable table;
    private final RetainedWriter writer;
    private final Supplier<Generations> generations;
    private final MembershipCache members;
    private final RetainedLog log;
    private final RetainedFeed feed;
    private final RetainedLookups lookups;
    private final RetainedCheckpoints checkpoints;
    private final List<TopicPartition> partitions;
    private long candidatesAt;

    /**
     * True while the reader's thread is in a poll that {@link #submit} should abort with a wake-up. It stays false
     * while earlier lookups wait for the end of the Kafka topic {@code retained}, because a new lookup then has to wait
     * anyway.
     */
    private final AtomicBoolean idle = new AtomicBoolean();

    private RetainedReader(
            EdgeLifecycle lifecycle,
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            Admin admin,
            TopicReader reader,
            RetainedTable table,
            RetainedWriter writer,
            Supplier<Generations> generations) {
        this.lifecycle = lifecycle;
        this.config = config;
        this.loop = loop;
        this.admin = admin;
        this.reader = reader;
        this.table = table;
        this.writer = writer;
        this.generations = generations;
        this.members = new MembershipCache(reader, config.topics(), generations, RECENT_SLICE_BYTES);
        this.log = new RetainedLog(table, metrics::ignored);
        long graceMillis = graceMillis(config);
        this.feed = new RetainedFeed(table, members, graceMillis, loop.clock());
        this.lookups = new RetainedLookups(new Kafka(), table, feed, MONOTONIC, graceMillis);
        this.checkpoints = new RetainedCheckpoints(feed, lookups);
        this.partitions = reader.partitionsOf(config.topics().retained());
    }

    /** Returns the longest expected delay between a publication and its record in the Kafka topic {@code retained}. */
    static long graceMillis(EdgeConfig config) {
        return config.edgeSettings()
                .publishTimeout()
                .multipliedBy(2)
                .plus(GRACE)
                .toMillis();
    }

    /**
     * Creates a reader, and blocks until it has read the Kafka topic {@code retained} to its end.
     *
     * @param backlog takes the messages that have already expired, which are not loaded
     */
    static RetainedReader load(
            EdgeLifecycle lifecycle,
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            Admin admin,
            RetainedTable table,
            RetainedWriter writer,
            Supplier<Generations> generations,
            ExpiredBacklog backlog) {
        TopicReader reader = lifecycle.own(TopicReader.open(
                TopicReader.longPolling(config.kafka().committedConsumer(config.clientId("retained")))));
        RetainedReader loaded =
                new RetainedReader(lifecycle, config, loop, metrics, admin, reader, table, writer, generations);
        reader.assign(loaded.partitions);
        // Until compaction, a partition also has the messages that were cleared later. Partitions are read one by one,
        // because the table could otherwise hold the most that each partition has ever held, all at the same time.
        try (TopicReader loader = TopicReader.withoutWaiting(config.kafka(), config.clientId("retained-load"))) {
            for (TopicPartition partition : loaded.partitions) {
                loader.assign(List.of(partition)).readToEnd(record -> {
                    loaded.log.load(record, loaded.feed, backlog);
                    loaded.checkpoints.readRecord(record);
                });
                reader.seek(partition, loader.position(partition));
            }
        }
        return loaded;
    }

    /**
     * Starts the reader's thread as soon as the broker listens.
     *
     * @param deliveries receives the candidates that are ready to be sent; called on the edge loop
     * @param versions likewise receives the candidates for subscribers that have moved
     * @param reached receives each checkpoint, on the edge loop
     */
    void start(
            RoutingWatermark watermark,
            RetainedDeliveries deliveries,
            LiveVersions versions,
            Consumer<RetainedCheckpoint> reached) {
        Consumer<RetainedCheckpoint> onLoop = checkpoint -> loop.execute(() -> reached.accept(checkpoint));
        lifecycle.followAfterStart(new TopicFollower(reader, () -> poll(watermark, deliveries, versions, onLoop)));
    }

    /**
     * Queues a lookup of retained messages for the reader's thread. If that thread has not completed the lookup of a
     * SUBSCRIBE within 3 s, the lookup completes without matches. Thread-safe.
     */
    void submit(RetainedLookup lookup) {
        if (!lookup.resumes()) {
            var _ = lookup.result()
                    .completeOnTimeout(RetainedLookup.Snapshot.EMPTY, LOOKUP_MILLIS, TimeUnit.MILLISECONDS);
        }
        lookups.submit(lookup);
        if (idle.getAndSet(false)) {
            // The tasks that are already queued may submit lookups too, which then share one request to Kafka.
            loop.execute(() -> reader.consumer().wakeup());
        }
    }

    /** Returns a future that completes when the table has all records that Kafka has now. Thread-safe. */
    CompletableFuture<?> whenCaughtUp() {
        var lookup = new RetainedLookup(List.of(), /* resumes= */ true, new CompletableFuture<>());
        submit(lookup);
        return lookup.result();
    }

    /**
     * Sets the neighborhoods whose members the reader follows. When an entity enters one of them, the entity's retained
     * messages are sent to the subscriptions of that neighborhood. Thread-safe.
     */
    void follow(Set<NeighborhoodId> neighborhoods) {
        lookups.follow(neighborhoods);
    }

    /**
     * Runs one iteration of the reader's loop. {@link #submit} can abort any call of the Kafka consumer with a wake-up,
     * so each step must leave a state from which the next iteration can continue.
     */
    private void poll(
            RoutingWatermark watermark,
            RetainedDeliveries deliveries,
            LiveVersions versions,
            Consumer<RetainedCheckpoint> reached)
            throws InterruptedException {
        Predicate<Retained> routed = retained ->
                watermark.isReached(retained.position(), retained.key().entity()) || feed.isTruncated(retained);
        if (!table.isEmpty()) {
            // Long polls are turned off, because loading the members of neighborhoods assigns partitions of "filters"
            // and seeks in them. These calls would wait until Kafka answers the pending fetch.
            reader.stopLongPolling();
        }
        members.followGenerations();
        // A SUBSCRIBE stores its session at once, with a checkpoint that should include the records of its search.
        checkpoints.advance(reached);
        lookups.advance(routed);
        long now = MONOTONIC.millis();
        if (feed.isWaiting() && now >= candidatesAt) {
            candidatesAt = now + WAITING.toMillis() / 2;
            watermark.refresh(generations.get());
            for (SourcePosition end : requestPublicationEnds().await()) {
                feed.endsAt(end);
                watermark.endsAt(end);
            }
            inBatches(feed.due(routed), loop, deliveries::deliver);
            inBatches(feed.dueForMoves(routed), loop, due -> due.forEach(versions::sendIfMissed));
        }
        checkpoints.advance(reached);
        nextRecords().forEach(record -> apply(record, deliveries, versions));
        log.rewrite(writer::rewrite, MONOTONIC.millis());
    }

    private record PendingEnds(Generation generation, Set<TopicPartition> partitions, ListOffsetsResult result) {

        /** Waits for Kafka's answer. A partition without a leader is omitted. */
        List<SourcePosition> await() throws InterruptedException {
            List<SourcePosition> positions = new ArrayList<>();
            for (TopicPartition partition : partitions) {
                try {
                    long end = result.partitionResult(partition).get().offset();
                    positions.add(new SourcePosition(generation.number(), partition.partition(), end));
                } catch (ExecutionException e) {
                    LOG.debug("Failed to fetch the end offset of {}: {}", partition, e.toString());
                }
            }
            return positions;
        }
    }

    /**
     * Asks for the ends of the partitions of {@code publications}. They show the offsets that a log truncation has
     * removed, and the publications that a new subscription gets live.
     */
    private PendingEnds requestPublicationEnds() {
        Generation generation = generations.get().published();
        String topic = config.topics().at(generation).publications();
        Map<TopicPartition, OffsetSpec> latest = new HashMap<>();
        for (int partition = 0; partition < generation.partitions(); partition++) {
            latest.put(new TopicPartition(topic, partition), OffsetSpec.latest());
        }
        var ends = admin.listOffsets(latest, new ListOffsetsOptions().timeoutMs(TRUNCATION_CHECK_MILLIS));
        return new PendingEnds(generation, latest.keySet(), ends);
    }

    private List<ConsumerRecord<byte[], byte[]>> nextRecords() {
        // The field idle is set before the test for new lookups. If another thread calls submit() meanwhile, either
        // this thread finds the lookup, or that thread finds idle set and wakes the Kafka consumer.
        idle.set(lookups.acceptsLookups());
        try {
            if (lookups.acceptsLookups() && lookups.hasSubmitted()) {
                idle.set(false);
                return reader.poll(Duration.ZERO);
            }
            return reader.poll(lookups.isWaiting() || feed.isWaiting() ? WAITING : IDLE);
        } finally {
            idle.set(false);
        }
    }

    private void apply(ConsumerRecord<byte[], byte[]> record, RetainedDeliveries deliveries, LiveVersions versions) {
        if (record.topic().equals(config.topics().retained())) {
            log.apply(record, feed)
                    .filter(update -> update.hasPlace() && versions.hasRecentMove())
                    .ifPresent(feed::changedDuringMoves);
            checkpoints.readRecord(record);
            return;
        }
        members.positionOf(record).ifPresent(checkpoints::readSlice);
        members.apply(record).ifPresent(change -> {
            if (!change.left().isEmpty()) {
                loop.execute(() -> deliveries.left(change.neighborhood(), change.left()));
            }
            if (!change.entered().isEmpty()) {
                var partition = new TopicPartition(record.topic(), record.partition());
                lookups.entered(change.neighborhood(), change.entered(), partition, record.offset());
            }
        });
    }

    /**
     * Passes candidates to the edge loop in short tasks. The edge loop has to parse the geofences of the messages. This
     * method therefore waits for the edge loop after each {@link GeofenceCodec#MAX_BYTES} of geofence text, so that the
     * tasks of other clients do not queue behind all the candidates.
     */
    static void inBatches(List<RetainedCandidate> due, Executor loop, Consumer<List<RetainedCandidate>> deliver)
            throws InterruptedException {
        int from = 0;
        int characters = 0;
        for (int to = 1; to <= due.size(); to++) {
            characters += due.get(to - 1).retained().geofenceCharacters();
            boolean mustWait = characters >= GeofenceCodec.MAX_BYTES;
            if (mustWait || to - from == BATCH || to == due.size()) {
                List<RetainedCandidate> batch = due.subList(from, to);
                loop.execute(() -> deliver.accept(batch));
                from = to;
            }
            if (mustWait) {
                CountDownLatch delivered = new CountDownLatch(1);
                loop.execute(delivered::countDown);
                delivered.await();
                characters = 0;
            }
        }
    }

    private final class Kafka implements RetainedLookups.Source {
        @Override
        public Map<TopicPartition, Long> retainedEnds() throws InterruptedException {
            PendingEnds publications = requestPublicationEnds();
            Map<TopicPartition, Long> retained = ends(partitions);
            publications.await().forEach(feed::endsAt);
            return retained;
        }

        @Override
        public Map<TopicPartition, Long> allEnds() throws InterruptedException {
            return ends(reader.consumer().assignment());
        }

        /**
         * Uses the admin client, because a request of the consumer would wait until Kafka answers the pending fetch.
         */
        private Map<TopicPartition, Long> ends(Collection<TopicPartition> of) throws InterruptedException {
            Map<TopicPartition, OffsetSpec> latest = new HashMap<>();
            of.forEach(partition -> latest.put(partition, OffsetSpec.latest()));
            var options = new ListOffsetsOptions(IsolationLevel.READ_COMMITTED).timeoutMs((int) LOOKUP_MILLIS);
            try {
                Map<TopicPartition, Long> ends = new HashMap<>();
                admin.listOffsets(latest, options)
                        .all()
                        .get()
                        .forEach((partition, end) -> ends.put(partition, end.offset()));
                return ends;
            } catch (ExecutionException e) {
                throw new KafkaException("Failed to fetch the end offsets for retained messages: " + e.getCause(), e);
            }
        }

        @Override
        public boolean hasReached(Map<TopicPartition, Long> ends) {
            return reader.hasReached(ends);
        }

        @Override
        public void follow(Set<NeighborhoodId> neighborhoods) {
            members.follow(neighborhoods);
        }

        @Override
        public void add(NeighborhoodId neighborhood) {
            members.add(neighborhood);
        }
    }
}
