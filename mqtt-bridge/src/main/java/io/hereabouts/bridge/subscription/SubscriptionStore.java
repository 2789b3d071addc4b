package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeProducer;
import io.hereabouts.bridge.runtime.EdgeProducers;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.model.interest.Group;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import java.security.SecureRandom;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the edge's {@link Subscriptions} in Kafka: restores them at the start, retries what is unanswered, and removes
 * them with their sessions. Owned by the edge's thread once constructed.
 */
public final class SubscriptionStore implements SessionListener {

    /**
     * What an earlier run left.
     *
     * @param kept subscriptions that are served again
     * @param groups that its clients shared: routers may go on choosing this edge for them for a while
     */
    public record Recovered(List<Subscription> kept, Set<Group> groups) {}

    private static final Logger LOG = LoggerFactory.getLogger(SubscriptionStore.class);

    private final EdgeRuntime runtime;
    private final SubscriptionWriter writer;
    private final Subscriptions subscriptions;

    /** @param recovered what an earlier run has left; it is served again when this returns */
    public SubscriptionStore(
            EdgeRuntime runtime, EdgeProducers producers, Generations generations, Recovered recovered) {
        EdgeConfig config = runtime.config();
        this.runtime = runtime;
        this.writer = new SubscriptionWriter(config.edge(), config.topics(), producers.control(), runtime.loop());
        this.subscriptions = new Subscriptions(
                config.edge(),
                writer,
                generations.all().stream().map(Generation::number).toList(),
                config.timing().retry().toMillis(),
                new SecureRandom().nextLong() >>> 2);
        WithdrawnInterestReader withdrawn = WithdrawnInterestReader.follow(runtime);
        CompletableFuture.runAsync(() -> restore(recovered), runtime.loop()).join();

        runtime.every(EdgeRuntime.TICK, () -> subscriptions.tick(runtime.now()));
        runtime.every(config.timing().retry(), writer::retry);
        runtime.every(config.timing().reconcile(), () -> renew(withdrawn.stillWithdrawn()));
        runtime.sampledGauge("hereabouts.edge.subscriptions", subscriptions.table()::size);
        runtime.sampledGauge("hereabouts.edge.interests", subscriptions::interestCount);
        runtime.sampledGauge("hereabouts.edge.interests.waiting", subscriptions::waitingInterests);
        runtime.onClose(subscriptions::abortAll);
        runtime.flushedWhen(this::isFlushed);
    }

    /**
     * Removes from Kafka what an earlier run of this edge has left, but for the subscriptions of some clients.
     *
     * @throws IllegalStateException if Kafka is unavailable
     */
    public static Recovered recover(EdgeConfig config, EdgeProducer producer, Predicate<String> keep) {
        return SubscriptionRecovery.run(config, producer, keep);
    }

    public Subscriptions subscriptions() {
        return subscriptions;
    }

    /** Whether Kafka has acknowledged all interests and subscriptions. */
    public boolean isFlushed() {
        return writer.unacknowledged() == 0;
    }

    private void restore(Recovered recovered) {
        recovered.groups().forEach(subscriptions::expect);
        recovered.kept().forEach(subscription -> subscriptions.restore(subscription, runtime.now()));
    }

    private void renew(Set<Interest> withdrawn) {
        for (Interest interest : withdrawn) {
            if (!runtime.isFenced() && subscriptions.renew(interest, runtime.now())) {
                runtime.metrics().reconciled("withdrawn");
                LOG.warn("Another process withdrew interest {}; requesting it again", interest);
            }
        }
    }

    @Override
    public void offline(String client) {
        subscriptions.abortAllOf(client);
    }

    @Override
    public void sessionEnded(String client, long now) {
        subscriptions.removeClient(client);
    }

    @Override
    public Collection<String> clients() {
        return subscriptions.table().clients();
    }
}
