package io.hereabouts.tracker;

import io.hereabouts.runtime.kafka.ConsumerLag;
import io.hereabouts.runtime.kafka.StreamThreadStalls;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.runtime.ops.PrivateFiles;
import io.hereabouts.runtime.ops.StallDetector;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.tracker.entity.EntityQuota;
import io.hereabouts.tracker.rules.ResolvedRules;
import io.hereabouts.tracker.store.AbandonedTransactions;
import io.hereabouts.tracker.store.DamagedStores;
import io.hereabouts.tracker.time.HeartbeatClock;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.state.Stores;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One run of the tracker's Kafka Streams application, on the Kafka topics of one generation. Thread-safe. */
final class TrackerStreams implements HealthCheck, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(TrackerStreams.class);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);

    private final TopicCatalogue topics;
    private final Path directory;
    private final HeartbeatClock clock;
    private final EntityQuota quota;
    private final KafkaStreams streams;
    private final StreamThreadStalls stalls = new StreamThreadStalls(StallDetector.LIMIT);
    private volatile @Nullable Throwable failure;

    /**
     * Starts the application, and returns before it has joined its consumer group.
     *
     * @param clock the clock for the timers. This object takes ownership of it, and also closes it if the start fails.
     */
    TrackerStreams(
            TrackerConfig config,
            TopicCatalogue topics,
            Supplier<ResolvedRules> rules,
            HeartbeatClock clock,
            TrackerMetrics metrics) {
        this.topics = topics;
        this.directory = config.stateDirectory().resolve(topics.trackerGroup());
        this.clock = clock;
        this.quota = new EntityQuota(config.maxEntities(), config.memory().entities(), topics.partitions());
        ThreadLocal<Commits> commits = ThreadLocal.withInitial(Commits::new);
        try {
            this.streams = new KafkaStreams(
                    TrackerTopology.build(
                            topics,
                            Stores.persistentKeyValueStore(TrackerTopology.STORE),
                            () -> new TrackProcessor(
                                    config, topics.generation(), rules, clock, quota, metrics, commits)),
                    TrackerTopology.settings(config, topics),
                    new PacedClientSupplier(commits));
            // Kafka Streams has just made its directory readable by the group.
            PrivateFiles.restrict(config.stateDirectory());
        } catch (RuntimeException e) {
            clock.close();
            throw e;
        }
        streams.setStateListener(new AbandonedTransactions(config.kafka(), topics.trackerGroup()));
        streams.setUncaughtExceptionHandler(cause -> {
            failure = cause;
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        });
        try {
            // KafkaStreams has locked the directory, and opens no store before it is started.
            DamagedStores.deleteIn(directory);
            streams.start();
        } catch (RuntimeException e) {
            // Unlike close(), this does not mark the stores as closed, because some may be left from a crash.
            streams.close(CLOSE_TIMEOUT);
            clock.close();
            throw e;
        }
    }

    TopicCatalogue topics() {
        return topics;
    }

    /**
     * Returns the exception that has stopped the application, or empty if it has not failed. A new instance continues
     * from the last commit.
     */
    Optional<Throwable> failure() {
        return Optional.ofNullable(failure);
    }

    EntityQuota quota() {
        return quota;
    }

    /** Returns the number of publications that this process has not read yet, or NaN before its first fetch. */
    double lag() {
        return ConsumerLag.of(streams.metrics(), topics.publications());
    }

    @Override
    public Optional<String> dead() {
        return clock.health().dead();
    }

    @Override
    public List<String> notReady() {
        List<String> reasons = new ArrayList<>(clock.health().notReady());
        KafkaStreams.State state = streams.state();
        if (state == KafkaStreams.State.REBALANCING) {
            reasons.add("is joining consumer group " + topics.trackerGroup() + ", or restoring its state");
        } else if (state != KafkaStreams.State.RUNNING) {
            reasons.add("Kafka Streams is " + state + ", expected RUNNING");
        } else {
            reasons.addAll(stalls.check(streams.metrics()));
        }
        return reasons;
    }

    void closeAndDeleteStore() {
        close();
        if (streams.state().hasCompletedShutdown()) {
            streams.cleanUp();
        }
    }

    /** Commits, and stops the application. It leaves its consumer group, so that other trackers take over at once. */
    @Override
    public void close() {
        CloseOptions options = CloseOptions.timeout(CLOSE_TIMEOUT)
                .withGroupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP);
        if (!streams.close(options)) {
            LOG.warn("The tracker's stream threads did not stop within {} s", CLOSE_TIMEOUT.toSeconds());
        } else if (failure == null) {
            DamagedStores.markClosed(directory);
        }
        clock.close();
    }
}
