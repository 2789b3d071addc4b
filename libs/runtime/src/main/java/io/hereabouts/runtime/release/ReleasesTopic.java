package io.hereabouts.runtime.release;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.SchemaIds;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes the Kafka topic {@code releases}, in which each release stores its schemas and its
 * {@linkplain Release#STAMP stamp} before it stores anything else. A reader that has met a record therefore always
 * finds the record's schema here. Every method blocks, and throws a {@link KafkaException} if Kafka does not answer.
 * Thread-safe.
 */
public record ReleasesTopic(KafkaConnection kafka, TopicCatalogue topics) {

    static final String CLIENT_ID = "hereabouts-releases";

    /** Reads the Kafka topic to its end, and {@linkplain SchemaIds#learn learns} the schemas in it. */
    public ReleasesLog read() {
        ReleasesLog log = new ReleasesLog();
        TopicReader.readAll(
                kafka,
                topics.releases(),
                record -> log.apply(
                        new String(record.key(), UTF_8), record.value(), Instant.ofEpochMilli(record.timestamp())));
        log.schemas().forEach(SchemaIds::learn);
        return log;
    }

    /**
     * Prepares this program to read the system's data, and changes nothing. The Kafka topic may be missing or hidden by
     * ACLs, because the commands that create it or diagnose the ACLs call this method too.
     *
     * @throws IllegalStateException if the data needs a newer release
     */
    public void check() {
        readIfVisible().ifPresent(this::requireUsable);
    }

    /**
     * Makes the checks of {@link #announce}, but changes nothing. The Kafka topic may be missing as for {@link #check}.
     *
     * @throws IllegalStateException if this release may not write the data
     */
    public void checkForWriting() {
        readIfVisible().ifPresent(this::additionsTo);
    }

    private Optional<ReleasesLog> readIfVisible() {
        try {
            return Optional.of(read());
        } catch (UnknownTopicOrPartitionException | AuthorizationException e) {
            return Optional.empty();
        }
    }

    /**
     * Prepares this program to read and to write the system's data: stores its stamp and its schemas.
     *
     * @throws IllegalStateException if the data needs a newer release, or if processes run that could not use the data
     *     of this release. Nothing has been changed then.
     */
    public void announce() throws InterruptedException {
        write(additionsTo(read()));
    }

    private Map<String, @Nullable String> additionsTo(ReleasesLog log) {
        requireUsable(log);
        return log.additions(Release.STAMP, SchemaIds.written(), Instant.now());
    }

    /** Writes the values by key, and returns when Kafka has stored them. A null value is a tombstone. */
    void write(Map<String, @Nullable String> additions) throws InterruptedException {
        if (additions.isEmpty()) {
            return;
        }
        try (var producer = new KafkaProducer<byte[], byte[]>(kafka.producer(CLIENT_ID))) {
            for (var write : additions.entrySet().stream()
                    .map(each -> producer.send(record(each.getKey(), each.getValue())))
                    .toList()) {
                write.get();
            }
        } catch (ExecutionException e) {
            throw new KafkaException("cannot write to Kafka topic " + topics.releases() + ": " + e.getCause(), e);
        }
    }

    private void requireUsable(ReleasesLog log) {
        log.stamp().ifPresent(stamp -> stamp.requireFor("Kafka at " + kafka.bootstrapServers()));
    }

    ProducerRecord<byte[], byte[]> record(String key, @Nullable String value) {
        return new ProducerRecord<>(
                topics.releases(), 0, key.getBytes(UTF_8), value == null ? null : value.getBytes(UTF_8));
    }
}
