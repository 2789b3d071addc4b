package io.hereabouts.bridge.runtime;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.runtime.ops.Started;
import io.micrometer.core.instrument.MeterRegistry;
import java.security.SecureRandom;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The life cycle that the features of an edge plug into. While it is constructed, a feature registers its timers,
 * readers, health checks and what it has to close. The runtime knows no feature. An edge goes through these steps:
 *
 * <ol>
 *   <li>The features are constructed, each after those that it needs.
 *   <li>{@link #afterStart} tasks run and timers begin: the broker listens.
 *   <li>{@link #beforeClose} tasks run, then all that is {@linkplain #own owned} is closed in reverse order.
 * </ol>
 *
 * <p>Tasks of a step run in the order of their registration. Thread-safe.
 */
public final class EdgeRuntime implements HealthCheck, AutoCloseable {

    /** The interval of timers that check deadlines. */
    public static final Duration TICK = Duration.ofMillis(100);

    /** The interval of timers that go through all clients or neighborhoods. */
    public static final Duration SWEEP = Duration.ofSeconds(2);

    private static final Logger LOG = LoggerFactory.getLogger(EdgeRuntime.class);
    private static final long POLL_MILLIS = 10;

    private final EdgeConfig config;
    private final EdgeMetrics metrics;
    private final Clock clock;
    private final EdgeLoop loop;

    private final String runId = Long.toUnsignedString(new SecureRandom().nextLong(), Character.MAX_RADIX);
    private final LoopWatchdog watchdog = new LoopWatchdog();
    private final List<Runnable> onFailure = new CopyOnWriteArrayList<>();
    private final Started owned = new Started();
    private final List<Runnable> afterStart = new CopyOnWriteArrayList<>();
    private final List<Runnable> beforeClose = new CopyOnWriteArrayList<>();
    private final List<BooleanSupplier> flushed = new CopyOnWriteArrayList<>();
    private final List<HealthCheck> checks = new CopyOnWriteArrayList<>();
    private final List<Supplier<Optional<String>>> readiness = new CopyOnWriteArrayList<>();
    private final CompletableFuture<String> fenced = new CompletableFuture<>();
    private final CompletableFuture<String> end = new CompletableFuture<>();
    private volatile boolean vacant;
    private final Object adminLock = new Object();
    private @Nullable Admin admin;

    /** Starts the edge's thread. */
    public EdgeRuntime(EdgeConfig config, MeterRegistry registry, Clock clock) {
        this.config = config;
        this.metrics = new EdgeMetrics(registry);
        this.clock = clock;
        this.loop = owned.add(new EdgeLoop("hereabouts-edge-" + config.edge(), this::failOnLoop));
        owned.add(this::closeAdmin);
        watchdog.watch("the edge loop", loop::probe);
        watch(watchdog);
        afterStart(this::startWatchdog);
    }

    private void startWatchdog() {
        ScheduledExecutorService timer =
                Executors.newSingleThreadScheduledExecutor(DaemonThreads.named(clientId("watchdog")));
        owned.add(timer::shutdownNow);
        var unused = timer.scheduleWithFixedDelay(watchdog::tick, 1, 1, TimeUnit.SECONDS);
    }

    /** The part of the edge's liveness check that detects stuck threads. */
    public LoopWatchdog watchdog() {
        return watchdog;
    }

    public EdgeConfig config() {
        return config;
    }

    public EdgeMetrics metrics() {
        return metrics;
    }

    public Clock clock() {
        return clock;
    }

    /** Milliseconds since 1970. */
    public long now() {
        return clock.millis();
    }

    /** The edge's thread. */
    public EdgeLoop loop() {
        return loop;
    }

    /** Identifies this process among all that have or had the edge's id. */
    public String runId() {
        return runId;
    }

    /** The Kafka client id and thread name for a part of this edge. */
    public String clientId(String part) {
        return "hereabouts-edge-" + config.edge() + "-" + part;
    }

    /** Closes the part with the edge, before everything that was owned earlier. */
    public <T extends AutoCloseable> T own(T part) {
        return owned.add(part);
    }

    /** Runs the task on the edge's thread at the point where a part that is {@linkplain #own owned} now is closed. */
    public void onClose(Runnable task) {
        owned.add(() -> loop.execute(task));
    }

    /** Runs the task once the broker listens. What it {@linkplain #own owns} is closed before the broker. */
    public void afterStart(Runnable task) {
        afterStart.add(task);
    }

    /** Runs the task when an edge that has started is closed, while everything still works; it may block. */
    public void beforeClose(Runnable task) {
        beforeClose.add(task);
    }

    /** Runs the task on the edge's thread at this interval, once the broker listens. */
    public void every(Duration interval, Runnable task) {
        afterStart(() -> loop.every(interval, task));
    }

    /** Opens a reader for a part of this edge. It is closed with the edge, also if no follower takes it over. */
    public TopicReader reader(String part) {
        return own(TopicReader.open(config.kafka().consumer(clientId(part))));
    }

    /** The edge's Kafka admin client, made when it is first needed: a field edge has none. */
    public Admin admin() {
        synchronized (adminLock) {
            if (admin == null) {
                admin = Admin.create(config.kafka().base(clientId("admin")));
            }
            return admin;
        }
    }

    private void closeAdmin() {
        synchronized (adminLock) {
            if (admin != null) {
                admin.close(Duration.ZERO);
            }
        }
    }

    /** Starts the follower now, includes it in the edge's health, and closes it with the edge. */
    public void follow(TopicFollower follower) {
        watch(own(follower));
        follower.start();
    }

    /** As {@link #follow}, for a follower that uses the broker: it starts after the broker and is closed before it. */
    public void followAfterStart(TopicFollower follower) {
        // in case the start fails; closing twice does no harm
        own(follower);
        afterStart(() -> follow(follower));
    }

    /** Includes a check in the edge's health. */
    public void watch(HealthCheck check) {
        checks.add(check);
    }

    /** Undoes {@link #watch}. */
    public void unwatch(HealthCheck check) {
        checks.remove(check);
    }

    /** The edge is not ready while the check returns a reason. It may take a few seconds. */
    public void checkReadiness(Supplier<Optional<String>> check) {
        readiness.add(check);
    }

    /** Registers a gauge whose value any thread may read. */
    public void gauge(String name, Supplier<Number> value) {
        metrics.gauge(name, config.edge(), value);
    }

    /** Registers a gauge whose value is sampled on the edge's thread at each {@link #SWEEP}. */
    public void sampledGauge(String name, LongSupplier value) {
        AtomicLong sample = new AtomicLong();
        gauge(name, sample::get);
        every(SWEEP, () -> sample.set(value.getAsLong()));
    }

    /** Adds a condition to {@link #isFlushed}; it is evaluated on the edge's thread. */
    public void flushedWhen(BooleanSupplier condition) {
        flushed.add(condition);
    }

    /** Whether Kafka has acknowledged all that the features record of their clients. For the edge's thread. */
    public boolean isFlushed() {
        return flushed.stream().allMatch(BooleanSupplier::getAsBoolean);
    }

    /** The edge is closing, and has found that no session depends on it. */
    public void vacate() {
        vacant = true;
    }

    /** Whether the edge may leave the cluster for good; see {@link #vacate}. */
    public boolean isVacant() {
        return vacant;
    }

    /**
     * Waits until a condition holds, which is evaluated on the edge's thread. Not for that thread.
     *
     * @return false after the timeout or an interrupt
     */
    public boolean await(BooleanSupplier condition, Duration timeout) {
        long deadline = System.nanoTime() + timeout.toNanos();
        try {
            while (!loop.submit(condition::getAsBoolean).join()) {
                if (System.nanoTime() - deadline >= 0) {
                    return false;
                }
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            }
            return true;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    /** Runs an idempotent task on the edge's thread when the edge is {@linkplain #fence fenced}, before it closes. */
    public void onFenced(Runnable task) {
        var unused = fenced.thenRun(() -> loop.execute(task));
        onFailure(task);
    }

    /** Runs the task on the edge's thread right after each unexpected exception there, before any queued task. */
    public void onFailure(Runnable task) {
        onFailure.add(task);
    }

    private void failOnLoop(Throwable error) {
        onFailure.forEach(Runnable::run);
        fail(error);
    }

    /**
     * Stops the edge after an unexpected exception. The edge is fenced and stores nothing more, so its sessions resume
     * from their last commit, as they do after a crash.
     */
    public void fail(Throwable error) {
        String reason = "Unexpected error on thread " + Thread.currentThread().getName() + ": " + error;
        LOG.error("{}; stopping this edge", reason, error);
        fence(reason);
    }

    /** Closes the edge when it is fenced. That takes a new thread, because closing stops all of the edge's own. */
    public void closeWhenFenced() {
        var unused = end.thenRunAsync(this::close, task -> new Thread(task, "hereabouts-edge-end").start());
    }

    /** The edge has lost its lease or has failed, and must write nothing more in its name. */
    public void fence(String reason) {
        fenced.complete(reason);
        end.complete(reason);
    }

    public boolean isFenced() {
        return fenced.isDone();
    }

    /** Completes with the reason when the edge is fenced and the {@link #onFenced} tasks are queued. */
    public CompletionStage<String> end() {
        return end.minimalCompletionStage();
    }

    /**
     * Runs the {@link #afterStart} tasks.
     *
     * @throws IllegalStateException if the edge was fenced while it started
     */
    public void start() {
        // by index: a task may add others
        for (int i = 0; i < afterStart.size() && !isFenced(); i++) {
            afterStart.get(i).run();
        }
        if (isFenced()) {
            throw new IllegalStateException(fenced.join());
        }
        beforeClose.forEach(task -> owned.add(task::run));
    }

    @Override
    public Optional<String> dead() {
        if (isFenced()) {
            return Optional.of(fenced.join());
        }
        if (!loop.isAlive()) {
            return Optional.of("the edge's thread has ended");
        }
        return checks.stream().flatMap(check -> check.dead().stream()).findFirst();
    }

    @Override
    public List<String> notReady() {
        return Stream.concat(
                        readiness.stream().flatMap(check -> check.get().stream()),
                        checks.stream().flatMap(check -> check.notReady().stream()))
                .toList();
    }

    @Override
    public void close() {
        owned.close();
    }
}
