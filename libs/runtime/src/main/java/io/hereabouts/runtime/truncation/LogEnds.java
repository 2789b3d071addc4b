package io.hereabouts.runtime.truncation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The content of the compacted Kafka topic {@code log-ends}. For each partition it has the last known end, and the last
 * {@link Truncation}. Keys and values are text:
 *
 * <pre>
 * end TOPIC PARTITION         LEADER-EPOCH OFFSET
 * truncation TOPIC PARTITION  LEADER-EPOCH FROM TO
 * </pre>
 *
 * <p>Immutable.
 */
public final class LogEnds {

    private static final Logger LOG = LoggerFactory.getLogger(LogEnds.class);
    private static final String END = "end";
    private static final String TRUNCATION = "truncation";

    record End(int leaderEpoch, long offset) {}

    /** A truncation, and the time at which it was noticed. */
    public record Reported(Truncation truncation, Instant time) {}

    private final Map<TopicPartition, End> ends = new HashMap<>();
    private final Map<TopicPartition, Reported> truncations = new HashMap<>();

    private LogEnds() {}

    /**
     * Reads the Kafka topic to its end.
     *
     * @throws org.apache.kafka.common.KafkaException if Kafka does not answer, or the topic is missing
     */
    public static LogEnds read(KafkaConnection kafka, TopicCatalogue topics) {
        LogEnds read = new LogEnds();
        TopicReader.readAll(kafka, topics.logEnds(), read::apply);
        return read;
    }

    /** Returns the last truncation of each partition that has had one, the newest first. */
    public List<Reported> truncations() {
        return truncations.values().stream()
                .sorted(Comparator.comparing(Reported::time).reversed())
                .toList();
    }

    Map<TopicPartition, End> ends() {
        return new HashMap<>(ends);
    }

    boolean isReported(Truncation found) {
        Reported last = truncations.get(found.partition());
        return last != null
                && last.truncation().leaderEpoch() >= found.leaderEpoch()
                && last.truncation().from() <= found.from();
    }

    /** Returns the record that stores the end of a partition, or that deletes it if {@code end} is null. */
    static ProducerRecord<byte[], byte[]> record(TopicCatalogue topics, TopicPartition partition, @Nullable End end) {
        byte[] value = end == null ? null : (end.leaderEpoch() + " " + end.offset()).getBytes(UTF_8);
        return new ProducerRecord<>(topics.logEnds(), key(END, partition), value);
    }

    static ProducerRecord<byte[], byte[]> record(TopicCatalogue topics, Truncation lost) {
        String value = lost.leaderEpoch() + " " + lost.from() + " " + lost.to();
        return new ProducerRecord<>(topics.logEnds(), key(TRUNCATION, lost.partition()), value.getBytes(UTF_8));
    }

    private static byte[] key(String kind, TopicPartition partition) {
        return (kind + " " + partition.topic() + " " + partition.partition()).getBytes(UTF_8);
    }

    private void apply(ConsumerRecord<byte[], byte[]> record) {
        try {
            String[] key = new String(record.key(), UTF_8).split(" ", -1);
            var partition = new TopicPartition(key[1], Integer.parseInt(key[2]));
            if (record.value() == null) {
                ends.remove(partition);
                return;
            }
            String[] value = new String(record.value(), UTF_8).split(" ", -1);
            int leaderEpoch = Integer.parseInt(value[0]);
            if (key[0].equals(END)) {
                ends.put(partition, new End(leaderEpoch, Long.parseLong(value[1])));
            } else {
                var lost = new Truncation(partition, leaderEpoch, Long.parseLong(value[1]), Long.parseLong(value[2]));
                truncations.put(partition, new Reported(lost, Instant.ofEpochMilli(record.timestamp())));
            }
        } catch (NumberFormatException | IndexOutOfBoundsException e) {
            LOG.warn("Skipping the malformed record at offset {} of {}", record.offset(), record.topic());
        }
    }
}
