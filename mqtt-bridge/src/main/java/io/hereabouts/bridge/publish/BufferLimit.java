package io.hereabouts.bridge.publish;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.TimeoutException;

/** Limits the bytes on their way to Kafka: what exceeds the limit fails. Thread-safe. */
final class BufferLimit {

    private final long bytes;
    private final AtomicLong inFlight = new AtomicLong();

    /** @param bytes that may be in flight at a time */
    BufferLimit(long bytes) {
        this.bytes = bytes;
    }

    /** Reserves the bytes until the write has ended; fails at once if they exceed the limit. */
    public CompletableFuture<Void> reserve(int size, Supplier<CompletableFuture<Void>> write) {
        if (inFlight.addAndGet(size) > bytes) {
            inFlight.addAndGet(-size);
            return CompletableFuture.failedFuture(new TimeoutException("the buffer is full"));
        }
        return write.get().whenComplete((done, failure) -> inFlight.addAndGet(-size));
    }
}
