package io.hereabouts.field.journal;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.runtime.ops.HealthCheck;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the journal within {@code field.journal-bytes} and within the free disk space, by deleting the oldest entries.
 * The backlog (publications that have not reached Kafka) is never deleted, so this class reports when the journal is
 * full.
 *
 * <p>Confined to the journal thread, except for {@link #full}, {@link #hasFailed} and the health check.
 */
public final class JournalSpace implements HealthCheck {
    private static final Logger LOG = LoggerFactory.getLogger(JournalSpace.class);

    /**
     * The disk space that is kept free for session records, for publications that are already accepted, and for
     * RocksDB's flushes and compactions.
     */
    private static final long DISK_RESERVE_BYTES = 32L << 20;

    /**
     * The fraction of the journal that the backlog may fill. The rest is reserved for downloaded publications, and for
     * uploaded ones that are kept for deduplication.
     */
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

    public JournalSpace(JournalStore store, Path directory, long maxBytes) {
        this.store = store;
        this.directory = directory.toFile();
        this.maxBytes = maxBytes;
    }

    /** Returns the reason why new publications are rejected, or empty if there is space. Thread-safe. */
    public Optional<String> full() {
        return full;
    }

    /**
     * Returns whether the journal's last write or read has failed, so that not even sessions can be stored.
     * Thread-safe.
     */
    public boolean hasFailed() {
        return failed;
    }

    boolean hasDiskSpace() {
        return !diskIsFull;
    }

    /**
     * Records that the entries before this offset have been dispatched to the sessions. Later entries are never
     * deleted.
     */
    public void dispatched(long offset) {
        dispatched = offset;
    }

    /**
     * Records the lowest offset that a session still needs. Entries from this offset on are deleted only to meet
     * {@code field.journal-bytes}, and not because the disk is full.
     */
    public void needed(long offset) {
        needed = offset;
    }

    void written(int bytes) {
        unchecked += bytes;
        if (unchecked > BYTES_PER_CHECK || store.failure().isPresent()) {
            assess();
        }
    }

    /**
     * Deletes old entries if the journal is too large or the disk is full, and updates {@link #full}. Call about ten
     * times a second.
     */
    public void check() {
        if (store.failure().isPresent()) {
            // A successful write clears the failure, so this probe detects that RocksDB has recovered.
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
            full = Optional.of("the journal is full of publications that have not reached Kafka;"
                    + " restore the uplink or raise field.journal-bytes");
        } else {
            full = Optional.empty();
        }
        // Logging is rate-limited, because a journal at its limit changes between full and not full constantly.
        if (loggedFull != full.isPresent() && MONOTONIC.millis() >= logAt) {
            loggedFull = full.isPresent();
            logAt = MONOTONIC.millis() + LOG_PAUSE_MILLIS;
            LOG.warn("{}", full.map(why -> "Refusing publications: " + why).orElse("Accepting publications again"));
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
