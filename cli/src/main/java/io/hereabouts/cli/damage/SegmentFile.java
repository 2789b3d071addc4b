package io.hereabouts.cli.damage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.TRUNCATE_EXISTING;
import static java.nio.file.StandardOpenOption.WRITE;
import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.record.DefaultRecord;
import org.apache.kafka.common.record.DefaultRecordBatch;
import org.apache.kafka.common.record.RecordBatch;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.utils.BufferSupplier;
import org.apache.kafka.common.utils.Utils;

/**
 * A file of record batches: a segment of a partition, or a snapshot of Kafka's metadata. The file may be missing.
 *
 * @param baseOffset no record of the file has a lower offset
 * @param offsetLimit all records of the file have a lower offset
 * @param leaderEpoch no batch of the file has a higher leader epoch
 */
record SegmentFile(Path file, long baseOffset, long offsetLimit, int leaderEpoch) {

    /**
     * The result of reading a segment.
     *
     * @param gaps the damage that is followed by intact batches
     * @param tail the bytes after the last intact batch, of which there are normally none
     */
    record Scan(List<Gap> gaps, Gap tail) {

        boolean hasDamagedTail() {
            return tail.fromByte() < tail.toByte();
        }

        /** Returns the offset after the last intact batch. */
        long endOffset() {
            return tail.fromOffset();
        }
    }

    /** Returns the offset with which Kafka begins the name of a segment, an index or a snapshot. */
    static long offsetInName(Path file) {
        return Long.parseLong(file.getFileName().toString().substring(0, 20));
    }

    long size() {
        return file.toFile().length();
    }

    /** Verifies all batches, and passes each intact batch to {@code intact}, which must not keep the batch. */
    Scan scan(Consumer<RecordBatch> intact) throws IOException {
        List<Gap> gaps = new ArrayList<>();
        Map<Long, Long> openTransactions = new HashMap<>();
        long endByte = 0;
        long endOffset = baseOffset;
        if (Files.exists(file)) {
            try (BatchReader reader = new BatchReader(file)) {
                for (long position = 0; position < reader.size(); ) {
                    Optional<DefaultRecordBatch> batch = intactBatchAt(reader, position, endOffset);
                    if (batch.isEmpty()) {
                        position++;
                        continue;
                    }
                    if (position > endByte) {
                        gaps.add(new Gap(
                                endByte, position, endOffset, batch.get().baseOffset(), oldest(openTransactions)));
                    }
                    followTransactions(batch.get(), openTransactions);
                    intact.accept(batch.get());
                    position += batch.get().sizeInBytes();
                    endByte = position;
                    endOffset = batch.get().nextOffset();
                }
            }
        }
        return new Scan(gaps, new Gap(endByte, size(), endOffset, endOffset, oldest(openTransactions)));
    }

    /** Updates the first offset of each open transaction, by producer id. */
    private static void followTransactions(RecordBatch batch, Map<Long, Long> open) {
        if (batch.isControlBatch()) {
            open.remove(batch.producerId());
        } else if (batch.isTransactional()) {
            open.putIfAbsent(batch.producerId(), batch.baseOffset());
        }
    }

    private static OptionalLong oldest(Map<Long, Long> openTransactions) {
        return openTransactions.values().stream().mapToLong(Long::longValue).min();
    }

    /** A batch's checksum covers neither its base offset nor its leader epoch, so these are checked separately. */
    private Optional<DefaultRecordBatch> intactBatchAt(BatchReader reader, long position, long minOffset)
            throws IOException {
        long offset = reader.baseOffsetAt(position);
        if (offset < minOffset || offset >= offsetLimit) {
            return Optional.empty();
        }
        Optional<DefaultRecordBatch> batch = reader.batchAt(position)
                .filter(found -> found.lastOffset() < offsetLimit && found.partitionLeaderEpoch() <= leaderEpoch)
                .filter(DefaultRecordBatch::isValid);
        if (batch.isEmpty() || offset == minOffset) {
            return batch;
        }
        // Compaction skips offsets. But if the next batch has the skipped offsets, this base offset is wrong.
        long lastOffset = batch.get().lastOffset();
        long following = reader.baseOffsetAt(position + batch.get().sizeInBytes());
        return following > minOffset && following <= lastOffset ? Optional.empty() : reader.batchAt(position);
    }

    /** Describes a gap for the user, with the time and the keys of its first batch as far as these can be read. */
    String describe(Gap gap) throws IOException {
        long count = gap.toOffset() - gap.fromOffset();
        String offsets = count == 1
                ? "the record at offset " + gap.fromOffset() + " is "
                : "the records from offset " + gap.fromOffset() + (count > 1 ? " to " + (gap.toOffset() - 1) : " on")
                        + " are ";
        String name = requireNonNull(file.getParent()).getFileName() + "/" + file.getFileName() + ": ";
        String transaction = gap.transactionOffset().isEmpty()
                ? ""
                : "; the transaction from offset " + gap.transactionOffset().getAsLong() + " on may be lost too";
        if (gap.fromByte() == gap.toByte()) {
            return name + offsets + "missing" + transaction;
        }
        try (BatchReader reader = new BatchReader(file)) {
            return name + offsets + "damaged"
                    + reader.batchAt(gap.fromByte()).map(SegmentFile::content).orElse("") + transaction;
        }
    }

    private static String content(DefaultRecordBatch damaged) {
        List<String> keys = new ArrayList<>();
        // Kafka's iterator would allocate as many bytes as a damaged length asks for.
        try (InputStream records = damaged.recordInputStream(BufferSupplier.NO_CACHING)) {
            ByteBuffer bytes = ByteBuffer.wrap(records.readNBytes(BatchReader.MAX_BATCH_BYTES / 4));
            while (bytes.hasRemaining()) {
                ByteBuffer key = DefaultRecord.readFrom(bytes, 0, 0, 0, null).key();
                keys.add(key == null ? "" : new String(Utils.toArray(key), UTF_8));
            }
        } catch (IOException | KafkaException | IllegalArgumentException e) {
            // The damage hides the remaining keys.
        }
        // In the key of a retained message, U+0000 precedes the entity, or U+0001 and a hash if there is no entity.
        String printable = keys.stream()
                .map(key -> key.replaceFirst("(?s)\\x00\\x01.*", "")
                        .replace('\0', ' ')
                        .strip())
                .filter(key -> key.matches("[^\\p{C}\\uFFFD]+"))
                .distinct()
                .map(key -> "'" + key + "'")
                .collect(Collectors.joining(", "));
        return " (written at " + Instant.ofEpochMilli(damaged.maxTimestamp())
                + (printable.isEmpty() ? "" : ", keys " + printable) + ")";
    }

    /**
     * Replaces the file atomically by a copy in which each gap is an empty batch, as compaction would leave it. The
     * empty batch keeps the lost offsets from being used again, and lets consumers advance past them.
     *
     * @param gaps in the order of the file
     */
    void rewriteWithout(List<Gap> gaps) throws IOException {
        Files.createDirectories(file.getParent());
        // If this process is killed, Kafka deletes a file with this suffix at its next start.
        Path copy = file.resolveSibling(file.getFileName() + ".repair.deleted");
        try (FileChannel target = FileChannel.open(copy, CREATE, TRUNCATE_EXISTING, WRITE)) {
            long position = 0;
            for (Gap gap : gaps) {
                copy(position, gap.fromByte(), target);
                if (gap.fromOffset() < gap.toOffset()) {
                    Utils.writeFully(target, emptyBatch(gap));
                }
                position = gap.toByte();
            }
            copy(position, size(), target);
            target.force(true);
        } catch (IOException e) {
            Files.deleteIfExists(copy);
            throw new IOException(
                    "Failed to write a repaired copy of " + file + ", which needs " + (size() >> 20) + " MiB: " + e, e);
        }
        Files.move(copy, file, StandardCopyOption.ATOMIC_MOVE);
    }

    private void copy(long fromByte, long toByte, FileChannel target) throws IOException {
        for (long position = fromByte; position < toByte; ) {
            try (FileChannel source = FileChannel.open(file)) {
                position += source.transferTo(position, toByte - position, target);
            }
        }
    }

    private static ByteBuffer emptyBatch(Gap gap) {
        ByteBuffer batch = ByteBuffer.allocate(DefaultRecordBatch.RECORD_BATCH_OVERHEAD);
        DefaultRecordBatch.writeEmptyHeader(
                batch,
                RecordBatch.MAGIC_VALUE_V2,
                RecordBatch.NO_PRODUCER_ID,
                RecordBatch.NO_PRODUCER_EPOCH,
                RecordBatch.NO_SEQUENCE,
                gap.toOffset() - 1,
                gap.toOffset() - 1,
                RecordBatch.NO_PARTITION_LEADER_EPOCH,
                TimestampType.CREATE_TIME,
                RecordBatch.NO_TIMESTAMP,
                /* isTransactional= */ false,
                /* isControlRecord= */ false);
        return batch.flip();
    }
}
