package io.hereabouts.bridge.runtime;

import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Keeps the edge loop from dispatching deliveries faster than the MQTT event loops write them. Otherwise a busy event
 * loop would make its subscribers look slow, and their queues would overflow. The barrier waits for threads and never
 * for sockets, so a slow subscriber does not delay it. Owned by the edge loop.
 */
public final class EventLoopBarrier {

    /** Waiting wakes every event loop, so a lightly loaded edge does not wait after each batch. */
    private static final long BYTES_BETWEEN_WAITS = 16L << 10;

    private final Set<Executor> eventLoops = ConcurrentHashMap.newKeySet();
    private CompletableFuture<Void> lastWait = CompletableFuture.completedFuture(null);
    private boolean isNewWait;
    private long bytesSinceWait;

    /** Adds an event loop, and returns whether it is new. Thread-safe. */
    public boolean add(Executor eventLoop) {
        return eventLoops.add(eventLoop);
    }

    /**
     * Reports that a batch of records was dispatched. The result completes, on any thread, when the next batch may be
     * dispatched.
     *
     * @param bytes the size of the records
     */
    public CompletableFuture<Void> afterBatch(long bytes) {
        bytesSinceWait += bytes;
        if (bytesSinceWait >= BYTES_BETWEEN_WAITS) {
            bytesSinceWait = 0;
            isNewWait = true;
            lastWait = CompletableFuture.allOf(
                    eventLoops.stream().map(EventLoopBarrier::afterQueuedTasks).toArray(CompletableFuture<?>[]::new));
        }
        return lastWait;
    }

    /** Whether one wait has lasted from the previous call of this method until now. */
    public boolean hasWaitedSinceLastCall() {
        boolean hasWaited = !isNewWait && !lastWait.isDone();
        isNewWait = false;
        return hasWaited;
    }

    private static CompletableFuture<Void> afterQueuedTasks(Executor eventLoop) {
        try {
            return CompletableFuture.runAsync(() -> {}, eventLoop);
        } catch (RejectedExecutionException e) {
            // HiveMQ has stopped.
            return CompletableFuture.completedFuture(null);
        }
    }
}
