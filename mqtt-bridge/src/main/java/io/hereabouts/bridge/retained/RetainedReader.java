package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.neighborhood.MembershipCache;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.kafka.Generations;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Follows the Kafka topic of retained publications and, once there are some, the members of the neighborhoods that this
 * edge has subscriptions to. For a new subscription it reads both up to where they ended when the subscription came,
 * then passes the candidates to the edge's thread. All of this is done on a thread of its own, so that nobody waits for
 * it.
 */
final class RetainedReader implements RetainedDeliveries.Requests {

    private static final Duration IDLE = Duration.ofSeconds(1);
    private static final Duration WAITING = Duration.ofMillis(50);
    private static final long SWEEP_MILLIS = 60_000;

    /** Time that a record of {@code retained} may take in addition to the publish timeout of its publication. */
    private static final Duration GRACE = Duration.ofSeconds(2);

    /** Candidates for one task of the edge's thread: between tasks it does other things. */
    private static final int BATCH = 200;

    /** New subscriptions, up to the one with this number, that wait until these end offsets have been read. */
    private record Barrier(long since, Map<TopicPartition, Long> ends) {}

    private final EdgeRuntime runtime;
    private final TopicReader reader;
    private final RetainedTable table;
    private final RetainedWriter writer;
    private final Supplier<Generations> generations;
    private final MembershipCache members;
    private final RetainedLog log;
    private final RetainedFeed feed;
    private final Queue<RetainedRequest> requests = new ConcurrentLinkedQueue<>();
    private @Nullable Barrier barrier;
    private long sweepAt;
    private volatile Set<NeighborhoodId> followed = Set.of();
    private volatile boolean idle;

    private RetainedReader(
            EdgeRuntime runtime,
            TopicReader reader,
            RetainedTable table,
            RetainedWriter writer,
            Supplier<Generations> generations) {
        this.runtime = runtime;
        this.reader = reader;
        this.table = table;
        this.writer = writer;
        this.generations = generations;
        this.members = new MembershipCache(reader, runtime.config().topics(), generations, /* reportsEntries= */ true);
        this.log = new RetainedLog(table, () -> runtime.metrics().ignored("undecodable"));
        this.feed = new RetainedFeed(
                table,
                members,
                runtime.config().timing().publishTimeout().plus(GRACE).toMillis());
    }

    /** Reads the Kafka topic of retained publications to its end. */
    static RetainedReader load(
            EdgeRuntime runtime, RetainedTable table, RetainedWriter writer, Supplier<Generations> generations) {
        TopicReader reader =
                runtime.own(TopicReader.open(runtime.config().kafka().committedConsumer(runtime.clientId("retained"))));
        RetainedReader loaded = new RetainedReader(runtime, reader, table, writer, generations);
        reader.assign(runtime.config().topics().retained()).readToEnd(record -> loaded.log.apply(record, loaded.feed));
        table.expire(runtime.now());
        return loaded;
    }

    /** @param deliveries called on the edge's thread */
    void start(RoutingWatermark watermark, RetainedDeliveries deliveries) {
        runtime.followAfterStart(new TopicFollower(reader, () -> poll(watermark, deliveries)));
    }

    @Override
    public void subscribed(RetainedRequest request) {
        requests.add(request);
        if (idle) {
            reader.consumer().wakeup();
        }
    }

    @Override
    public void follow(Set<NeighborhoodId> neighborhoods) {
        followed = Set.copyOf(neighborhoods);
    }

    private void poll(RoutingWatermark watermark, RetainedDeliveries deliveries) throws InterruptedException {
        // set first: whoever subscribes from now on sees it and wakes this thread
        idle = barrier == null && !feed.isWaiting();
        for (RetainedRequest next = requests.poll(); next != null; next = requests.poll()) {
            feed.subscribed(next, runtime.now());
        }
        members.follow(request());
        if (barrier == null && feed.hasPending()) {
            barrier = new Barrier(feed.lastPending(), reader.endOffsets());
        }
        List<ConsumerRecord<byte[], byte[]>> records =
                reader.poll(barrier != null || feed.isWaiting() ? WAITING : IDLE);
        idle = false;
        records.forEach(record -> apply(record, deliveries));
        log.rewrite(writer);
        long now = runtime.now();
        if (barrier != null && reader.hasReached(barrier.ends())) {
            feed.serve(barrier.since(), now);
            barrier = null;
        }
        feed.tick(now);
        if (now >= sweepAt) {
            sweepAt = now + SWEEP_MILLIS;
            table.expire(now);
        }
        if (feed.isWaiting()) {
            watermark.refresh(generations.get());
            deliver(
                    feed.due(
                            retained -> watermark.isReached(
                                    retained.position(), retained.key().entity()),
                            now),
                    deliveries);
        }
    }

    /** The neighborhoods whose members are needed. They do not change while subscriptions wait at the barrier. */
    private Set<NeighborhoodId> request() {
        if (barrier != null) {
            return members.neighborhoods();
        }
        Set<NeighborhoodId> request = new HashSet<>();
        if (!table.isEmpty()) {
            request.addAll(followed);
            request.addAll(feed.neighborhoods());
            request.removeIf(neighborhood -> !neighborhood.hasMembers());
        }
        return request;
    }

    private void apply(ConsumerRecord<byte[], byte[]> record, RetainedDeliveries deliveries) {
        if (record.topic().equals(runtime.config().topics().retained())) {
            log.apply(record, feed);
            return;
        }
        members.apply(record).ifPresent(change -> {
            if (!change.left().isEmpty()) {
                runtime.loop().execute(() -> deliveries.left(change.neighborhood(), change.left()));
            }
            if (!change.entered().isEmpty()) {
                feed.entered(change.neighborhood(), change.entered(), runtime.now());
            }
        });
    }

    private void deliver(List<RetainedCandidate> due, RetainedDeliveries deliveries) throws InterruptedException {
        inBatches(due, runtime.loop(), batch -> deliveries.deliver(batch, runtime.now()));
    }

    /**
     * Passes candidates to the edge loop in short tasks. The loop parses their geofences, so this method waits after
     * each {@link GeofenceCodec#MAX_BYTES} of geofences. Otherwise other clients' tasks would queue behind all of them.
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
}
