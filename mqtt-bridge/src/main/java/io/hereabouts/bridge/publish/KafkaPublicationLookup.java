package io.hereabouts.bridge.publish;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.PriorityBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Searches the Kafka topic {@code publications} for a {@code publication-id}. A search reads the partition of the
 * publication's key in each generation, from the time when the write began until the publication or the end of the
 * partition is reached.
 *
 * <p>The waiting searches for the writes of one minute share one pass, because the crash of an edge causes searches for
 * many sessions. The newest writes come first. A client that has withheld its PUBREL for hours therefore cannot make
 * other clients wait while hours of publications are read. The thread and the Kafka consumer exist only while they are
 * needed. Thread-safe.
 */
public final class KafkaPublicationLookup implements PublicationLookup, AutoCloseable {

    /** Completes the write of a publication with RETAIN, of which a crashed edge may have done only the first half. */
    public interface Retainer {
        /**
         * Retains a publication that is already in the Kafka topic {@code publications}. Must not block.
         *
         * @param appendedAt the log append time of the publication, in milliseconds since 1970
         */
        CompletableFuture<Void> retain(
                @Nullable String user, String key, Publication publication, SourcePosition at, long appendedAt);
    }

    private static final Logger LOG = LoggerFactory.getLogger(KafkaPublicationLookup.class);

    /** How much earlier a search starts than it has to, because the clocks of two Kafka brokers can differ. */
    private static final long CLOCK_SKEW_MILLIS = 10_000;

    /** The longest time between two writes whose searches share a pass. */
    private static final long PASS_MILLIS = 60_000;

    private static final long RETRY_MILLIS = 1_000;

    private record Search(
            @Nullable String user,
            String key,
            String publicationId,
            long notBefore,
            CompletableFuture<Boolean> result) {}

    private final EdgeConfig config;
    private final Supplier<Generations> generations;
    private final Retainer retainer;
    private final ThreadPoolExecutor thread;
    private final BlockingQueue<Search> waiting = new PriorityBlockingQueue<>(
            1, Comparator.comparingLong(Search::notBefore).reversed());

    /** The searches of the current pass, by key and then by {@code publication-id}. Confined to {@link #thread}. */
    private final Map<String, Map<String, Search>> open = new HashMap<>();

    public KafkaPublicationLookup(EdgeConfig config, Supplier<Generations> generations, Retainer retainer) {
        this.config = config;
        this.generations = generations;
        this.retainer = retainer;
        // The executor queues at most one task, because each task serves all searches that are waiting.
        this.thread = new ThreadPoolExecutor(
                0,
                1,
                1,
                TimeUnit.MINUTES,
                new ArrayBlockingQueue<>(1),
                DaemonThreads.named(config.clientId("lookup")),
                new ThreadPoolExecutor.DiscardPolicy());
    }

    @Override
    public CompletableFuture<Boolean> isStored(
            @Nullable String user, String key, String publicationId, long notBefore) {
        Search search = new Search(user, key, publicationId, notBefore, new CompletableFuture<>());
        waiting.add(search);
        thread.execute(this::searchAll);
        return search.result();
    }

    private void searchAll() {
        try {
            for (Search newest = waiting.poll(); newest != null; newest = waiting.poll()) {
                add(newest);
                while (!waiting.isEmpty() && waiting.element().notBefore >= newest.notBefore - PASS_MILLIS) {
                    add(waiting.remove());
                }
                while (!trySearch()) {
                    TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
                }
                open.values().forEach(ofKey -> ofKey.values().forEach(search -> search.result.complete(false)));
                open.clear();
            }
        } catch (InterruptedException | InterruptException e) {
            LOG.debug("Stopped searching for QoS 2 publications, because the edge is stopping");
        }
    }

    /** Makes one pass for the open searches. Returns false if the pass has to be repeated. */
    private boolean trySearch() {
        try (TopicReader reader = TopicReader.open(config.kafka().consumer(config.clientId("lookup")))) {
            for (Generation generation : generations.get().all()) {
                search(reader, generation);
            }
        } catch (InterruptException e) {
            throw e;
        } catch (RetriableException e) {
            LOG.debug("Failed to search for QoS 2 publications; retrying: {}", e.toString());
            return false;
        } catch (KafkaException e) {
            LOG.warn(
                    "Cannot search the Kafka topic of the publications for QoS 2 messages whose writes were"
                            + " interrupted, so these messages may be delivered twice: {}",
                    e.toString());
        }
        return true;
    }

    private void add(Search search) {
        Search same =
                open.computeIfAbsent(search.key, key -> new HashMap<>(2)).putIfAbsent(search.publicationId, search);
        if (same != null) {
            // The session has left this edge and returned since the first search began.
            var _ = same.result.thenAccept(search.result::complete);
        }
    }

    private void search(TopicReader reader, Generation generation) {
        String topic = config.topics().at(generation).publications();
        // A partition expansion may have deleted the Kafka topic a moment ago.
        if (open.isEmpty() || reader.consumer().partitionsFor(topic).isEmpty()) {
            return;
        }
        Map<TopicPartition, Long> times = new HashMap<>();
        open.forEach((key, ofKey) -> {
            int partition = Partitions.partitionOf(key.getBytes(StandardCharsets.UTF_8), generation.partitions());
            for (Search search : ofKey.values()) {
                long time = Math.max(0, search.notBefore - CLOCK_SKEW_MILLIS);
                times.merge(new TopicPartition(topic, partition), time, Math::min);
            }
        });
        Map<TopicPartition, Long> starts = new HashMap<>();
        reader.consumer().offsetsForTimes(times).forEach((partition, first) -> {
            if (first != null) {
                starts.put(partition, first.offset());
            }
        });
        if (!starts.isEmpty()) {
            reader.assign(starts.keySet());
            starts.forEach(reader.consumer()::seek);
            var _ = reader.readToEnd(record -> examine(generation, record), open::isEmpty);
        }
    }

    private void examine(Generation generation, ConsumerRecord<byte[], byte[]> record) {
        String key = new String(record.key(), StandardCharsets.UTF_8);
        Map<String, Search> ofKey = open.get(key);
        if (ofKey == null || record.value() == null) {
            return;
        }
        Publication publication;
        try {
            publication = Framing.decode(record.value(), Publication.class);
        } catch (UndecodableException e) {
            // An edge has not written this record. The router makes it a dead letter.
            return;
        }
        Search search = ofKey.remove(publication.getPublicationId());
        if (search == null) {
            return;
        }
        if (ofKey.isEmpty()) {
            open.remove(key);
        }
        var at = new SourcePosition(generation.number(), record.partition(), record.offset());
        CompletableFuture<Void> retained = publication.getRetain()
                ? retainer.retain(search.user, key, publication, at, record.timestamp())
                : CompletableFuture.completedFuture(null);
        var _ = retained.whenComplete((done, failure) -> {
            if (failure != null) {
                LOG.warn("Failed to retain the publication at {}: {}", at, failure.toString());
            }
            search.result.complete(true);
        });
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
