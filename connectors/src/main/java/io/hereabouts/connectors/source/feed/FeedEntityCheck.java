package io.hereabouts.connectors.source.feed;

import io.hereabouts.connectors.replay.FeedItem;
import io.hereabouts.connectors.replay.FeedListing;
import io.hereabouts.connectors.replay.kafka.UnknownEntities;
import io.hereabouts.rules.device.Metadata;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns of the items of a feed that have no place at all: their mapping reads no position, and the world model lacks
 * their entities. An example is a station that has opened after the last import. Each entity is mentioned once.
 *
 * <p>A check reads the whole world model. It therefore runs on a thread of its own, only for a listing with new
 * entities, and for at most a tenth of the time. Thread-safe.
 */
final class FeedEntityCheck implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(FeedEntityCheck.class);

    private static final int PAUSE_FACTOR = 9;
    private static final int MAX_REMEMBERED = 200_000;
    private static final int MAX_MENTIONED = 5;

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final Set<String> checked = new HashSet<>();

    /** Only the newest listing waits for the thread. */
    private final ExecutorService executor = new ThreadPoolExecutor(
            1,
            1,
            0,
            TimeUnit.SECONDS,
            new ArrayBlockingQueue<>(1),
            DaemonThreads.named("hereabouts-entity-check"),
            new ThreadPoolExecutor.DiscardOldestPolicy());

    FeedEntityCheck(KafkaConnection kafka, TopicCatalogue topics) {
        this.kafka = kafka;
        this.topics = topics;
    }

    /** Returns at once. */
    void offer(FeedListing listing) {
        executor.execute(() -> check(listing));
    }

    private void check(FeedListing listing) {
        List<String> entities = listing.items().values().stream()
                .filter(FeedEntityCheck::needsWorldModel)
                .map(item -> item.key().entity())
                .toList();
        if (checked.containsAll(entities)) {
            return;
        }
        long start = System.nanoTime();
        try {
            Optional<UnknownEntities> unknown = UnknownEntities.among(entities, kafka, topics);
            // While the world model is empty, the import may still be to come.
            if (unknown.isPresent()) {
                warn(unknown.get());
                remember(entities);
            }
            TimeUnit.NANOSECONDS.sleep(PAUSE_FACTOR * (System.nanoTime() - start));
        } catch (InterruptedException | InterruptException closed) {
            Thread.currentThread().interrupt();
        } catch (KafkaException e) {
            // Publishing does not need the check, and Kafka's ACLs may forbid reading the world model.
            LOG.info("Failed to compare the feed's ids with Kafka topic {}: {}", topics.entities(), e.getMessage());
            remember(entities);
        }
    }

    /** A vehicle that has no fix at present need not be in the world model, and neither need a warning with an area. */
    private static boolean needsWorldModel(FeedItem item) {
        Metadata read = item.metadata();
        return read.location() == null && !read.missing().containsKey("location") && read.geofence() == null;
    }

    private void warn(UnknownEntities unknown) {
        List<String> ids =
                unknown.ids().stream().filter(id -> !checked.contains(id)).toList();
        if (unknown.areAll() && checked.isEmpty()) {
            LOG.warn("The world model has none of the feed's entities. {}", unknown.adviceOnMapping());
        } else if (!unknown.areAll() && !ids.isEmpty()) {
            LOG.warn(
                    "These entities have no position and are not in the world model, so they are in no aggregate of a"
                            + " place: {}{}. Add them with 'hereabouts world import'",
                    String.join(", ", ids.subList(0, Math.min(ids.size(), MAX_MENTIONED))),
                    ids.size() > MAX_MENTIONED ? " and " + (ids.size() - MAX_MENTIONED) + " more" : "");
        }
    }

    private void remember(List<String> entities) {
        if (checked.size() > MAX_REMEMBERED) {
            checked.clear();
        }
        checked.addAll(entities);
    }

    @Override
    public void close() {
        executor.shutdownNow();
    }
}
