package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.runtime.EdgeRuntime;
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
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the {@linkplain DeliveryLog#cut cuts} of logs. It takes the ends of {@code publications}, waits until the
 * routers have committed them, which they do only when Kafka has all their deliveries, and takes the end of the log.
 * Thread-safe.
 */
final class Cuts implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Cuts.class);
    private static final long POLL_MILLIS = 100;

    private record Request(TopicPartition log, CompletableFuture<Long> cut) {}

    private final EdgeRuntime runtime;
    private final Supplier<Generations> generations;
    private final ThreadPoolExecutor thread;
    private final BlockingQueue<Request> requests = new LinkedBlockingQueue<>();

    Cuts(EdgeRuntime runtime, Supplier<Generations> generations) {
        this.runtime = runtime;
        this.generations = generations;
        // one task that waits is enough: it takes all requests
        this.thread = new ThreadPoolExecutor(
                0,
                1,
                1,
                TimeUnit.MINUTES,
                new ArrayBlockingQueue<>(1),
                DaemonThreads.named(runtime.clientId("cuts")),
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
        } catch (InterruptedException e) {
            LOG.debug("The edge ends before the cut");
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
            runtime.loop().execute(() -> batch.forEach(request -> request.cut().complete(cuts.get(request.log()))));
            return true;
        } catch (ExecutionException | KafkaException e) {
            LOG.debug("Failed to cut the deliveries; retrying: {}", e.toString());
            return false;
        }
    }

    /** A generation that is not listed any more has been routed to its end. */
    private void awaitRouted(Generation generation) throws ExecutionException, InterruptedException {
        TopicCatalogue topics = runtime.config().topics().at(generation);
        var ends = offsets(topics.publications(), generation.partitions(), OffsetSpec.latest());
        // routers commit nothing for a partition that is empty
        var starts = offsets(topics.publications(), generation.partitions(), OffsetSpec.earliest());
        ends.entrySet().removeIf(end -> end.getValue().equals(starts.get(end.getKey())));
        while (generations.get().all().contains(generation)) {
            var committed = runtime.admin()
                    .listConsumerGroupOffsets(topics.routerGroup())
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
        runtime.admin()
                .listOffsets(asked)
                .all()
                .get()
                .forEach((partition, found) -> offsets.put(partition, found.offset()));
        return offsets;
    }

    private static long offset(@Nullable OffsetAndMetadata committed) {
        return committed == null ? 0 : committed.offset();
    }

    /** 0 if the Kafka topic does not exist. */
    private long end(TopicPartition log) throws ExecutionException, InterruptedException {
        try {
            // first, because the offsets of a missing topic would be asked for until the timeout
            runtime.admin().describeTopics(List.of(log.topic())).allTopicNames().get();
            return runtime.admin()
                    .listOffsets(Map.of(log, OffsetSpec.latest()))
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
