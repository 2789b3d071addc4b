package io.hereabouts.field;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.Message;
import io.hereabouts.bridge.delivery.Outboxes;
import io.hereabouts.bridge.delivery.RecordRef;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.retained.RetainedIndex;
import io.hereabouts.bridge.retained.RetainedMessage;
import io.hereabouts.bridge.retained.RetainedSender;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.subscription.RetainedSource;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionTable;
import io.hereabouts.schemas.kafka.RetainedKey;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Sends new subscriptions the retained publications that the journal has pinned: the last of each topic name and
 * entity, whoever has published it. A retained message that the uplink sends later goes to all matching subscriptions.
 * Owned by the edge loop.
 */
final class RetainedMessages implements RetainedSource {
    private static final int SEND_IF_NEW = 1;

    private static final class Retained extends RetainedMessage {
        final JournalLog.Parsed parsed;
        final Routed routed;

        Retained(JournalLog.Parsed parsed, Routed routed) {
            this.parsed = parsed;
            this.routed = routed;
        }

        @Override
        protected RecordRef ref() {
            return routed.ref();
        }

        @Override
        protected Message message() {
            return routed.message();
        }
    }

    private final EdgeLoop loop;
    private final JournalLog log;
    private final LocalRouter router;
    private final Outboxes outboxes;
    private final RetainedIndex<Retained> byKey = new RetainedIndex<>();

    /** To be called before the journal's thread runs anything. */
    RetainedMessages(
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            FieldJournal journal,
            JournalLog log,
            LocalRouter router,
            Outboxes outboxes) {
        this.log = log;
        this.loop = loop;
        this.router = router;
        this.outboxes = outboxes;
        journal.forEachRetained(row -> JournalLog.parse(row, config.names())
                .ifPresent(
                        parsed -> byKey.put(key(parsed), new Retained(parsed, JournalLog.routed(parsed, List.of())))));
        metrics.sampledGauge(loop, "hereabouts.edge.retained", byKey::size);
    }

    private static RetainedKey key(JournalLog.Parsed parsed) {
        return new RetainedKey(parsed.publication().getTopic(), parsed.relayed().getKey());
    }

    /** A publication has set or cleared the value of its key; {@link Outboxes#flush} has to follow. */
    void put(JournalLog.Parsed parsed, Routed routed) {
        byKey.remove(key(parsed));
        if (!parsed.publication().getPayload().hasRemaining()) {
            return;
        }
        Retained retained = new Retained(parsed, routed);
        byKey.put(key(parsed), retained);
        if (parsed.relayed().getRetained()) {
            // it is new to this edge, so no subscription has had it
            for (long handle : router.handles(parsed)) {
                router.subscriptions
                        .table()
                        .forEachCandidate(
                                handle,
                                parsed.publication().getTopic(),
                                routed.message().location(),
                                subscription -> {
                                    if (!subscription.isShared()
                                            && subscription.options().retainHandling() <= SEND_IF_NEW) {
                                        offer(subscription, retained);
                                    }
                                });
            }
        }
    }

    @Override
    public CompletableFuture<Matches> lookUp(List<Subscription> granted) {
        SubscriptionTable table = router.subscriptions.table();
        Set<Subscription.Key> wanting = granted.stream()
                .filter(each -> RetainedSender.wantsRetained(each, table.get(each.key())))
                .map(Subscription::key)
                .collect(Collectors.toCollection(HashSet::new));
        // An acknowledged message may not be dispatched yet. A journal that cannot sync must not block the SUBSCRIBE.
        return log.whenDispatched()
                .completeOnTimeout(null, 1, TimeUnit.SECONDS)
                .thenApplyAsync(
                        dispatched -> new RetainedSender(
                                table,
                                outboxes,
                                loop,
                                served -> wanting.remove(served.key()) ? matching(served) : List.of()),
                        loop);
    }

    private List<Retained> matching(Subscription subscription) {
        long now = loop.now();
        return byKey.matching(subscription.topicFilter(), Integer.MAX_VALUE).stream()
                .filter(each -> each.ref().expiresAt() > now && router.isIn(subscription.neighborhood(), each.parsed))
                .sorted(Comparator.comparingLong(each -> each.ref().offset()))
                .toList();
    }

    private void offer(Subscription subscription, Retained retained) {
        Routed routed = retained.routed;
        if (routed.ref().expiresAt() > loop.now()) {
            outboxes.fanOut()
                    .retained(subscription, routed.message())
                    .ifPresent(recipient -> outboxes.offer(recipient, routed.ref(), routed.message(), loop.now()));
        }
    }
}
