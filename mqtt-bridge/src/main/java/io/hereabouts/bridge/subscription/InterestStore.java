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
import java.util.HashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects the edge's {@link Interests} to the Kafka topic {@code interests}. The store retries unanswered
 * requests, and reads the interests that the edge left behind before a restart. After its construction, it
 * is confined to the edge loop.
 */
public final class InterestStore {

    private static final Logger LOG = LoggerFactory.getLogger(InterestStore.class);

    private final Fencing fencing;
    private final EdgeMetrics metrics;
    private final Interests interests;

    /**
     * Creates the edge's interests, and starts to follow the Kafka topic {@code interests}.
     *
     * @param hasUnknownHolders whether a session that only another release can read may need any interest. The
     *     interests outside of shared subscriptions then stay in Kafka until the next start.
     * @throws org.apache.kafka.common.KafkaException if Kafka is unavailable
     */
    public InterestStore(
            EdgeLifecycle lifecycle,
            EdgeConfig config,
            EdgeLoop loop,
            EdgeMetrics metrics,
            InterestWriter writer,
            Generations generations,
            BooleanSupplier hasUnknownHolders) {
        this.fencing = lifecycle.fencing();
        this.metrics = metrics;
        this.interests = new Interests(
                config.edge(),
                keeping(writer, hasUnknownHolders),
                generations.all().stream().map(Generation::number).toList(),
                config.tuning().retry().toMillis(),
                new SecureRandom().nextLong() >>> 2);
        WithdrawnInterestReader withdrawn = WithdrawnInterestReader.follow(lifecycle, config);
        // The reader above has started first, so that no tombstone of an inherited interest is missed.
        interests.inherit(readStored(config));

        loop.every(EdgeLoop.TICK, () -> interests.tick(MONOTONIC.millis()));
        loop.every(config.tuning().reconcile(), () -> renew(withdrawn.stillWithdrawn()));
        metrics.sampledGauge(loop, "hereabouts.edge.interests", interests::size);
        metrics.sampledGauge(loop, "hereabouts.edge.interests.waiting", interests::waiting);
    }

    private static Interests.Requests keeping(Interests.Requests requests, BooleanSupplier hasUnknownHolders) {
        return new Interests.Requests() {
            @Override
            public void request(Interest interest, String descriptor, long requestId, @Nullable String user) {
                requests.request(interest, descriptor, requestId, user);
            }

            @Override
            public void ended(Interest interest, long requestId) {
                requests.ended(interest, requestId);
            }

            @Override
            public void withdraw(Interest interest) {
                if (interest.isShared() || !hasUnknownHolders.getAsBoolean()) {
                    requests.withdraw(interest);
                }
            }
        };
    }

    public Interests interests() {
        return interests;
    }

    private static Set<Interest> readStored(EdgeConfig config) {
        Set<Interest> found = new HashSet<>();
        for (StoredInterest stored : StoredInterest.find(config.kafka(), config.topics(), config.edge())) {
            try {
                found.add(Keys.parseInterest(stored.key().array()));
            } catch (UndecodableException e) {
                LOG.warn("Skipping an interest of an earlier run: {}", e.getMessage());
            }
        }
        return found;
    }

    private void renew(Set<Interest> withdrawn) {
        if (fencing.isFenced()) {
            return;
        }
        for (Interest interest : withdrawn) {
            // If the interest is not active, the tombstone is probably this edge's own, from before its new request.
            if (interests.isActive(interest)) {
                metrics.reconciled("withdrawn");
                LOG.warn("Another process withdrew interest {}; requesting it again", interest);
            }
            interests.renew(interest, MONOTONIC.millis());
        }
    }
}
