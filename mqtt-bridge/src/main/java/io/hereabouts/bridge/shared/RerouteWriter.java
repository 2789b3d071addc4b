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
 * Reroutes publications through the router, for another member of their group. A session that ends can leave many of
 * them: only some are in flight at a time, and the rest waits here, because others need the producer's buffer, too.
 * Owned by the edge's thread.
 */
final class RerouteWriter {

    private static final long MAX_BYTES = 4L << 20;

    /** Brings a publication to the router again. */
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

    /** @param loop the edge's thread */
    RerouteWriter(Sink sink, Executor loop) {
        this.sink = sink;
        this.loop = loop;
    }

    /**
     * Sends a publication. Completes when Kafka has it, however long that takes; fails if Kafka can never have it, and
     * at QoS 0 if Kafka does not accept it at once.
     */
    public CompletableFuture<Void> reroute(int qos, String key, byte[] publication, RerouteHeader header) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        waiting.add(new Waiting(publication.length, qos > 0, () -> sink.reroute(qos, key, publication, header), done));
        pump();
        return done;
    }

    /** Retries what did not fit into the producer's buffer. */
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
            var unused = next.write().get().whenComplete((done, failure) -> loop.execute(() -> ended(next, failure)));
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
