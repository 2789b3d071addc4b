package io.hereabouts.field;

import io.hereabouts.runtime.ops.HealthCheck;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the journal within {@code field.journal-bytes} and its disk. It deletes the oldest entries that may go, and
 * says when only the backlog is left. Owned by the journal's thread, but for {@link #full} and the health check.
 */
final class JournalSpace implements HealthCheck {
    private static final Logger LOG = LoggerFactory.getLogger(JournalSpace.class);

    /** For sessions, for what is in flight, and for RocksDB to flush and to compact. */
    private static final long DISK_RESERVE_BYTES = 32L << 20;

    /** Of the journal; the rest is for what comes from Kafka, and for deduplication. */
    private static final double BACKLOG_SHARE = 0.9;

    private static final int TRIMS_PER_CHECK = 64;
    private static final long BYTES_PER_CHECK = 64L << 10;
    private static final long LOG_PAUSE_MILLIS = 10_000;

    private final JournalStore store;
    private final File directory;
    private final long maxBytes;
    private long dispatched;
    private long needed;
    private long unchecked;
    private long bytesAtCompaction;
    private boolean diskIsFull;
    private boolean loggedFull;
    private long logAt = Long.MIN_VALUE;
    private volatile boolean failed;
    private volatile Optional<String> full = Optional.empty();
    private volatile Optional<String> broken = Optional.empty();

    JournalSpace(JournalStore store, Path directory, long maxBytes) {
        this.store = store;
        this.directory = directory.toFile();
        this.maxBytes = maxBytes;
    }

    /** Why no publication is taken; empty if there is space. */
    Optional<String> full() {
        return full;
    }

    /** Whether nothing at all can be written. Thread-safe. */
    boolean hasFailed() {
        return failed;
    }

    boolean hasDiskSpace() {
        return !diskIsFull;
    }

    /** The edge has delivered from the entries before this offset; no other is deleted. */
    void dispatched(long offset) {
        dispatched = offset;
    }

    /**
     * Sessions wait for nothing before this offset. What they wait for gives way to the size, but not to a full disk.
     */
    void needed(long offset) {
        needed = offset;
    }

    void written(int bytes) {
        unchecked += bytes;
        if (unchecked > BYTES_PER_CHECK || store.failure().isPresent()) {
            assess();
        }
    }

    /** To be called about ten times a second. */
    void check() {
        if (store.failure().isPresent()) {
            // shows whether it has recovered
            store.put(Map.of("probe", new byte[0]), /* durable= */ true);
        }
        boolean trimmed = true;
        for (int i = 0; i < TRIMS_PER_CHECK && trimmed; i++) {
            trimmed = store.bytes() > maxBytes ? store.trim(dispatched) : diskIsFull && store.trim(needed);
        }
        bytesAtCompaction = Math.max(bytesAtCompaction, store.bytes());
        if (diskIsFull
                && !trimmed
                && store.failure().isEmpty()
                && store.bytes() < bytesAtCompaction * 3 / 4 - BYTES_PER_CHECK) {
            bytesAtCompaction = 0;
            store.compact();
        }
        assess();
    }

    private void assess() {
        unchecked = 0;
        long free = directory.getUsableSpace();
        failed = store.failure().isPresent();
        diskIsFull = free < DISK_RESERVE_BYTES || failed;
        broken = store.failure()
                .filter(failure -> store.isBroken())
                .map(failure -> "the journal has failed: " + failure);
        if (diskIsFull) {
            full = broken.or(() -> Optional.of("the disk of the journal is full"));
        } else if (store.backlogBytes() >= maxBytes * BACKLOG_SHARE) {
            full = Optional.of("the journal is full of what has not reached Kafka; the limit is field.journal-bytes");
        } else {
            full = Optional.empty();
        }
        // at the limit it changes with each upload
        if (loggedFull != full.isPresent() && JournalThread.ticks() >= logAt) {
            loggedFull = full.isPresent();
            logAt = JournalThread.ticks() + LOG_PAUSE_MILLIS;
            LOG.warn("{}", full.map(why -> "Refusing publications: " + why).orElse("Taking publications again"));
        }
    }

    @Override
    public Optional<String> dead() {
        return broken;
    }

    @Override
    public List<String> notReady() {
        return full.stream().toList();
    }
}
