package io.hereabouts.world.feed;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.CriticalThreads;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.world.WorldChange;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.postgis.PostgisWorld;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the {@link EntityMirror} at the start and after each change of a world model in PostGIS, so that edges also see
 * the changes that users make with SQL. Several processes may do this at once: a run that has written an outdated
 * record is followed by another, because the world version has changed. Thread-safe.
 */
public final class MirrorUpdater implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(MirrorUpdater.class);
    private static final Duration POLL = Duration.ofSeconds(1);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

    /** A larger change is compared with the Kafka topic, because its import has probably written it there. */
    private static final int MAX_COPIED_ENTITIES = 10_000;

    /** The pause after a comparison of all entities is this many times as long as that comparison. */
    private static final int PAUSE_FACTOR = 4;

    /** A single failure is normal when an outage begins, which is reported elsewhere. */
    private static final int FAILURES_TO_WARN = 3;

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final PostgisWorld world;
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("hereabouts-entities-mirror"));

    /**
     * The world version of the last successful run. A database that was never written has the version 0. It is not
     * mirrored, because the Kafka topic may still be the only copy of an earlier world model.
     */
    private long mirrored;

    private long pausedUntil = System.nanoTime();
    private int failures;

    private MirrorUpdater(KafkaConnection kafka, TopicCatalogue topics, PostgisWorld world) {
        this.kafka = kafka;
        this.topics = topics;
        this.world = world;
    }

    /** Starts a thread that retries after each failure. Close the result before the world model. */
    public static MirrorUpdater start(KafkaConnection kafka, TopicCatalogue topics, PostgisWorld world) {
        var updater = new MirrorUpdater(kafka, topics, world);
        CriticalThreads.repeat(updater.timer, POLL, updater::poll);
        return updater;
    }

    private void poll() {
        if (System.nanoTime() - pausedUntil < 0) {
            return;
        }
        try {
            List<WorldChange> changes = world.awaitChanges(mirrored, Duration.ZERO);
            if (!changes.isEmpty()) {
                mirror(changes);
            }
        } catch (WorldUnavailableException | RuntimeException e) {
            // The health check of the world model reports this outage.
            LOG.debug("Failed to read the changes of the world model", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void mirror(List<WorldChange> changes) {
        Set<EntityId> ids =
                changes.stream().flatMap(change -> change.ids().stream()).collect(Collectors.toSet());
        boolean needsScan = mirrored == 0
                || ids.size() > MAX_COPIED_ENTITIES
                || changes.stream().anyMatch(WorldChange::isEverything);
        long start = System.nanoTime();
        try {
            if (needsScan) {
                EntityMirror.sync(kafka, topics, world, acknowledged -> {});
            } else {
                EntityMirror.copy(kafka, topics, world, ids);
            }
            mirrored = changes.getLast().version();
            failures = 0;
        } catch (WorldUnavailableException | RuntimeException e) {
            failures++;
            if (failures == FAILURES_TO_WARN && !timer.isShutdown()) {
                LOG.warn(
                        "Failed to copy the world model to Kafka topic {}; retrying: {}",
                        topics.entities(),
                        e.getMessage());
            }
        }
        long end = System.nanoTime();
        pausedUntil = end + (needsScan ? PAUSE_FACTOR * (end - start) : 0);
    }

    /** Stops the thread. The next start completes a run that is cut off. */
    @Override
    public void close() {
        timer.shutdown();
        try {
            if (!timer.awaitTermination(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                timer.shutdownNow();
            }
        } catch (InterruptedException e) {
            timer.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }
}
