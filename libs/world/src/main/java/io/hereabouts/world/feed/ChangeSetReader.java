package io.hereabouts.world.feed;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.kafka.ChangeSetHeader;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.feed.ChangeSetAssembler.Numbered;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the Kafka topic {@code entities} as whole change sets, in the order of their versions. A record that belongs to
 * no change set is skipped. Not thread-safe, except for {@link #committedEnds}.
 */
final class ChangeSetReader implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ChangeSetReader.class);

    /** The interval at which an incomplete change set is checked again while no record arrives. */
    private static final Duration BARRIER_POLL = Duration.ofMillis(200);

    private final TopicReader reader;
    private final List<TopicPartition> partitions;
    private final Runnable onSkipped;

    // These two readers only fetch end offsets. On the polling consumer, that request would wait behind a long poll.
    private final TopicReader committed;
    private final TopicReader written;

    private long skipped;
    private boolean hasSkippedEntities;
    private ChangeSetAssembler assembler = new ChangeSetAssembler();
    private @Nullable Barrier barrier;

    /** @param reader has the partitions assigned; the caller must close it */
    ChangeSetReader(KafkaConnection kafka, TopicReader reader, List<TopicPartition> partitions, Runnable onSkipped) {
        this.reader = reader;
        this.partitions = partitions;
        this.onSkipped = onSkipped;
        this.committed = TopicReader.open(kafka.committedConsumer("hereabouts-entities-committed"))
                .assign(partitions);
        this.written =
                TopicReader.open(kafka.consumer("hereabouts-entities-written")).assign(partitions);
    }

    /**
     * Reads the Kafka topic from its beginning up to the end of a change set, and returns the version of that change
     * set, or 0 if there is none.
     *
     * @param each receives each upsert and each delete; those of one entity arrive in order
     */
    long load(Consumer<Consumer<ChangeSet.Builder>> each) {
        assembler = new ChangeSetAssembler();
        barrier = null;
        reader.seekToBeginning(partitions);
        // These records are not buffered by change set, because that would keep each version of an entity that Kafka
        // has not compacted yet. The records of one entity are in order, because they share a partition.
        reader.readToEnd(record -> read(record, (header, change) -> {
            each.accept(change);
            assembler.count(header);
        }));
        long version = 0;
        while (true) {
            for (Numbered next = next(); next != null; next = next()) {
                next.changes().upserts().values().forEach(entity -> each.accept(changes -> changes.upsert(entity)));
                next.changes().deletes().forEach(id -> each.accept(changes -> changes.delete(id)));
                version = next.version();
            }
            if (assembler.last() == 0) {
                return version;
            }
            reader.poll(BARRIER_POLL).forEach(this::read);
        }
    }

    /** Waits for further records after a {@link #load}, and passes on the change sets that are complete. */
    void follow(Consumer<Numbered> each) {
        (isBuffering() ? reader.poll(BARRIER_POLL) : reader.poll()).forEach(this::read);
        for (Numbered next = next(); next != null; next = next()) {
            each.accept(next);
        }
    }

    /** Returns whether records have been read whose change set has not been passed on yet. */
    boolean isBuffering() {
        return assembler.last() != 0;
    }

    /** Returns whether a record of a change set has been unreadable, for example because its schema is unknown. */
    boolean hasSkippedEntities() {
        return hasSkippedEntities;
    }

    Map<TopicPartition, Long> committedEnds() {
        synchronized (committed) {
            return committed.endOffsets();
        }
    }

    /** Returns the next change set if it is complete and no earlier change set can still arrive, or else null. */
    private @Nullable Numbered next() {
        if (assembler.last() == 0) {
            return null;
        }
        Barrier reached = barrier;
        if (reached == null) {
            reached = new Barrier(assembler.last(), committedEnds());
            barrier = reached;
        }
        if (!reader.hasReached(reached.ends())) {
            return null;
        }
        Numbered next = assembler.next(reached.known());
        if (next == null) {
            barrier = null;
            // If no transaction is open, the missing records of the last change set were compacted and will never
            // arrive.
            return EntitiesFeed.version(reached.ends()) == EntitiesFeed.version(written.endOffsets())
                    ? assembler.force()
                    : null;
        }
        if (next.version() == reached.known()) {
            barrier = null;
        }
        return next;
    }

    /**
     * The end offsets that the reader must reach before buffered change sets can be applied.
     *
     * @param known the highest version that was buffered before the offsets were fetched
     * @param ends the end offset of the committed records in each partition
     */
    private record Barrier(long known, Map<TopicPartition, Long> ends) {}

    private void read(ConsumerRecord<byte[], byte[]> record) {
        read(record, assembler::add);
    }

    private void read(
            ConsumerRecord<byte[], byte[]> record, BiConsumer<ChangeSetHeader, Consumer<ChangeSet.Builder>> target) {
        if (record.key() != null && Keys.isProbe(record.key())) {
            return;
        }
        ChangeSetHeader header = null;
        try {
            header = ChangeSetHeader.of(record.headers())
                    .orElseThrow(() -> new UndecodableException("no change set header"));
            target.accept(header, change(record));
        } catch (UndecodableException | IllegalArgumentException e) {
            if (header != null) {
                target.accept(header, changes -> {});
                hasSkippedEntities = true;
            }
            if (skipped++ == 0) {
                LOG.warn(
                        "Skipping records that are not entities, such as offset {} of partition {} of {}: {}",
                        record.offset(),
                        record.partition(),
                        record.topic(),
                        e.getMessage());
            }
            onSkipped.run();
        }
    }

    private static Consumer<ChangeSet.Builder> change(ConsumerRecord<byte[], byte[]> record)
            throws UndecodableException {
        if (record.key() == null) {
            throw new UndecodableException("no key");
        }
        EntityId id = EntityId.of(new String(record.key(), StandardCharsets.UTF_8));
        if (record.value() == null) {
            return changes -> changes.delete(id);
        }
        PhysicalEntity entity = EntitiesFeed.entity(record);
        return changes -> changes.upsert(entity);
    }

    @Override
    public void close() {
        synchronized (committed) {
            committed.close();
        }
        written.close();
    }
}
