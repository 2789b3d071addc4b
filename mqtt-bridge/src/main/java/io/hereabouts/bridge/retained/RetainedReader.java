package io.hereabouts.bridge.retained;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.neighborhood.Membership;
import io.hereabouts.bridge.neighborhood.MembershipCache;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.kafka.Generations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;

/**
 * Follows the Kafka topic {@code retained}, and the members of selected neighborhoods in {@code filters}, on its own
 * thread. It keeps the {@link RetainedTable} up to date, and passes each change to the edge loop.
 */
final class RetainedReader {
    private static final int END_OFFSETS_MILLIS = 3_000;
    private static final Duration IDLE = Duration.ofSeconds(1);
    private static final Duration WAITING = Duration.ofMillis(50);
    private static final long RECENT_SLICE_BYTES = 16L << 20;

    /** @param prepare runs on the reader's thread before the end offsets are fetched, possibly more than once */
    private record Request(Runnable prepare, CompletableFuture<Void> done) {}

    private final EdgeLifecycle lifecycle;
    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final Admin admin;
    private final TopicReader reader;
    private final RetainedTable table;
    private final RetainedWriter writer;
    private final MembershipCache members;
    private final RetainedLog log;
    private final List<TopicPartition> partitions;

    // The two kinds of request wait separately, so that a SUBSCRIBE without a neighborhood never waits for members.
    private final EndOffsets ofRetained;
    private final EndOffsets ofMembers;

    /** True while the reader's thread is in a poll that a new request should abort with a wake-up. */
    private final AtomicBoolean idle = new AtomicBoolean();

    private CompletableFuture<?> lastBatch = CompletableFuture.completedFuture(null);

    RetainedReader(
            EdgeLifecycle lifecycle,
            EdgeConfig config,
            EdgeMetrics metrics,
            Admin admin,
            RetainedTable table,
            RetainedWriter writer,
            Supplier<Generations> generations) {
        this.lifecycle = lifecycle;
        this.config = config;
        this.loop = lifecycle.loop();
        this.admin = admin;
        this.reader = lifecycle.own(TopicReader.open(
                TopicReader.longPolling(config.kafka().committedConsumer(config.clientId("retained")))));
        this.table = table;
        this.writer = writer;
        this.members = new MembershipCache(reader, config.topics(), generations, RECENT_SLICE_BYTES);
        this.log = new RetainedLog(table, metrics::ignored);
        this.partitions = reader.partitionsOf(config.topics().retained());
        this.ofRetained = new EndOffsets(() -> partitions);
        this.ofMembers = new EndOffsets(() -> reader.consumer().assignment());
    }

    /**
     * Blocks until the Kafka topic {@code retained} has been read to its end.
     *
     * @param backlog takes the messages that have already expired, which are not loaded
     */
    void load(ExpiredBacklog backlog, Consumer<RetainedOrder.Stored> each) {
        reader.assign(partitions);
        // Until compaction, a partition also has the messages that were cleared later. Partitions are read one by one,
        // because the table could otherwise hold the most that each partition has ever held, all at the same time.
        try (TopicReader loader = TopicReader.withoutWaiting(config.kafka(), config.clientId("retained-load"))) {
            for (TopicPartition partition : partitions) {
                loader.assign(List.of(partition))
                        .readToEnd(record -> log.load(record, backlog).ifPresent(each));
                reader.seek(partition, loader.position(partition));
            }
        }
    }

    /** Starts the reader's thread as soon as the broker listens. */
    void start(RetainedDeliveries deliveries) {
        lifecycle.followAfterStart(new TopicFollower(reader, () -> poll(deliveries)));
    }

    Membership members() {
        return members;
    }

    /** Completes on the edge loop when that has got all records that {@code retained} has now. Thread-safe. */
    CompletableFuture<Void> whenCaughtUp() {
        return ofRetained.submit(() -> {});
    }

    /**
     * Changes the followed neighborhoods on the reader's thread. Completes on the edge loop when their members are as
     * new as {@code filters} is now. Thread-safe.
     */
    CompletableFuture<Void> changeMembers(Consumer<MembershipCache> change) {
        return ofMembers.submit(() -> change.accept(members));
    }

    /**
     * Runs one iteration of the reader's loop. A request can abort any call of the Kafka consumer with a wake-up, so
     * each step must leave a state from which the next iteration can continue.
     */
    private void poll(RetainedDeliveries deliveries) throws InterruptedException {
        if (!table.isEmpty()) {
            // Long polls are turned off, because loading the members of neighborhoods assigns partitions of "filters"
            // and seeks in them. These calls would wait until Kafka answers the pending fetch.
            reader.stopLongPolling();
        }
        members.followGenerations();
        ofRetained.advance();
        ofMembers.advance();
        List<Runnable> batch = new ArrayList<>();
        try {
            for (ConsumerRecord<byte[], byte[]> record : nextRecords()) {
                if (record.topic().equals(config.topics().retained())) {
                    log.apply(record).ifPresent(stored -> batch.add(() -> deliveries.stored(stored)));
                } else {
                    members.apply(record).ifPresent(change -> batch.add(() -> deliveries.membersChanged(change)));
                }
            }
        } finally {
            submit(batch);
        }
        log.rewrite(writer::rewrite, MONOTONIC.millis());
    }

    /** Waits for the previous batch first, so that a busy edge loop does not fill the heap with batches. */
    private void submit(List<Runnable> batch) throws InterruptedException {
        if (batch.isEmpty()) {
            return;
        }
        try {
            lastBatch.get();
        } catch (ExecutionException e) {
            // The edge is stopping.
            return;
        }
        lastBatch = loop.submit(() -> {
            batch.forEach(Runnable::run);
            return batch.size();
        });
    }

    private List<ConsumerRecord<byte[], byte[]>> nextRecords() {
        // The field idle is set before the test for new requests. If another thread submits one meanwhile, either this
        // thread finds the request, or that thread finds idle set and wakes the Kafka consumer.
        idle.set(ofRetained.waiting.isEmpty());
        try {
            if (ofRetained.canBegin() || ofMembers.canBegin()) {
                idle.set(false);
                return reader.poll(Duration.ZERO);
            }
            return reader.poll(ofRetained.waiting.isEmpty() && ofMembers.waiting.isEmpty() ? IDLE : WAITING);
        } finally {
            idle.set(false);
        }
    }

    /**
     * The requests that wait until the reader has reached the end of some partitions. They share one request to Kafka.
     */
    private final class EndOffsets {
        private final Supplier<Collection<TopicPartition>> of;
        private final Queue<Request> submitted = new ConcurrentLinkedQueue<>();
        private List<Request> waiting = List.of();
        private Map<TopicPartition, Long> ends = Map.of();

        EndOffsets(Supplier<Collection<TopicPartition>> of) {
            this.of = of;
        }

        CompletableFuture<Void> submit(Runnable prepare) {
            var request = new Request(prepare, new CompletableFuture<>());
            submitted.add(request);
            if (idle.getAndSet(false)) {
                // The tasks that are already queued may submit requests too.
                loop.execute(() -> reader.consumer().wakeup());
            }
            return request.done();
        }

        boolean canBegin() {
            return waiting.isEmpty() && !submitted.isEmpty();
        }

        void advance() throws InterruptedException {
            if (canBegin()) {
                // The requests are listed before the end offsets are fetched, so that the offsets are new enough for
                // all.
                List<Request> requests = List.copyOf(submitted);
                requests.forEach(each -> each.prepare().run());
                ends = fetchEnds();
                waiting = requests;
                requests.forEach(taken -> submitted.remove());
            }
            if (!waiting.isEmpty() && reader.hasReached(ends)) {
                waiting.forEach(each -> loop.execute(() -> each.done().complete(null)));
                waiting = List.of();
            }
        }

        /**
         * Uses the admin client, because a request of the consumer would wait until Kafka answers the pending fetch.
         */
        private Map<TopicPartition, Long> fetchEnds() throws InterruptedException {
            Map<TopicPartition, OffsetSpec> latest = new HashMap<>();
            of.get().forEach(partition -> latest.put(partition, OffsetSpec.latest()));
            var options = new ListOffsetsOptions(IsolationLevel.READ_COMMITTED).timeoutMs(END_OFFSETS_MILLIS);
            try {
                Map<TopicPartition, Long> found = new HashMap<>();
                admin.listOffsets(latest, options)
                        .all()
                        .get()
                        .forEach((partition, end) -> found.put(partition, end.offset()));
                return found;
            } catch (ExecutionException e) {
                throw new KafkaException("Failed to fetch the end offsets for retained messages: " + e.getCause(), e);
            }
        }
    }
}
