package io.hereabouts.bridge.session;

import io.hereabouts.bridge.delivery.Broker;
import io.hereabouts.bridge.neighborhood.StatusTopics;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.runtime.Futures;
import io.hereabouts.bridge.subscription.BrokerSubscription;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.SubscriptionService;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.model.topic.TopicFilter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reconciles the subscriptions that the broker has stored with those that the edge serves: before the first client
 * connects, and then periodically, so that a difference is gone after two intervals. Runs on the edge's thread.
 */
final class SubscriptionReconciler {

    private static final Logger LOG = LoggerFactory.getLogger(SubscriptionReconciler.class);
    private static final Duration START_TIMEOUT = Duration.ofMinutes(5);

    private final EdgeRuntime runtime;
    private final Broker broker;
    private final Sessions sessions;
    private final Subscriptions subscriptions;
    private final SubscriptionService service;
    private final StatusTopics statuses;

    /** Changed by one reconciliation at a time. */
    private final SubscriptionDiff diff;

    private boolean running;

    SubscriptionReconciler(
            EdgeRuntime runtime,
            Broker broker,
            Sessions sessions,
            Subscriptions subscriptions,
            SubscriptionService service,
            StatusTopics statuses) {
        this.runtime = runtime;
        this.broker = broker;
        this.sessions = sessions;
        this.subscriptions = subscriptions;
        this.service = service;
        this.statuses = statuses;
        this.diff = new SubscriptionDiff(runtime.config().mqtt().security().isPresent());
    }

    /** Schedules the reconciliations. */
    public void start() {
        runtime.beforeClients(() -> Futures.await(
                broker.subscriptions()
                        .thenComposeAsync(this::reconcileAtStart, runtime.loop())
                        .toCompletableFuture(),
                START_TIMEOUT,
                "reconcile HiveMQ's subscriptions"));
        runtime.every(runtime.config().timing().reconcile(), this::reconcile);
        runtime.every(EdgeRuntime.TICK, this::abortPendingOfDisconnected);
    }

    private CompletionStage<Void> reconcileAtStart(List<BrokerSubscription> stored) {
        Actions actions = new Actions();
        Set<String> elsewhere =
                sessions.restore(stored.stream().map(BrokerSubscription::client).collect(Collectors.toSet()));
        elsewhere.forEach(client -> actions.end("claimed_elsewhere", client));
        diff.initial(
                        stored.stream()
                                .filter(s -> !elsewhere.contains(s.client()))
                                .toList(),
                        served())
                .forEach(difference -> difference.apply(actions));
        return CompletableFuture.allOf(actions.pending.toArray(new CompletableFuture<?>[0]));
    }

    private void reconcile() {
        if (running || !broker.isRunning()) {
            return;
        }
        running = true;
        SubscriptionDiff.Served served = served();
        var unused = broker.subscriptions()
                .thenApplyAsync(stored -> diff.confirmed(stored, served))
                .whenCompleteAsync(
                        (differences, failure) -> {
                            running = false;
                            if (failure == null) {
                                Actions actions = new Actions();
                                differences.forEach(difference -> difference.apply(actions));
                            } else {
                                LOG.warn("Cannot list HiveMQ's subscriptions: {}", failure.toString());
                            }
                        },
                        runtime.loop());
    }

    /** HiveMQ reports the end of a connection only after the SUBSCRIBE that is pending on it. */
    private void abortPendingOfDisconnected() {
        if (!broker.isRunning()) {
            return;
        }
        for (String client : subscriptions.pendingClients()) {
            broker.isConnected(client).thenAccept(connected -> {
                if (!connected) {
                    runtime.loop().execute(() -> subscriptions.abortAllOf(client));
                }
            });
        }
    }

    private SubscriptionDiff.Served served() {
        Map<String, Set<TopicFilter>> statusFilters = statuses.served();
        return new SubscriptionDiff.Served(
                subscriptions.table().all(),
                (client, filter) -> statusFilters.getOrDefault(client, Set.of()).contains(filter));
    }

    private final class Actions implements SubscriptionDiff.Actions {

        /** What the broker has yet to finish. */
        private final List<CompletableFuture<?>> pending = new ArrayList<>();

        @Override
        public void endSession(String client, String brokerFilter) {
            if (!subscriptions.isWanted(client, brokerFilter)) {
                end("unknown", client);
            }
        }

        /** The client may subscribe again meanwhile: HiveMQ does both in the order in which it was asked. */
        @Override
        public void unsubscribe(String client, String brokerFilter) {
            if (!subscriptions.isWanted(client, brokerFilter)) {
                count("unsubscribed", client);
                remove(client, brokerFilter);
            }
        }

        void end(String kind, String client) {
            count(kind, client);
            pending.add(broker.endSession(client)
                    .exceptionally(failure -> {
                        LOG.warn("Cannot end the session of {} in HiveMQ: {}", client, failure.toString());
                        return false;
                    })
                    .toCompletableFuture());
            sessions.ended(client);
        }

        @Override
        public void serve(Subscription plain) {
            if (subscriptions.table().get(plain.key()) == null) {
                count("unserved", plain.client());
                service.serve(plain);
            }
        }

        @Override
        public void serveStatus(String client, TopicFilter filter) {
            count("unserved_status", client);
            statuses.serve(client, filter);
        }

        @Override
        public void remove(Subscription subscription) {
            if (subscription.equals(subscriptions.table().get(subscription.key()))) {
                count("missing_in_broker", subscription.client());
                subscriptions.remove(List.of(subscription.key()));
            }
        }

        /** Where that fails at the start, the edge does not start. */
        @Override
        public void removeAclDigest(String client, String brokerFilter) {
            remove(client, brokerFilter);
        }

        private void remove(String client, String brokerFilter) {
            pending.add(broker.removeSubscriptions(client, Set.of(brokerFilter)).toCompletableFuture());
        }

        private void count(String kind, String client) {
            runtime.metrics().reconciled(kind);
            LOG.info("Reconciled the subscriptions of client {}: {}", client, kind);
        }
    }
}
