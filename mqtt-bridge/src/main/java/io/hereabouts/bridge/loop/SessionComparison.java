package io.hereabouts.bridge.loop;

import io.hereabouts.bridge.claim.Claims;
import io.hereabouts.bridge.claim.EarlierClaims;
import io.hereabouts.bridge.subscription.BrokerSubscription;
import io.hereabouts.bridge.subscription.Comparison;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.topic.TopicFilter;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares what the broker has stored, what the edge serves and what it has asked for in Kafka, and repairs what
 * differs.
 */
public final class SessionComparison {

    private static final Logger LOG = LoggerFactory.getLogger(SessionComparison.class);

    private final Executor loop;
    private final EdgeState state;
    private final DeliveryOutput output;
    private final Claims claims;
    private final EarlierClaims earlier;
    private final Supplier<Set<Interest>> withdrawn;
    private final EdgeMetrics metrics;
    private final Clock clock;
    /** Changed by one comparison at a time. */
    private final Comparison comparison;

    private boolean underWay;

    /**
     * @param earlier what was claimed when the edge started
     * @param withdrawn interests that Kafka has not had for longer than an answer takes; each is supplied once
     * @param secured whether there is a security file, so that clients have only what their rights grant
     */
    public SessionComparison(
            Executor loop,
            EdgeState state,
            DeliveryOutput output,
            Claims claims,
            EarlierClaims earlier,
            Supplier<Set<Interest>> withdrawn,
            EdgeMetrics metrics,
            Clock clock,
            boolean secured) {
        this.comparison = new Comparison(secured);
        this.claims = claims;
        this.earlier = earlier;
        this.withdrawn = withdrawn;
        this.loop = loop;
        this.state = state;
        this.output = output;
        this.metrics = metrics;
        this.clock = clock;
    }

    /** The first comparison, before the edge serves a client; completes when all differences are repaired. */
    public CompletionStage<Void> compareAtRest(Broker broker) {
        return broker.subscriptions().thenComposeAsync(stored -> compareAtRest(broker, stored), loop);
    }

    private CompletionStage<Void> compareAtRest(Broker broker, List<BrokerSubscription> stored) {
        Repairs repairs = new Repairs(broker);
        Set<String> clients = stored.stream().map(BrokerSubscription::client).collect(Collectors.toSet());
        state.restored(clients);
        clients.stream().filter(earlier::isElsewhere).forEach(repairs::endElsewhere);
        claims.restored(clients, earlier);
        comparison
                .atRest(
                        stored.stream()
                                .filter(s -> !earlier.isElsewhere(s.client()))
                                .toList(),
                        served())
                .forEach(difference -> difference.repair(repairs));
        return CompletableFuture.allOf(repairs.ending.toArray(new CompletableFuture<?>[0]));
    }

    /** Each later comparison. Called on the edge's thread, which it does not hold up. */
    void compare() {
        Broker broker = output.broker();
        if (broker == null) {
            return;
        }
        renewInterests();
        if (underWay) {
            return;
        }
        underWay = true;
        Comparison.Served served = served();
        var unused = broker.subscriptions()
                .thenApplyAsync(stored -> comparison.again(stored, served))
                .whenCompleteAsync(
                        (differences, failure) -> {
                            underWay = false;
                            if (failure == null) {
                                repair(broker, differences);
                            } else {
                                LOG.warn("HiveMQ does not say what is subscribed: {}", failure.toString());
                            }
                        },
                        loop);
    }

    private void renewInterests() {
        for (Interest interest : withdrawn.get()) {
            if (state.subscriptions().renew(interest, clock.millis())) {
                metrics.repaired("withdrawn");
                LOG.warn("somebody else withdrew an interest, asked for it anew: {}", interest);
            }
        }
    }

    private Comparison.Served served() {
        Map<String, Set<TopicFilter>> told = state.statuses().told();
        return new Comparison.Served(
                state.subscriptions().table().all(),
                (client, filter) -> told.getOrDefault(client, Set.of()).contains(filter));
    }

    private void repair(Broker broker, List<Comparison.Difference> differences) {
        Repairs repairs = new Repairs(broker);
        differences.forEach(difference -> difference.repair(repairs));
    }

    /**
     * The user that the client id belonged to when the edge started; empty: nobody knows, or anybody may take it. Any
     * thread may ask.
     */
    public Optional<String> userBefore(String client) {
        return Optional.ofNullable(earlier.user(client));
    }

    private final class Repairs implements Comparison.Repairs {
        private final Broker broker;
        /** What the broker has yet to finish. */
        private final List<CompletableFuture<?>> ending = new ArrayList<>();

        Repairs(Broker broker) {
            this.broker = broker;
        }

        /** Ends the session of a client that connected to another edge while this one was down. */
        void endElsewhere(String client) {
            end("elsewhere", client);
        }

        @Override
        public void endSession(String client, String brokerFilter) {
            if (!state.subscriptions().isWanted(client, brokerFilter)) {
                end("unremembered", client);
                claims.sessionEnded(client);
            }
        }

        /** The client may subscribe again meanwhile: HiveMQ does both in the order in which it was asked. */
        @Override
        public void unsubscribe(String client, String brokerFilter) {
            if (!state.subscriptions().isWanted(client, brokerFilter)) {
                repaired("taken_back", client);
                remove(client, brokerFilter);
            }
        }

        private void end(String kind, String client) {
            repaired(kind, client);
            ending.add(broker.endSession(client)
                    .handle((ended, failure) -> {
                        if (failure != null) {
                            LOG.warn("HiveMQ does not end the session of {}: {}", client, failure.toString());
                        }
                        return failure == null;
                    })
                    .toCompletableFuture());
            state.sessionEnded(client, clock.millis());
        }

        @Override
        public void serve(Subscription plain) {
            if (state.subscriptions().table().get(plain.key()) != null) {
                return;
            }
            repaired("unserved", plain.client());
            state.addPlain(plain, clock.millis());
        }

        @Override
        public void tell(String client, TopicFilter statuses) {
            repaired("untold", client);
            state.statuses().stored(client, statuses);
        }

        @Override
        public void forget(Subscription subscription) {
            if (!subscription.equals(state.subscriptions().table().get(subscription.key()))) {
                return;
            }
            repaired("unstored", subscription.client());
            state.subscriptions().remove(List.of(subscription.key()));
        }

        /** Where that fails at the start, the edge does not start. */
        @Override
        public void unname(String client, String brokerFilter) {
            remove(client, brokerFilter);
        }

        private void remove(String client, String brokerFilter) {
            ending.add(broker.removeSubscriptions(client, Set.of(brokerFilter)).toCompletableFuture());
        }

        private void repaired(String kind, String client) {
            metrics.repaired(kind);
            LOG.info("repaired what client {} has subscribed: {}", client, kind);
        }
    }
}
