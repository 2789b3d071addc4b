package io.hereabouts.testkit.process;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Runs each blocking task on a new daemon thread. The JDK's common pool is unsuitable: it has only one thread on two
 * cores, so a second task would wait for the first. Thread-safe.
 */
public final class Background {

    private Background() {}

    /** Starts the task on a new thread. The returned future completes when the task returns or throws. */
    public static CompletableFuture<Void> run(Runnable task) {
        return CompletableFuture.runAsync(task, Background::start);
    }

    /** Starts the task on a new thread. The returned future completes with the task's result or exception. */
    public static <T> CompletableFuture<T> supply(Supplier<T> task) {
        return CompletableFuture.supplyAsync(task, Background::start);
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "hereabouts-test-background");
        thread.setDaemon(true);
        thread.start();
    }
}
