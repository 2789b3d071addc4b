package io.hereabouts.testkit.process;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Runs a task that blocks on a daemon thread of its own. The JDK's common pool will not do: on two cores it has one
 * thread, so on JDK 25 a second task would wait for the first. Thread-safe.
 */
public final class Background {

    private Background() {}

    /** Completes when the task has ended, or with its exception. */
    public static CompletableFuture<Void> run(Runnable task) {
        return CompletableFuture.runAsync(task, Background::start);
    }

    /** Completes with the task's result or exception. */
    public static <T> CompletableFuture<T> supply(Supplier<T> task) {
        return CompletableFuture.supplyAsync(task, Background::start);
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "hereabouts-test-background");
        thread.setDaemon(true);
        thread.start();
    }
}
