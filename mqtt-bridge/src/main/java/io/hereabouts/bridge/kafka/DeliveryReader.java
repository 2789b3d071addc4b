package io.hereabouts.bridge.kafka;

import io.hereabouts.bridge.delivery.ReadingPoint;
import io.hereabouts.bridge.loop.Behind;
import io.hereabouts.bridge.loop.Received;
import io.hereabouts.bridge.loop.Taken;
import io.hereabouts.schemas.kafka.ConsumerLag;
import io.hereabouts.schemas.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.RerouteHeader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.NoOffsetForPartitionException;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads what the router and the resolver send to this edge, or what other edges carry to it. If sessions are kept, it
 * begins where the broker of the last run had everything, and records its own progress; otherwise it begins at the end,
 * because what was sent before concerns nobody. It has one thread, which hands over one batch at a time.
 */
public final class DeliveryReader implements AutoCloseable {

    /** Deals with the records that are read; called on the reader's thread. */
    public interface Records {
        /** Takes records in order; returns when the next ones may come. */
        Taken received(List<Received> records);

        /** Told where an earlier run stopped, before anything is received. */
        default void resume(ReadingPoint from) {}

        /** Records were deleted before they were read. */
        void gap();

        /** What {@link #received} has taken but neither the broker nor Kafka has stored yet. */
        default Behind behind() {
            return Behind.NOTHING;
        }

        /** Nothing more is received; completes when all that is still handed over is stored. */
        default CompletableFuture<Void> end() {
            return CompletableFuture.completedFuture(null);
        }
    }

    private static final Logger LOG = LoggerFactory.getLogger(DeliveryReader.class);
    private static final Duration POLL = Duration.ofMillis(500);
    private static final Duration JOIN = Duration.ofSeconds(15);

    private final KafkaConsumer<byte[], byte[]> consumer;
    private final String topic;
    private final Optional<DeliveryProgress> progress;
    private final Records records;
    private final ReaderThread thread;
    private CompletableFuture<Void> room = CompletableFuture.completedFuture(null);
    private volatile long dealtWith;

    private DeliveryReader(
            KafkaConsumer<byte[], byte[]> consumer,
            String topic,
            String name,
            Optional<DeliveryProgress> progress,
            Records records,
            Runnable failure) {
        this.consumer = consumer;
        this.topic = topic;
        this.progress = progress;
        this.records = records;
        this.thread = new ReaderThread(
                name, consumer, this::step, failure, () -> progress.ifPresent(p -> p.end(records.end())), JOIN);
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
     * Goes to where reading begins, in all partitions of the topic; {@link #begin} reads from there.
     *
     * @param group Kafka consumer group under which progress is recorded
     * @param failure called when a batch cannot be read or dealt with; reading goes on
     */
    public static DeliveryReader open(
            KafkaConnection kafka,
            String clientId,
            String topic,
            Start start,
            String group,
            Records records,
            Runnable failure) {
        Map<String, Object> settings = kafka.consumer(clientId);
        settings.put(ConsumerConfig.FETCH_MIN_BYTES_CONFIG, 1);
        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 500);
        if (start != Start.END) {
            settings.put(ConsumerConfig.GROUP_ID_CONFIG, group);
        }
        KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(settings);
        try {
            List<TopicPartition> partitions = new ArrayList<>();
            consumer.partitionsFor(topic).forEach(p -> partitions.add(new TopicPartition(topic, p.partition())));
            consumer.assign(partitions);
            Optional<DeliveryProgress> progress = start == Start.END
                    ? Optional.empty()
                    : Optional.of(new DeliveryProgress(consumer, partitions, records::behind));
            if (progress.isEmpty() || !progress.get().resume(records::resume)) {
                if (start == Start.CONTINUE_OR_BEGINNING) {
                    consumer.seekToBeginning(partitions);
                } else {
                    consumer.seekToEnd(partitions);
                }
            }
            partitions.forEach(consumer::position);
            progress.ifPresent(DeliveryProgress::begin);
            return new DeliveryReader(consumer, topic, clientId, progress, records, failure);
        } catch (RuntimeException e) {
            consumer.close();
            throw e;
        }
    }

    /** Starts reading. */
    public void begin() {
        thread.start();
    }

    private void step() {
        try {
            if (!mayGoOn()) {
                return;
            }
            ConsumerRecords<byte[], byte[]> polled = consumer.poll(POLL);
            if (!polled.isEmpty()) {
                List<Received> batch = new ArrayList<>(polled.count());
                for (ConsumerRecord<byte[], byte[]> record : polled) {
                    if (record.value() != null && record.key() != null) {
                        batch.add(new Received(
                                record.key(),
                                record.value(),
                                record.timestamp(),
                                RerouteHeader.hopsIn(record.headers()),
                                record.offset()));
                    }
                }
                Taken taken = records.received(batch);
                room = taken.room();
                progress.ifPresent(p -> p.handedOver(taken));
            }
            dealtWith = position();
        } catch (OffsetOutOfRangeException | NoOffsetForPartitionException e) {
            LOG.warn("deliveries are missing: {}", e.getMessage());
            records.gap();
            progress.ifPresent(DeliveryProgress::gap);
            consumer.seekToBeginning(e.partitions());
        }
    }

    /** Progress is recorded while there is no room, too. */
    private boolean mayGoOn() {
        DeliveryProgress.await(room, POLL);
        return progress.map(p -> p.mayGoOn(POLL)).orElse(true) && room.isDone();
    }

    private long position() {
        return consumer.assignment().stream()
                .mapToLong(consumer::position)
                .min()
                .orElse(0);
    }

    /** Where the topic, which has one partition, ends now. May be asked only before {@link #begin}. */
    public long endOffset() {
        return consumer.endOffsets(consumer.assignment()).values().stream()
                .mapToLong(Long::longValue)
                .max()
                .orElse(0);
    }

    /** Whether all records before this offset of the topic, which has one partition, have been dealt with. */
    public boolean hasRead(long offset) {
        return dealtWith >= offset;
    }

    /** Records of the edge's topic that it has not read yet, as of the last fetch; NaN before the first. */
    public double lag() {
        return ConsumerLag.of(consumer.metrics(), topic);
    }

    /** False once nothing is read any more. */
    public boolean isAlive() {
        return thread.isAlive();
    }

    @Override
    public void close() {
        thread.close();
    }
}
