package io.hereabouts.bridge.runtime;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.runtime.ops.Started;
import java.security.SecureRandom;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The life cycle that the features of an edge plug into. While it is constructed, a feature registers its
 * readers, health checks and what it has to close. An edge goes through these steps:
 *
 * <ol>
 *   <li>The features are constructed, each after those that it needs.
 *   <li>{@link #afterStart} tasks run and timers begin: the broker listens.
 *   <li>{@link #beforeClose} tasks run, then all that is {@linkplain #own owned} is closed in reverse order.
 * </ol>
 *
 * <p>Tasks of a step run in the order of their registration. Thread-safe.
 */
public final class EdgeLifecycle implements HealthCheck, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(EdgeLifecycle.class);

    private final EdgeLoop loop;

    private final String runId = Long.toUnsignedString(new SecureRandom().nextLong(), Character.MAX_RADIX);
    private final LoopWatchdog watchdog = new LoopWatchdog();
    private final EventLoopBarrier eventLoops = new EventLoopBarrier();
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

    /** Starts the edge loop. */
    public EdgeLifecycle(EdgeId edge, Clock clock) {
        this.loop = owned.add(new EdgeLoop("hereabouts-edge-" + edge, clock, this::failOnLoop));
        watchdog.watch("the edge loop", loop::probe);
        watch(watchdog);
        afterStart(this::startWatchdog);
    }

    private void startWatchdog() {
        ScheduledExecutorService timer =
                Executors.newSingleThreadScheduledExecutor(DaemonThreads.named("hereabouts-edge-watchdog"));
        owned.add(timer::shutdownNow);
        var unused = timer.scheduleWithFixedDelay(watchdog::tick, 1, 1, TimeUnit.SECONDS);
    }

    /** The part of the edge's liveness check that detects stuck threads. */
    public LoopWatchdog watchdog() {
        return watchdog;
    }

    public EventLoopBarrier eventLoops() {
        return eventLoops;
    }

    /** The edge loop. */
    public EdgeLoop loop() {
        return loop;
    }

    /** Identifies this process among all that have or had the edge's id. */
    public String runId() {
        return runId;
    }

    /** Closes the part with the edge, before everything that was owned earlier. */
    public <T extends AutoCloseable> T own(T part) {
        return owned.add(part);
    }

    /** Runs the task on the edge loop at the point where a part that is {@linkplain #own owned} now is closed. */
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

    /** Adds a condition to {@link #isFlushed}; it is evaluated on the edge loop. */
    public void flushedWhen(BooleanSupplier condition) {
        flushed.add(condition);
    }

    /** Whether Kafka has acknowledged all that the features record of their clients. For the edge loop. */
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

    /** Runs an idempotent task on the edge loop when the edge is {@linkplain #fence fenced}, before it closes. */
    public void onFenced(Runnable task) {
        var unused = fenced.thenRun(() -> loop.execute(task));
        onFailure(task);
    }

    /** Runs the task on the edge loop right after each unexpected exception there, before any queued task. */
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
        loop.startTimers();
        beforeClose.forEach(task -> owned.add(task::run));
    }

    @Override
    public Optional<String> dead() {
        if (isFenced()) {
            return Optional.of(fenced.join());
        }
        if (!loop.isAlive()) {
            return Optional.of("the edge loop has ended");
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
