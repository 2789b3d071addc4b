package io.hereabouts.bridge.subscription;

import static io.hereabouts.runtime.ops.MonotonicClock.MONOTONIC;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.Fencing;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.runtime.kafka.StoredInterest;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.record.UndecodableException;
import java.security.SecureRandom;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the edge's {@link Interests} to the Kafka topic {@code interests}. The store retries unanswered
 * requests, and withdraws the unused interests that the edge left behind before a restart. After its construction, it
 * is confined to the edge loop.
 */
public final class InterestStore {

    private static final Logger LOG = LoggerFactory.getLogger(InterestStore.class);

    private final Fencing fencing;
    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final EdgeMetrics metrics;
    private final InterestWriter writer;
    private final Interests interests;

    /**
     * Creates the edge's interests, and starts to follow the Kafka topic {@code interests}.
     *
     * @throws org.apache.kafka.common.KafkaException if Kafka is unavailable
     */
    public InterestStore(
            EdgeLifecycle lifecycle,
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            InterestWriter writer,
            Generations generations) {
        this.fencing = lifecycle.fencing();
        this.config = config;
        this.loop = loop;
        this.metrics = metrics;
        this.writer = writer;
        this.interests = new Interests(
                config.edge(),
                writer,
                generations.all().stream().map(Generation::number).toList(),
                config.tuning().retry().toMillis(),
                new SecureRandom().nextLong() >>> 2);
        WithdrawnInterestReader withdrawn = WithdrawnInterestReader.follow(lifecycle, config);

        loop.every(EdgeLoop.TICK, () -> interests.tick(MONOTONIC.millis()));
        loop.every(config.tuning().reconcile(), () -> renew(withdrawn.stillWithdrawn()));
        metrics.sampledGauge(loop, "hereabouts.edge.interests", interests::size);
        metrics.sampledGauge(loop, "hereabouts.edge.interests.waiting", interests::waiting);
    }

    public Interests interests() {
        return interests;
    }

    /**
     * Withdraws the interests from before the edge's restart that no restored session needs. Otherwise routers would
     * keep choosing this edge for shared subscription groups that have no member here. This method blocks on Kafka, so
     * it must not run on the edge loop.
     */
    public void withdrawStale() {
        List<StoredInterest> found = StoredInterest.find(config.kafka(), config.topics(), config.edge());
        loop.execute(() -> found.forEach(this::withdrawUnlessHeld));
    }

    private void withdrawUnlessHeld(StoredInterest stored) {
        try {
            Interest interest = Keys.parseInterest(stored.key().array());
            if (interests.contains(interest)) {
                return;
            }
            if (interest.isShared()) {
                // The group is remembered, because routers may keep choosing this edge for a while, and those
                // deliveries must be rerouted.
                interests.groups().leave(interest.group());
            }
            writer.withdraw(interest);
        } catch (UndecodableException e) {
            LOG.warn("Skipping an interest of an earlier run: {}", e.getMessage());
        }
    }

    private void renew(Set<Interest> withdrawn) {
        for (Interest interest : withdrawn) {
            if (!fencing.isFenced() && interests.renew(interest, MONOTONIC.millis())) {
                metrics.reconciled("withdrawn");
                LOG.warn("Another process withdrew interest {}; requesting it again", interest);
            }
        }
    }
}
