package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.schemas.kafka.SourcePosition;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/** Takes one {@link RetainedCheckpoint} after the other. Confined to the thread of the {@link RetainedReader}. */
final class RetainedCheckpoints {

    private final RetainedFeed feed;
    private final RetainedLookups lookups;
    private final Watermarks records = new Watermarks();
    private final Watermarks slices = new Watermarks();
    private RetainedCheckpoint last = RetainedCheckpoint.NONE;
    private @Nullable Supplier<Optional<RetainedCheckpoint>> pending;

    RetainedCheckpoints(RetainedFeed feed, RetainedLookups lookups) {
        this.feed = feed;
        this.lookups = lookups;
    }

    void readRecord(ConsumerRecord<?, ?> ofRetained) {
        records.advance(RetainedCheckpoint.recordAt(ofRetained.partition(), ofRetained.offset()));
    }

    void readSlice(SourcePosition inFilters) {
        slices.advance(inFilters);
    }

    /**
     * Completes the checkpoint whose candidates are gone, and begins the next one. All records that have been read must
     * have been applied, and all candidates that were due must have been passed to the edge loop.
     */
    void advance(Consumer<RetainedCheckpoint> reached) {
        complete(reached);
        if (pending == null) {
            pending = feed.beginCheckpoint(
                    latest(last.records(), lookups.hasSearchedAll() ? records : last.records()),
                    latest(last.slices(), lookups.followsEntries() ? slices : last.slices()));
            complete(reached);
        }
    }

    /** Keeps the object of the last checkpoint if nothing has been read, so that the checkpoints are equal. */
    private static Watermarks latest(Watermarks before, Watermarks read) {
        return before.coversAll(read) ? before : read.copy();
    }

    private void complete(Consumer<RetainedCheckpoint> reached) {
        Optional.ofNullable(pending).flatMap(Supplier::get).ifPresent(next -> {
            pending = null;
            if (!next.equals(last)) {
                last = next;
                reached.accept(next);
            }
        });
    }
}
