package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.subscription.PendingFilter.Verdict;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.IntPredicate;

/** Executes SUBSCRIBE and UNSUBSCRIBE on the edge's thread. Thread-safe but for {@link #serve}; nothing blocks. */
public final class SubscriptionService {

    /** How long the SUBACK of a plain subscription waits for resolver and routers. */
    private static final Duration PLAIN_TIMEOUT = Duration.ofSeconds(2);

    private final EdgeRuntime runtime;
    private final BooleanSupplier kafkaDown;
    private final Subscriptions subscriptions;
    private final List<SubscriptionListener> listeners;

    public SubscriptionService(
            EdgeRuntime runtime,
            BooleanSupplier kafkaDown,
            Subscriptions subscriptions,
            List<SubscriptionListener> listeners) {
        this.runtime = runtime;
        this.kafkaDown = kafkaDown;
        this.subscriptions = subscriptions;
        this.listeners = List.copyOf(listeners);
    }

    /**
     * Begins a subscription. It is granted when it is active; a plain one after two seconds at the latest, and at once
     * while Kafka is known to be down.
     *
     * @param timeout after which one with a constraint is refused
     */
    public PendingFilter subscribe(Subscription wanted, Duration timeout) {
        long plainMillis = kafkaDown.getAsBoolean() ? 0 : Math.min(timeout.toMillis(), PLAIN_TIMEOUT.toMillis());
        long millis = wanted.isHidden() ? timeout.toMillis() : plainMillis;
        CompletableFuture<Verdict> verdict = new CompletableFuture<>();
        // set by one task of the edge's thread, and read by a later one
        AtomicReference<PendingSubscription> pending = new AtomicReference<>();
        runtime.loop()
                .execute(() -> pending.set(subscriptions.begin(wanted, runtime.now(), millis, completing(verdict))));
        return new PendingFilter(verdict, Optional.of(stored -> finish(Objects.requireNonNull(pending.get()), stored)));
    }

    private PendingSubscription.Outcome completing(CompletableFuture<Verdict> verdict) {
        return new PendingSubscription.Outcome() {
            @Override
            public void ready(String warning) {
                verdict.complete(new Verdict(ReasonCode.SUCCESS, warning));
            }

            @Override
            public void refused(ReasonCode code, String reason) {
                runtime.metrics().refused("subscribe", code == ReasonCode.QUOTA_EXCEEDED ? "not_active" : "resolver");
                verdict.complete(new Verdict(code, reason));
            }
        };
    }

    private void finish(PendingSubscription pending, boolean stored) {
        Subscription replaced = subscriptions.table().get(pending.wanted().key());
        if (!stored) {
            subscriptions.abort(pending, "HiveMQ has refused the subscription");
        } else if (subscriptions.commit(pending)) {
            listeners.forEach(listener -> listener.subscribed(pending.wanted(), replaced));
        }
    }

    /** Serves a plain subscription that the broker has stored. For the edge's thread. */
    public void serve(Subscription plain) {
        Subscription replaced = subscriptions.table().get(plain.key());
        subscriptions.addPlain(plain, runtime.now());
        listeners.forEach(listener -> listener.subscribed(plain, replaced));
    }

    /**
     * Applies the broker's answer to a SUBSCRIBE.
     *
     * @param stored whether the broker has stored the topic filter at an index
     * @param sendSuback run on the edge's thread afterwards, whatever happens
     */
    public void acknowledge(List<PendingFilter> filters, IntPredicate stored, Runnable sendSuback) {
        runtime.loop().execute(() -> {
            try {
                for (int i = 0; i < filters.size(); i++) {
                    boolean granted = stored.test(i);
                    filters.get(i).beforeSuback().ifPresent(task -> task.accept(granted));
                }
            } finally {
                sendSuback.run();
            }
        });
    }

    /**
     * Removes subscriptions of a client; completes with those that it had.
     *
     * @param names only those with one of these {@linkplain Constraint#name names}; all if empty
     */
    public CompletableFuture<List<Subscription>> unsubscribe(
            String client, List<String> topicFilters, List<String> names) {
        Set<String> filters = Set.copyOf(topicFilters);
        return runtime.loop()
                .submit(() -> subscriptions.remove(subscriptions.table().ofClient(client).stream()
                        .filter(s -> filters.contains(s.filter().text()))
                        .filter(s -> names.isEmpty() || names.contains(s.name().orElse("")))
                        .map(Subscription::key)
                        .toList()));
    }
}
