package io.hereabouts.resolver;

import io.hereabouts.resolver.expiry.EdgeExpiry;
import io.hereabouts.resolver.filters.FilterMetrics;
import io.hereabouts.resolver.filters.FilterWriter;
import io.hereabouts.resolver.filters.InterestProcessor;
import io.hereabouts.resolver.filters.OwnedPartitions;
import io.hereabouts.resolver.filters.ResolutionExecutor;
import io.hereabouts.resolver.filters.StateRestorer;
import io.hereabouts.resolver.filters.StateRestorer.Restored;
import io.hereabouts.resolver.filters.ThreadWatchdog;
import io.hereabouts.resolver.ownership.PartitionAssignment;
import io.hereabouts.runtime.kafka.KafkaPing;
import io.hereabouts.runtime.kafka.PerGeneration;
import io.hereabouts.runtime.kafka.SessionTimeout;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.ops.CriticalThreads;
import io.hereabouts.runtime.ops.StallDetector;
import io.hereabouts.world.RecentPositions;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.feed.EntitiesFeed;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.clients.consumer.StickyAssignor;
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
 * The main thread of a resolver for one generation of the Kafka topics. It reads the Kafka topic {@code interests} as a
 * member of the resolvers' consumer group, and passes the records to an {@link InterestProcessor}.
 *
 * <p>The loop restores the state of the partitions that it gains, and after a failure that of all partitions. It keeps
 * the state of the {@link OwnedPartitions} that stay through a rebalance. Rebalances are eager: all resolvers stop
 * writing first, so that the writes of the former owner are in Kafka before the next owner restores its state.
 */
final class ResolverLoop implements PerGeneration.Part {

    private static final Logger LOG = LoggerFactory.getLogger(ResolverLoop.class);

    private static final Duration POLL = Duration.ofMillis(100);
    private static final Duration RETRY_BACKOFF = Duration.ofSeconds(1);
    /**
     * The longest time that requests wait until the world model has applied earlier imports. After this time, the
     * requests are answered from the current version of the world model.
     */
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
    private final StallDetector stalls = new StallDetector("hereabouts-resolver");
    private final StateRestorer restorer;
    private final OwnedPartitions owned;
    private final Thread thread = new Thread(this::run, "hereabouts-resolver");
    /** A latch that opens when the loop is ready for the first time, or when its thread ends. */
    private final CountDownLatch readyOrStopped = new CountDownLatch(1);

    private volatile boolean isCurrentGeneration;
    private volatile boolean closing;
    private volatile boolean ended;
    private volatile Phase phase = Phase.JOINING;

    /** The task that removes expired edges. Null unless this resolver owns partition 0 of {@code interests}. */
    private volatile @Nullable TopicFollower expiry;

    private boolean joined;
    private boolean mustRestore;
    private Map<TopicPartition, OffsetAndMetadata> committed = Map.of();
    private int renewals;
    private long committedAt;

    /** The progress of the loop in joining its consumer group, with the text that the readiness check reports. */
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

    /** Creates the Kafka clients. The loop does not run until {@link #start} is called. */
    ResolverLoop(
            ResolverConfig config,
            WorldModel world,
            RecentPositions positions,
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
        this.resolutions = new ResolutionExecutor(
                world, positions, config.topics().partitions(), config.threads(), metrics, watchdog);
        this.restorer = new StateRestorer(
                config.kafka(), config.topics(), config.linger(), writer, resolutions, metrics, watchdog);
        this.owned = new OwnedPartitions(metrics);
        this.consumer = new KafkaConsumer<>(consumerSettings(config));
        this.ping = new KafkaPing(config.kafka(), "hereabouts-resolver-health");
    }

    private static Map<String, Object> consumerSettings(ResolverConfig config) {
        Map<String, Object> settings = config.kafka().consumer("hereabouts-resolver");
        settings.put(ConsumerConfig.GROUP_ID_CONFIG, config.group());
        settings.put(ConsumerConfig.GROUP_PROTOCOL_CONFIG, "classic");
        // The group uses the first assignor that all members have. Resolvers before 5.0.0 have only the second.
        settings.put(
                ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG,
                List.of(StickyAssignor.class, RangeAssignor.class));
        settings.putAll(SessionTimeout.consumerSettings(config.sessionTimeout()));
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 500);
        return settings;
    }

    /**
     * Records that this loop's generation of the Kafka topics is now the current one. Only the loop of the current
     * generation removes expired edges.
     */
    void becomeCurrent() {
        isCurrentGeneration = true;
    }

    /** Starts the loop's thread, which joins the consumer group. */
    void start() {
        thread.start();
    }

    /**
     * Waits until this resolver has restored the state of the assigned partitions, if any.
     *
     * @return false if the timeout elapsed first, or if the loop's thread has ended
     */
    boolean awaitReady(Duration atMost) throws InterruptedException {
        return readyOrStopped.await(atMost.toMillis(), TimeUnit.MILLISECONDS) && !ended;
    }

    /** Returns why the liveness check fails: the loop or the edge expiry has died, or a thread is stuck. */
    @Override
    public Optional<String> dead() {
        return ended && !closing
                ? Optional.of("Thread " + thread.getName() + " has died")
                : Optional.ofNullable(expiry).flatMap(TopicFollower::dead).or(watchdog::stuck);
    }

    /**
     * Returns the reasons why the loop is not ready. A standby resolver, which has no partitions assigned, is ready.
     */
    @Override
    public List<String> notReady() {
        List<String> reasons = new ArrayList<>(ping.problems());
        String notReady = phase.notReady;
        if (!notReady.isEmpty()) {
            reasons.add(notReady);
        } else {
            stalls.stalled(StallDetector.LIMIT).ifPresent(reasons::add);
        }
        reasons.addAll(owned.notReady());
        Optional.ofNullable(expiry).ifPresent(edges -> reasons.addAll(edges.notReady()));
        return reasons;
    }

    private void run() {
        try {
            watchdog.watch(this::follow);
        } catch (RuntimeException | Error e) {
            CriticalThreads.died(e);
        } finally {
            ended = true;
            readyOrStopped.countDown();
            // Leave the group however the loop ended, so that other resolvers take over without a session timeout.
            leave();
        }
    }

    private void follow() {
        consumer.subscribe(List.of(config.topics().interests()), new Listener());
        while (!closing) {
            watchdog.progress();
            stalls.progress();
            try {
                step();
            } catch (InterruptedException e) {
                closing = true;
            } catch (WakeupException e) {
                LOG.debug("Woken up");
            } catch (RebalanceInProgressException e) {
                LOG.info("The consumer group is rebalancing again; restoring the state afterwards");
                dropState();
                mustRestore = true;
            } catch (KafkaException e) {
                // These two exceptions indicate a Kafka outage. The process warns about an outage once, elsewhere.
                boolean outage = e instanceof TimeoutException || e instanceof CommitFailedException;
                LOG.atLevel(outage ? Level.INFO : Level.WARN)
                        .log("A request to Kafka has failed; restoring the state: {}", e.toString());
                dropState();
                mustRestore = true;
                backOff();
            } catch (RuntimeException | Error e) {
                LOG.error("Unexpected failure; restoring the state", e);
                dropState();
                mustRestore = true;
                backOff();
            }
        }
    }

    private void step() throws InterruptedException {
        ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);
        if (owned.hasFailed()) {
            dropState();
            mustRestore = true;
        }
        if (!joined) {
            phase = Phase.JOINING;
        } else if (mustRestore) {
            restore();
        } else if (!owned.isEmpty()) {
            if (feed.isPresent()
                    && StreamSupport.stream(records.spliterator(), false).anyMatch(InterestProcessor::needsWorld)) {
                catchUp(feed.get());
            }
            owned.process(records);
            applyBackpressure();
            commit();
        }
    }

    /**
     * Waits until the world model contains all change sets that are committed in Kafka by now, and the affected
     * neighborhoods are marked as stale. A subscription that follows an import therefore sees the imported entities.
     * Returns after {@link #CATCH_UP_TIMEOUT} at the latest.
     */
    private void catchUp(EntitiesFeed entities) throws InterruptedException {
        long deadline = System.nanoTime() + CATCH_UP_TIMEOUT.toNanos();
        long end = entities.committedEnd();
        while (!closing && !owned.hasFailed() && deadline - System.nanoTime() > 0) {
            if (entities.awaitApplied(end, POLL) && owned.awaitApplied(entities.worldVersion(), POLL)) {
                return;
            }
            // The resolver commits while it waits, because only a successful commit confirms that it still owns its
            // partitions.
            commit();
        }
    }

    /** Restores the assigned partitions that are not in memory, and seeks all partitions to their next records. */
    private void restore() {
        consumer.resume(consumer.assignment());
        Set<TopicPartition> missing = owned.retain(consumer);
        if (!missing.isEmpty()) {
            if (owned.isEmpty()) {
                writer.beginEpoch();
            }
            Restored next = restorer.restore(consumer, assignment(missing), config.sessionTimeout(), () -> {
                watchdog.progress();
                return closing;
            });
            if (next == null) {
                return;
            }
            owned.add(next);
        }
        if (!assignment(consumer.assignment()).owns(0)) {
            stopExpiry();
        } else if (expiry == null) {
            // During a partition expansion two loops run. Only the loop of the current generation removes edges.
            expiry = EdgeExpiry.start(
                    config.kafka(),
                    config.topics(),
                    config.group(),
                    config.edgeExpiry(),
                    meters,
                    () -> isCurrentGeneration && owned.isHeld(0));
        }
        mustRestore = false;
        phase = owned.isEmpty() ? Phase.STANDBY : Phase.RUNNING;
        committed = Map.of();
        readyOrStopped.countDown();
    }

    private PartitionAssignment assignment(Set<TopicPartition> partitions) {
        return new PartitionAssignment(config.topics().interests(), partitions, interestPartitions);
    }

    /**
     * Pauses the consumer when {@code maxPending} records are unfinished, and resumes it when at most half as many are.
     */
    private void applyBackpressure() {
        int unfinished = owned.unfinished();
        if (unfinished >= config.maxPending()) {
            consumer.pause(consumer.assignment());
        } else if (unfinished < config.maxPending() / 2 + 1
                && !consumer.paused().isEmpty()) {
            consumer.resume(consumer.paused());
        }
    }

    /**
     * Commits the offsets asynchronously, at most every 200 ms. If no offset has changed, one of them is
     * committed again, five times per session timeout, because each commit that Kafka accepts renews the leases of
     * the epochs.
     */
    private void commit() {
        long now = System.nanoTime();
        long sinceLast = now - committedAt;
        Map<TopicPartition, OffsetAndMetadata> checkpoint = owned.checkpoint();
        if (sinceLast < COMMIT_INTERVAL_NANOS
                || (checkpoint.equals(committed)
                        && sinceLast < config.sessionTimeout().toNanos() / 5)) {
            return;
        }
        committedAt = now;
        consumer.commitAsync(checkpoint.equals(committed) ? nextToRenew() : checkpoint, (offsets, failure) -> {
            if (failure == null) {
                committed = checkpoint;
                owned.renewLeases(now);
            } else {
                LOG.debug("Failed to commit offsets: {}", failure.toString());
            }
        });
    }

    /** The partitions take turns, so that all offsets are restored if Kafka has lost them in a log truncation. */
    private Map<TopicPartition, OffsetAndMetadata> nextToRenew() {
        return committed.entrySet().stream()
                .skip(Math.floorMod(renewals++, Math.max(1, committed.size())))
                .limit(1)
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
    }

    private void dropState() {
        phase = Phase.RESTORING;
        owned.end();
        stopExpiry();
    }

    private void stopExpiry() {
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

    /**
     * Stops deciding, flushes the writes and commits the offsets, because any partition may get another owner now.
     */
    private void revoke() {
        // Kafka would also accept offsets for the partitions that an earlier rebalance has given to another resolver.
        boolean knowsItsPartitions = joined && !mustRestore;
        joined = false;
        owned.suspend();
        writer.flush();
        if (knowsItsPartitions && !owned.isEmpty() && !owned.hasFailed()) {
            try {
                commitSync(owned.checkpoint());
            } catch (RebalanceInProgressException | CommitFailedException e) {
                LOG.debug(
                        "Failed to commit offsets; the next owner processes the last records again: {}", e.toString());
            }
        }
    }

    private void commitSync(Map<TopicPartition, OffsetAndMetadata> checkpoint) {
        try {
            consumer.commitSync(checkpoint);
        } catch (WakeupException e) {
            // The wakeup of close() was meant for a poll. It interrupts only one call.
            consumer.commitSync(checkpoint);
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
        // This comes last, because it takes time for which the next owner need not wait.
        dropState();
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
            phase = Phase.JOINING;
            revoke();
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> partitions) {
            joined = false;
            dropState();
            phase = Phase.JOINING;
        }
    }
}
