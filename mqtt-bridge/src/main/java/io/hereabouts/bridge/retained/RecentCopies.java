package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.DeliveryInterceptor;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.runtime.ClientAttributes;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.LruCache;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.subscription.Subscription;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Remembers for a minute which version of a retained message each subscription has been given, live or as a retained
 * message. Only the copies that depend on the subscriber's place are recorded, because only a move can cause these
 * again. A restored session skips the missed deliveries that are older than what a move has sent it. If a copy is
 * forgotten too early, the subscriber can get a duplicate, or older versions followed by the newest one. Confined to
 * the edge loop.
 */
public final class RecentCopies implements DeliveryInterceptor {

    static final long MILLIS = 60_000;

    private static final long MAX_BYTES = 16L << 20;
    private static final int ENTRY_BYTES = 200;

    private record Key(Subscription.Key subscription, RetainedKey message) {}

    /**
     * @param number the {@link #count} of copies, including this copy
     * @param connection the {@linkplain ClientAttributes#connection connection} that the client had at that time
     * @param at when the copy was queued, in milliseconds of the monotonic clock
     */
    record Given(SourcePosition position, long number, long connection, long at) {}

    private final ClientTable clients;
    private final Function<Routed, SourcePosition> positionOf;
    private final InstantSource monotonic;
    private final LruCache<Key, Given> copies = new LruCache<>(
            MAX_BYTES,
            (key, given) -> ENTRY_BYTES
                    + key.message().topic().length()
                    + key.message().entity().length());

    private long count;

    /** The copies up to this number are ignored. */
    private long forgotten;

    /** @param positionOf returns the {@link RetainedMessage#position} that a delivery has if it is retained */
    public RecentCopies(ClientTable clients, Function<Routed, SourcePosition> positionOf, InstantSource monotonic) {
        this.positionOf = positionOf;
        this.clients = clients;
        this.monotonic = monotonic;
    }

    /** Returns the number of copies recorded so far, by which a caller can recognize the copies that follow. */
    long count() {
        return count;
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

    /** Excludes the subscriptions to which a move has sent this version or a newer one, and records the others. */
    @Override
    public @Nullable Predicate<Subscription> restrict(Routed routed, long now) {
        Message message = routed.message();
        if (!message.publication().getRetain()
                || (copies.isEmpty() && message.location() == null && message.geofence() == null)) {
            return null;
        }
        RetainedKey key = DeliveredRetained.keyOf(message);
        SourcePosition position = positionOf.apply(routed);
        return subscription -> {
            boolean isNew = atLeast(subscription, key, position).isEmpty();
            // A session that is catching up gets this delivery later, if at all.
            if (isNew
                    && Move.canSend(subscription, message.geofence() != null)
                    && !clients.of(subscription.client()).isCatchingUp()) {
                add(subscription, key, position);
            }
            return isNew;
        };
    }

    @Override
    public boolean admitsMissed(Routed routed, Subscription subscription) {
        return !routed.message().publication().getRetain()
                || atLeast(subscription, DeliveredRetained.keyOf(routed.message()), positionOf.apply(routed))
                        .isEmpty();
    }

    @Override
    public List<Long> intercept(Routed routed, List<Long> handles, boolean isLive, long now) {
        return handles;
    }

    /** Forgets all copies, because Kafka uses offsets again after a log truncation. */
    @Override
    public void possibleLoss() {
        forgotten = count;
    }
}
