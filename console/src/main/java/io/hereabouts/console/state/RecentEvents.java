package io.hereabouts.console.state;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.util.ByteBufferBackedInputStream;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the tracker's latest events in memory, so that the console's page can show them as soon as it opens. One
 * thread reads the Kafka topic {@code events} for all browsers. Thread-safe.
 */
public final class RecentEvents implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(RecentEvents.class);
    private static final ObjectMapper JSON = new ObjectMapper();

    private final EventHistory history = new EventHistory();
    private final String topic;
    private final TopicReader reader;
    private final TopicFollower follower;

    /** Only the follower's thread uses this field. */
    private boolean hasSought;

    private RecentEvents(KafkaConnection kafka, String topic) {
        this.topic = topic;
        this.reader = TopicReader.open(TopicReader.longPolling(kafka.committedConsumer("hereabouts-console-events")));
        this.follower = new TopicFollower(reader, this::poll);
    }

    /** Starts reading the events in the background, and returns without waiting for Kafka. */
    public static RecentEvents follow(KafkaConnection kafka, TopicCatalogue topics) {
        RecentEvents events = new RecentEvents(kafka, topics.events());
        events.follower.start();
        return events;
    }

    /** Returns up to {@code limit} events that match the predicate, the newest first. */
    List<EventHistory.Event> find(Predicate<EventHistory.Event> isWanted, int limit) {
        return history.find(isWanted, limit);
    }

    /** Returns the reason if new events currently cannot be read from Kafka. */
    Optional<String> outage() {
        return follower.dead().or(() -> follower.notReady().stream().findFirst());
    }

    private void poll() {
        if (!hasSought) {
            Map<TopicPartition, Long> ends = reader.assign(topic).endOffsets();
            reader.consumer().beginningOffsets(ends.keySet()).forEach((partition, beginning) -> reader.consumer()
                    .seek(partition, Math.max(beginning, ends.getOrDefault(partition, 0L) - EventHistory.CAPACITY)));
            hasSought = true;
        }
        reader.poll().forEach(this::add);
    }

    private void add(ConsumerRecord<byte[], byte[]> record) {
        JsonNode payload;
        try {
            payload = JSON.readTree(new ByteBufferBackedInputStream(
                    Framing.decode(record.value(), Publication.class).getPayload()));
        } catch (UndecodableException | IOException e) {
            LOG.debug(
                    "Skipping record {} of partition {} of Kafka topic {}",
                    record.offset(),
                    record.partition(),
                    topic,
                    e);
            return;
        }
        history.add(payload, record.timestamp());
    }

    @Override
    public void close() {
        follower.close();
    }
}
