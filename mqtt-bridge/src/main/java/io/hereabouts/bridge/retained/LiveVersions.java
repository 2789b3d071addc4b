package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.DeliveryInterceptor;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.LruCache;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.mqtt.NewPlace;
import io.hereabouts.schemas.subscription.Subscription;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the retained messages that moves send in order with the live deliveries of the same messages.
 *
 * <p>On an ordinary edge, a new version of a message reaches {@link RetainedPlaces} before or after its live delivery.
 * If it is indexed first, a move can send it, and its live delivery and all older ones are then skipped. If it is
 * delivered first, a move does not send the older version, and {@link #sendIfMissed} sends the new one.
 *
 * <p>Confined to the edge loop, unless a method says otherwise.
 */
public final class LiveVersions implements DeliveryInterceptor {

    private static final long MAX_BYTES = 8L << 20;
    private static final int ENTRY_BYTES = 200;

    /**
     * The last live delivery of a retained message.
     *
     * @param handles the handles that the router has matched
     * @param copies the {@link RecentCopies#count} before the delivery
     * @param at milliseconds of the monotonic clock
     */
    private record Delivered(
            SourcePosition position, boolean clears, boolean hasGeofence, List<Long> handles, long copies, long at) {}

    private final RetainedPlaces places;
    private final ClientTable clients;
    private final RetainedSenders senders;
    private final RecentCopies copies;
    private final Function<Routed, SourcePosition> positionOf;
    private final InstantSource monotonic;
    private final LruCache<RetainedKey, Delivered> delivered = new LruCache<>(
            MAX_BYTES,
            (key, last) -> ENTRY_BYTES
                    + key.topic().length()
                    + key.entity().length()
                    + Long.BYTES * last.handles().size());

    private volatile long movedAt = Long.MIN_VALUE;
    private long truncatedAt = Long.MIN_VALUE;

    /** @param positionOf returns the {@link RetainedMessage#position} that a live delivery has if it is retained */
    public LiveVersions(
            RetainedPlaces places,
            ClientTable clients,
            RetainedSenders senders,
            Function<Routed, SourcePosition> positionOf,
            InstantSource monotonic) {
        this.places = places;
        this.clients = clients;
        this.senders = senders;
        this.copies = senders.copies();
        this.positionOf = positionOf;
        this.monotonic = monotonic;
    }

    /**
     * Records a move. Must be called before the move reads the index. Then either the move finds a new message there,
     * or the thread that has added the message finds that {@link #hasRecentMove} is true.
     */
    void subscriberMoved() {
        movedAt = monotonic.millis();
    }

    /** Returns whether a subscriber has moved so recently that it may have missed a new message. Thread-safe. */
    boolean hasRecentMove() {
        return movedAt > monotonic.millis() - RecentCopies.MILLIS;
    }

    /** Returns false if the message has been replaced or cleared, in the index or by a live delivery. */
    boolean isNewest(RetainedMessage message) {
        RetainedMessage indexed = places.get(message.key());
        return indexed != null && indexed.position().equals(message.position()) && !isOvertaken(message);
    }

    /**
     * Returns false for an outdated message that depends on the subscriber's place. The subscriber may have been
     * elsewhere when the message was replaced or cleared, and would then keep it for good. Also returns false if a
     * move has sent a later version, which can have a geofence although this version has none.
     */
    boolean isCurrentFor(Subscription subscription, RetainedMessage message) {
        return (!Move.canSend(subscription, message.hasGeofence()) || isNewest(message))
                && !hasGivenNewer(subscription, message);
    }

    /** Returns whether the subscription is known to have been given this version of the message, or a later one. */
    boolean hasGiven(Subscription subscription, RetainedMessage message) {
        return copies.atLeast(subscription, message.key(), message.position()).isPresent();
    }

    /** Returns whether the subscription is known to have been given a later version of the message. */
    boolean hasGivenNewer(Subscription subscription, RetainedMessage message) {
        return copies.atLeast(subscription, message.key(), message.position())
                .filter(given -> message.position().isBefore(given.position()))
                .isPresent();
    }

    /** Returns whether a newer version of the message, or its clearing, has recently been delivered live. */
    boolean isOvertaken(RetainedMessage message) {
        return lastDelivery(message.key())
                .filter(last -> message.position().isBefore(last.position()))
                // A second clearing becomes no candidate, so the first one has to be sent.
                .filter(last -> !(last.clears() && message.isCleared()))
                .isPresent();
    }

    /** Returns false only if the subscription has certainly been given no later version of the message. */
    boolean mayHaveSentNewer(Subscription subscription, RetainedMessage message) {
        SourcePosition position = message.position();
        return hasGivenNewer(subscription, message)
                || lastDelivery(message.key())
                        .filter(last -> !last.clears())
                        .filter(last -> !last.position().equals(position)
                                && !last.position().isBefore(position))
                        .filter(last -> !position.isInPartitionOf(last.position())
                                || !isRecorded(subscription, last.hasGeofence())
                                || copies.mayHaveEvictedSince(last.copies()))
                        .isPresent();
    }

    private Optional<Delivered> lastDelivery(RetainedKey key) {
        long notBefore = Math.max(truncatedAt, monotonic.millis() - RecentCopies.MILLIS);
        return Optional.ofNullable(delivered.get(key)).filter(last -> last.at() > notBefore);
    }

    /**
     * Sends a new message to the subscriptions that it matches now, but that were elsewhere at its live delivery, or
     * whose region was not active yet. Those to which a move has sent the version before it get an empty message if the
     * new version does not reach them. The {@link RoutingWatermark} must have passed the message.
     */
    void sendIfMissed(RetainedCandidate candidate) {
        Retained message = candidate.retained();
        Optional<Delivered> live =
                lastDelivery(message.key()).filter(last -> last.position().equals(message.position()));
        // Without the record of who has received the message live, all of these subscribers would get a duplicate.
        if (live.filter(last -> copies.mayHaveEvictedSince(last.copies())).isPresent()) {
            return;
        }
        List<Long> handles = live.map(Delivered::handles).orElse(List.of());
        if (isNewest(message)) {
            Message decoded = message.message();
            senders.candidates(decoded, withRegions(handles, message)).stream()
                    .filter(each -> isRecorded(each, message.hasGeofence()) && !hasGiven(each, message))
                    .forEach(each -> senders.offer(each, message, decoded));
        }
        RetainedMessage indexed = places.get(message.key());
        RetainedMessage next = indexed != null && isNewest(indexed) ? indexed : null;
        for (Retained old : candidate.replaced()) {
            senders.candidates(old.message(), withRegions(handles, old)).stream()
                    .filter(each -> hasGiven(each, old) && !mayHaveSentNewer(each, old))
                    .forEach(each -> senders.offerClearing(each, old, next));
        }
        senders.flush();
    }

    private static Set<Long> withRegions(List<Long> matched, RetainedMessage message) {
        Set<Long> handles = new HashSet<>(matched);
        Location at = message.location();
        if (at != null) {
            long[] regions = new long[Region.MAX_PER_LOCATION];
            Arrays.stream(regions, 0, Region.handlesAt(at.lon(), at.lat(), regions))
                    .forEach(handles::add);
        }
        return handles;
    }

    /** A session that is catching up gets its live deliveries later, so its copies are not recorded now. */
    private boolean isRecorded(Subscription subscription, boolean messageHasGeofence) {
        return Move.canSend(subscription, messageHasGeofence)
                && !clients.of(subscription.client()).isCatchingUp();
    }

    /** Excludes the subscriptions to which a move has sent this version or a newer one, and records the others. */
    @Override
    public @Nullable Predicate<Subscription> restrict(Routed routed, long now) {
        Message message = routed.message();
        if (!isVersion(message)) {
            return null;
        }
        RetainedKey key = keyOf(message);
        RetainedMessage indexed = places.get(key);
        SourcePosition position = positionOf.apply(routed);
        record(routed);
        boolean hasGeofence = message.geofence() != null || (indexed != null && indexed.hasGeofence());
        return subscription -> {
            boolean isNew = copies.atLeast(subscription, key, position).isEmpty();
            if (isNew && isRecorded(subscription, hasGeofence) && !senders.hasPassed(subscription, routed)) {
                copies.add(subscription, key, position);
            }
            return isNew;
        };
    }

    private void record(Routed routed) {
        Publication publication = routed.message().publication();
        if (routed.message().hops() == 0) {
            boolean clears =
                    publication.getRetain() && !publication.getPayload().hasRemaining();
            List<Long> handles = routed.delivery().getHandles();
            delivered.put(
                    keyOf(routed.message()),
                    new Delivered(
                            positionOf.apply(routed),
                            clears,
                            routed.message().geofence() != null,
                            handles,
                            copies.count(),
                            monotonic.millis()));
        }
    }

    @Override
    public boolean admitsMissed(Routed routed, Subscription subscription) {
        if (!isVersion(routed.message())) {
            return true;
        }
        RetainedKey key = keyOf(routed.message());
        SourcePosition position = positionOf.apply(routed);
        if (lastDelivery(key)
                .filter(last -> !last.position().isBefore(position))
                .isEmpty()) {
            // The catch-up is ahead of the edge's consumer, so an older version in the table must no longer be sent.
            record(routed);
        }
        return copies.atLeast(subscription, key, position).isEmpty();
    }

    /** The empty message for the old place counts as a version, because it must not follow a newer one. */
    private static boolean isVersion(Message message) {
        return message.publication().getRetain() || NewPlace.in(message.publication()) != null;
    }

    private static RetainedKey keyOf(Message message) {
        return new RetainedKey(message.publication().getTopic(), message.key());
    }

    @Override
    public List<Long> intercept(Routed routed, List<Long> handles, boolean isLive, long now) {
        return handles;
    }

    @Override
    public void possibleLoss() {
        truncatedAt = monotonic.millis();
        copies.clear();
    }
}
