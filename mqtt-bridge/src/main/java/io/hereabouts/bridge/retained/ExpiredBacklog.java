package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.Expiry;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.util.Arrays;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * Finds the retained messages that had already expired when the edge started, so that the {@link RetainedCleaner} can
 * delete them. There can be more of them than fit into memory, so the start notes only their partitions. Each
 * {@link Scan} then reads one partition again, and covers as large a range of keys as its memory limit allows.
 *
 * <p>Performs no I/O. Used by the starting thread, and then confined to the cleaner's thread.
 */
final class ExpiredBacklog {

    /** The memory limit of a scan, which is enough for about 25,000 keys. */
    static final long MAX_SCAN_BYTES = 8L << 20;

    /** The estimated memory of the Java objects that hold one key of a scan. */
    private static final int OVERHEAD_BYTES = 240;

    /** The version of a key whose message has expired. */
    record Expired(RetainedKey key, RetainedVersion version) {}

    private final long cutoff;
    private final long maxScanBytes;

    /** The partitions that may have expired messages, each with the lowest key that no scan has covered yet. */
    private final Map<TopicPartition, byte[]> remaining = new LinkedHashMap<>();

    /** @param cutoff the backlog has the messages that expired up to this time, in milliseconds since 1970 */
    ExpiredBacklog(long cutoff, long maxScanBytes) {
        this.cutoff = cutoff;
        this.maxScanBytes = maxScanBytes;
    }

    /** Returns whether a message belongs to the backlog. If it does, its partition will be scanned. */
    boolean takes(Retained message) {
        boolean hasExpired = message.expiresAt() <= cutoff;
        if (hasExpired) {
            remaining.putIfAbsent(message.ref().log(), new byte[0]);
        }
        return hasExpired;
    }

    /** Returns a scan of the first range of keys that is not {@linkplain Scan#finish finished}; empty at the end. */
    Optional<Scan> nextScan() {
        return remaining.entrySet().stream().findFirst().map(first -> new Scan(first.getKey(), first.getValue()));
    }

    /** Collects the keys whose last record is an expired message. The caller passes all records of the partition. */
    final class Scan {

        private final TopicPartition partition;
        private final byte[] from;
        private final NavigableMap<byte[], Expired> found = new TreeMap<>(Arrays::compare);
        private long bytes;

        /** The lowest key that is left to the next scan; null while all keys fit. */
        private byte @Nullable [] until;

        private Scan(TopicPartition partition, byte[] from) {
            this.partition = partition;
            this.from = from;
        }

        TopicPartition partition() {
            return partition;
        }

        void accept(ConsumerRecord<byte[], byte[]> record) {
            byte[] key = record.key();
            if (Arrays.compare(key, from) < 0 || (until != null && Arrays.compare(key, until) >= 0)) {
                return;
            }
            remove(key);
            expiredIn(record).ifPresent(expired -> {
                found.put(key, expired);
                bytes += bytesOf(key);
            });
            while (bytes > maxScanBytes && found.size() > 1) {
                until = found.lastKey();
                remove(until);
            }
        }

        private void remove(byte[] key) {
            if (found.remove(key) != null) {
                bytes -= bytesOf(key);
            }
        }

        Collection<Expired> found() {
            return found.values();
        }

        /** Records that the messages of {@link #found} have been deleted, so that the next scan has other keys. */
        void finish() {
            remaining.compute(partition, (same, before) -> until);
        }
    }

    private static long bytesOf(byte[] key) {
        return OVERHEAD_BYTES + 2L * key.length;
    }

    private Optional<Expired> expiredIn(ConsumerRecord<byte[], byte[]> record) {
        RetainedVersion version = RetainedVersion.of(record);
        // A tombstone without a position would delete any version of the key.
        if (record.value() == null || version.position().equals(SourcePosition.UNKNOWN)) {
            return Optional.empty();
        }
        try {
            return Expiry.of(Framing.decode(record.value(), Publication.class), record.timestamp()) <= cutoff
                    ? Optional.of(new Expired(RetainedKey.parse(record.key()), version))
                    : Optional.empty();
        } catch (UndecodableException e) {
            // The record stays in Kafka. The edge has already reported it while loading.
            return Optional.empty();
        }
    }
}
