package io.hereabouts.bridge.runtime;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * Keeps the edge loop from dispatching deliveries faster than the MQTT event loops write them. Otherwise a busy event
 * loop would make its subscribers look slow, and their queues would overflow. The barrier waits for threads and never
 * for sockets, so a slow subscriber does not delay it. Confined to the edge loop.
 */
public final class EventLoopBarrier {

    /**
     * The bytes of deliveries that are dispatched between two waits for the event loops. Each wait wakes every event
     * loop, so a lightly loaded edge should not wait after each batch.
     */
    private static final long BYTES_BETWEEN_WAITS = 16L << 10;

    private final List<Executor> eventLoops;
    private CompletableFuture<Void> lastWait = CompletableFuture.completedFuture(null);
    private boolean isNewWait;
    private long bytesSinceWait;

    public EventLoopBarrier(List<Executor> eventLoops) {
        this.eventLoops = List.copyOf(eventLoops);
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

    /**
     * Returns whether the edge loop has been waiting for the event loops without a break since the previous call of
     * this method.
     */
    public boolean hasWaitedSinceLastCall() {
        boolean hasWaited = !isNewWait && !lastWait.isDone();
        isNewWait = false;
        return hasWaited;
    }

    private static CompletableFuture<Void> afterQueuedTasks(Executor eventLoop) {
        try {
            return CompletableFuture.runAsync(() -> {}, eventLoop);
        } catch (RejectedExecutionException e) {
            // The event loop rejects tasks once it has stopped, so there is nothing to wait for.
            return CompletableFuture.completedFuture(null);
        }
    }
}
