package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the routing watermark: for each partition of {@code publications}, the offset below which all deliveries for
 * this edge have arrived.
 *
 * <p>A router commits an offset only when Kafka has acknowledged the deliveries of all earlier publications. This class
 * therefore fetches the routers' committed offsets, and then the end offset of the edge's deliveries. When the edge has
 * dispatched up to that end offset, the committed offsets become the watermark. A delivery from a later offset advances
 * the watermark of its partition sooner. Confined to the thread of the {@link RetainedReader}.
 */
final class RoutingWatermark {

    private static final Logger LOG = LoggerFactory.getLogger(RoutingWatermark.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    private record Source(int generation, int partition) {}

    private final Admin admin;
    private final TopicCatalogue topics;
    private final TopicPartition deliveries;
    private final Supplier<LogPosition> dispatched;
    private final Map<Source, Long> publicationEnds = new HashMap<>();
    private Map<Source, Long> reached = Map.of();
    private Map<Source, Long> committed = Map.of();
    private int committedIn;
    private long end = -1;
    private int leaderEpoch;
    private int reachedGeneration;
    private Generations generations;

    RoutingWatermark(EdgeConfig config, Admin admin, Supplier<LogPosition> dispatched, Generations generations) {
        this.admin = admin;
        this.topics = config.topics();
        this.deliveries = new TopicPartition(topics.deliveries(config.edge()), 0);
        this.dispatched = dispatched;
        this.generations = generations;
    }

    /**
     * Advances the watermark if the edge has dispatched enough deliveries, and then fetches the routers' committed
     * offsets again. Blocks for a few seconds at most.
     */
    void refresh(Generations now) throws InterruptedException {
        generations = now;
        // After a log truncation, the awaited end of the deliveries may no longer exist.
        int epoch = dispatched.get().leaderEpoch();
        end = epoch == leaderEpoch ? end : -1;
        leaderEpoch = epoch;
        if (end >= 0 && dispatched.get().offset() < end) {
            return;
        }
        if (end >= 0) {
            reached();
        }
        try {
            // The routers' committed offsets are fetched before the end offset of the edge's deliveries. That end
            // offset then lies after the deliveries of all committed publications.
            Map<Source, Long> next = new HashMap<>();
            for (Generation generation : now.all()) {
                committed(generation, next);
            }
            ListOffsetsResultInfo last = admin.listOffsets(Map.of(deliveries, OffsetSpec.latest()))
                    .partitionResult(deliveries)
                    .get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
            committed = next;
            committedIn = now.current().number();
            end = last.offset();
            if (dispatched.get().offset() >= end) {
                reached();
            }
        } catch (ExecutionException | TimeoutException e) {
            LOG.debug("Failed to fetch the routing watermark: {}", e.toString());
        }
    }

    /** Records the current end of a partition of {@code publications}. */
    void endsAt(SourcePosition position) {
        publicationEnds.put(new Source(position.generation(), position.partition()), position.offset());
    }

    private void reached() {
        reached = committed;
        reachedGeneration = committedIn;
    }

    private void committed(Generation generation, Map<Source, Long> into)
            throws ExecutionException, TimeoutException, InterruptedException {
        TopicCatalogue of = topics.at(generation);
        Map<TopicPartition, OffsetAndMetadata> all = admin.listConsumerGroupOffsets(of.routerGroup())
                .partitionsToOffsetAndMetadata()
                .get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        all.forEach((partition, offset) -> {
            if (offset != null && partition.topic().equals(of.publications())) {
                into.put(new Source(generation.number(), partition.partition()), offset.offset());
            }
        });
    }

    /**
     * Returns whether the edge has dispatched its deliveries of all publications up to this position, within the
     * position's partition of {@code publications}.
     *
     * @param key the publication's key, which determines the partition if the position has none
     */
    boolean isReached(SourcePosition position, String key) {
        if (position.generation() < reachedGeneration) {
            // Routers begin a generation only when they have finished the previous one.
            return true;
        }
        for (Generation generation : generations.all()) {
            if (generation.number() == position.generation()) {
                int partition = position.partition() == SourcePosition.PARTITION_OF_KEY
                        ? Partitions.partitionOf(key.getBytes(StandardCharsets.UTF_8), generation.partitions())
                        : position.partition();
                Source source = new Source(generation.number(), partition);
                // An offset beyond the end of the partition proves nothing, because it may precede a log truncation.
                long endOffset = publicationEnds.getOrDefault(source, Long.MAX_VALUE);
                Watermarks seen = dispatched.get().watermarks();
                long routed = reached.getOrDefault(source, 0L);
                return (seen.covers(generation.number(), partition, position.offset())
                                && !seen.covers(generation.number(), partition, endOffset))
                        || (routed > position.offset() && routed <= endOffset);
            }
        }
        return false;
    }
}
