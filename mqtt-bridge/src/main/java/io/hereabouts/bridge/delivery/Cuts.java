package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds a {@linkplain DeliveryLog#cut cut}: an offset in an edge's deliveries that lies after the deliveries of
 * everything that was published before the cut was requested.
 *
 * <p>There are three steps: read the end offsets of {@code publications}, wait until the routers have committed these
 * offsets, and read the end offset of the edge's deliveries. This works because a router commits an offset only when
 * Kafka has acknowledged the resulting deliveries. Thread-safe.
 */
final class Cuts implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Cuts.class);
    private static final long POLL_MILLIS = 100;

    /**
     * The pause after a cut, for each session that shared it. While a crowd of sessions is moving here, few large cuts
     * leave more CPU time for the clients that still wait for their CONNACK.
     */
    private static final long PAUSE_MILLIS_PER_SESSION = 5;

    private static final long MAX_PAUSE_MILLIS = 1_000;

    private record Request(TopicPartition log, CompletableFuture<Long> cut) {}

    private final EdgeConfig config;
    private final EdgeLoop loop;
    private final Admin admin;
    private final Supplier<Generations> generations;
    private final ThreadPoolExecutor thread;
    private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>();

    Cuts(EdgeConfig config, EdgeLoop loop, Admin admin, Supplier<Generations> generations) {
        this.config = config;
        this.loop = loop;
        this.admin = admin;
        this.generations = generations;
        // The executor queues at most one task, because each task finds the cuts for all callers that are waiting.
        this.thread = new ThreadPoolExecutor(
                0,
                1,
                1,
                TimeUnit.MINUTES,
                new ArrayBlockingQueue<>(1),
                DaemonThreads.named(config.clientId("cuts")),
                new ThreadPoolExecutor.DiscardPolicy());
    }

    CompletableFuture<Long> cut(TopicPartition log) {
        Request request = new Request(log, new CompletableFuture<>());
        requests.add(request);
        thread.execute(this::answerAll);
        return request.cut();
    }

    private void answerAll() {
        List<Request> batch = new ArrayList<>();
        requests.drainTo(batch);
        try {
            while (!batch.isEmpty() && !answer(batch)) {
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            }
            TimeUnit.MILLISECONDS.sleep(Math.min(MAX_PAUSE_MILLIS, PAUSE_MILLIS_PER_SESSION * batch.size()));
        } catch (InterruptedException e) {
            LOG.debug("Stopped determining the cut offsets of the deliveries, because the edge is stopping");
        }
    }

    private boolean answer(List<Request> batch) throws InterruptedException {
        try {
            for (Generation generation : generations.get().all()) {
                awaitRouted(generation);
            }
            Map<TopicPartition, Long> cuts = new HashMap<>();
            for (Request request : batch) {
                if (!cuts.containsKey(request.log())) {
                    cuts.put(request.log(), end(request.log()));
                }
            }
            loop.execute(() -> batch.forEach(request -> request.cut().complete(cuts.get(request.log()))));
            return true;
        } catch (ExecutionException | KafkaException e) {
            LOG.debug("Failed to determine the cut offsets of the deliveries; retrying: {}", e.toString());
            return false;
        }
    }

    /**
     * Waits until the routers have committed the current end offsets of a generation's {@code publications}. Also
     * returns when the generation is no longer listed, because it has then been routed completely.
     */
    private void awaitRouted(Generation generation) throws ExecutionException, InterruptedException {
        TopicCatalogue topics = config.topics().at(generation);
        var ends = offsets(topics.publications(), generation.partitions(), OffsetSpec.latest());
        // Routers commit no offset for an empty partition.
        var starts = offsets(topics.publications(), generation.partitions(), OffsetSpec.earliest());
        ends.entrySet().removeIf(end -> end.getValue().equals(starts.get(end.getKey())));
        while (generations.get().all().contains(generation)) {
            var committed = admin.listConsumerGroupOffsets(topics.routerGroup())
                    .partitionsToOffsetAndMetadata()
                    .get();
            if (ends.entrySet().stream().allMatch(end -> offset(committed.get(end.getKey())) >= end.getValue())) {
                return;
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }

    private Map<TopicPartition, Long> offsets(String topic, int partitions, OffsetSpec which)
            throws ExecutionException, InterruptedException {
        Map<TopicPartition, OffsetSpec> asked = new HashMap<>();
        for (int partition = 0; partition < partitions; partition++) {
            asked.put(new TopicPartition(topic, partition), which);
        }
        Map<TopicPartition, Long> offsets = new HashMap<>();
        admin.listOffsets(asked).all().get().forEach((partition, found) -> offsets.put(partition, found.offset()));
        return offsets;
    }

    private static long offset(@Nullable OffsetAndMetadata committed) {
        return committed == null ? 0 : committed.offset();
    }

    /** Returns the end offset of the log, or 0 if its Kafka topic does not exist. */
    private long end(TopicPartition log) throws ExecutionException, InterruptedException {
        try {
            // describeTopics fails at once for a missing Kafka topic, whereas listOffsets would retry until its
            // timeout.
            admin.describeTopics(List.of(log.topic())).allTopicNames().get();
            return admin.listOffsets(Map.of(log, OffsetSpec.latest()))
                    .partitionResult(log)
                    .get()
                    .offset();
        } catch (ExecutionException e) {
            if (e.getCause() instanceof UnknownTopicOrPartitionException) {
                return 0;
            }
            throw e;
        }
    }

    @Override
    public void close() {
        thread.shutdownNow();
    }
}
