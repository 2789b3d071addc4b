package io.hereabouts.bridge.runtime;

import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Waits for results on threads that may block. Stateless. */
public final class Futures {

    private Futures() {}

    /**
     * Returns the result.
     *
     * @param operation for the message, such as "list the clients"
     * @throws IllegalStateException if it fails, times out, or the thread is interrupted
     */
    public static <T> T await(Future<T> result, Duration timeout, String operation) {
        try {
            return result.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            throw new IllegalStateException("Timed out after " + timeout.toSeconds() + " s trying to " + operation, e);
        } catch (ExecutionException e) {
            throw new IllegalStateException("Failed to " + operation + ": " + e.getCause(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("Interrupted while trying to " + operation, e);
        }
    }
}
