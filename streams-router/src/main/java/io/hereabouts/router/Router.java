package io.hereabouts.router;

import io.hereabouts.runtime.kafka.ConsumerLag;
import io.hereabouts.runtime.kafka.PerGeneration;
import io.hereabouts.runtime.kafka.StreamThreadStalls;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.StallDetector;
import io.hereabouts.runtime.truncation.LossReporter;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.TopicCatalogue.TopicSpec;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.streams.CloseOptions;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A running router for one generation: the Kafka Streams application that matches publications against spatial filters,
 * and writes deliveries for the edges. Routers with the same application id divide the partitions among themselves.
 *
 * <p>A router that has lost a partition without noticing it (a zombie) does no harm, because it is fenced as described
 * in docs/design/routing.md. Thread-safe.
 */
public final class Router implements PerGeneration.Part {

    private static final Logger LOG = LoggerFactory.getLogger(Router.class);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(30);

    private final KafkaFilterLoader kafkaLoader;
    private final KafkaEdgeTopics edges;
    private final KafkaInterestFeed feed;
    private final FilterLoads loads;
    private final LossReporter reporter;
    private final PausingClientSupplier publications;
    private final GroupHealth group;
    private final KafkaStreams streams;
    private final StreamThreadStalls stalls = new StreamThreadStalls(StallDetector.LIMIT);
    private final RouterMetrics metrics;
    private final Supplier<Number> lag;
    private final ThreadRestartPolicy restarts;
    private final LongAdder lost = new LongAdder();
    private final List<String> problems = new CopyOnWriteArrayList<>();
    private final Object stateChanged = new Object();

    /** Wraps the router's {@link FilterLoader}, so that tests can inject faults. */
    @FunctionalInterface
    interface LoaderDecorator {
        FilterLoader decorate(FilterLoader kafka);
    }

    private Router(RouterConfig config, RouterMetrics metrics, LoaderDecorator decorator, boolean paused) {
        this.edges = new KafkaEdgeTopics(config);
        try {
            this.feed = KafkaInterestFeed.follow(config);
        } catch (KafkaException e) {
            edges.close();
            throw e;
        }
        this.kafkaLoader = new KafkaFilterLoader(config, metrics);
        this.loads = new FilterLoads(decorator.decorate(kafkaLoader), feed, edges, metrics);
        this.reporter = new LossReporter(config.kafka(), config.topics());
        this.publications =
                new PausingClientSupplier(config.topics().publications(), paused, this::onLoss, reporter, loads);
        this.group = new GroupHealth(config);
        Properties settings = StreamsSettings.of(config);
        OversizedRecordHandler.addTo(settings, config, metrics);
        this.streams =
                new KafkaStreams(RouterTopology.build(config, loads, feed, edges, metrics), settings, publications);
        this.metrics = metrics;
        this.restarts =
                new ThreadRestartPolicy(config.threads(), config.topics().publications());
        this.lag = () -> ConsumerLag.of(streams.metrics(), config.topics().publications());
        metrics.registerLag(lag);
        metrics.opened(feed.interests());
        streams.setUncaughtExceptionHandler(cause -> onThreadDeath(cause, metrics));
        streams.setStateListener((now, before) -> {
            LOG.info("router {} → {}", before, now);
            synchronized (stateChanged) {
                stateChanged.notifyAll();
            }
        });
    }

    /**
     * Starts a router: checks the Kafka topics, commits the start offsets of the consumer group if necessary, and joins
     * the group. Returns before the router is routing; use {@link #awaitRunning} to wait for that.
     *
     * @throws IllegalStateException if a Kafka topic is missing or has the wrong number of partitions; the message
     *     names the command to run
     */
    public static Router launch(RouterConfig config, MeterRegistry registry) {
        return launch(config, registry, kafka -> kafka);
    }

    static Router launch(RouterConfig config, MeterRegistry registry, LoaderDecorator decorator) {
        return launch(config, new RouterMetrics(registry), decorator, /* paused= */ false);
    }

    /**
     * Starts a router, optionally with publications paused.
     *
     * @param paused if true, the router reads only the filters, and publications stay in Kafka until {@link #resume} is
     *     called
     */
    static Router launch(RouterConfig config, RouterMetrics metrics, boolean paused) {
        return launch(config, metrics, kafka -> kafka, paused);
    }

    static Router launch(RouterConfig config, RouterMetrics metrics, LoaderDecorator decorator, boolean paused) {
        try (TopicAdmin topics = new TopicAdmin(config.kafka(), config.topics());
                Admin admin = Admin.create(config.kafka().base("hereabouts-router-start"))) {
            requireTopics(config, topics);
            warnOfRetention(config.topics(), admin);
            new GroupOffsetInitializer(admin, config).prepare();
        } catch (ExecutionException e) {
            throw new IllegalStateException(
                    "Cannot start the router, because a request to Kafka failed: " + e.getCause(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("Interrupted while starting the router", e);
        }
        Router router = new Router(config, metrics, decorator, paused);
        router.kafkaLoader.warmUp(FilterLoads.warmUpSink());
        router.streams.start();
        return router;
    }

    /** Starts routing publications, if the router was launched with publications paused. */
    void resume() {
        publications.resumePublications();
    }

    /**
     * Logs a warning if Kafka may delete subscriptions by age or size. A record in {@code filters} or {@code interests}
     * is needed as long as its subscription exists, so only compaction may remove records there.
     */
    private static void warnOfRetention(TopicCatalogue topics, Admin admin) throws InterruptedException {
        for (String topic : List.of(topics.filters(), topics.interests())) {
            try {
                String policy = TopicAdmin.settingsOf(admin, topic).get(TopicConfig.CLEANUP_POLICY_CONFIG);
                if (!TopicConfig.CLEANUP_POLICY_COMPACT.equals(policy)) {
                    LOG.warn(
                            "{}: cleanup.policy is {}, expected compact. Retention can delete records of active"
                                    + " subscriptions, which then receive no messages after the next restart or"
                                    + " rebalance of a router. Run: kafka-configs.sh --bootstrap-server HOST:PORT"
                                    + " --alter --topic {} --add-config cleanup.policy=compact",
                            topic,
                            policy,
                            topic);
                }
            } catch (ExecutionException e) {
                // Routing does not need the ACL DescribeConfigs, so the router starts without this check.
                LOG.warn("Cannot check that the Kafka topic {} is compacted: {}", topic, e.getMessage());
            }
        }
    }

    private static void requireTopics(RouterConfig config, TopicAdmin admin)
            throws ExecutionException, InterruptedException {
        List<String> wrong = new ArrayList<>();
        for (TopicSpec topic : config.topics().ofGeneration()) {
            Optional<Integer> found = admin.partitionsOf(topic.name());
            if (found.isEmpty()) {
                wrong.add(topic.name() + " does not exist: run 'hereabouts topics init'");
            } else if (found.get() != topic.partitions()) {
                wrong.add(topic.name() + " " + config.topics().wrongPartitions(topic, found.get()));
            }
        }
        for (String topic : List.of(
                config.topics().interests(),
                config.topics().edges(),
                config.topics().deadLetters())) {
            if (admin.partitionsOf(topic).isEmpty()) {
                wrong.add(topic + " does not exist: run 'hereabouts topics init'");
            }
        }
        if (!wrong.isEmpty()) {
            throw new IllegalStateException("router: " + String.join("; ", wrong));
        }
    }

    /**
     * Waits until the router has loaded its assigned partitions and is routing them.
     *
     * @throws TimeoutException if the timeout elapses first
     * @throws IllegalStateException if the router has stopped
     */
    public void awaitRunning(Duration timeout) throws InterruptedException, TimeoutException {
        long deadline = System.nanoTime() + timeout.toNanos();
        synchronized (stateChanged) {
            while (streams.state() != KafkaStreams.State.RUNNING) {
                if (streams.state().hasStartedOrFinishedShuttingDown()) {
                    throw new IllegalStateException("router stopped: " + streams.state() + " " + problems);
                }
                long left = (deadline - System.nanoTime()) / 1_000_000;
                if (left <= 0) {
                    throw new TimeoutException("router is " + streams.state() + " after " + timeout);
                }
                stateChanged.wait(left);
            }
        }
    }

    /**
     * Reports the router as dead if Kafka Streams has stopped, or if a thread that follows a Kafka topic has died. The
     * process must then be restarted.
     */
    @Override
    public Optional<String> dead() {
        KafkaStreams.State state = streams.state();
        return state == KafkaStreams.State.PENDING_ERROR || state.hasCompletedShutdown()
                ? Optional.of("Kafka Streams is " + state + " " + problems)
                : edges.health().dead().or(feed.health()::dead);
    }

    /**
     * Reports the router as not ready while it is rebalancing or loading partitions, while Kafka does not answer, and
     * while the committed offsets point to deleted records. If Kafka has deleted publications before this router read
     * them, the router stays not ready until it is restarted, so that an operator notices the loss.
     */
    @Override
    public List<String> notReady() {
        List<String> reasons = new ArrayList<>(problems);
        KafkaStreams.State state = streams.state();
        if (state != KafkaStreams.State.RUNNING) {
            reasons.add("Kafka Streams is " + state + ", expected RUNNING");
        } else {
            reasons.addAll(stalls.check(streams.metrics()));
        }
        if (lost.sum() > 0) {
            reasons.add(lost + " publications were deleted before they were routed");
        }
        reasons.addAll(edges.health().notReady());
        reasons.addAll(feed.health().notReady());
        reasons.addAll(group.problems());
        return reasons;
    }

    private void onLoss(long publicationsLost) {
        metrics.lostToRetention(publicationsLost);
        lost.add(publicationsLost);
    }

    private StreamThreadExceptionResponse onThreadDeath(Throwable cause, RouterMetrics metrics) {
        metrics.threadDied();
        boolean replace;
        synchronized (restarts) {
            replace = restarts.shouldReplace(cause, System.nanoTime());
        }
        if (replace) {
            LOG.error("A stream thread died and is replaced", cause);
            return StreamThreadExceptionResponse.REPLACE_THREAD;
        }
        LOG.error("A stream thread died repeatedly or fatally; the router stops. Fix the cause and restart it", cause);
        problems.add("stopped: " + cause);
        return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
    }

    /**
     * Commits the offsets, and stops the router. The router leaves its consumer group, so that other routers take over
     * its partitions at once.
     */
    @Override
    public void close() {
        kafkaLoader.abortLoads();
        boolean ended = streams.close(CloseOptions.timeout(CLOSE_TIMEOUT)
                .withGroupMembershipOperation(CloseOptions.GroupMembershipOperation.LEAVE_GROUP));
        if (!ended) {
            LOG.warn("router threads did not end within {}", CLOSE_TIMEOUT);
        }
        metrics.unregisterLag(lag);
        metrics.closed(feed.interests());
        loads.close();
        reporter.close();
        feed.close();
        group.close();
        edges.close();
        kafkaLoader.close();
    }
}
