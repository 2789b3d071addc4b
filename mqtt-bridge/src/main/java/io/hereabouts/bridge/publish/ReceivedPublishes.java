package io.hereabouts.bridge.publish;

import io.hereabouts.schemas.avro.ReceivedPublish;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The QoS 2 PUBLISH packets of a session that its client has not released yet (MQTT 5.0 §4.3.3).
 *
 * <p>A persistent session stores packet id and {@code publication-id} before the publication is written, and their
 * removal before the PUBCOMP. An edge that stops or hands the session over also stores what Kafka has acknowledged.
 * After a crash that is unknown, so a PUBLISH that comes again is written again, under the same {@code publication-id}.
 * Thread-safe.
 */
public final class ReceivedPublishes {

    private static final CompletableFuture<Void> DONE = CompletableFuture.completedFuture(null);

    private static final class Entry {
        final String publicationId;

        /** The result of writing the publication; null if it is unknown whether an earlier edge process wrote it. */
        @Nullable
        CompletableFuture<Void> written;

        Entry(String publicationId, @Nullable CompletableFuture<Void> written) {
            this.publicationId = publicationId;
            this.written = written;
        }

        boolean isWritten() {
            return written != null && written.isDone() && !written.isCompletedExceptionally();
        }
    }

    private final Executor whenStored;
    private final Map<Integer, Entry> byPacketId = new LinkedHashMap<>(2);
    private CompletableFuture<Void> lastRelease = DONE;
    private boolean persistent;
    private boolean frozen;
    private int writing;

    /**
     * @param stored the result of {@link #toList} when the session was last stored
     * @param whenStored runs tasks in order, each after Kafka has stored the session's state as of its submission
     */
    public ReceivedPublishes(List<ReceivedPublish> stored, Executor whenStored) {
        this.whenStored = whenStored;
        stored.forEach(each -> byPacketId.put(
                each.getPacketId(), new Entry(each.getPublicationId(), each.getWritten() ? DONE : null)));
    }

    /** Sets whether the session outlives its connection. */
    public synchronized void persistent(boolean is) {
        persistent = is;
    }

    /** If the packet id is a duplicate, returns the original write, for which the PUBREC must wait; otherwise empty. */
    public synchronized Optional<CompletableFuture<Void>> duplicate(int packetId) {
        return Optional.ofNullable(byPacketId.get(packetId))
                .map(entry -> entry.written)
                .filter(written -> !written.isCompletedExceptionally());
    }

    /**
     * Writes a PUBLISH to Kafka. The result completes when Kafka has stored it.
     *
     * @param freshId the {@code publication-id} to use, unless an earlier attempt has already assigned one
     * @param write writes the publication with the given {@code publication-id}
     */
    public synchronized CompletableFuture<Void> accept(
            int packetId, String freshId, Function<String, CompletableFuture<Void>> write) {
        Entry before = byPacketId.get(packetId);
        String id = before == null ? freshId : before.publicationId;
        CompletableFuture<Void> written = new CompletableFuture<>();
        byPacketId.put(packetId, new Entry(id, written));
        if (persistent) {
            whenStored.execute(() -> write(() -> write.apply(id), written));
        } else {
            write(() -> write.apply(id), written);
        }
        return written;
    }

    private synchronized void write(Supplier<CompletableFuture<Void>> write, CompletableFuture<Void> written) {
        if (frozen) {
            written.cancel(false);
            return;
        }
        writing++;
        var unused = write.get().whenComplete((done, failure) -> {
            if (failure == null) {
                written.complete(null);
            } else {
                written.completeExceptionally(failure);
            }
            finished();
        });
    }

    private synchronized void finished() {
        writing--;
    }

    /** Frees a packet id, at a PUBREL or a refusal; completes when the client may be answered. */
    public synchronized CompletableFuture<Void> release(int packetId) {
        Entry entry = byPacketId.remove(packetId);
        if (entry == null) {
            // This may be a duplicate PUBREL, whose PUBCOMP must also wait until the release is stored.
            return lastRelease;
        }
        if (!persistent) {
            return DONE;
        }
        CompletableFuture<Void> stored = new CompletableFuture<>();
        lastRelease = stored;
        whenStored.execute(() -> released(stored));
        return stored;
    }

    private synchronized void released(CompletableFuture<Void> stored) {
        if (frozen) {
            stored.cancel(false);
        } else {
            stored.complete(null);
        }
    }

    /** Cancels all further writes and releases, because this edge is storing the session for the last time. */
    public synchronized void freeze() {
        frozen = true;
    }

    /** Whether no write is under way. */
    public synchronized boolean isSettled() {
        return writing == 0;
    }

    /** Returns the state to store with the session. */
    public synchronized List<ReceivedPublish> toList() {
        List<ReceivedPublish> stored = new ArrayList<>();
        byPacketId.forEach(
                (packetId, entry) -> stored.add(new ReceivedPublish(packetId, entry.publicationId, entry.isWritten())));
        return stored;
    }
}
