package io.hereabouts.bridge.runtime;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.ops.Started;
import java.time.Clock;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * Starts, supervises and closes the features of an edge. It runs the edge loop, and closes the edge if that loop or a
 * reader fails. A feature registers its readers, health checks and resources here while it is constructed. An edge goes
 * through these steps:
 *
 * <ol>
 *   <li>The features are constructed, each after the features that it needs.
 *   <li>The broker listens. The {@link #afterStart} tasks run, and the timers start.
 *   <li>The {@link #beforeClose} tasks run, and then the {@linkplain #own owned} resources are closed. Both happen in
 *       the reverse order of registration.
 * </ol>
 *
 * <p>Thread-safe.
 */
public final class EdgeLifecycle implements AutoCloseable {

    private final Started owned = new Started();
    private final Fencing fencing = new Fencing();
    private final EdgeLoop loop;
    private final EdgeHealth health;
    private final List<Runnable> afterStart = new CopyOnWriteArrayList<>();
    private final List<Runnable> beforeClose = new CopyOnWriteArrayList<>();

    public EdgeLifecycle(EdgeId edge, Clock clock) {
        this.loop = owned.add(new EdgeLoop("hereabouts-edge-" + edge, clock, fencing::failOnLoop));
        this.health = new EdgeHealth(fencing, loop);
    }

    public EdgeLoop loop() {
        return loop;
    }

    public Fencing fencing() {
        return fencing;
    }

    public EdgeHealth health() {
        return health;
    }

    /** Registers a resource to be closed with the edge, and returns it. Resources are closed in reverse order. */
    public <T extends AutoCloseable> T own(T part) {
        return owned.add(part);
    }

    /**
     * Registers a task that is submitted to the edge loop when the edge closes. The task has the same place in the
     * closing order as a resource that is passed to {@link #own} now.
     */
    public void onClose(Runnable task) {
        owned.add(() -> loop.execute(task));
    }

    /**
     * Registers a task that runs once the broker listens. Resources that the task passes to {@link #own} are closed
     * before the broker.
     */
    public void afterStart(Runnable task) {
        afterStart.add(task);
    }

    /**
     * Registers a task that runs when the edge begins to close, while all features still work. The task may block. It
     * does not run if the edge has never started.
     */
    public void beforeClose(Runnable task) {
        beforeClose.add(task);
    }

    /**
     * Starts the follower now, includes it in the edge's health, and closes it with the edge. If the follower dies, the
     * edge is fenced, because its state may lack records and must not be stored.
     */
    public void follow(TopicFollower follower) {
        health.watch(own(follower));
        var _ = follower.death().thenAccept(fencing::fence);
        follower.start();
    }

    /** Works like {@link #follow}, but starts the follower after the broker, and closes it before the broker. */
    public void followAfterStart(TopicFollower follower) {
        // The follower is already registered for closing now, so that it is closed if the start fails. follow()
        // registers it again, but closing it twice does no harm.
        own(follower);
        afterStart(() -> follow(follower));
    }

    /**
     * Runs the {@link #afterStart} tasks, and starts the timers of the edge loop. From then on, the edge closes itself
     * when it is fenced.
     *
     * @throws IllegalStateException if the edge was fenced while it started
     */
    public void start() {
        own(health.startProbing());
        // The loop uses an index, because a task may register further tasks.
        for (int i = 0; i < afterStart.size() && !fencing.isFenced(); i++) {
            afterStart.get(i).run();
        }
        if (fencing.isFenced()) {
            throw new IllegalStateException(fencing.reason().orElseThrow());
        }
        loop.startTimers();
        beforeClose.forEach(task -> owned.add(task::run));
        // The closing runs on a new thread, because it stops all existing threads of the edge.
        var _ = fencing.end().thenRunAsync(owned::close, task -> new Thread(task, "hereabouts-edge-end").start());
    }

    @Override
    public void close() {
        owned.close();
    }
}
