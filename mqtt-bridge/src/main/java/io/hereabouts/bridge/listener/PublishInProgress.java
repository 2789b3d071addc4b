package io.hereabouts.bridge.listener;

import io.hereabouts.bridge.connection.PreparedRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The records of the first PUBLISH in a {@link RequestQueue}, and how many of them have been written. A record that
 * fails at once ends the PUBLISH, so nothing is derived from a refused message. Confined to the connection's event
 * loop.
 */
final class PublishInProgress {

    /** The estimated memory of a record, in addition to its content. */
    private static final int RECORD_BYTES = 512;

    private static final long UNKNOWN = -1;

    private final int packetBytes;
    private final CompletableFuture<List<PreparedRecord>> prepared;
    private final List<CompletableFuture<Void>> writes = new ArrayList<>(1);
    private boolean hasFailed;
    private long addedBytes = UNKNOWN;

    PublishInProgress(int packetBytes, CompletableFuture<List<PreparedRecord>> prepared) {
        this.packetBytes = packetBytes;
        this.prepared = prepared;
    }

    /** Returns the future that must be complete before the records are used. */
    CompletableFuture<?> prepared() {
        return prepared;
    }

    private boolean isPrepared() {
        return prepared.isDone() && !prepared.isCompletedExceptionally();
    }

    boolean hasBegun() {
        return !writes.isEmpty();
    }

    boolean hasNext() {
        return !hasFailed && unwritten() > 0;
    }

    /** Returns whether a derived record has failed, after the message itself was written. */
    boolean hasFailedHalfway() {
        return hasFailed && writes.size() > 1;
    }

    PreparedRecord next() {
        return prepared.join().get(writes.size());
    }

    void writeNext() {
        CompletableFuture<Void> stored = next().write().get();
        writes.add(stored);
        hasFailed = stored.isCompletedExceptionally();
    }

    /** Returns a future that completes when all written records are stored, or fails if one of them has failed. */
    CompletableFuture<Void> stored() {
        return hasFailed || writes.size() == 1
                ? writes.getLast()
                : CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new));
    }

    /** Returns the number of records that have not been written. A PUBLISH that is not prepared yet counts as one. */
    int unwritten() {
        return isPrepared() ? prepared.join().size() - writes.size() : 1;
    }

    /** Returns the estimated memory that the records add to their packet, such as a list's items or an area. */
    long addedBytes() {
        if (addedBytes == UNKNOWN && isPrepared()) {
            addedBytes = prepared.join().stream()
                            .mapToLong(record -> (long) RECORD_BYTES + record.bytes())
                            .sum()
                    - packetBytes;
        }
        return Math.max(0, addedBytes);
    }
}
