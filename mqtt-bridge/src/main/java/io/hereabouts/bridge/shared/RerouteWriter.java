package io.hereabouts.bridge.shared;

import io.hereabouts.schemas.kafka.RerouteHeader;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;

/**
 * Writes publications to Kafka again, so that a router sends them to another member of their shared subscription group.
 * A session that ends can leave many such publications. Only 4 MiB of them are in flight at a time, because publishers
 * need the producer's buffer too. Confined to the edge loop.
 */
final class RerouteWriter {

    private static final long MAX_BYTES = 4L << 20;

    /** Writes a rerouted publication to the Kafka topic {@code publications}. */
    public interface Sink {
        CompletableFuture<Void> reroute(int qos, String key, byte[] publication, RerouteHeader header);
    }

    private record Waiting(
            int bytes, boolean retriable, Supplier<CompletableFuture<Void>> write, CompletableFuture<Void> done) {}

    private final Sink sink;
    private final Executor loop;
    private final Deque<Waiting> waiting = new ArrayDeque<>();
    private final List<Waiting> retries = new ArrayList<>();
    private long inFlightBytes;

    RerouteWriter(Sink sink, Executor loop) {
        this.sink = sink;
        this.loop = loop;
    }

    /**
     * Queues a publication for writing. The result completes when Kafka has acknowledged it, however long that takes.
     * The result fails after an error that is not retriable, and at QoS 0 after any error.
     */
    public CompletableFuture<Void> reroute(int qos, String key, byte[] publication, RerouteHeader header) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        waiting.add(new Waiting(publication.length, qos > 0, () -> sink.reroute(qos, key, publication, header), done));
        pump();
        return done;
    }

    /** Sends the publications again whose write failed with a retriable error, such as a full producer buffer. */
    public void tick() {
        for (int i = retries.size() - 1; i >= 0; i--) {
            waiting.addFirst(retries.get(i));
        }
        retries.clear();
        pump();
    }

    private void pump() {
        while (retries.isEmpty() && inFlightBytes < MAX_BYTES) {
            Waiting next = waiting.poll();
            if (next == null) {
                return;
            }
            inFlightBytes += next.bytes();
            var _ = next.write().get().whenComplete((done, failure) -> loop.execute(() -> ended(next, failure)));
        }
    }

    private void ended(Waiting reroute, @Nullable Throwable failure) {
        inFlightBytes -= reroute.bytes();
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        if (cause == null) {
            reroute.done().complete(null);
        } else if (reroute.retriable() && cause instanceof RetriableException) {
            retries.add(reroute);
        } else {
            reroute.done().completeExceptionally(cause);
        }
        pump();
    }
}
