package io.hereabouts.field;

import io.hereabouts.bridge.publish.Backpressure;
import io.hereabouts.bridge.publish.PublicationLookup;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.field.journal.FieldJournal;
import io.hereabouts.field.journal.JournalSpace;
import io.hereabouts.field.journal.JournalThread;
import io.hereabouts.runtime.ops.SharedBudget;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.record.Framing;
import java.io.IOException;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Writes the publications of the edge's clients to the journal. Thread-safe; never blocks. */
final class JournalSink implements Publishing.Sink, Publishing.RetainedSink, PublicationLookup {
    /** The size of the write buffer, in which publications wait until they are synced. */
    static final long BUFFER_BYTES = 32L << 20;

    private final JournalThread thread;
    private final FieldJournal journal;
    private final JournalSpace space;
    private final JournalLog log;
    private final Backpressure backpressure;
    private final RetainedMessages retained;

    JournalSink(
            JournalThread thread,
            FieldJournal journal,
            JournalSpace space,
            JournalLog log,
            Backpressure backpressure,
            RetainedMessages retained) {
        this.retained = retained;
        this.thread = thread;
        this.journal = journal;
        this.space = space;
        this.log = log;
        this.backpressure = backpressure;
    }

    /**
     * Appends a publication, and returns a future that completes when it is synced to disk. The size limit is not
     * checked here: a publication that the edge has accepted is written even if the journal has filled up since.
     */
    @Override
    public CompletableFuture<Void> write(
            @Nullable String user, int qos, String key, Publication publication, boolean isWill) {
        int bytes = Framing.encode(publication).length;
        CompletableFuture<Void> synced = new CompletableFuture<>();
        thread.execute(() -> {
            if (journal.publish(key, publication, isWill)) {
                if (publication.getRetain()) {
                    journal.chargeRetained(
                            user,
                            new RetainedKey(publication.getTopic(), key),
                            bytes
                                    + Publishing.indexBytes(
                                            publication.getLocation() != null, publication.getGeofence() != null));
                }
                thread.afterSync(() -> synced.complete(null));
            } else {
                synced.completeExceptionally(new IOException(space.full().orElse("the journal has failed")));
            }
        });
        backpressure.addToBuffer(bytes, synced);
        backpressure.addToBacklog(0, bytes).ifPresent(receipt -> {
            var _ = log.whenDispatched().thenRun(() -> backpressure.passed(receipt));
        });
        return synced;
    }

    @Override
    public CompletableFuture<Boolean> isStored(
            @Nullable String user, String key, String publicationId, long notBefore) {
        return thread.submit(() -> journal.hasPublished(publicationId));
    }

    @Override
    public Optional<String> full() {
        return space.full();
    }

    @Override
    public SharedBudget retainedMemory() {
        return journal.retainedMemory;
    }

    @Override
    public NavigableSet<RetainedKey> retainedKeys() {
        return retained.keys();
    }

    @Override
    public Optional<Publication> retainedMessage(RetainedKey key) {
        return retained.get(key);
    }

    @Override
    public Optional<Publication> retainedWithGeofence(RetainedKey key) {
        return retained.getWithGeofence(key);
    }

    @Override
    public long growth(@Nullable String user, RetainedKey key, int bytes) {
        return journal.retainedGrowth(user, key, bytes);
    }
}
