package io.hereabouts.bridge.publish;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.TimeoutException;

/** Bounds what is on its way to Kafka at QoS 0: what finds no room is not sent. Thread-safe. */
final class Qos0BufferLimit {

    private final long bytes;
    private final AtomicLong inFlight = new AtomicLong();

    /** @param bytes that may be on their way at a time */
    public Qos0BufferLimit(long bytes) {
        this.bytes = bytes;
    }

    /** Writes if there is room, and takes the room until the write has ended; fails at once if there is none. */
    public CompletableFuture<Void> reserve(int size, Supplier<CompletableFuture<Void>> write) {
        if (inFlight.addAndGet(size) > bytes) {
            inFlight.addAndGet(-size);
            return CompletableFuture.failedFuture(new TimeoutException("QoS 0 buffer is full"));
        }
        return write.get().whenComplete((done, failure) -> inFlight.addAndGet(-size));
    }
}
