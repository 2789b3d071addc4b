package io.hereabouts.tracker;

import io.hereabouts.cluster.publish.KafkaPublicationSink;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.cluster.publish.PublicationSink.SinkFailedException;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.runtime.kafka.DeadLetters;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import io.hereabouts.schemas.status.TrackerStatus;
import io.hereabouts.tracker.message.Outcome;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the committed records of the Kafka topic {@code events} to {@code publications}, as a member of a consumer
 * group. It commits its offsets only after Kafka has acknowledged the copies. A crash can therefore cause a duplicate
 * with the same publication id, but no loss. The commits also carry the {@link TrackerStatus}. Confined to the thread
 * of its {@link TopicFollower}.
 */
final class EventForwarder implements TopicFollower.Task {

    private static final Logger LOG = LoggerFactory.getLogger(EventForwarder.class);
    private static final Duration POLL = Duration.ofMillis(500);

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final TopicReader reader;
    private final Supplier<TrackerStatus> status;
    private final TrackerMetrics metrics;
    private List<ConsumerRecord<byte[], byte[]>> unsent = List.of();
    private Map<TopicPartition, OffsetAndMetadata> committed = Map.of();
    private @Nullable PublicationSink sink;

    private EventForwarder(
            KafkaConnection kafka, TopicCatalogue topics, Supplier<TrackerStatus> status, TrackerMetrics metrics) {
        this.kafka = kafka;
        this.topics = topics;
        this.status = status;
        this.metrics = metrics;
        Map<String, Object> settings = kafka.groupConsumer("hereabouts-tracker-events", topics.eventForwarderGroup());
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 1_000);
        this.reader = TopicReader.open(settings);
        reader.consumer().subscribe(List.of(topics.events()));
    }

    /** Starts forwarding events on a background thread, which runs until the returned follower is closed. */
    static TopicFollower start(
            KafkaConnection kafka, TopicCatalogue topics, Supplier<TrackerStatus> status, TrackerMetrics metrics) {
        EventForwarder forwarder = new EventForwarder(kafka, topics, status, metrics);
        TopicFollower follower = new TopicFollower(forwarder.reader, forwarder);
        follower.start();
        return follower;
    }

    @Override
    public void poll() throws InterruptedException {
        if (unsent.isEmpty()) {
            unsent = reader.poll(POLL);
        }
        if (!unsent.isEmpty()) {
            send();
            unsent = List.of();
        }
        commit();
    }

    /**
     * Writes the unsent events to {@code publications}, and waits for the acknowledgements. After a failure, the next
     * call sends the whole batch again with a new producer.
     */
    private void send() throws InterruptedException {
        try {
            if (sink == null) {
                sink = KafkaPublicationSink.open(kafka, topics);
            }
            for (ConsumerRecord<byte[], byte[]> record : unsent) {
                send(record, sink);
            }
            sink.flush();
        } catch (SinkFailedException | ExecutionException e) {
            closeSink();
            throw new KafkaException(e.getMessage(), e);
        }
    }

    private void send(ConsumerRecord<byte[], byte[]> record, PublicationSink to)
            throws SinkFailedException, ExecutionException, InterruptedException {
        try {
            Publication event =
                    Framing.decode(Objects.requireNonNullElse(record.value(), new byte[0]), Publication.class);
            // The other records are meant only for the recorder.
            if (TrackerTopics.isPublished(event.getTopic()) || TrackerTopics.isExpiry(event)) {
                to.send(EntityId.of(new String(record.key(), StandardCharsets.UTF_8)), event);
            }
        } catch (UnknownSchemaException e) {
            throw e.stop(record);
        } catch (UndecodableException | IllegalArgumentException e) {
            // Only trackers write this Kafka topic, so dead letters are too rare to keep a producer open for them.
            try (var producer = new KafkaProducer<byte[], byte[]>(kafka.producer("hereabouts-tracker-dead-letter"))) {
                producer.send(DeadLetters.record(topics.deadLetters(), record, DeadLetters.UNDECODABLE, e.getMessage()))
                        .get();
            }
            metrics.publication(Outcome.DEAD_LETTER);
        }
    }

    /**
     * Commits the consumer's positions, with the tracker's status as their metadata, if either has changed. The
     * positions are committed instead of the offsets of the records, because a position also advances past transaction
     * markers.
     */
    private void commit() {
        String metadata = status.get().toMetadata();
        Map<TopicPartition, OffsetAndMetadata> positions = new HashMap<>();
        for (TopicPartition partition : reader.consumer().assignment()) {
            positions.put(partition, positionOf(partition, metadata));
        }
        if (!positions.equals(committed)) {
            try {
                reader.consumer().commitSync(positions);
                committed = positions;
            } catch (CommitFailedException | RebalanceInProgressException e) {
                LOG.debug(
                        "Failed to commit offsets; the next owner of the partitions forwards some events again: {}",
                        e.toString());
            }
        }
    }

    /** Returns a position with its leader epoch, by which the next consumer detects a log truncation. */
    private OffsetAndMetadata positionOf(TopicPartition partition, String metadata) {
        OffsetAndMetadata position = reader.position(partition);
        if (position.leaderEpoch().isPresent()) {
            return new OffsetAndMetadata(position.offset(), position.leaderEpoch(), metadata);
        }
        // The consumer has read nothing yet, so the epoch of the last commit still applies.
        OffsetAndMetadata last = committed.get(partition);
        if (last == null || last.offset() != position.offset()) {
            last = reader.consumer().committed(Set.of(partition)).get(partition);
        }
        return new OffsetAndMetadata(position.offset(), last == null ? Optional.empty() : last.leaderEpoch(), metadata);
    }

    @Override
    public void onStop(@Nullable Throwable cause) {
        closeSink();
    }

    private void closeSink() {
        if (sink != null) {
            sink.close();
            sink = null;
        }
    }
}
