package io.hereabouts.bridge.retained;

import io.hereabouts.bridge.publish.KafkaPublicationLookup;
import io.hereabouts.bridge.publish.PublicationWriter;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.publish.RetainedClearing;
import io.hereabouts.bridge.runtime.EdgeProducer;
import io.hereabouts.runtime.ops.SharedBudget;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.kafka.UserHeader;
import io.hereabouts.schemas.record.Framing;
import java.time.InstantSource;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.InvalidOffsetException;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes publications with RETAIN. Each is first written to the Kafka topic {@code publications}, and then, with its
 * position there, to the Kafka topic {@code retained}. A write completes when Kafka has acknowledged both records.
 * Thread-safe; never blocks.
 */
final class RetainedWriter implements Publishing.RetainedSink, KafkaPublicationLookup.Retainer {

    private static final Logger LOG = LoggerFactory.getLogger(RetainedWriter.class);

    /** The header of a tombstone that only removes a replaced message, of which subscribers must not be told. */
    static final String REPLACED = "replaced";

    private final PublicationWriter publications;
    private final EdgeProducer producer;
    private final String topic;
    private final int partitions;
    private final RetainedTable table;
    private final InstantSource clock;

    /** @param topic the name of the Kafka topic {@code retained} */
    RetainedWriter(PublicationWriter publications, String topic, RetainedTable table, InstantSource clock) {
        this.clock = clock;
        this.publications = publications;
        this.producer = publications.producer();
        this.topic = topic;
        this.partitions = producer.partitionsOf(topic);
        this.table = table;
    }

    @Override
    public SharedBudget retainedMemory() {
        return table.memory();
    }

    @Override
    public NavigableSet<RetainedKey> retainedKeys() {
        return table.keys();
    }

    @Override
    public Optional<Publication> retainedMessage(RetainedKey key) {
        return Optional.ofNullable(table.get(key)).map(Retained::publication);
    }

    @Override
    public OptionalLong appendedAt(RetainedKey key) {
        Retained current = table.get(key);
        return current == null
                ? OptionalLong.empty()
                : OptionalLong.of(current.ref().appendedAt());
    }

    @Override
    public Optional<Publication> retainedWithGeofence(RetainedKey key) {
        return Optional.ofNullable(table.get(key)).filter(Retained::hasGeofence).map(Retained::publication);
    }

    @Override
    public long growth(@Nullable String user, RetainedKey key, int framed) {
        return table.growth(user, key, framed);
    }

    @Override
    public CompletableFuture<Void> write(
            @Nullable String user, int qos, String entity, Publication message, boolean isWill) {
        byte[] publication = Framing.encode(message);
        var key = new RetainedKey(message.getTopic(), entity);
        RetainedVersion earlier = table.version(key);
        return publications.write(user, qos, entity, publication, isWill, (sender, at, done) -> {
            if (at.offset() < 0) {
                done.completeExceptionally(new InvalidOffsetException("Kafka returned no offset for the publication"));
            } else {
                if (earlier != null
                        && at.isInPartitionOf(earlier.position())
                        && !earlier.position().isBefore(at)) {
                    // Kafka uses offsets again after a log truncation, so the earlier message would seem to be newer.
                    // A tombstone without a position makes all edges forget that message.
                    sender.send(record(key, List.of(), null, null, null), (offset, failure) -> {
                        if (failure != null) {
                            done.completeExceptionally(failure);
                        }
                    });
                }
                send(sender, record(user, entity, message, publication, at), done);
            }
        });
    }

    @Override
    public CompletableFuture<Void> retain(
            @Nullable String user, String entity, Publication message, SourcePosition at, long appendedAt) {
        // If two publishers retain a message without an entity, the later record in "retained" wins. This record must
        // not replace a message that was retained after the crash.
        Retained current = table.get(new RetainedKey(message.getTopic(), entity));
        if (current != null
                && current.ref().appendedAt() >= appendedAt
                && !current.position().isBefore(at)) {
            return CompletableFuture.completedFuture(null);
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        send(publications.qos2Producer(), record(user, entity, message, Framing.encode(message), at), done);
        return done;
    }

    private static void send(EdgeProducer sender, ProducerRecord<byte[], byte[]> record, CompletableFuture<Void> done) {
        sender.send(record, (offset, failure) -> {
            if (failure == null) {
                done.complete(null);
            } else {
                done.completeExceptionally(failure);
            }
        });
    }

    /**
     * Writes the newest version of a key again, because an older record follows it in Kafka.
     *
     * @param last the newest message; null if the newest version clears the key
     */
    void rewrite(RetainedKey key, RetainedVersion at, @Nullable Retained last) {
        var record = last == null
                ? record(key, at.headers(), null, null, null)
                : record(key, at.headers(), null, last.framed(), last.user());
        producer.send(record, (offset, failure) -> {
            if (failure != null) {
                LOG.warn("Failed to reconcile Kafka topic {}; retrying: {}", topic, failure.toString());
            }
        });
    }

    /** Writes a tombstone for one version of a key. All edges ignore the tombstone if the key has a newer version. */
    CompletableFuture<Void> delete(RetainedKey key, RetainedVersion version) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        send(producer, record(key, version.headers(), null, null, null), done);
        return done;
    }

    private ProducerRecord<byte[], byte[]> record(
            @Nullable String user, String entity, Publication message, byte[] framed, SourcePosition at) {
        // The record's timestamp is limited to the present, because Kafka refuses a timestamp from the future, and the
        // message may come from a field edge with a wrong clock.
        long time = Math.max(0, Math.min(message.getEventTime(), clock.millis()));
        boolean clears = !message.getPayload().hasRemaining();
        var record =
                record(new RetainedKey(message.getTopic(), entity), at.headers(), time, clears ? null : framed, user);
        if (RetainedClearing.isReplacement(message)) {
            record.headers().add(REPLACED, new byte[0]);
        }
        return record;
    }

    private ProducerRecord<byte[], byte[]> record(
            RetainedKey key,
            List<Header> headers,
            @Nullable Long time,
            byte @Nullable [] value,
            @Nullable String user) {
        byte[] bytes = key.bytes();
        var record =
                new ProducerRecord<>(topic, Partitions.partitionOf(bytes, partitions), time, bytes, value, headers);
        UserHeader.write(record.headers(), user);
        return record;
    }
}
