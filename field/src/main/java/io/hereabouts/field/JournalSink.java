package io.hereabouts.field;

import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.runtime.SharedBudget;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.record.Framing;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** Writes the publications of the edge's clients to the journal. Thread-safe; never blocks. */
final class JournalSink implements Publishing.Sink, Publishing.RetainedSink {
    /** Of the publications that wait for the journal's thread; half as much at QoS 0. */
    private static final long MAX_WAITING_BYTES = 32L << 20;

    private static final int OVERHEAD_BYTES = 500;

    private final JournalThread thread;
    private final FieldJournal journal;
    private final JournalSpace space;
    private final SharedBudget waitingQos0 = new SharedBudget(MAX_WAITING_BYTES / 2);
    private final SharedBudget waitingOthers = new SharedBudget(MAX_WAITING_BYTES);

    JournalSink(JournalThread thread, FieldJournal journal, JournalSpace space) {
        this.thread = thread;
        this.journal = journal;
        this.space = space;
    }

    /** Completes when the publication is synced. One that was accepted is written although the journal is full. */
    @Override
    public CompletableFuture<Void> write(@Nullable String user, int qos, String key, Publication publication) {
        long bytes = OVERHEAD_BYTES + (long) publication.getPayload().remaining();
        SharedBudget waiting = qos == 0 ? waitingQos0 : waitingOthers;
        if (!waiting.tryAdd(user, bytes)) {
            return CompletableFuture.failedFuture(new IOException("the journal's disk does not keep up"));
        }
        CompletableFuture<Void> synced = new CompletableFuture<>();
        thread.execute(() -> {
            waiting.add(user, -bytes);
            if (journal.publish(key, publication)) {
                if (publication.getRetain()) {
                    journal.chargeRetained(
                            user, new RetainedKey(publication.getTopic(), key), Framing.encode(publication).length);
                }
                thread.afterSync(() -> synced.complete(null));
            } else {
                synced.completeExceptionally(new IOException(space.full().orElse("the journal has failed")));
            }
        });
        return synced;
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
    public long growth(@Nullable String user, RetainedKey key, int bytes) {
        return journal.retainedGrowth(user, key, bytes);
    }
}
