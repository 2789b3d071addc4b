package io.hereabouts.bridge.session;

import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.bridge.subscription.Subscriptions;
import io.hereabouts.schemas.kafka.StoredClaim;
import io.hereabouts.schemas.mqtt.DropReason;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/**
 * Reconciles the sessions that the broker has from an earlier run with the edge's, before the first client connects.
 * What was subscribed while Kafka was down is known to the broker only. It is kept, unless there is a security file:
 * nobody knows whose it is. Runs on the edge's thread.
 */
final class BrokerRecovery {

    private final EdgeContext edge;
    private final SessionCoordinator sessions;
    private final Subscriptions subscriptions;
    private final Broker broker;
    private final boolean secured;

    BrokerRecovery(
            EdgeContext edge,
            SessionCoordinator sessions,
            Subscriptions subscriptions,
            Broker broker,
            boolean secured) {
        this.edge = edge;
        this.sessions = sessions;
        this.subscriptions = subscriptions;
        this.broker = broker;
        this.secured = secured;
    }

    /** @param isForgotten whether Kafka had nothing of this edge, as after its removal by a resolver */
    CompletableFuture<Void> run(boolean isForgotten) {
        return broker.sessions()
                .thenComposeAsync(
                        found -> CompletableFuture.allOf(found.stream()
                                .map(each -> reconcile(each, isForgotten).toCompletableFuture())
                                .toArray(CompletableFuture<?>[]::new)),
                        edge.loop())
                .toCompletableFuture();
    }

    private CompletionStage<Void> reconcile(Broker.LocalSession found, boolean isForgotten) {
        String client = found.client();
        OwnClaim own = sessions.claims.get(client);
        Optional<StoredClaim> owner = edge.registry().owner(client);
        // otherwise a session that Kafka no longer has was ended, here or at another edge
        boolean isOnlyHere = owner.isEmpty() && !found.constrained() && (!found.marked() || isForgotten);
        if (own == null && isOnlyHere && !secured && !found.plain().isEmpty()) {
            own = sessions.handOver.claim(client, null, true, null);
            Session session = sessions.states.begin(own, new ClientConnection.Identity(null, null));
            session.expirySeconds = found.expirySeconds();
            session.disconnectedAt = edge.now();
        }
        if (own == null || own.session == null) {
            edge.metrics().reconciled("stale_session");
            boolean moved =
                    owner.filter(claim -> !claim.edge().equals(edge.id())).isPresent();
            return broker.endSession(client, moved).thenAccept(messages -> edge.metrics()
                    .dropped(moved ? DropReason.SESSION_MOVED : DropReason.SESSION_ENDED, 1, messages));
        }
        Set<String> served = subscriptions.table().ofClient(client).stream()
                .map(Subscription::brokerFilter)
                .collect(Collectors.toSet());
        List<Subscription> unserved = found.plain().stream()
                .filter(plain -> !served.contains(plain.brokerFilter()))
                .toList();
        if (unserved.isEmpty() || secured) {
            return broker.unsubscribe(client, unserved);
        }
        edge.metrics().reconciled("unserved");
        unserved.forEach(plain -> subscriptions.restore(plain, edge.now()));
        sessions.writer.changed(own);
        return CompletableFuture.completedStage(null);
    }
}
