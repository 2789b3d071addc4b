package io.hereabouts.bridge.outbox;

import io.hereabouts.bridge.delivery.DeliveryLog;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.ParkedRecords;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.bridge.runtime.EdgeLoop;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One pass of {@link Parking} over the outboxes of an edge, in small steps. A message is first appended to the edge's
 * deliveries, then the queued copies are pointed to the new record, and then their sessions are stored. The stored
 * cursors keep the originals from being deleted until then, so a crash at any step loses nothing. A copy keeps its
 * place in the queue, its packet id and its expiry.
 *
 * <p>The copies are redirected only after a whole interval between two calls of {@link #resume}. Otherwise a power cut
 * could lose an old message, because Kafka has not yet flushed the new record to disk. Owned by the edge loop.
 */
final class ParkingPass {

    private static final Logger LOG = LoggerFactory.getLogger(ParkingPass.class);

    private static final int COPIES_PER_STEP = 2_000;
    private static final long BYTES_PER_STEP = 1L << 20;

    /** The number of messages that are appended before their copies are redirected. It bounds the memory of a pass. */
    private static final int MESSAGES_PER_BATCH = 100_000;

    /** The value in {@link #newOffsets} for a message that Kafka no longer has. */
    private static final long MISSING = -1;

    private final Outboxes outboxes;
    private final DeliveryLog.Appender appender;
    private final Function<List<String>, CompletableFuture<Void>> store;
    private final Map<String, Long> before;
    private final TopicPartition log;
    private final long firstOffset;

    private final long gapsAtStart;
    private final Deque<Outbox> pending;

    /** The outboxes of the current batch, whose copies have yet to be redirected. */
    private final Deque<Outbox> batch = new ArrayDeque<>();

    /** The pages and the decoded copies of the batch's last outbox whose messages have yet to be appended. */
    private final Deque<CopyPage> pages = new ArrayDeque<>();

    private final Deque<Copy> copies = new ArrayDeque<>();

    /** The new offset of each message of the batch. A message that is in many queues is appended only once. */
    private final Map<RecordRef, Long> newOffsets = new HashMap<>();

    private long copiedBytes;
    private int callsUntilRedirect;
    private boolean failed;
    private boolean done;

    /**
     * @param before for each Kafka topic, the offset before which messages are parked
     * @param log the deliveries of this edge
     * @param firstOffset an offset that {@code log} has reached
     */
    ParkingPass(
            Outboxes outboxes,
            DeliveryLog.Appender appender,
            Function<List<String>, CompletableFuture<Void>> store,
            Map<String, Long> before,
            TopicPartition log,
            long firstOffset) {
        this.outboxes = outboxes;
        this.appender = appender;
        this.store = store;
        this.before = new HashMap<>(before);
        // After a log truncation, newly parked messages would otherwise count as old.
        this.before.computeIfPresent(log.topic(), (topic, offset) -> Math.min(offset, firstOffset));
        this.log = log;
        this.firstOffset = firstOffset;

        this.gapsAtStart = outboxes.gaps();
        this.pending = new ArrayDeque<>(outboxes.all());
    }

    /** Appends the next messages of the batch, and continues when Kafka has stored them. */
    void append() {
        if (failed || newOffsets.size() >= MESSAGES_PER_BATCH || isExhausted()) {
            pages.clear();
            copies.clear();
            callsUntilRedirect = 2;
            return;
        }
        List<RecordRef> refs = takeMessages();
        var messages = outboxes.loader().load(refs);
        List<CompletableFuture<Void>> writes = new ArrayList<>();
        for (int i = 0; i < refs.size(); i++) {
            RecordRef ref = refs.get(i);
            writes.add(messages.get(i).thenCompose(message -> append(ref, message)));
        }
        // Waiting for a commit lets other tasks run, even if this step has nothing to append.
        writes.add(store.apply(List.of()));
        EdgeLoop.watch(CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new))
                .thenRun(this::append));
    }

    private CompletableFuture<Void> append(RecordRef ref, Optional<Message> message) {
        if (message.isEmpty()) {

            return CompletableFuture.completedFuture(null);
        }
        return appender.append(ParkedRecords.of(log, message.get(), ref.appendedAt()))
                .handle((offset, failure) -> {
                    if (failure == null && offset >= firstOffset) {
                        newOffsets.put(ref, offset);
                    } else if (!failed) {
                        failed = true;
                        LOG.warn(
                                "Cannot copy old queued messages to Kafka topic {}, so old deliveries stay on disk"
                                        + " until the next attempt: {}",
                                log.topic(),
                                failure == null ? "unexpected offset " + offset : failure.toString());
                    }
                    return null;
                });
    }

    private boolean isExhausted() {
        return copies.isEmpty() && pages.isEmpty() && pending.isEmpty();
    }

    private List<RecordRef> takeMessages() {
        List<RecordRef> refs = new ArrayList<>();
        long limit = copiedBytes + BYTES_PER_STEP;
        for (int i = 0; i < COPIES_PER_STEP && copiedBytes < limit && !isExhausted(); i++) {
            if (!copies.isEmpty()) {
                Copy copy = copies.remove();
                RecordRef ref = copy.ref.withoutExpiry();
                if (isOld(ref.log().topic(), ref.offset())
                        && newOffsets.putIfAbsent(ref, MISSING) == null
                        && ref.appendedAt() > 0) {
                    refs.add(ref);
                    copiedBytes += ref.loadedBytes();
                }
            } else if (!pages.isEmpty()) {
                copies.addAll(pages.remove().copies(""));
            } else {
                Outbox outbox = pending.remove();
                outbox.toPages().filter(this::hasOldCopies).forEach(pages::add);
                if (!pages.isEmpty()) {
                    batch.add(outbox);
                }
            }
        }
        return refs;
    }

    /** Continues a pass that waits for Kafka to flush its records. Must be called periodically. */
    void resume() {
        if (callsUntilRedirect > 0 && --callsUntilRedirect == 0) {
            redirectBatch();
        }
    }

    /** Redirects the copies of the next outboxes, and continues when their sessions are stored. */
    private void redirectBatch() {
        if (failed || outboxes.gaps() != gapsAtStart) {
            // The appended records may not be in Kafka.
            batch.clear();
            pending.clear();
        }
        if (batch.isEmpty()) {
            newOffsets.clear();
            done = pending.isEmpty();
            if (!done) {
                append();
            }
            return;
        }
        List<String> changed = new ArrayList<>();
        int visited = 0;
        while (visited < COPIES_PER_STEP && !batch.isEmpty()) {
            Outbox outbox = batch.remove();
            visited += 1 + outbox.size();
            if (!outbox.isEmpty()) {
                outbox.redirect(this::hasOldCopies, this::redirect);
                changed.add(outbox.client);
            }
            if (batch.isEmpty() && outbox.toPages().anyMatch(this::hasOldCopies)) {
                // The batch was full before the end of this queue.
                pending.push(outbox);
            }
        }
        EdgeLoop.watch(store.apply(changed).thenRun(this::redirectBatch));
    }

    private boolean hasOldCopies(CopyPage page) {
        return page.needs().entrySet().stream().anyMatch(need -> isOld(need.getKey(), need.getValue()));
    }

    private boolean isOld(String topic, long offset) {
        return offset < before.getOrDefault(topic, 0L);
    }

    private void redirect(Copy copy) {
        RecordRef ref = copy.ref;
        Long offset = newOffsets.get(ref.withoutExpiry());
        if (offset == null) {
            return;
        }
        // No record has the timestamp 0, so a copy without a message is dropped and counted when its turn comes.
        copy.ref = offset == MISSING
                ? new RecordRef(log, firstOffset, 0, ref.expiresAt(), ref.size())
                : new RecordRef(log, offset, ref.appendedAt(), ref.expiresAt(), ref.size());
    }

    boolean isDone() {
        return done;
    }

    long firstOffset() {
        return firstOffset;
    }

    long copiedBytes() {
        return copiedBytes;
    }
}
