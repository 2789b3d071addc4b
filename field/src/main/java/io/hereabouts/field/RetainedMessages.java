package io.hereabouts.field;

import io.hereabouts.bridge.delivery.Outboxes;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionListener;
import io.hereabouts.schemas.kafka.RetainedKey;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import org.jspecify.annotations.Nullable;

/**
 * Sends new subscriptions the retained publications that the journal has pinned: the last of each topic name and
 * entity, whoever has published it. One that the uplink sends for a new subscription comes a moment after the SUBACK.
 * Owned by the edge's thread.
 */
final class RetainedMessages implements SubscriptionListener {
    private static final int SEND = 0;
    private static final int SEND_IF_NEW = 1;

    private record Retained(JournalLog.Parsed parsed, Routed routed) {}

    private final EdgeRuntime runtime;
    private final LocalRouter router;
    private final Outboxes outboxes;
    private final Map<RetainedKey, Retained> byKey = new LinkedHashMap<>();

    /** To be called before the journal's thread runs anything. */
    RetainedMessages(EdgeRuntime runtime, FieldJournal journal, LocalRouter router, Outboxes outboxes) {
        this.runtime = runtime;
        this.router = router;
        this.outboxes = outboxes;
        journal.forEachRetained(row -> JournalLog.parse(row, runtime.config().names())
                .ifPresent(
                        parsed -> byKey.put(key(parsed), new Retained(parsed, JournalLog.routed(parsed, List.of())))));
        runtime.sampledGauge("hereabouts.edge.retained", byKey::size);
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
    public void subscribed(Subscription subscription, @Nullable Subscription replaced, Executor afterSuback) {
        boolean isNew = replaced == null || !replaced.constraint().demandsSame(subscription.constraint());
        int handling = subscription.options().retainHandling();
        if (subscription.isShared() || (handling != SEND && !(handling == SEND_IF_NEW && isNew))) {
            return;
        }
        List<Retained> matching = byKey.values().stream()
                .filter(each -> subscription
                                .topicFilter()
                                .matches(each.parsed.publication().getTopic())
                        && router.isIn(subscription.neighborhood(), each.parsed))
                .toList();
        // what has replaced one by then was delivered live
        afterSuback.execute(() -> {
            matching.stream()
                    .filter(each -> each.equals(byKey.get(key(each.parsed))))
                    .forEach(each -> offer(subscription, each));
            outboxes.flush();
        });
    }

    private void offer(Subscription subscription, Retained retained) {
        Routed routed = retained.routed;
        if (routed.ref().expiresAt() > runtime.now()) {
            outboxes.fanOut()
                    .retained(subscription, routed.message())
                    .ifPresent(recipient -> outboxes.offer(recipient, routed.ref(), routed.message(), runtime.now()));
        }
    }
}
