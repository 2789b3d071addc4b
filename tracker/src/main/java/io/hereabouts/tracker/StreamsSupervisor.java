package io.hereabouts.tracker;

import io.hereabouts.cluster.expansion.StateMigration;
import io.hereabouts.runtime.kafka.ConsumerGroups;
import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.Causes;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.hereabouts.tracker.entity.EntityQuota;
import io.hereabouts.tracker.rules.ResolvedRules;
import io.hereabouts.tracker.store.LocalState;
import io.hereabouts.tracker.time.HeartbeatClock;
import io.hereabouts.tracker.time.TrackerGroups;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the tracker's Kafka Streams application running on the correct generation of Kafka topics. It restarts the
 * application after a failure, and stops and starts it during a {@link StateMigration}. Only one thread at a time may
 * call {@link #reconcile} and {@link #close}; the other methods are thread-safe.
 */
final class StreamsSupervisor implements HealthCheck, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(StreamsSupervisor.class);
    private static final Duration TRANSACTIONS_CHECK_INTERVAL = Duration.ofSeconds(10);
    private static final Duration MIN_BACKOFF = Duration.ofSeconds(1);
    private static final Duration MAX_BACKOFF = Duration.ofSeconds(32);

    /** The time without a failure after which the backoff between restarts is reset to its minimum. */
    private static final Duration RECOVERED_AFTER = Duration.ofMinutes(5);

    private final TrackerConfig config;
    private final Supplier<ResolvedRules> rules;
    private final TrackerMetrics metrics;
    private final GenerationsTopic generations;
    private final TrackerGroups groups;
    private final LocalState local;
    private volatile @Nullable TrackerStreams running;

    /** The reason that the readiness check reports while Kafka Streams is not running. */
    private volatile String reason = "is starting";

    private volatile @Nullable Throwable fatal;

    /** The time to wait before restarting Kafka Streams after a failure. It doubles with each repeated failure. */
    private Duration backoff = Duration.ZERO;

    private long failedAt = System.nanoTime();
    private long transactionsCheckedAt = System.nanoTime();

    StreamsSupervisor(
            TrackerConfig config,
            GenerationsTopic generations,
            TrackerGroups groups,
            Supplier<ResolvedRules> rules,
            TrackerMetrics metrics) {
        this.config = config;
        this.rules = rules;
        this.metrics = metrics;
        this.generations = generations;
        this.groups = groups;
        this.local = new LocalState(config.kafka(), config.topics(), config.stateDirectory(), config.threads(), groups);
        metrics.gauge("entities", () -> quota().map(EntityQuota::entities).orElse(0L));
        metrics.gauge("lag", () -> running().map(TrackerStreams::lag).orElse(Double.NaN));
    }

    private Optional<TrackerStreams> running() {
        return Optional.ofNullable(running);
    }

    /** Returns the quota of the running tasks; empty while no task is running. */
    Optional<EntityQuota> quota() {
        return running().map(TrackerStreams::quota).filter(quota -> quota.tasks() > 0);
    }

    /**
     * Stops Kafka Streams if it has failed or has finished an old generation, and starts it if it should be running.
     * The caller repeats this periodically.
     */
    void reconcile() throws InterruptedException {
        TrackerStreams streams = running;
        if (streams != null && streams.failure().isPresent()) {
            onFailure(streams.failure().get());
            running = null;
            streams.close();
        } else if (streams != null && needsNewProcessId(streams)) {
            reason = "is restarting with new transactional ids";
            running = null;
            streams.close();
        } else if (fatal == null && sinceFailure().compareTo(backoff) >= 0) {
            try {
                followGenerations(streams);
            } catch (KafkaException e) {
                onFailure(e);
            }
        }
    }

    private boolean needsNewProcessId(TrackerStreams streams) throws InterruptedException {
        if (System.nanoTime() - transactionsCheckedAt < TRANSACTIONS_CHECK_INTERVAL.toNanos()) {
            return false;
        }
        boolean isDiscarded = local.discardUnusableProcessId(streams.topics());
        transactionsCheckedAt = System.nanoTime();
        return isDiscarded;
    }

    private void followGenerations(@Nullable TrackerStreams streams) throws InterruptedException {
        TopicCatalogue current = config.topics().at(generations.now().current());
        if (streams != null && streams.topics().equals(current)) {
            return;
        }
        TopicCatalogue oldest = groups.oldest(current);
        boolean hasWork = oldest.equals(current) || !groups.hasProcessedAll(oldest);
        if (!hasWork) {
            reason = "waits for 'hereabouts topics expand' to copy its state to " + current.generation();
        }
        if (streams != null && !(hasWork && streams.topics().equals(oldest))) {
            LOG.info("The tracker has finished processing {}", streams.topics().generation());
            running = null;
            streams.closeAndDeleteStore();
        }
        if (running == null && hasWork) {
            start(oldest);
        }
    }

    private void start(TopicCatalogue topics) throws InterruptedException {
        prepareChangelog(topics);
        local.discardOtherGenerations(topics);
        local.discardTruncatedStores(topics);
        local.discardUnusableProcessId(topics);
        long lost = groups.offsets(topics).values().stream()
                .mapToLong(ConsumerGroups.Offsets::lost)
                .sum();
        if (lost > 0) {
            LOG.error(
                    "Kafka has deleted {} publications before a tracker read them, so their events are missing; the"
                            + " trackers were stopped for longer than topics.retention",
                    lost);
        }
        HeartbeatClock clock = new HeartbeatClock(
                config.kafka(),
                topics,
                groups,
                () -> generations.now().published().equals(topics.generation()));
        running = new TrackerStreams(config, topics, rules, clock, metrics);
    }

    /**
     * Creates the changelog if it is missing, and otherwise checks it. Kafka Streams would create it too, but gives up
     * if a topic policy refuses its tuning, and accepts an existing changelog that is not compacted.
     */
    private void prepareChangelog(TopicCatalogue topics) throws InterruptedException {
        try (TopicAdmin admin = new TopicAdmin(config.kafka(), topics)) {
            // Kafka Streams needs as many partitions as its input has, even if topics.partitions says otherwise.
            int partitions = admin.partitionsOf(topics.publications()).orElse(topics.partitions());
            List<TopicSpec> changelog =
                    List.of(topics.at(new Generation(topics.generation().number(), partitions))
                            .trackerChangelog());
            if (admin.create(changelog).isEmpty()) {
                admin.require(changelog);
            }
        } catch (ExecutionException | IllegalStateException e) {
            throw new KafkaException(e);
        }
    }

    private void onFailure(Throwable failure) throws InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException("The tracker is closing");
        }
        Throwable root = Causes.rootOf(failure);
        if (backoff.isZero() || sinceFailure().compareTo(RECOVERED_AFTER) > 0) {
            backoff = MIN_BACKOFF;
        } else if (backoff.compareTo(MAX_BACKOFF) < 0) {
            backoff = backoff.multipliedBy(2);
        }
        failedAt = System.nanoTime();
        fatal = root instanceof Error ? root : null;
        String next = "is retrying after a failure: " + root;
        if (!next.equals(reason) || backoff.equals(MIN_BACKOFF)) {
            LOG.error("The tracker has failed, and continues from its last commit when the cause is gone", failure);
        }
        reason = next;
    }

    private Duration sinceFailure() {
        return Duration.ofNanos(System.nanoTime() - failedAt);
    }

    @Override
    public Optional<String> dead() {
        return Optional.ofNullable(fatal)
                .map(error -> "Kafka Streams has stopped: " + error)
                .or(() -> running().flatMap(TrackerStreams::dead));
    }

    @Override
    public List<String> notReady() {
        return running().map(TrackerStreams::notReady).orElseGet(() -> List.of(reason));
    }

    @Override
    public void close() {
        try (local) {
            running().ifPresent(streams -> {
                streams.close();
                local.saveChangelogEnds(streams.topics());
            });
        }
    }
}
