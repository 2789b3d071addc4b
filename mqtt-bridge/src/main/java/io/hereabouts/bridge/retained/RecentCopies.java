package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.LruCache;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.subscription.Subscription;
import java.time.InstantSource;
import java.util.Optional;

/**
 * Remembers for a minute which version of a retained message each subscription has been given, live or as a retained
 * message. Only the copies that depend on the subscriber's place are recorded, because only a move can cause these
 * again. If a copy is forgotten too early, the subscriber can get a duplicate, or older versions followed by the newest
 * one. Confined to the edge loop.
 */
final class RecentCopies {

    static final long MILLIS = 60_000;

    private static final long MAX_BYTES = 16L << 20;
    private static final int ENTRY_BYTES = 200;

    /** The number of copies that fit into the memory if their topic names and entity ids are short. */
    private static final int CAPACITY = 50_000;

    private record Key(Subscription.Key subscription, RetainedKey message) {}

    /**
     * @param number the {@link #count} of copies, including this copy
     * @param connection the {@linkplain ClientAttributes#connection connection} that the client had at that time
     * @param at when the copy was queued, in milliseconds of the monotonic clock
     */
    record Given(SourcePosition position, long number, long connection, long at) {}

    private final ClientTable clients;
    private final InstantSource monotonic;
    private final LruCache<Key, Given> copies = new LruCache<>(
            MAX_BYTES,
            (key, given) -> ENTRY_BYTES
                    + key.message().topic().length()
                    + key.message().entity().length());

    private long count;

    /** The copies up to this number are ignored. */
    private long forgotten;

    RecentCopies(ClientTable clients, InstantSource monotonic) {
        this.clients = clients;
        this.monotonic = monotonic;
    }

    /** Returns the number of copies recorded so far, by which a caller can recognize the copies that follow. */
    long count() {
        return count;
    }

    /** Returns whether the copies that have followed this {@link #count} may have been too many to remember. */
    boolean mayHaveEvictedSince(long earlierCount) {
        return count - earlierCount > CAPACITY;
    }

    void add(Subscription subscription, RetainedKey message, SourcePosition position) {
        long connection = clients.of(subscription.client()).connection();
        copies.put(new Key(subscription.key(), message), new Given(position, ++count, connection, monotonic.millis()));
    }

    /** Returns the subscription's last copy of the message, if that has the version at this position or a newer one. */
    Optional<Given> atLeast(Subscription subscription, RetainedKey message, SourcePosition position) {
        return Optional.ofNullable(copies.isEmpty() ? null : copies.get(new Key(subscription.key(), message)))
                .filter(given -> given.number() > forgotten && given.at() > monotonic.millis() - MILLIS)
                .filter(given -> position.equals(given.position()) || position.isBefore(given.position()));
    }

    /** Forgets all copies, because Kafka uses offsets again after a log truncation. */
    void clear() {
        forgotten = count;
    }
}
