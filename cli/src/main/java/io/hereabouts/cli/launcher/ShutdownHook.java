package io.hereabouts.cli.launcher;

import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Lets a command stop cleanly on SIGINT or SIGTERM. It notifies the command, and keeps the JVM alive until the command
 * has closed its resources. Thread-safe.
 */
public final class ShutdownHook {

    private static final long TIMEOUT_SECONDS = 60;

    private final CountDownLatch closed = new CountDownLatch(1);

    private ShutdownHook() {}

    /** Registers a hook that calls {@code stop} and then waits up to 60 s for {@link #complete}. */
    public static ShutdownHook onSignal(Runnable stop) {
        ShutdownHook shutdown = new ShutdownHook();
        Runtime.getRuntime().addShutdownHook(new Thread(() -> shutdown.stop(stop), "shutdown"));
        return shutdown;
    }

    private void stop(Runnable stop) {
        stop.run();
        try {
            if (!closed.await(TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
                System.err.println("hereabouts: did not stop within " + TIMEOUT_SECONDS + " s");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Signals that the command has closed its resources, so that the JVM may exit. */
    public void complete() {
        closed.countDown();
    }
}
