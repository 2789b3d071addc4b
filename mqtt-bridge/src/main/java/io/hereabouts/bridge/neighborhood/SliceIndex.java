package io.hereabouts.bridge.neighborhood;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Slice;
import io.hereabouts.schemas.kafka.EpochVersionHeaders;
import io.hereabouts.schemas.record.FilterBytes;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeSet;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;

/**
 * An index of the offsets at which the newest slices of all neighborhoods are, in one generation of the Kafka topic
 * {@code filters}. It also seeks the consumer back, to read single slices again.
 *
 * <p>The offsets in a {@code Resolved} record cannot replace this index. They point to an interest, and the slices may
 * be much older if another edge already subscribed to the neighborhood.
 *
 * <p>Takes about 200 bytes for each neighborhood, and 40 bytes for each slice. Confined to the thread of the reader.
 */
final class SliceIndex {

    /** The position, ownership epoch and version of a slice in {@code filters}, or of its tombstone. */
    record Ref(int partition, long offset, long epoch, long version, boolean deleted) {

        static Ref of(ConsumerRecord<byte[], byte[]> record) throws UndecodableException {
            if (record.value() == null) {
                // A tombstone without epoch and version, such as one written by hand, counts as older than any slice.
                return new Ref(
                        record.partition(),
                        record.offset(),
                        EpochVersionHeaders.epoch(record.headers()).orElse(Long.MIN_VALUE),
                        EpochVersionHeaders.version(record.headers()).orElse(Long.MIN_VALUE),
                        true);
            }
            Slice slice = FilterBytes.slice(record.value());
            return new Ref(record.partition(), record.offset(), slice.getOwnerEpoch(), slice.getVersion(), false);
        }

        boolean isAfter(Ref other) {
            return epoch > other.epoch || (epoch == other.epoch && version > other.version);
        }
    }

    /** The reason why the consumer has returned a record. */
    enum Reading {
        /** The consumer returns this record of {@code filters} for the first time. */
        FIRST,
        REQUESTED,
        /** The record has been read before, and was only fetched together with a requested one. */
        DUPLICATE
    }

    private static final class Cursor {
        final NavigableSet<Long> requested = new TreeSet<>();

        /** All records of the partition before this offset have been read at least once. */
        long indexedUpTo;

        /** The lowest offset that the consumer can return next. */
        long next;
    }

    final int generation;
    private final String topic;
    private final TopicReader reader;
    private final Map<NeighborhoodId, List<Ref>> newest = new HashMap<>();
    private final Map<Integer, Cursor> cursors = new HashMap<>();

    SliceIndex(int generation, String topic, TopicReader reader) {
        this.generation = generation;
        this.topic = topic;
        this.reader = reader;
    }

    /** Returns the newest slice or tombstone of the neighborhood for each partition that has one. */
    List<Ref> of(NeighborhoodId neighborhood) {
        return newest.getOrDefault(neighborhood, List.of());
    }

    /**
     * Records a slice, unless the index has a newer one for the same partition. Removes the neighborhood from the index
     * if only tombstones remain.
     *
     * @return the slice or tombstone that {@code next} has replaced, if there is one
     */
    Optional<Ref> put(NeighborhoodId neighborhood, Ref next) {
        List<Ref> refs = newest.computeIfAbsent(neighborhood, first -> new ArrayList<>(1));
        Optional<Ref> previous =
                refs.stream().filter(ref -> ref.partition == next.partition).findFirst();
        if (previous.isPresent() && previous.get().isAfter(next)) {
            return Optional.empty();
        }
        previous.ifPresent(refs::remove);
        refs.add(next);
        if (refs.stream().allMatch(Ref::deleted)) {
            newest.remove(neighborhood);
        }
        return previous;
    }

    /**
     * Seeks the consumer back, so that it returns this slice again before any unread record of the same partition of
     * {@code filters}. Call it only between two polls.
     */
    void readAgain(Ref ref) {
        Cursor cursor = Objects.requireNonNull(cursors.get(ref.partition));
        cursor.requested.add(ref.offset);
        if (cursor.requested.first() == ref.offset) {
            cursor.next = ref.offset;
            reader.consumer().seek(new TopicPartition(topic, ref.partition), ref.offset);
        }
    }

    /**
     * Classifies a polled record, and seeks the consumer past records that are neither requested nor new. Must be
     * called for each polled record.
     */
    Reading advance(int partition, long offset) {
        Cursor cursor = cursors.computeIfAbsent(partition, first -> new Cursor());
        if (offset < cursor.next) {
            // The offset has gone backwards because the Kafka topic was truncated or recreated, so the index of this
            // partition is invalid.
            cursor.indexedUpTo = 0;
            cursor.requested.clear();
            newest.values().forEach(refs -> refs.removeIf(ref -> ref.partition == partition));
        }
        cursor.next = offset + 1;
        boolean isRequested = cursor.requested.contains(offset);
        // This offset and all lower ones are removed from those that readAgain has requested. If the consumer has
        // skipped a requested offset, compaction has removed that slice because a newer one replaced it. The consumer
        // will reach that newer slice later.
        cursor.requested.headSet(offset, true).clear();
        if (offset >= cursor.indexedUpTo) {
            cursor.indexedUpTo = offset + 1;
            return Reading.FIRST;
        }
        TopicPartition log = new TopicPartition(topic, partition);
        long wanted = cursor.requested.isEmpty() ? cursor.indexedUpTo : cursor.requested.first();
        if (wanted > reader.consumer().position(log)) {
            reader.consumer().seek(log, wanted);
        }
        return isRequested ? Reading.REQUESTED : Reading.DUPLICATE;
    }
}
