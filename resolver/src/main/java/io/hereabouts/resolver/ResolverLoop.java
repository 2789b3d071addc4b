package io.hereabouts.resolver;

import io.hereabouts.resolver.expiry.EdgeExpiry;
import io.hereabouts.resolver.filters.FilterMetrics;
import io.hereabouts.resolver.filters.FilterWriter;
import io.hereabouts.resolver.filters.InterestProcessor;
import io.hereabouts.resolver.filters.ResolutionExecutor;
import io.hereabouts.resolver.filters.StateRestorer;
import io.hereabouts.resolver.filters.StateRestorer.Restored;
import io.hereabouts.resolver.filters.ThreadWatchdog;
import io.hereabouts.resolver.ownership.PartitionAssignment;
import io.hereabouts.resolver.world.WorldModel;
import io.hereabouts.resolver.world.feed.EntitiesFeed;
import io.hereabouts.runtime.kafka.KafkaPing;
import io.hereabouts.runtime.kafka.PerGeneration;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.StreamSupport;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The thread that reads {@code interests} as a member of the consumer group. Each assignment, and each failure, begins
 * a new {@link io.hereabouts.resolver.ownership.OwnershipEpoch}. Rebalances are eager: all partitions are revoked
 * first, so that the former owner's writes are in Kafka before the next one restores them.
 */
final class ResolverLoop implements PerGeneration.Part {

    private static final Logger LOG = LoggerFactory.getLogger(ResolverLoop.class);

    private static final Duration POLL = Duration.ofMillis(100);
    private static final Duration RETRY_BACKOFF = Duration.ofSeconds(1);
    /** How long requests wait for the world to catch up; after that they are answered from the world as it is. */
    private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(30);

    private static final long COMMIT_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final ResolverConfig config;
    private final Optional<EntitiesFeed> feed;
    private final MeterRegistry meters;
    private final int interestPartitions;
    private final KafkaConsumer<byte[], byte[]> consumer;

    private final FilterWriter writer;
    private final ResolutionExecutor resolutions;
    private final KafkaPing ping;
    private final ThreadWatchdog watchdog;
    private final StateRestorer restorer;
    private final Thread thread = new Thread(this::run, "hereabouts-resolver");
    /** Opens when it is ready for the first time, or never will be. */
    private final CountDownLatch readyOrStopped = new CountDownLatch(1);

    private volatile boolean isCurrentGeneration;
    private volatile boolean closing;
    private volatile boolean ended;
    private volatile Phase phase = Phase.JOINING;

    private volatile @Nullable Restored owned;

    /** Runs only in the owner of partition 0. */
    private volatile @Nullable TopicFollower expiry;

    private boolean joined;
    private boolean mustRestore;
    private Map<TopicPartition, OffsetAndMetadata> committed = Map.of();
    private long committedAt;

    /** Where the loop stands between its group and its partitions. */
    private enum Phase {
        JOINING("waiting for the consumer group to assign partitions"),
        RESTORING("restoring the state of its partitions"),
        RUNNING(""),
        STANDBY("");

        private final String notReady;

        Phase(String notReady) {
            this.notReady = notReady;
        }
    }

    /** Makes the clients; {@link #start} starts the loop. */
    ResolverLoop(
            ResolverConfig config,
            WorldModel world,
            Optional<EntitiesFeed> feed,
            MeterRegistry meters,
            FilterMetrics metrics,
            int interestPartitions) {
        this.config = config;
        this.feed = feed;
        this.meters = meters;
        this.interestPartitions = interestPartitions;
        this.watchdog = new ThreadWatchdog(config.stuckAfter());
        this.writer = new FilterWriter(config.kafka(), config.topics(), metrics);
        this.resolutions =
                new ResolutionExecutor(world, config.topics().partitions(), config.threads(), metrics, watchdog);
        this.restorer = new StateRestorer(
                config.kafka(), config.topics(), config.linger(), writer, resolutions, metrics, watchdog);
        this.consumer = new KafkaConsumer<>(consumerSettings(config));
        this.ping = new KafkaPing(config.kafka(), "hereabouts-resolver-health");
    }

    private static Map<String, Object> consumerSettings(ResolverConfig config) {
        Map<String, Object> settings = config.kafka().consumer("hereabouts-resolver");
        int session = (int) config.sessionTimeout().toMillis();
        settings.put(ConsumerConfig.GROUP_ID_CONFIG, config.group());
        settings.put(ConsumerConfig.GROUP_PROTOCOL_CONFIG, "classic");
        settings.put(ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG, RangeAssignor.class.getName());
        settings.put(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, session);
        settings.put(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, session / 4);
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 500);
        return settings;
    }

    /** Its generation of {@code filters} is the current one from now on. */
    void becomeCurrent() {
        isCurrentGeneration = true;
    }

    /** Joins the group. */
    void start() {
        thread.start();
    }

    /**
     * Waits until this resolver has restored the partitions assigned to it, if any; false if it took longer, or its
     * thread has ended.
     */
    boolean awaitReady(Duration atMost) throws InterruptedException {
        return readyOrStopped.await(atMost.toMillis(), TimeUnit.MILLISECONDS) && !ended;
    }

    /** A follower of {@code filters} that dies is not fatal: it fails its epoch, and the next epoch has a new one. */
    @Override
    public Optional<String> dead() {
        return ended && !closing
                ? Optional.of("Thread " + thread.getName() + " has died")
                : Optional.ofNullable(expiry).flatMap(TopicFollower::dead).or(watchdog::stuck);
    }

    /** A standby resolver, for which there are no partitions, is ready. */
    @Override
    public List<String> notReady() {
        List<String> reasons = new ArrayList<>(ping.problems());
        String notReady = phase.notReady;
        if (!notReady.isEmpty()) {
            reasons.add(notReady);
        }
        Optional.ofNullable(owned).map(Restored::filters).ifPresent(filters -> {
            filters.dead().ifPresent(reasons::add);
            reasons.addAll(filters.notReady());
        });
        Optional.ofNullable(expiry).ifPresent(edges -> reasons.addAll(edges.notReady()));
        return reasons;
    }

    private void run() {
        try {
            watchdog.watch(this::follow);
        } finally {
            ended = true;
            readyOrStopped.countDown();
            // whatever ended it: others take over at once
            leave();
        }
    }

    private void follow() {
        consumer.subscribe(List.of(config.topics().interests()), new Listener());
        while (!closing) {
            watchdog.progress();
            try {
                step();
            } catch (InterruptedException e) {
                closing = true;
            } catch (WakeupException e) {
                LOG.debug("Woken up");
            } catch (KafkaException e) {
                // both follow from an outage, which the process logs once
                boolean outage = e instanceof TimeoutException || e instanceof CommitFailedException;
                LOG.atLevel(outage ? Level.INFO : Level.WARN)
                        .log("Kafka has failed; restoring the state: {}", e.toString());
                endEpoch();
                mustRestore = true;
                backOff();
            } catch (RuntimeException | Error e) {
                // memory that another thread has used up may be there again
                LOG.error("Unexpected failure; restoring the state", e);
                endEpoch();
                mustRestore = true;
                backOff();
            }
        }
    }

    private void step() throws InterruptedException {
        ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
        Restored current = owned;
        if (current != null && current.epoch().hasFailed()) {
            endEpoch();
            mustRestore = true;
        }
        if (mustRestore) {
            restore();
            return;
        }
        if (current == null) {
            return;
        }
        if (feed.isPresent()
                && StreamSupport.stream(records.spliterator(), false).anyMatch(InterestProcessor::needsWorld)) {
            catchUp(feed.get(), current);
        }
        current.processor().process(records);
        current.processor().tick();
        applyBackpressure(current);
        commit(current);
    }

    /** Waits until what was imported before the requests is in the world, and has made stale what it affects. */
    private void catchUp(EntitiesFeed entities, Restored current) throws InterruptedException {
        long deadline = System.nanoTime() + CATCH_UP_TIMEOUT.toNanos();
        long end = entities.committedEnd();
        while (!closing && current.epoch().isOpen() && deadline - System.nanoTime() > 0) {
            if (entities.awaitApplied(end, POLL) && current.processor().awaitApplied(entities.worldVersion(), POLL)) {
                return;
            }
            // renews the lease
            commit(current);
        }
    }

    private void restore() {
        if (!joined) {
            phase = Phase.JOINING;
            return;
        }
        if (consumer.assignment().isEmpty()) {
            mustRestore = false;
            phase = Phase.STANDBY;
            readyOrStopped.countDown();
            return;
        }
        consumer.resume(consumer.assignment());
        PartitionAssignment assignment =
                new PartitionAssignment(config.topics().interests(), consumer.assignment(), interestPartitions);
        Restored next = restorer.restore(consumer, assignment, config.sessionTimeout(), () -> {
            watchdog.progress();
            return closing;
        });
        if (next == null) {
            return;
        }
        owned = next;
        if (assignment.owns(0)) {
            // only the resolvers of the current generation remove edges
            expiry = EdgeExpiry.start(
                    config.kafka(),
                    config.topics(),
                    config.group(),
                    config.edgeExpiry(),
                    meters,
                    () -> isCurrentGeneration && next.epoch().isHeld());
        }
        mustRestore = false;
        phase = Phase.RUNNING;
        committed = Map.of();
        readyOrStopped.countDown();
    }

    /** Backpressure: pauses the consumer while too many records are unfinished. */
    private void applyBackpressure(Restored current) {
        int unfinished = current.epoch().offsets().unfinished();
        if (unfinished >= config.maxPending()) {
            consumer.pause(consumer.assignment());
        } else if (unfinished < config.maxPending() / 2 + 1
                && !consumer.paused().isEmpty()) {
            consumer.resume(consumer.paused());
        }
    }

    /** Commits even without progress: each commit that Kafka accepts renews the lease. */
    private void commit(Restored current) {
        long now = System.nanoTime();
        long sinceLast = now - committedAt;
        Map<TopicPartition, OffsetAndMetadata> checkpoint = current.epoch().checkpoint();
        if (sinceLast < COMMIT_INTERVAL_NANOS
                || (checkpoint.equals(committed)
                        && sinceLast < config.sessionTimeout().toNanos() / 5)) {
            return;
        }
        committedAt = now;
        consumer.commitAsync(checkpoint, (offsets, failure) -> {
            if (failure == null) {
                committed = offsets;
                current.epoch().renewLease(now);
            } else {
                LOG.debug("Failed to commit offsets: {}", failure.toString());
            }
        });
    }

    private void endEpoch() {
        Restored current = owned;
        owned = null;
        phase = Phase.RESTORING;
        if (current != null) {
            current.end();
        }
        Optional.ofNullable(expiry).ifPresent(TopicFollower::close);
        expiry = null;
    }

    private void backOff() {
        try {
            TimeUnit.MILLISECONDS.sleep(RETRY_BACKOFF.toMillis());
        } catch (InterruptedException e) {
            closing = true;
        }
    }

    /** Ends the epoch, flushes its writes and commits its checkpoint, before the partitions are given up. */
    private void revoke() {
        Restored current = owned;
        if (current == null) {
            return;
        }
        endEpoch();
        writer.flush();
        if (!current.epoch().hasFailed()) {
            try {
                consumer.commitSync(current.epoch().checkpoint());
            } catch (RebalanceInProgressException | CommitFailedException e) {
                LOG.debug(
                        "Failed to commit offsets; the next owner processes the last records again: {}", e.toString());
            }
        }
    }

    private void leave() {
        try {
            revoke();
        } catch (KafkaException e) {
            LOG.warn("Failed to commit offsets; the next owner processes the last records again: {}", e.toString());
        }
        try {
            consumer.close();
        } catch (KafkaException e) {
            LOG.warn("Failed to leave the consumer group: {}", e.toString());
        }
    }

    @Override
    public void close() {
        closing = true;
        consumer.wakeup();
        resolutions.close();
        try {
            if (thread.getState() != Thread.State.NEW) {
                thread.join(30_000);
            } else {
                consumer.close();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        writer.close();

        ping.close();
    }

    private final class Listener implements ConsumerRebalanceListener {
        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            joined = true;
            phase = Phase.RESTORING;
            mustRestore = true;
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            joined = false;
            revoke();
            phase = Phase.JOINING;
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> partitions) {
            joined = false;
            endEpoch();
            phase = Phase.JOINING;
        }
    }
}
