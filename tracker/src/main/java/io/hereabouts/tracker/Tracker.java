package io.hereabouts.tracker;

import io.hereabouts.rules.RuleSet;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TrackerStatus;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.WatchedFile;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running tracker. It keeps the latest state of each entity in the Kafka topic {@code state}, and publishes the
 * events of geofence collections and timers. Several trackers share the partitions of {@code publications}. Routing
 * never waits for a tracker. Thread-safe.
 */
public final class Tracker implements HealthCheck, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Tracker.class);
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(40);

    /** A unit of work that one of the tracker's background threads repeats until the tracker is closed. */
    private interface Step {
        void run() throws WorldUnavailableException, InterruptedException;
    }

    private final Started started = new Started();
    private final TrackerMetrics metrics;
    private final Optional<WatchedFile<RuleSet>> file;
    private final CollectionResolver collections;
    private final StreamsSupervisor streams;
    private final TopicFollower forwarder;
    private volatile @Nullable String death;

    /** The last result of {@link EntityQuota#refusal}. */
    private volatile Optional<String> full = Optional.empty();

    private Tracker(TrackerConfig config, WorldModel world, MeterRegistry registry)
            throws WorldUnavailableException, InterruptedException, TimeoutException {
        this.metrics = new TrackerMetrics(registry);
        this.collections = new CollectionResolver(world);
        try {
            this.file = config.watchFile(outcome -> metrics.reloads(outcome).increment())
                    .map(started::add);
            updateCollections();
            this.forwarder = started.add(EventForwarder.start(config.kafka(), config.topics(), this::status, metrics));
            this.streams = started.add(new StreamsSupervisor(config, collections::rules, metrics));
            metrics.gauge("full", () -> full.isPresent() ? 1 : 0);
            streams.reconcile();
        } catch (WorldUnavailableException | InterruptedException | TimeoutException | RuntimeException e) {
            started.close();
            throw e;
        }
        repeat("hereabouts-tracker-collections", this::updateCollections);
        repeat("hereabouts-tracker-supervisor", () -> {
            TimeUnit.MILLISECONDS.sleep(INTERVAL.toMillis());
            streams.reconcile();
            streams.quota().ifPresent(this::review);
        });
    }

    /**
     * Resolves the geofence collections, and starts the tracker. Returns before the tracker has restored its state; see
     * {@link #notReady}.
     *
     * @param world must stay open until the tracker is closed
     * @throws IllegalStateException if the tracker file is invalid; the message has the line and reason of each error
     * @throws WorldUnavailableException if the world model cannot be read
     * @throws TimeoutException if Kafka does not answer
     * @throws KafkaException if a Kafka client cannot be created
     */
    public static Tracker launch(TrackerConfig config, WorldModel world, MeterRegistry registry)
            throws WorldUnavailableException, InterruptedException, TimeoutException {
        return new Tracker(config, world, registry);
    }

    private void updateCollections() throws WorldUnavailableException, InterruptedException {
        collections.update(file.map(WatchedFile::content).orElse(RuleSet.NONE), INTERVAL);
        metrics.collections(collections::rules, collections::isStale);
    }

    /** Logs when the tracker begins to ignore new entities, and when it accepts them again. */
    private void review(EntityQuota quota) {
        Optional<String> refusal = quota.refusal();
        if (refusal.isPresent() != full.isPresent()) {
            LOG.warn(refusal.orElse("The tracker accepts new entities again"));
        }
        full = refusal;
    }

    private TrackerStatus status() {
        Stream<String> refusal =
                file.flatMap(WatchedFile::refusal).stream().map(why -> "tracker.file is refused: " + why);
        return new TrackerStatus(
                collections.rules().file().digest(),
                full,
                Stream.concat(refusal, collections.problems().stream()).toList());
    }

    /** Repeats a step on a thread of its own until the tracker is closed. */
    private void repeat(String name, Step step) {
        Thread thread = DaemonThreads.named(name).newThread(() -> {
            try {
                while (!Thread.currentThread().isInterrupted()) {
                    attempt(step);
                }
            } catch (InterruptedException e) {
                LOG.trace("Thread {} has stopped", name);
            } catch (RuntimeException | Error e) {
                death = "Thread " + name + " has died: " + e;
                LOG.error("Thread {} has died", name, e);
            }
        });
        thread.start();
        started.add(() -> {
            thread.interrupt();
            thread.join(STOP_TIMEOUT.toMillis());
        });
    }

    /**
     * Runs a step once, and waits a second if the world model is unavailable. That outage is logged only at debug
     * level, because the process logs outages in one place.
     */
    private static void attempt(Step step) throws InterruptedException {
        try {
            step.run();
        } catch (WorldUnavailableException e) {
            LOG.debug("Retrying after a failure in {}", Thread.currentThread().getName(), e);
            TimeUnit.MILLISECONDS.sleep(INTERVAL.toMillis());
        }
    }

    @Override
    public Optional<String> dead() {
        return Optional.ofNullable(death).or(streams::dead).or(forwarder::dead);
    }

    /**
     * Reports the tracker as not ready while it joins its consumer group, restores its state, or cannot reach Kafka.
     */
    @Override
    public List<String> notReady() {
        return Stream.concat(streams.notReady().stream(), forwarder.notReady().stream())
                .toList();
    }

    /** Commits, and stops the tracker. It leaves its consumer groups, so that other trackers take over at once. */
    @Override
    public void close() {
        started.close();
    }
}
