package io.hereabouts.tracker.webhook;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * The events in one partition that a webhook selects and has not sent yet. Only the oldest events are loaded into
 * memory. The consumer reads on and counts the other events, and returns for them when half of the memory is free. The
 * size of the backlog is therefore exact, whereas the lag of the consumer group would also count transaction markers
 * and the events that the webhook does not select. Not thread-safe.
 */
final class WebhookBacklog {

    /** The estimated heap size of a record without its key and value. */
    private static final int RECORD_BYTES = 200;

    private final int maxBytes;
    private final Deque<ConsumerRecord<byte[], byte[]>> loaded = new ArrayDeque<>();
    private long loadedBytes;

    /** Every event before this offset has been sent, or is loaded. */
    private long loadedUntil;

    /** The highest offset that the consumer has reached. */
    private long countedUntil;

    /** The number of events from {@link #loadedUntil} to {@link #countedUntil}. */
    private long notLoaded;

    /** Whether the consumer is at {@link #loadedUntil}, so that the next event can be loaded. */
    private boolean isLoading = true;

    private int leaderEpoch = -1;

    /**
     * Creates an empty backlog.
     *
     * @param offset the position of the consumer
     * @param maxBytes the memory for events, which the last loaded event may exceed
     */
    WebhookBacklog(long offset, int maxBytes) {
        this.loadedUntil = offset;
        this.countedUntil = offset;
        this.maxBytes = maxBytes;
    }

    /**
     * Notes the leader epoch of the records that are added next. A new leader may have lost the events that were only
     * counted, so they are counted again.
     */
    void onLeaderEpoch(int epoch) {
        if (epoch > leaderEpoch && isLoading) {
            countedUntil = loadedUntil;
            notLoaded = 0;
        }
        leaderEpoch = Math.max(leaderEpoch, epoch);
    }

    /** Returns the highest leader epoch so far. All offsets of this backlog were valid in that epoch. */
    Optional<Integer> leaderEpoch() {
        return leaderEpoch < 0 ? Optional.empty() : Optional.of(leaderEpoch);
    }

    /** Adds the next event that the consumer has read and the webhook selects. */
    void add(ConsumerRecord<byte[], byte[]> event) {
        boolean isCounted = event.offset() < countedUntil;
        if (isLoading && loadedBytes <= maxBytes) {
            loaded.add(event);
            loadedBytes += bytesOf(event);
            loadedUntil = event.offset() + 1;
            notLoaded -= isCounted ? 1 : 0;
        } else {
            isLoading = false;
            notLoaded += isCounted ? 0 : 1;
        }
        countedUntil = Math.max(countedUntil, event.offset() + 1);
    }

    /**
     * Notes that the consumer has added all events before its position, and returns the offset at which the consumer
     * must continue.
     */
    long continueFrom(long position) {
        countedUntil = Math.max(countedUntil, position);
        if (notLoaded == 0) {
            loadedUntil = countedUntil;
        } else if (isLoading) {
            loadedUntil = position;
        }
        isLoading = notLoaded == 0 || loadedBytes <= maxBytes / 2;
        return isLoading ? loadedUntil : countedUntil;
    }

    /** Returns whether the consumer still has to load records that come before an offset. */
    boolean needsRecordsBefore(long offset) {
        return loadedUntil < offset;
    }

    /**
     * Gives up the events that are not loaded, because Kafka has deleted the records before {@code offset}. The
     * consumer must continue at that offset, and counts the remaining events again.
     *
     * @return an upper bound of the number of lost events
     */
    long skipTo(long offset) {
        long lost = Math.min(Math.max(0, offset - loadedUntil), notLoaded + Math.max(0, offset - countedUntil));
        loadedUntil = offset;
        countedUntil = offset;
        notLoaded = 0;
        isLoading = true;
        return lost;
    }

    /** Returns the oldest event, or null if none is loaded. */
    @Nullable
    ConsumerRecord<byte[], byte[]> first() {
        return loaded.peekFirst();
    }

    /** Returns at most this many loaded events, beginning with the {@link #first}. */
    List<ConsumerRecord<byte[], byte[]>> oldest(int events) {
        return loaded.stream().limit(events).toList();
    }

    void removeFirst() {
        loadedBytes -= bytesOf(loaded.removeFirst());
    }

    long size() {
        return loaded.size() + notLoaded;
    }

    /** Returns the offset to commit. All events before it have been sent. */
    long offset() {
        return loaded.isEmpty() ? loadedUntil : loaded.getFirst().offset();
    }

    private static long bytesOf(ConsumerRecord<byte[], byte[]> event) {
        return (long) RECORD_BYTES + event.key().length + event.value().length;
    }
}
