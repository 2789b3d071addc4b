package io.hereabouts.bridge.publish;

import io.hereabouts.bridge.runtime.SharedBudget;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Limits the bytes that are in flight to Kafka. A write that would exceed the limit fails. Thread-safe. */
final class BufferLimit {

    private final SharedBudget inFlight;

    BufferLimit(long bytes) {
        this.inFlight = new SharedBudget(bytes);
    }

    /** Reserves the bytes until the write has ended; fails at once if they exceed the user's share of the limit. */
    public CompletableFuture<Void> reserve(@Nullable String user, int size, Supplier<CompletableFuture<Void>> write) {
        if (!inFlight.tryAdd(user, size)) {
            return CompletableFuture.failedFuture(new TimeoutException("the buffer is full"));
        }
        return write.get().whenComplete((done, failure) -> inFlight.add(user, -size));
    }
}
