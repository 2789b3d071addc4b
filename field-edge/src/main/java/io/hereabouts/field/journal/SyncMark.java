package io.hereabouts.field.journal;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code SYNCED} in the journal's directory, which contains the RocksDB sequence number of the last sync.
 *
 * <p>A journal that ends before this number has lost acknowledged data. A journal that ends at or after it can only
 * have lost a write that a power loss interrupted. The file itself is not synced, so its number is a lower bound. Not
 * thread-safe.
 */
final class SyncMark implements AutoCloseable {
    static final String FILE = "SYNCED";

    private static final Logger LOG = LoggerFactory.getLogger(SyncMark.class);

    /** The size of the file: the sequence number, followed by its bitwise complement as a checksum. */
    private static final int BYTES = 2 * Long.BYTES;

    private final RandomAccessFile file;

    SyncMark(Path journal) throws IOException {
        this.file = new RandomAccessFile(journal.resolve(FILE).toFile(), "rw");
    }

    /** Returns the stored sequence number, or 0 if the file is damaged or missing. */
    static long read(Path journal) {
        try {
            ByteBuffer bytes = ByteBuffer.wrap(Files.readAllBytes(journal.resolve(FILE)));
            return bytes.limit() >= BYTES && bytes.getLong(0) == ~bytes.getLong(Long.BYTES) ? bytes.getLong(0) : 0;
        } catch (IOException e) {
            return 0;
        }
    }

    /** Stores a sequence number. A failure is ignored, because the previous number remains a valid lower bound. */
    void write(long sequence) {
        try {
            file.seek(0);
            file.write(ByteBuffer.allocate(BYTES)
                    .putLong(sequence)
                    .putLong(~sequence)
                    .array());
        } catch (IOException e) {
            LOG.debug("Cannot write the journal's file {}", FILE, e);
        }
    }

    @Override
    public void close() {
        try {
            file.close();
        } catch (IOException e) {
            LOG.debug("Cannot close the journal's file {}", FILE, e);
        }
    }
}
