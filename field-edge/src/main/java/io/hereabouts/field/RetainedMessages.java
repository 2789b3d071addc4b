package io.hereabouts.field;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.Subscribers;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.outbox.Outboxes;
import io.hereabouts.bridge.retained.LiveVersions;
import io.hereabouts.bridge.retained.RetainedCatalog;
import io.hereabouts.bridge.retained.RetainedIndex;
import io.hereabouts.bridge.retained.RetainedMessage;
import io.hereabouts.bridge.retained.RetainedMoves;
import io.hereabouts.bridge.retained.RetainedPlaces;
import io.hereabouts.bridge.retained.RetainedSenders;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.MoveListener;
import io.hereabouts.bridge.subscription.RetainedSource;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.field.journal.FieldJournal;
import io.hereabouts.field.journal.JournalStore;
import io.hereabouts.field.journal.ParsedRow;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.RelayedPublication;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.mqtt.ClearedContent;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends retained messages to the new subscriptions of a field edge, and to its subscribers that move. The journal keeps
 * the last retained message of each topic name and entity, regardless of its publisher, and this class indexes them in
 * memory. A retained message that the uplink sends later is delivered to the existing subscriptions that match.
 * Confined to the edge loop.
 */
final class RetainedMessages implements RetainedSource {
    private static final int SEND_IF_NEW = 1;

    /** The limit for one call of {@link #releaseExpired}, during which publications wait for the journal thread. */
    private static final int MAX_RELEASED = 5_000;

    /**
     * A retained message in encoded form, because the journal charges only that form to {@code edge.retained-bytes}.
     */
    private final class Retained extends RetainedMessage {
        final JournalStore.Row row;
        final RelayedPublication relayed;
        final RecordRef ref;

        Retained(ParsedRow parsed, Routed routed) {
            super(keyOf(parsed), routed.message());
            this.row = parsed.row();
            this.relayed = parsed.relayed();
            this.ref = routed.ref();
        }

        @Override
        public SourcePosition position() {
            return positionOf(ref);
        }

        @Override
        protected RecordRef ref() {
            return ref;
        }

        @Override
        protected Message message() {
            return ParsedRow.of(row, names).orElseThrow().message();
        }
    }

    private final UserPropertyNames names;
    private final EdgeLoop loop;
    private final FieldJournal journal;
    private final JournalLog log;
    private final LocalRouter router;
    private final SubscriptionTable subscriptions;
    private final RetainedSenders senders;
    private final LiveVersions versions;
    private final RetainedMoves moves;
    private final RetainedIndex<Retained> byKey = new RetainedIndex<>();
    private final RetainedPlaces byPlace = new RetainedPlaces();

    /**
     * Loads the retained messages. Reads the journal on the calling thread, so it must be called before the journal
     * thread runs any task.
     */
    RetainedMessages(
            EdgeConfig config,
            EdgeLifecycle lifecycle,
            EdgeMetrics metrics,
            FieldJournal journal,
            JournalLog log,
            LocalRouter router,
            Subscribers subscribers) {
        this.names = config.names();
        this.journal = journal;
        this.log = log;
        this.loop = lifecycle.loop();
        this.router = router;
        this.subscriptions = subscribers.table();
        this.senders = new RetainedSenders(
                subscriptions,
                subscribers.clients(),
                subscribers.outboxes(),
                subscribers.fanOut(),
                loop,
                loop.clock(),
                MONOTONIC,
                (subscription, among) -> CompletableFuture.completedFuture(matching(subscription, among)));
        this.versions =
                new LiveVersions(byPlace, subscribers.clients(), senders, live -> positionOf(live.ref()), MONOTONIC);
        this.moves = RetainedMoves.start(lifecycle, byPlace, subscriptions, subscribers.clients(), senders, versions);
        journal.forEachRetained(row -> ParsedRow.of(row, names)
                .ifPresent(parsed -> add(new Retained(parsed, JournalLog.routed(parsed, List.of())))));
        metrics.sampledGauge(loop, "hereabouts.edge.retained", byKey::size);
    }

    private void add(Retained retained) {
        byKey.put(retained.key(), retained);
        byPlace.put(retained);
    }

    private void remove(RetainedKey key) {
        byKey.remove(key);
        byPlace.remove(key);
    }

    /** Removes expired messages from the journal, and then from the index. Must be called on the journal thread. */
    void releaseExpired() {
        long now = loop.now();
        byKey.stream()
                .filter(each -> each.ref.expiresAt() <= now)
                .limit(MAX_RELEASED)
                .forEach(expired -> {
                    if (journal.releaseRetained(expired.row)) {
                        loop.execute(() -> removeUnlessReplaced(expired));
                    }
                });
    }

    private void removeUnlessReplaced(Retained retained) {
        if (retained.equals(byKey.get(retained.key()))) {
            remove(retained.key());
        }
    }

    RetainedCatalog catalog() {
        return new RetainedCatalog(byKey, byPlace);
    }

    /** Returns a sorted view of the keys. Thread-safe. */
    NavigableSet<RetainedKey> keys() {
        return byKey.keys();
    }

    /** Returns the retained message with this key. Thread-safe. */
    Optional<Publication> get(RetainedKey key) {
        return Optional.ofNullable(byKey.get(key)).map(found -> found.message().publication());
    }

    /** Like {@link #get}, but decodes only a message with a geofence. */
    Optional<Publication> getWithGeofence(RetainedKey key) {
        return Optional.ofNullable(byKey.get(key)).filter(Retained::hasGeofence).map(Retained::publication);
    }

    private static SourcePosition positionOf(RecordRef inJournal) {
        return new SourcePosition(ParsedRow.GENERATION, 0, inJournal.offset());
    }

    private static RetainedKey keyOf(ParsedRow parsed) {
        return new RetainedKey(parsed.publication().getTopic(), parsed.relayed().getKey());
    }

    /**
     * Sets a retained message, or clears it if the payload is empty. This may queue copies for subscribers, so the
     * caller must call {@link Outboxes#flush} afterwards.
     */
    void put(ParsedRow parsed, Routed routed) {
        Retained old = byKey.get(keyOf(parsed));
        Retained next = parsed.publication().getPayload().hasRemaining() ? new Retained(parsed, routed) : null;
        if (next == null) {
            remove(keyOf(parsed));
        } else {
            add(next);
        }
        if (!parsed.relayed().getRetained()) {
            return;
        }
        // The uplink has sent this change as a retained message, so no subscription has received it live.
        if (next != null) {
            forEachCandidate(parsed, subscription -> senders.offer(subscription, next, routed.message()));
        }
        // A message that this edge merely discards has no cleared content.
        if (old != null && (next == null ? ClearedContent.in(parsed.publication()) != null : old.hasGeofence())) {
            forEachCandidate(
                    ParsedRow.of(old.row, names).orElseThrow(),
                    subscription -> senders.offerClearing(subscription, old, next));
        }
    }

    private void forEachCandidate(ParsedRow parsed, Consumer<Subscription> each) {
        for (long handle : router.handles(parsed)) {
            subscriptions.forEachCandidate(
                    handle, parsed.publication().getTopic(), parsed.message().location(), subscription -> {
                        if (!subscription.isShared() && subscription.options().retainHandling() <= SEND_IF_NEW) {
                            each.accept(subscription);
                        }
                    });
        }
    }

    @Override
    public CompletableFuture<Matches> lookUp(List<Subscription> granted) {
        Set<Subscription.Key> wanting = granted.stream()
                .filter(each -> RetainedSenders.wantsRetained(each, subscriptions.get(each.key())))
                .map(Subscription::key)
                .collect(Collectors.toCollection(HashSet::new));
        // The lookup waits until the journal's entries are dispatched, because only then is every acknowledged retained
        // message in the index. The timeout keeps a journal that cannot sync from blocking the SUBSCRIBE.
        return log.whenDispatched()
                .completeOnTimeout(null, 1, TimeUnit.SECONDS)
                .thenApplyAsync(
                        dispatched -> senders.create(served ->
                                wanting.remove(served.key()) ? matching(served, /* among= */ null) : List.of()),
                        loop);
    }

    @Override
    public void restored(String client) {
        senders.restore(client);
    }

    LiveVersions versions() {
        return versions;
    }

    @Override
    public MoveListener moves() {
        return moves;
    }

    private List<Retained> matching(Subscription subscription, @Nullable List<RetainedKey> among) {
        long now = loop.now();
        Stream<Retained> found = among == null
                ? byKey.matching(subscription.topicFilter(), Integer.MAX_VALUE).stream()
                : among.stream().flatMap(key -> Stream.ofNullable(byKey.get(key)));
        return found.filter(
                        each -> each.ref().expiresAt() > now && router.isIn(subscription.neighborhood(), each.relayed))
                .sorted(Comparator.comparingLong(each -> each.ref().offset()))
                .toList();
    }
}
