package io.hereabouts.bridge.runtime;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Knows whether an edge is <em>fenced</em>, because it has lost its lease or has failed. A fenced edge must write
 * nothing more under its edge id, and closes itself. Thread-safe.
 */
public final class Fencing {

    private static final Logger LOG = LoggerFactory.getLogger(Fencing.class);

    private final List<Runnable> onLoopFailure = new CopyOnWriteArrayList<>();
    private final CompletableFuture<String> fenced = new CompletableFuture<>();
    private final CompletableFuture<String> end = new CompletableFuture<>();

    /** Fences the edge. Only the first reason is kept. */
    public void fence(String reason) {
        fenced.complete(reason);
        end.complete(reason);
    }

    /**
     * Fences the edge after an unexpected exception. The edge stores nothing more, so its sessions resume from their
     * last commit, as they do after a crash.
     */
    public void fail(Throwable error) {
        String reason = "Unexpected error on thread " + Thread.currentThread().getName() + ": " + error;
        LOG.error("{}; stopping this edge", reason, error);
        fence(reason);
    }

    /** Runs the {@link #onLoopFailure} tasks, and then {@link #fail}. This is the failure handler of the edge loop. */
    public void failOnLoop(Throwable error) {
        onLoopFailure.forEach(Runnable::run);
        fail(error);
    }

    public boolean isFenced() {
        return fenced.isDone();
    }

    /** Returns why the edge is fenced, or empty if it is not. */
    Optional<String> reason() {
        return Optional.ofNullable(fenced.getNow(null));
    }

    /**
     * Registers a task that runs on the edge loop when the edge is fenced, before the edge closes. The task may run
     * more than once, so it must be idempotent.
     */
    public void onFenced(EdgeLoop loop, Runnable task) {
        var _ = fenced.thenRun(() -> loop.execute(task));
        onLoopFailure(task);
    }

    /** Registers a task that runs right after each unexpected exception on the edge loop, before any queued task. */
    public void onLoopFailure(Runnable task) {
        onLoopFailure.add(task);
    }

    /**
     * Returns a stage that completes with the reason when the edge is fenced. By then the {@link #onFenced} tasks are
     * queued on the edge loop.
     */
    public CompletionStage<String> end() {
        return end.minimalCompletionStage();
    }
}
