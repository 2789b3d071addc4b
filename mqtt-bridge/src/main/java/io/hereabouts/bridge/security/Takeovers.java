package io.hereabouts.bridge.security;

import io.hereabouts.bridge.runtime.LruCache;
import java.time.Duration;
import java.util.Optional;

/**
 * Finds the client ids that several devices share. Such devices disconnect each other again and again, whereas a single
 * takeover is normal for a device that has changed its network. Not thread-safe.
 */
final class Takeovers {

    private static final int MIN_TAKEOVERS = 10;

    /** The longest time between two takeovers of one series. */
    private static final Duration MAX_GAP = Duration.ofMinutes(2);

    private static final long MAX_BYTES = 2L << 20;
    private static final int ENTRY_BYTES = 140;

    /** Takeovers of one client id that have followed each other closely. */
    record Series(long count, long lastNanos) {

        String description() {
            return "taken over " + count
                    + " times in a row: two devices use this id, or one reconnects without DISCONNECT";
        }
    }

    private final LruCache<String, Series> byClient =
            new LruCache<>(MAX_BYTES, (client, _) -> ENTRY_BYTES + 2 * client.length());

    void add(String client, long nanos) {
        byClient.put(
                client, new Series(ongoing(client, nanos).map(Series::count).orElse(0L) + 1, nanos));
    }

    /** Returns the client's series if it is still going on, and is too long to be normal. */
    Optional<Series> abnormal(String client, long nanos) {
        return ongoing(client, nanos).filter(series -> series.count() >= MIN_TAKEOVERS);
    }

    private Optional<Series> ongoing(String client, long nanos) {
        return Optional.ofNullable(byClient.get(client))
                .filter(series -> nanos - series.lastNanos() <= MAX_GAP.toNanos());
    }
}
