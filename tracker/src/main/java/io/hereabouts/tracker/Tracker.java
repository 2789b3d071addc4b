package io.hereabouts.tracker;

import io.hereabouts.rules.EventTopics;
import io.hereabouts.rules.RuleSet;
import io.hereabouts.rules.store.RulesFollower;
import io.hereabouts.rules.store.RulesInUse;
import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.ops.CriticalThreads;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.status.RuleProblem;
import io.hereabouts.schemas.status.TrackerStatus;
import io.hereabouts.tracker.aggregate.Aggregator;
import io.hereabouts.tracker.entity.EntityQuota;
import io.hereabouts.tracker.geofence.MovingEntities;
import io.hereabouts.tracker.geofence.PositionFeed;
import io.hereabouts.tracker.rules.RuleResolver;
import io.hereabouts.tracker.time.TrackerGroups;
import io.hereabouts.tracker.webhook.WebhookSettings;
import io.hereabouts.tracker.webhook.Webhooks;
import io.hereabouts.tracker.world.WorldEntities;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import io.micrometer.core.instrument.MeterRegistry;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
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
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(40);

    /** A unit of work that one of the tracker's background threads repeats until the tracker is closed. */
    private interface Step {
        void run() throws InterruptedException;
    }

    private final Started started = new Started();
    private final TrackerMetrics metrics;
    private final RulesFollower stored;
    private final GenerationsTopic generations;
    private final PositionFeed positions;
    private final RuleResolver resolver;
    private final RuleChanges changes;
    private final StreamsSupervisor streams;
    private final Aggregator aggregator;
    private final TopicFollower forwarder;
    private final Webhooks webhooks;
    private final String process = ManagementFactory.getRuntimeMXBean().getName();

    /** Opens when the tracker has tried to resolve each collection once. */
    private final CountDownLatch resolved = new CountDownLatch(1);

    /**
     * The version of the rules that the tasks use, which lags behind {@link #stored} while collections are resolved.
     */
    private volatile long version;

    private volatile @Nullable String death;
    private volatile List<RuleProblem> idleWebhooks = List.of();

    /** The last result of {@link EntityQuota#refusal}. */
    private volatile Optional<String> full = Optional.empty();

    private Tracker(TrackerConfig config, WorldModel world, MeterRegistry registry)
            throws InterruptedException, TimeoutException {
        this.metrics = new TrackerMetrics(registry);
        try {
            this.stored = started.add(new RulesFollower(
                    config.kafka(),
                    "hereabouts-tracker-rules",
                    config.topics(),
                    config.descriptors(),
                    outcome -> metrics.reloads(outcome).increment()));
            this.generations = started.add(GenerationsTopic.follow(
                    config.kafka(), "hereabouts-tracker-generations", config.topics(), READ_TIMEOUT, change -> {}));
            TrackerGroups groups = started.add(new TrackerGroups(config.kafka()));
            Supplier<TopicCatalogue> currentTopics =
                    () -> config.topics().at(generations.now().current());
            this.positions = started.add(new PositionFeed(
                    config.kafka(),
                    config.names(),
                    config.positionMaxAge(),
                    new MovingEntities.Limits(
                            config.memory().movingGeofences(), config.memory().positions()),
                    currentTopics,
                    groups,
                    registry));
            WorldEntities entities = started.add(new WorldEntities(
                    world,
                    config.stateDirectory().resolve("world"),
                    config.memory().cachedWorld()));
            this.resolver = new RuleResolver(world, entities, positions, config.maxGeofences(), this::isSuperseded);
            this.changes = new RuleChanges(stored, resolver, groups, currentTopics);
            this.forwarder = started.add(EventForwarder.start(config.kafka(), config.topics(), this::status, metrics));
            this.webhooks = started.add(new Webhooks(
                    new WebhookSettings(config.kafka(), config.topics(), config.names(), config.secrets()),
                    world,
                    registry));
            this.streams = started.add(new StreamsSupervisor(config, generations, groups, resolver::rules, metrics));
            this.aggregator = started.add(new Aggregator(
                    config.kafka(),
                    config.topics(),
                    config.names(),
                    TrackerTopology.settings(config, config.topics()),
                    () -> resolver.rules().aggregates()));
            metrics.gauge("world.copied", () -> entities.isCopied() ? 1 : 0);
            metrics.gauge("full", () -> full.isPresent() ? 1 : 0);
        } catch (InterruptedException | TimeoutException | RuntimeException e) {
            started.close();
            throw e;
        }
        stored.onChange(this::applyWebhooks);
        applyWebhooks();
        repeat("hereabouts-tracker-collections", this::updateCollections);
        repeat("hereabouts-tracker-supervisor", () -> {
            // A backlog that is processed before the collections are resolved would lose its events.
            resolved.await();
            updateWebhooks();
            streams.reconcile();
            aggregator.reconcile();
            streams.quota().ifPresent(this::review);
            TimeUnit.MILLISECONDS.sleep(INTERVAL.toMillis());
        });
    }

    /**
     * Reads the rules, and starts the tracker. Returns before the tracker has resolved its collections and restored its
     * state; see {@link #notReady}.
     *
     * @param world must stay open until the tracker is closed
     * @throws TimeoutException if Kafka does not answer
     * @throws KafkaException if a Kafka client cannot be created
     */
    public static Tracker launch(TrackerConfig config, WorldModel world, MeterRegistry registry)
            throws InterruptedException, TimeoutException {
        return new Tracker(config, world, registry);
    }

    private void updateCollections() throws InterruptedException {
        RulesInUse wanted = stored.current();
        boolean hasResolved = resolved.getCount() == 0;
        try {
            if (changes.update(wanted, INTERVAL)) {
                version = wanted.version().number();
                metrics.rules(resolver);
                resolved.countDown();
                // The first update has left out the members of aggregates, which are more urgent.
                if (hasResolved) {
                    changes.dropProcessed();
                    resolver.copyWorld();
                }
            }
        } catch (WorldUnavailableException e) {
            // The process logs outages of the world model in one place, so the debug level suffices here.
            LOG.debug("Cannot resolve the rules; retrying", e);
            TimeUnit.MILLISECONDS.sleep(INTERVAL.toMillis());
        }
    }

    private boolean isSuperseded(RuleSet rules) {
        return !rules.equals(stored.current().rules());
    }

    private synchronized void applyWebhooks() {
        updateWebhooks();
        idleWebhooks = idleWebhooksOf(stored.current().rules());
        idleWebhooks.forEach(problem -> LOG.warn("The rule {}", problem));
    }

    /** Finds the webhooks with a misspelled topic filter, which would have neither a backlog nor an error. */
    private static List<RuleProblem> idleWebhooksOf(RuleSet rules) {
        EventTopics topics = new EventTopics(rules);
        String problem = "selects no event of any rule; expected 'events' to match"
                + " <collection>/<event>/<geofence> or <rule>/<event>, as 'customers/enter/#' or 'vans/silent' does";
        return rules.webhooks().stream()
                .filter(webhook -> !topics.anyMatch(webhook.events()))
                .map(webhook -> new RuleProblem("webhooks", webhook.name(), problem))
                .toList();
    }

    /** Is synchronized so that no thread applies older rules after another thread has applied newer ones. */
    private synchronized void updateWebhooks() {
        try {
            webhooks.update(stored.current().webhooks());
        } catch (KafkaException e) {
            LOG.debug("Cannot start a webhook; the supervisor's thread tries again", e);
        }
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
        List<RuleProblem> problems = Stream.of(
                        resolver.problems(), idleWebhooks, metrics.limits().reports())
                .flatMap(List::stream)
                .toList();
        return new TrackerStatus(process, version, stored.current().refusal(), full, TrackerStatus.byHash(problems));
    }

    /** Repeats a step on a thread of its own until the tracker is closed. */
    private void repeat(String name, Step step) {
        Thread thread = DaemonThreads.named(name).newThread(() -> {
            try {
                while (!Thread.currentThread().isInterrupted()) {
                    step.run();
                }
            } catch (InterruptedException e) {
                LOG.trace("Thread {} has stopped", name);
            } catch (RuntimeException | Error e) {
                // Kafka's clients answer the interrupt of close() with an unchecked exception.
                if (!Thread.currentThread().isInterrupted()) {
                    death = CriticalThreads.died(e);
                }
            }
        });
        thread.start();
        started.add(() -> {
            thread.interrupt();
            thread.join(STOP_TIMEOUT.toMillis());
        });
    }

    @Override
    public Optional<String> dead() {
        return Optional.ofNullable(death)
                .or(streams::dead)
                .or(forwarder::dead)
                .or(stored::dead)
                .or(generations::dead)
                .or(positions::dead)
                .or(webhooks::dead);
    }

    /**
     * Reports the tracker as not ready while it resolves its first collections, joins its consumer group, restores its
     * state, or cannot reach Kafka.
     */
    @Override
    public List<String> notReady() {
        if (resolved.getCount() > 0) {
            return List.of("is resolving the geofences of its collections");
        }
        return Stream.<HealthCheck>of(streams, aggregator, forwarder, stored, positions, webhooks)
                .flatMap(part -> part.notReady().stream())
                .toList();
    }

    /** Commits, and stops the tracker. It leaves its consumer groups, so that other trackers take over at once. */
    @Override
    public void close() {
        started.close();
    }
}
