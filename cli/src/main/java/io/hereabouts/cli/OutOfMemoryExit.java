package io.hereabouts.cli;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import org.jspecify.annotations.Nullable;
import org.slf4j.Marker;

/**
 * Ends the process when it has run out of memory, so that its supervisor restarts it. Otherwise arbitrary threads would
 * die, and the process would go on without them.
 *
 * <p>The JVM's option {@code -XX:+ExitOnOutOfMemoryError} covers the heap, but neither direct buffers nor threads that
 * cannot be started. Jetty, Netty and Kafka catch such an error and log it, so this class watches the log at every
 * level, and also the exceptions that nobody catches. Thread-safe.
 */
public final class OutOfMemoryExit extends TurboFilter {

    /** The exit code that the JVM's option uses too. */
    static final int CODE = 3;

    /** The number of causes that are examined. A chain of causes can be circular. */
    private static final int MAX_CAUSES = 32;

    static void watchUncaughtExceptions() {
        Thread.setDefaultUncaughtExceptionHandler((thread, failure) -> {
            exitIfOutOfMemory(failure);
            System.err.print("Exception in thread \"" + thread.getName() + "\" ");
            failure.printStackTrace(System.err);
        });
    }

    @Override
    public FilterReply decide(
            @Nullable Marker marker,
            Logger logger,
            Level level,
            @Nullable String format,
            @Nullable Object @Nullable [] arguments,
            @Nullable Throwable failure) {
        exitIfOutOfMemory(failure);
        for (int i = 0; arguments != null && i < arguments.length; i++) {
            if (arguments[i] instanceof Throwable argument) {
                exitIfOutOfMemory(argument);
            }
        }
        return FilterReply.NEUTRAL;
    }

    private static void exitIfOutOfMemory(@Nullable Throwable failure) {
        Throwable cause = failure;
        for (int i = 0; cause != null && i < MAX_CAUSES; i++, cause = cause.getCause()) {
            if (cause instanceof OutOfMemoryError) {
                try {
                    System.err.println("Terminating due to " + cause);
                } finally {
                    // No shutdown hook runs, because a clean shutdown needs memory and threads.
                    Runtime.getRuntime().halt(CODE);
                }
            }
        }
    }
}
