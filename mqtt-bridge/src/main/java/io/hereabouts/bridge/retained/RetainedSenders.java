package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.delivery.FanOut;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Recipient;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.outbox.Outboxes;
import io.hereabouts.bridge.outbox.Placeholder;
import io.hereabouts.bridge.runtime.ClientTable;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.subscription.RetainedSource;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.schemas.avro.StoredPlaceholder;
import io.hereabouts.schemas.avro.UnsentRetained;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.subscription.Subscription;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Sends the retained messages for each SUBSCRIBE and each move, ahead of the live messages that follow it. Each task on
 * the edge loop decodes and tests one batch of limited size. The next batch begins when the previous batch has been
 * sent to the client.
 *
 * <p>If the client disconnects, only the progress of each {@link RetainedSnapshot} is kept, and stored with the
 * session. The edge that the client connects to next searches for the rest. Confined to the edge loop.
 */
public final class RetainedSenders {

    /** Finds the retained messages of a subscription that is already active. */
    public interface Search {
        /**
         * Returns the messages that now match the topic filter and the neighborhood, in the order of their positions.
         * The result may complete on any thread.
         *
         * @param among the keys of the only messages to test; null for all messages
         */
        CompletableFuture<? extends List<? extends RetainedMessage>> find(
                Subscription subscription, @Nullable List<RetainedKey> among);
    }

    private static final int BATCH_MESSAGES = 500;

    /** The limits up to which the messages of a move are queued at once. The first message always fits. */
    private static final int MAX_MESSAGES_AT_ONCE = 100;

    private static final int MAX_BYTES_AT_ONCE = 256 << 10;

    private final SubscriptionTable subscriptions;
    private final Outboxes outboxes;
    private final FanOut fanOut;
    private final Executor loop;
    private final InstantSource clock;
    private final Search search;
    private final RecentCopies copies;

    /** @param clock the wall clock, by which messages expire */
    public RetainedSenders(
            SubscriptionTable subscriptions,
            ClientTable clients,
            Outboxes outboxes,
            FanOut fanOut,
            Executor loop,
            InstantSource clock,
            InstantSource monotonic,
            Search search) {
        this.subscriptions = subscriptions;
        this.outboxes = outboxes;
        this.fanOut = fanOut;
        this.loop = loop;
        this.clock = clock;
        this.search = search;
        this.copies = new RecentCopies(clients, monotonic);
    }

    RecentCopies copies() {
        return copies;
    }

    /**
     * Returns whether retained messages are to be sent for a subscription (MQTT 5.0 §3.3.1.3). Retain Handling 1 asks
     * for them only if the subscription is new. A replacement counts as new if its constraint has changed, for example
     * to another neighborhood or geofence under the same name.
     *
     * @param replaced the existing subscription with the same key; null if there is none
     */
    public static boolean wantsRetained(Subscription subscription, @Nullable Subscription replaced) {
        boolean isNew = replaced == null || !replaced.constraint().demandsSame(subscription.constraint());
        int handling = subscription.options().retainHandling();
        return subscription.isRouted() && !subscription.isShared() && (handling == 0 || (handling == 1 && isNew));
    }

    /**
     * Creates the sender for one SUBSCRIBE.
     *
     * @param matches returns the messages that match the topic filter and neighborhood of a subscription, in the order
     *     of their positions
     */
    public RetainedSource.Matches create(Function<Subscription, List<? extends RetainedMessage>> matches) {
        return create(matches, (subscription, retained) -> true);
    }

    /** @param isCurrent tests a message at the moment when it would be queued */
    RetainedSource.Matches create(
            Function<Subscription, List<? extends RetainedMessage>> matches,
            BiPredicate<Subscription, RetainedMessage> isCurrent) {
        return new Sender(matches, notGivenFromNow().and(isCurrent), /* foundAt= */ null);
    }

    /** Returns a test that fails for the messages which a move sends while a snapshot waits. */
    private BiPredicate<Subscription, RetainedMessage> notGivenFromNow() {
        long since = copies.count();
        return (subscription, retained) -> copies.atLeast(subscription, retained.key(), retained.position())
                .filter(given -> given.number() > since)
                .isEmpty();
    }

    /**
     * Sends the messages that a move has found for a subscription. A few are queued at once, and many in batches.
     *
     * @param found messages that match the topic filter at the move's destination, in the order of their positions
     * @param isMissing tests a message at the moment when it would be queued
     * @param sending receives a future that completes when all messages are queued; never if the session ends first
     * @return completes on the edge loop when the messages are queued or have a placeholder
     */
    CompletableFuture<Void> sendFound(
            Move move,
            List<RetainedMessage> found,
            BiPredicate<Subscription, RetainedMessage> isMissing,
            Consumer<CompletableFuture<Void>> sending) {
        if (!move.subscription().neighborhood().hasMembers()) {
            sending.accept(send(move, found, isMissing));
            return CompletableFuture.completedFuture(null);
        }
        return search.find(
                        move.subscription(),
                        found.stream().map(RetainedMessage::key).toList())
                .thenApply(ofMembers ->
                        ofMembers.stream().map(RetainedMessage::key).collect(Collectors.toSet()))
                .thenApply(keys ->
                        found.stream().filter(each -> keys.contains(each.key())).toList())
                .thenAcceptAsync(ofMembers -> sending.accept(send(move, ofMembers, isMissing)), loop);
    }

    private CompletableFuture<Void> send(
            Move move, List<RetainedMessage> messages, BiPredicate<Subscription, RetainedMessage> isMissing) {
        Subscription current = current(move.subscription());
        if (current == null) {
            return CompletableFuture.completedFuture(null);
        }
        if (messages.size() > MAX_MESSAGES_AT_ONCE
                || messages.stream()
                                .skip(1)
                                .mapToLong(each -> each.ref().size())
                                .sum()
                        > MAX_BYTES_AT_ONCE) {
            Sender sender = new Sender(same -> messages, isMissing, move.destination());
            sender.served(current);
            return sender.send();
        }
        for (RetainedMessage retained : messages) {
            if (isMissing.test(current, retained)) {
                offer(current, retained, retained.message(), move.destination());
            }
        }
        outboxes.flush();
        return CompletableFuture.completedFuture(null);
    }

    /** Returns the subscriptions with one of these handles that may match a message. */
    List<Subscription> candidates(Message message, Set<Long> handles) {
        List<Subscription> candidates = new ArrayList<>();
        handles.forEach(handle -> fanOut.forEachCandidate(handle, message, candidates::add));
        return candidates;
    }

    void flush() {
        outboxes.flush();
    }

    /**
     * Queues a copy of a retained message, unless it has expired or the subscription excludes it. The caller must have
     * tested the topic filter and the neighborhood, and must call {@link Outboxes#flush} afterwards.
     */
    public void offer(Subscription subscription, RetainedMessage retained, Message message) {
        offer(subscription, retained, message, /* foundAt= */ null);
    }

    private void offer(
            Subscription subscription, RetainedMessage retained, Message message, Move.@Nullable Place foundAt) {
        recipientOf(subscription, retained, message, foundAt)
                .ifPresent(recipient -> outboxes.offer(recipient, retained.ref(), message, clock.millis()));
    }

    /**
     * Queues an empty message in place of a retained message that the subscription matches, unless the subscription
     * matches the next version too. The caller has the same duties as for {@link #offer}.
     *
     * @param next null if the message has been cleared
     */
    public void offerClearing(Subscription subscription, RetainedMessage old, @Nullable RetainedMessage next) {
        long now = clock.millis();
        boolean getsNext = next != null
                && next.expiresAt() > now
                && fanOut.retained(subscription, next.message()).isPresent();
        if (!getsNext && old.expiresAt() > now) {
            Message message = old.message();
            fanOut.retained(subscription, message)
                    .ifPresent(recipient -> outboxes.offer(recipient.asClearingOf(message), old.ref(), message, now));
        }
    }

    /** @param foundAt the place at which a move has found the message; null to test the subscriber's current place */
    private Optional<Recipient> recipientOf(
            Subscription subscription, RetainedMessage retained, Message message, Move.@Nullable Place foundAt) {
        if (retained.ref().expiresAt() <= clock.millis()) {
            return Optional.empty();
        }
        Optional<Recipient> recipient = foundAt == null
                ? fanOut.retained(subscription, message)
                : fanOut.retainedAt(subscription, message, foundAt.around());
        if (recipient.isPresent() && Move.canSend(subscription, retained.hasGeofence())) {
            copies.add(subscription, retained.key(), retained.position());
        }
        return retained.isCleared() ? recipient.map(each -> each.asClearingOf(message)) : recipient;
    }

    /** See {@link Outboxes#hasPassed}. */
    boolean hasPassed(Subscription subscription, Routed routed) {
        return outboxes.hasPassed(
                subscription.client(), routed.position(), routed.ref().offset());
    }

    /** Returns whether one of the client's {@link RecentCopies} may have been dropped from its queue. */
    boolean hasDroppedRecently(String client) {
        return outboxes.lastDrop(client)
                .filter(drop -> drop.at() > clock.millis() - RecentCopies.MILLIS)
                .isPresent();
    }

    /** Recreates the senders of a session that has just been restored, together with its subscriptions. */
    public void restore(String client) {
        List<StoredPlaceholder> placeholders = Placeholder.takeStored(outboxes, client);
        if (placeholders.isEmpty()) {
            return;
        }
        Map<String, Subscription> byId = new HashMap<>();
        subscriptions.ofClient(client).forEach(each -> byId.put(RetainedSnapshot.idOf(each), each));
        for (StoredPlaceholder stored : placeholders) {
            Sender sender = new Sender(null, notGivenFromNow(), /* foundAt= */ null);
            for (UnsentRetained unsent : stored.getUnsent()) {
                Subscription subscription = byId.get(unsent.getSubscription());
                if (subscription != null) {
                    sender.snapshots.add(RetainedSnapshot.restore(subscription, unsent));
                }
            }
            sender.placeholder = Placeholder.restore(outboxes, client, stored, sender);
            sender.awaitHead(sender.placeholder);
        }
    }

    /** Returns the active form of a subscription, or null if it has ended or now demands other messages. */
    private @Nullable Subscription current(Subscription earlier) {
        Subscription current = subscriptions.get(earlier.key());
        return current != null && current.constraint().demandsSame(earlier.constraint()) ? current : null;
    }

    private final class Sender implements RetainedSource.Matches, Placeholder.Sender {
        final Deque<RetainedSnapshot> snapshots = new ArrayDeque<>(1);
        final CompletableFuture<Void> sent = new CompletableFuture<>();

        /**
         * Returns the retained messages of a subscription. The field is set to null when sending begins, so that the
         * sender keeps only soft references to the messages.
         */
        @Nullable
        Function<Subscription, List<? extends RetainedMessage>> matches;

        @Nullable
        Placeholder placeholder;

        /** The number of calls of {@link #unload}. Each call makes the result of a running search outdated. */
        int unloads;

        final BiPredicate<Subscription, RetainedMessage> isMissing;

        /** The place at which a move has found the loaded messages; null for other messages. */
        Move.@Nullable Place foundAt;

        Sender(
                @Nullable Function<Subscription, List<? extends RetainedMessage>> matches,
                BiPredicate<Subscription, RetainedMessage> isMissing,
                Move.@Nullable Place foundAt) {
            this.foundAt = foundAt;
            this.isMissing = isMissing;
            this.matches = matches;
        }

        @Override
        public void served(Subscription subscription) {
            List<? extends RetainedMessage> messages =
                    Objects.requireNonNull(matches).apply(subscription);
            if (messages.isEmpty()) {
                return;
            }
            if (placeholder == null) {
                placeholder = Placeholder.append(outboxes, subscription.client(), this);
            }
            if (placeholder != null
                    && placeholder.reserve(
                            messages.size(), subscription.options().qos())) {
                snapshots.add(RetainedSnapshot.of(subscription, messages));
                if (placeholder.connectedAt().isEmpty()) {
                    // A named subscription can change while its client is offline. The list would become outdated.
                    placeholder.unload();
                }
            }
        }

        @Override
        public CompletableFuture<Void> send() {
            if (matches != null) {
                matches = null;
                if (snapshots.isEmpty()) {
                    finish();
                } else {
                    awaitHead(Objects.requireNonNull(placeholder));
                }
            }
            return sent;
        }

        @Override
        public List<UnsentRetained> unsent() {
            return snapshots.stream()
                    .filter(snapshot -> current(snapshot.subscription) != null)
                    .flatMap(snapshot -> snapshot.toRecord().stream())
                    .toList();
        }

        @Override
        public void unload() {
            unloads++;
            foundAt = null;
            snapshots.removeIf(snapshot -> snapshot.toRecord().isEmpty());
            snapshots.forEach(RetainedSnapshot::unload);
        }

        void awaitHead(Placeholder place) {
            place.whenAtHead(() -> loop.execute(() -> proceed(place)));
        }

        private void proceed(Placeholder place) {
            RetainedSnapshot first = snapshots.peek();
            OptionalLong connectedAt = place.connectedAt();
            if (first == null) {
                finish();
            } else if (connectedAt.isEmpty()) {
                awaitHead(place);
            } else if (first.isLoaded()) {
                place.insert(nextBatch(place.batchBytes()));
                awaitHead(place);
            } else {
                load(place, first, connectedAt.getAsLong());
            }
        }

        private void load(Placeholder place, RetainedSnapshot first, long connectedAt) {
            int unloadsBefore = unloads;
            EdgeLoop.watch(search.find(first.subscription, /* among= */ null)
                    .thenAcceptAsync(
                            found -> {
                                if (unloads == unloadsBefore
                                        && !place.reserve(
                                                first.load(found, connectedAt),
                                                first.subscription.options().qos())) {
                                    snapshots.remove();
                                }
                                awaitHead(place);
                            },
                            loop));
        }

        private void finish() {
            if (placeholder != null) {
                placeholder.close();
            }
            sent.complete(null);
        }

        private List<Placeholder.Insertion> nextBatch(long maxBytes) {
            List<Placeholder.Insertion> batch = new ArrayList<>();
            long bytes = 0;
            int geofenceCharacters = 0;
            for (int i = 0;
                    i < BATCH_MESSAGES
                            && bytes < maxBytes
                            && geofenceCharacters < GeofenceCodec.MAX_BYTES
                            && !snapshots.isEmpty()
                            && snapshots.element().isLoaded();
                    i++) {
                RetainedSnapshot snapshot = snapshots.element();
                Subscription current = current(snapshot.subscription);
                RetainedMessage retained = snapshot.poll();
                if (retained == null || current == null) {
                    snapshots.remove();
                } else if ((foundAt != null || retained.mayBeIn(subscriptions.areaOf(current)))
                        && isMissing.test(current, retained)) {
                    bytes += retained.ref().size();
                    geofenceCharacters += retained.geofenceCharacters();
                    Message message = retained.message();
                    // A message that is newer than the snapshot is already in the session's queue, except at QoS 0.
                    recipientOf(current, retained, message, foundAt)
                            .filter(recipient -> recipient.qos() == 0 || snapshot.covers(retained))
                            .ifPresent(recipient ->
                                    batch.add(new Placeholder.Insertion(recipient, retained.ref(), message)));
                }
            }
            return batch;
        }
    }
}
