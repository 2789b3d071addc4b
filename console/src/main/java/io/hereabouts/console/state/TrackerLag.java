package io.hereabouts.console.state;

import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.KafkaPing;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.jspecify.annotations.Nullable;

/**
 * Finds out whether trackers run, and how many publications they have not processed yet. Kafka is asked only while
 * queries come, and at most once a second. Thread-safe.
 */
final class TrackerLag implements AutoCloseable {

    private static final Duration MAX_AGE = Duration.ofSeconds(1);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /**
     * What Kafka says about the consumer group of the trackers.
     *
     * @param isRunning whether the group has a member
     * @param publications the lag of the group, by its committed offsets
     */
    record Status(boolean isRunning, long publications) {}

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final Admin admin;
    private final Lock asking = new ReentrantLock();

    // The remaining fields are guarded by the lock.
    private Optional<Status> last = Optional.empty();
    private long expiresNanos = System.nanoTime();

    /** Opened by the first query, because the console has to start without Kafka. */
    private @Nullable GenerationsTopic generations;

    TrackerLag(KafkaConnection kafka, TopicCatalogue topics) {
        this.kafka = kafka;
        this.topics = topics;
        this.admin = Admin.create(KafkaPing.withShortTimeouts(kafka, "hereabouts-console-trackers"));
    }

    /** Returns a status that is at most a second old; empty if Kafka does not answer, which takes a few seconds. */
    Optional<Status> status() throws InterruptedException {
        asking.lockInterruptibly();
        try {
            if (System.nanoTime() - expiresNanos >= 0) {
                last = ask();
                // While Kafka is down, most queries should not have to wait for another timeout.
                expiresNanos = System.nanoTime() + MAX_AGE.toNanos() * (last.isPresent() ? 1 : 10);
            }
            return last;
        } finally {
            asking.unlock();
        }
    }

    private Optional<Status> ask() throws InterruptedException {
        try {
            if (generations == null) {
                generations =
                        GenerationsTopic.follow(kafka, "hereabouts-console-generations", topics, TIMEOUT, change -> {});
            }
            TopicCatalogue current = topics.at(generations.now().current());
            return Optional.of(new Status(hasMembers(current.trackerGroup()), lag(current)));
        } catch (ExecutionException | TimeoutException e) {
            return Optional.empty();
        }
    }

    private boolean hasMembers(String group) throws ExecutionException, InterruptedException {
        try {
            return admin.describeConsumerGroups(List.of(group)).all().get().values().stream()
                    .anyMatch(description -> !description.members().isEmpty());
        } catch (ExecutionException e) {
            if (e.getCause() instanceof GroupIdNotFoundException) {
                return false;
            }
            throw e;
        }
    }

    private long lag(TopicCatalogue current) throws ExecutionException, InterruptedException {
        Map<TopicPartition, OffsetAndMetadata> committed = admin.listConsumerGroupOffsets(current.trackerGroup())
                .partitionsToOffsetAndMetadata()
                .get();
        ListOffsetsResult starts = offsets(current, OffsetSpec.earliest());
        long lag = 0;
        for (var end : offsets(current, OffsetSpec.latest()).all().get().entrySet()) {
            OffsetAndMetadata position = committed.get(end.getKey());
            long start = starts.partitionResult(end.getKey()).get().offset();
            lag += Math.max(0, end.getValue().offset() - Math.max(start, position == null ? 0 : position.offset()));
        }
        return lag;
    }

    private ListOffsetsResult offsets(TopicCatalogue current, OffsetSpec spec) {
        return admin.listOffsets(IntStream.range(0, current.partitions())
                .boxed()
                .collect(Collectors.toMap(each -> new TopicPartition(current.publications(), each), each -> spec)));
    }

    @Override
    public void close() {
        admin.close(Duration.ZERO);
        asking.lock();
        try {
            if (generations != null) {
                generations.close();
            }
        } finally {
            asking.unlock();
        }
    }
}
