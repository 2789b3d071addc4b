package io.hereabouts.connectors.source.feed;

import com.google.common.collect.Maps;
import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.cluster.publish.PublicationSink.SinkFailedException;
import io.hereabouts.connectors.ConnectorException;
import io.hereabouts.connectors.replay.FeedListing;
import io.hereabouts.connectors.replay.RecordMapper;
import io.hereabouts.connectors.replay.RowMapping;
import io.hereabouts.connectors.source.KafkaPublications;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.OrderedProducer;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.settings.InvalidSettingsException;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.kafka.RetainedKey;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.record.UndecodableException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the changes of one feed to Kafka, and keeps its {@link PublishedItems} in the compacted Kafka topic
 * {@code feeds}. There, the key is the source's id, the topic name and the entity, separated by U+0000.
 *
 * <p>An item is stored as in doubt before it is published or removed, and as done afterwards. Wherever a source is
 * killed, its successor therefore knows every item that may exist, and repeats what may be missing.
 *
 * <p>Before its first change, a writer stores an <em>owner record</em>, whose key is only the id. A later owner record
 * fences the writer, because two sources with one id would remove each other's items. Not thread-safe.
 */
final class FeedWriter implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(FeedWriter.class);

    private static final long NOT_OWNER = Long.MAX_VALUE;

    private final String id;
    private final TopicReader reader;
    private final KafkaConnection kafka;
    private final String topic;
    private final KafkaPublications sinks;
    private final UserPropertyNames names;
    private final PublishedItems published = new PublishedItems();

    private long ownerOffset = NOT_OWNER;
    private boolean isFenced;
    private boolean hasCheckedOtherSources;
    private @Nullable Producer<byte[], byte[]> producer;
    private @Nullable PublicationSink sink;

    /** Blocks until it has read which items the source with this id has published. */
    FeedWriter(String id, StackSettings settings, TopicCatalogue topics) throws InvalidSettingsException {
        this.id = id;
        this.kafka = Settings.kafka(settings);
        this.topic = topics.feeds();
        this.sinks = new KafkaPublications(settings, topics);
        this.names = new UserPropertyNames(settings.mqtt().propertyPrefix().orElse(""));
        this.reader = TopicReader.withoutWaiting(kafka);
        try {
            reader.assign(topic).readToEnd(this::restore);
        } catch (RuntimeException e) {
            reader.close();
            throw e;
        }
    }

    private void restore(ConsumerRecord<byte[], byte[]> record) {
        String[] key = keyOf(record);
        if (!key[0].equals(id)) {
            return;
        }
        if (key.length == 1 || record.offset() > ownerOffset) {
            isFenced |= key.length == 1 && record.offset() > ownerOffset;
            return;
        }
        try {
            RetainedKey item = RetainedKey.parse(key[1].getBytes(StandardCharsets.UTF_8));
            published.put(
                    item,
                    record.value() == null
                            ? null
                            : JsonMappers.TOLERANT.readValue(record.value(), PublishedItem.class));
        } catch (UndecodableException | IOException e) {
            LOG.warn("Skipping the record at offset {} of Kafka topic {}: {}", record.offset(), topic, e.getMessage());
        }
    }

    /** Returns the id of the source, followed by the item unless this is an owner record. */
    private static String[] keyOf(ConsumerRecord<byte[], byte[]> record) {
        return new String(record.key(), StandardCharsets.UTF_8).split("\0", 2);
    }

    PublishedItems published() {
        return published;
    }

    /**
     * Makes the published items equal to a listing, and blocks until Kafka has acknowledged all changes.
     *
     * @param polledAt when the feed has last confirmed the listing, in milliseconds since 1970
     * @throws SinkFailedException if Kafka has failed; the call can then be repeated, also with another listing
     * @throws ConnectorException if another source with the same id has started, if this source is new and lists
     *     items of another source, or if Kafka has lost stored items
     */
    FeedChanges apply(FeedListing listing, RowMapping mapping, Freshness freshness, long polledAt, long now)
            throws SinkFailedException, ConnectorException, InterruptedException {
        try {
            checkOtherSources(listing);
            requireOwnership();
            FeedChanges changes = published.changesTo(listing, freshness, polledAt, now);
            write(changes, mapping, now);
            return changes;
        } catch (InterruptException e) {
            throw new InterruptedException(e.getMessage());
        } catch (OffsetOutOfRangeException e) {
            throw new ConnectorException("Kafka has lost records of " + topic + "; start the source again");
        } catch (KafkaException | ExecutionException | IOException e) {
            closeProducers();
            throw new SinkFailedException("Failed to use Kafka topic " + topic + ": " + e.getMessage(), e);
        } catch (SinkFailedException e) {
            closeProducers();
            throw e;
        }
    }

    /**
     * Removes all items like an empty listing, and then deletes the owner record. Returns the number of items.
     *
     * @param mapping decides whether retained messages are cleared
     */
    int removeAll(RowMapping mapping, long now) throws SinkFailedException, ConnectorException, InterruptedException {
        FeedChanges changes = apply(FeedListing.EMPTY, mapping, Freshness.WITHOUT_RULES, now, now);
        try {
            send(id, null).get();
        } catch (KafkaException | ExecutionException e) {
            throw new SinkFailedException("Failed to use Kafka topic " + topic + ": " + e.getMessage(), e);
        }
        return changes.removed().size();
    }

    private void requireOwnership() throws ConnectorException, ExecutionException, InterruptedException {
        if (ownerOffset == NOT_OWNER) {
            ownerOffset = send(id, new byte[0]).get().offset();
        }
        reader.readToEnd(this::restore);
        if (isFenced) {
            throw new ConnectorException("another source with the id " + id
                    + " has taken over, or has removed the items; to run two sources, give each its own --id");
        }
    }

    private void write(FeedChanges changes, RowMapping mapping, long now)
            throws SinkFailedException, IOException, ExecutionException, InterruptedException {
        Map<RetainedKey, @Nullable PublishedItem> done = changes.done(mapping, now);
        if (!done.isEmpty()) {
            // Kafka orders only within a partition, so the endings are acknowledged before anything else is sent.
            publish(changes.inDoubtBeforeEndings(), changes.endings(mapping));
            publish(changes.inDoubtBeforePublications(now), changes.publications(mapping, names, now));
            store(done);
            done.forEach(published::put);
        }
    }

    /**
     * Reads the Kafka topic again for the first items, so that the items of other sources need no memory. A source that
     * has items of its own only warns, because two such sources would otherwise keep each other from starting.
     */
    private void checkOtherSources(FeedListing listing) throws ConnectorException {
        if (hasCheckedOtherSources || listing.items().isEmpty()) {
            return;
        }
        Map<String, RetainedKey> listed =
                Maps.uniqueIndex(listing.items().keySet(), item -> new String(item.bytes(), StandardCharsets.UTF_8));
        Map<RetainedKey, String> ofOthers = new HashMap<>();
        TopicReader.readAll(kafka, topic, record -> {
            String[] key = keyOf(record);
            RetainedKey item = key.length == 1 || key[0].equals(id) ? null : listed.get(key[1]);
            if (item != null) {
                ofOthers.compute(item, (same, other) -> record.value() == null ? null : key[0]);
            }
        });
        if (!ofOthers.isEmpty()) {
            Map.Entry<RetainedKey, String> other =
                    ofOthers.entrySet().iterator().next();
            String conflict = "the source " + other.getValue() + " has published "
                    + other.getKey().entity() + " too. If that was this feed, continue with --id " + other.getValue()
                    + ". If it is another feed, the two overwrite each other, so give --mapping with another 'to' and"
                    + " 'entity', or remove that source with --remove";
            if (published.isEmpty()) {
                throw new ConnectorException(conflict);
            }
            LOG.warn("The source {} is in conflict: {}", id, conflict);
        }
        hasCheckedOtherSources = true;
    }

    private void store(Map<RetainedKey, @Nullable PublishedItem> entries)
            throws IOException, ExecutionException, InterruptedException {
        List<Future<?>> writes = new ArrayList<>();
        for (Map.Entry<RetainedKey, @Nullable PublishedItem> each : entries.entrySet()) {
            String key = id + '\0' + new String(each.getKey().bytes(), StandardCharsets.UTF_8);
            writes.add(send(
                    key, each.getValue() == null ? null : JsonMappers.TOLERANT.writeValueAsBytes(each.getValue())));
        }
        for (Future<?> write : writes) {
            write.get();
        }
    }

    private Future<RecordMetadata> send(String key, byte @Nullable [] value) {
        if (producer == null) {
            producer = new OrderedProducer(kafka.producer("hereabouts-source-feed"));
        }
        return producer.send(new ProducerRecord<>(topic, 0, key.getBytes(StandardCharsets.UTF_8), value));
    }

    private void publish(Map<RetainedKey, @Nullable PublishedItem> inDoubt, List<RecordMapper.Mapped> publications)
            throws SinkFailedException, IOException, ExecutionException, InterruptedException {
        inDoubt.forEach(published::put);
        store(inDoubt);
        if (sink == null) {
            sink = sinks.openUnchecked();
        }
        for (RecordMapper.Mapped publication : publications) {
            publication.sendTo(sink);
        }
        sink.flush();
    }

    @Override
    public void close() {
        // Kafka's clients do not close while the thread is interrupted.
        Thread.interrupted();
        try (reader) {
            closeProducers();
        }
    }

    private void closeProducers() {
        if (producer != null) {
            producer.close(Duration.ZERO);
            producer = null;
        }
        if (sink != null) {
            sink.close();
            sink = null;
        }
    }
}
