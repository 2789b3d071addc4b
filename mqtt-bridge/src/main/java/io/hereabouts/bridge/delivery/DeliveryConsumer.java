package io.hereabouts.bridge.delivery;

import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.schemas.kafka.ConsumerLag;
import io.hereabouts.schemas.kafka.RerouteHeader;
import io.hereabouts.schemas.kafka.TopicFollower;
import io.hereabouts.schemas.kafka.TopicReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.NoOffsetForPartitionException;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumes what routers and resolvers send to this edge, or the messages that other edges bridge to it. With persistent
 * sessions it resumes at the checkpoint of the last run, and commits its own checkpoints; otherwise it starts at the
 * end, because earlier records have no recipient. It has one thread, which dispatches one batch at a time.
 */
public final class DeliveryConsumer {

    /** Deals with the records that are read; called on the reader's thread. */
    public interface Records {
        /** Takes records in order; returns when the next ones may come. */
        BatchResult received(List<InboundRecord> records);

        /** Receives the checkpoint of an earlier run, before anything is received. */
        default void resume(ConsumerCheckpoint from) {}

        /** Called with the offset at which the topic, if it has one partition, ends before anything is received. */
        default void opened(long endOffset) {}

        /** Records were deleted before they were read. */
        void gap();

        /** What {@link #received} has taken but neither the broker nor Kafka has stored yet. */
        default UncommittedOffsets uncommitted() {
            return UncommittedOffsets.NONE;
        }

        /** Nothing more is received; completes when all that is still being dispatched is stored. */
        default CompletableFuture<Void> end() {
            return CompletableFuture.completedFuture(null);
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(DeliveryConsumer.class);
    private static final Duration POLL = Duration.ofMillis(500);

    private final TopicReader reader;
    private final KafkaConsumer<byte[], byte[]> consumer;
    private final String topic;
    private final Optional<CheckpointWriter> checkpoints;
    private final Records records;

    private CompletableFuture<Void> capacity = CompletableFuture.completedFuture(null);
    private volatile long processed;

    private DeliveryConsumer(
            TopicReader reader, String topic, Optional<CheckpointWriter> checkpoints, Records records) {
        this.reader = reader;
        this.consumer = reader.consumer();
        this.topic = topic;
        this.checkpoints = checkpoints;
        this.records = records;
    }

    /** Where reading begins, and whether progress is recorded. */
    public enum Start {
        /** At the end; progress is not recorded. */
        END,
        /** Where an earlier run stopped; at the end if there was none. */
        CONTINUE,
        /**
         * Where an earlier run stopped; at the beginning if there was none, because there are sessions that may want
         * what is there.
         */
        CONTINUE_OR_BEGINNING
    }

    /**
     * Seeks to where reading begins, in all partitions of the topic. Reading begins when the broker listens, and ends
     * before the broker stops.
     *
     * @param part of the client id
     * @param group Kafka consumer group under which checkpoints are committed
     */
    public static DeliveryConsumer open(
            EdgeRuntime runtime, String part, String topic, Start start, String group, Records records) {
        Map<String, Object> settings = runtime.config().kafka().consumer(runtime.clientId(part));
        settings.put(ConsumerConfig.FETCH_MIN_BYTES_CONFIG, 1);
        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 500);
        if (start != Start.END) {
            settings.put(ConsumerConfig.GROUP_ID_CONFIG, group);
        }
        // unfiltered, so that checkpoints pass probes, too
        TopicReader reader = runtime.own(TopicReader.openUnfiltered(settings)).assign(topic);
        Optional<CheckpointWriter> checkpoints = start == Start.END
                ? Optional.empty()
                : Optional.of(new CheckpointWriter(
                        reader.consumer(), reader.consumer().assignment(), records::uncommitted));
        boolean resumed = checkpoints.isPresent() && checkpoints.get().resume(records::resume);
        if (!resumed && start != Start.CONTINUE_OR_BEGINNING) {
            reader.seekToEnd();
        }
        checkpoints.ifPresent(CheckpointWriter::begin);
        records.opened(Collections.max(reader.endOffsets().values()));
        DeliveryConsumer opened = new DeliveryConsumer(reader, topic, checkpoints, records);
        runtime.followAfterStart(new TopicFollower(reader, opened.task(runtime.metrics())));
        return opened;
    }

    private TopicFollower.Task task(EdgeMetrics metrics) {
        return new TopicFollower.Task() {
            @Override
            public void poll() {
                step();
            }

            @Override
            public void onError(RuntimeException error) {
                if (!(error instanceof KafkaException)) {
                    metrics.ignored("failed_batch");
                }
            }

            @Override
            public void onStop(@Nullable Throwable cause) {
                checkpoints.ifPresent(writer -> writer.end(records.end()));
            }
        };
    }

    private void step() {
        try {
            if (!mayPoll()) {
                return;
            }
            List<ConsumerRecord<byte[], byte[]>> polled = reader.poll(POLL);
            if (!polled.isEmpty()) {
                List<InboundRecord> batch = new ArrayList<>(polled.size());
                for (ConsumerRecord<byte[], byte[]> record : polled) {
                    if (record.value() != null && record.key() != null) {
                        batch.add(new InboundRecord(
                                record.key(),
                                record.value(),
                                record.timestamp(),
                                RerouteHeader.hopsIn(record.headers()),
                                record.offset()));
                    }
                }
                BatchResult result = records.received(batch);
                capacity = result.capacity();
                checkpoints.ifPresent(p -> p.dispatched(result));
            }
            processed = position();
        } catch (OffsetOutOfRangeException | NoOffsetForPartitionException e) {
            LOG.warn("Deliveries were lost: {}", e.getMessage());
            records.gap();
            checkpoints.ifPresent(CheckpointWriter::gap);
            consumer.seekToBeginning(e.partitions());
        }
    }

    /** Checkpoints are committed under backpressure, too. */
    private boolean mayPoll() {
        CheckpointWriter.await(capacity, POLL);
        return checkpoints.map(p -> p.mayPoll(POLL)).orElse(true) && capacity.isDone();
    }

    private long position() {
        return consumer.assignment().stream()
                .mapToLong(consumer::position)
                .min()
                .orElse(0);
    }

    /** Whether all records before this offset of the topic, which has one partition, have been processed. */
    public boolean hasRead(long offset) {
        return processed >= offset;
    }

    /** Records of the edge's topic that it has not read yet, as of the last fetch; NaN before the first. */
    public double lag() {
        return ConsumerLag.of(consumer.metrics(), topic);
    }
}
