package io.hereabouts.cli.damage;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.util.Optional;
import org.apache.kafka.common.record.DefaultRecordBatch;
import org.apache.kafka.common.record.MemoryRecords;
import org.apache.kafka.common.record.RecordBatch;
import org.apache.kafka.common.record.Records;

/**
 * Reads a record batch at any position of a file in Kafka's message format 2. Unlike Kafka's own readers, it can
 * continue after a damaged batch. Not thread-safe.
 */
final class BatchReader implements Closeable {

    /** A longer batch counts as damage. None of our Kafka topics accepts a batch of more than a quarter of this. */
    static final int MAX_BATCH_BYTES = 32 << 20;

    private final FileChannel file;
    private final long size;

    /** The bytes of the file from {@link #bufferStart} on. A system call for each small batch would be slow. */
    private ByteBuffer buffer = ByteBuffer.allocate(1 << 18).limit(0);

    private long bufferStart;

    BatchReader(Path path) throws IOException {
        this.file = FileChannel.open(path);
        this.size = file.size();
    }

    long size() {
        return size;
    }

    /**
     * Returns the batch at this position without verifying its checksum, or empty if no complete batch begins there.
     * The batch is valid only until the next call of this reader.
     */
    Optional<DefaultRecordBatch> batchAt(long position) throws IOException {
        if (size - position < DefaultRecordBatch.RECORD_BATCH_OVERHEAD) {
            return Optional.empty();
        }
        ByteBuffer header = read(position, Records.HEADER_SIZE_UP_TO_MAGIC);
        long length = (long) Records.LOG_OVERHEAD + header.getInt(Records.SIZE_OFFSET);
        if (header.get(Records.MAGIC_OFFSET) != RecordBatch.MAGIC_VALUE_V2
                || length < DefaultRecordBatch.RECORD_BATCH_OVERHEAD
                || length > Math.min(MAX_BATCH_BYTES, size - position)) {
            return Optional.empty();
        }
        return Optional.of((DefaultRecordBatch)
                MemoryRecords.readableRecords(read(position, (int) length)).firstBatch());
    }

    /** Returns the base offset that a batch at this position would have, or -1 at the end of the file. */
    long baseOffsetAt(long position) throws IOException {
        return size - position < Long.BYTES ? -1 : read(position, Long.BYTES).getLong();
    }

    private ByteBuffer read(long position, int length) throws IOException {
        if (position < bufferStart || position + length > bufferStart + buffer.limit()) {
            buffer = length > buffer.capacity() ? ByteBuffer.allocate(length) : buffer.clear();
            bufferStart = position;
            int count = 0;
            while (buffer.hasRemaining() && count >= 0) {
                count = file.read(buffer, position + buffer.position());
            }
            buffer.flip();
        }
        return buffer.slice((int) (position - bufferStart), length);
    }

    @Override
    public void close() throws IOException {
        file.close();
    }
}
