package io.hereabouts.field.overlay.mft;

import io.hereabouts.field.overlay.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The publications that a broker's host has made in the first 10 s after the broker's start, up to 16 MiB. In that
 * time the broker joins the tree and learns of the group's subscribers, which would otherwise miss these publications.
 * The publications are discarded after these 10 s. Not thread-safe.
 */
final class EarlyPublications {
    private static final long KEEP_MILLIS = 10_000;
    private static final long MAX_BYTES = 16L << 20;

    private final List<Entry> publications = new ArrayList<>();
    private long bytes;
    private long discardAt = Long.MAX_VALUE;
    private boolean isKeeping = true;

    /** Advances the time, in milliseconds of a monotonic clock. The first call marks the broker's start. */
    void tick(long now) {
        discardAt = Math.min(discardAt, now + KEEP_MILLIS);
        if (now >= discardAt) {
            isKeeping = false;
            publications.clear();
        }
    }

    /** Keeps a publication, unless the 10 s have passed or 16 MiB are already kept. */
    void add(Entry publication) {
        if (isKeeping && bytes < MAX_BYTES) {
            publications.add(publication);
            bytes += QueueMemory.ENTRY_BYTES + publication.body().length;
        }
    }

    void forEach(Consumer<Entry> action) {
        publications.forEach(action);
    }
}
