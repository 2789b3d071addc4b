package io.hereabouts.bridge.subscription;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeProducer;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.model.interest.Group;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.schemas.kafka.EdgeStateRecord;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Interests and subscriptions that an earlier run of this edge left in Kafka: on purpose, for sessions that outlive it,
 * or because it was killed. Stateless.
 */
final class SubscriptionRecovery {

    private static final Logger LOG = LoggerFactory.getLogger(SubscriptionRecovery.class);

    /** Fits into the producer's buffer, which does not wait when it is full. */
    private static final int BATCH_SIZE = 1_000;

    private SubscriptionRecovery() {}

    /**
     * Reads both Kafka topics to their ends and removes all keys of the edge except those of subscriptions that are
     * kept; returns when Kafka has acknowledged that.
     *
     * @param isPersistent whether the subscriptions of a client are kept
     * @return the subscriptions that are, and the groups that were shared
     * @throws IllegalStateException if Kafka is unavailable
     */
    static SubscriptionStore.Recovered run(EdgeConfig config, EdgeProducer producer, Predicate<String> isPersistent) {
        TopicCatalogue topics = config.topics();
        EdgeId edge = config.edge();
        List<EdgeStateRecord> found = EdgeStateRecord.find(config.kafka(), topics, edge);
        List<Subscription> persistent = new ArrayList<>();
        Set<Group> groups = new HashSet<>();
        Set<ByteBuffer> persistentKeys = new HashSet<>();
        for (EdgeStateRecord record : found) {
            if (record.topic().equals(topics.interests())) {
                interest(record).filter(Interest::isShared).ifPresent(shared -> groups.add(shared.group()));
            } else {
                subscription(record).filter(s -> isPersistent.test(s.client())).ifPresent(subscription -> {
                    persistent.add(subscription);
                    persistentKeys.add(ByteBuffer.wrap(SubscriptionRow.key(edge, subscription.key())));
                    persistentKeys.add(ByteBuffer.wrap(Keys.interest(subscription.interest(edge))));
                });
            }
        }
        remove(
                found.stream()
                        .filter(record -> !persistentKeys.contains(record.key()))
                        .toList(),
                edge,
                producer);
        return new SubscriptionStore.Recovered(persistent, groups);
    }

    private static Optional<Interest> interest(EdgeStateRecord record) {
        try {
            return Optional.of(Keys.parseInterest(record.key().array()));
        } catch (UndecodableException e) {
            LOG.warn("Skipping an interest of an earlier run: {}", e.getMessage());
            return Optional.empty();
        }
    }

    /** Empty if the record cannot be read. */
    private static Optional<Subscription> subscription(EdgeStateRecord record) {
        try {
            return Optional.of(SubscriptionRow.read(record.value().array()));
        } catch (UndecodableException e) {
            LOG.warn("Skipping a subscription of an earlier run: {}", e.getMessage());
            return Optional.empty();
        }
    }

    private static void remove(List<EdgeStateRecord> found, EdgeId edge, EdgeProducer producer) {
        try {
            for (int i = 0; i < found.size(); i += BATCH_SIZE) {
                List<EdgeStateRecord> batch = found.subList(i, Math.min(found.size(), i + BATCH_SIZE));
                CompletableFuture.allOf(batch.stream()
                                .map(f -> producer.send(
                                        f.topic(), f.partition(), f.key().array(), null))
                                .toArray(CompletableFuture<?>[]::new))
                        .join();
            }
        } catch (CompletionException e) {
            throw new IllegalStateException("Kafka has not acknowledged the removal of what edge " + edge + " left", e);
        }
        if (!found.isEmpty()) {
            LOG.info("Removed {} interests and subscriptions of an earlier run of edge {}", found.size(), edge);
        }
    }
}
