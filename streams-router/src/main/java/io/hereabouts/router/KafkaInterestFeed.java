package io.hereabouts.router;

import io.hereabouts.model.index.DirectInterests;
import io.hereabouts.model.interest.Interest;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.HealthCheck;
import io.hereabouts.schemas.avro.InterestRequest;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the direct interests from the Kafka topic {@code interests} on one background thread, into an index that all
 * tasks of a router share. Thread-safe.
 */
final class KafkaInterestFeed implements InterestFeed, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaInterestFeed.class);
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final DirectInterests interests = new DirectInterests();
    private final String topic;
    private final List<TopicPartition> partitions;
    private final Admin admin;
    private final TopicFollower follower;

    /** For each partition, the offset after the last record that was applied. Guarded by the lock of this object. */
    private final Map<Integer, Long> positions = new HashMap<>();

    private KafkaInterestFeed(RouterConfig config, TopicReader reader) {
        this.topic = config.topics().interests();
        this.partitions = reader.partitionsOf(topic);
        reader.assign(partitions).readToEnd(this::apply);
        for (TopicPartition partition : partitions) {
            positions.put(partition.partition(), reader.consumer().position(partition));
        }
        this.admin = Admin.create(config.kafka().base("hereabouts-router-interest-offsets"));
        this.follower = new TopicFollower(reader, new TopicFollower.Task() {
            @Override
            public void poll() {
                List<ConsumerRecord<byte[], byte[]>> records = reader.poll();
                records.forEach(KafkaInterestFeed.this::apply);
                advancePast(records);
            }

            @Override
            public void onError(RuntimeException error) {
                if (error instanceof OffsetOutOfRangeException recreated) {
                    forgetPositions(recreated.partitions());
                }
            }
        });
    }

    /**
     * Reads the Kafka topic {@code interests} to its end, and then keeps reading it on a background thread.
     *
     * @throws KafkaException if Kafka does not answer
     */
    static KafkaInterestFeed follow(RouterConfig config) {
        // The reader must also return probe records. Otherwise the position would never reach the end of a partition
        // whose last record is a probe.
        TopicReader reader = TopicReader.openUnfiltered(
                TopicReader.longPolling(config.kafka().consumer("hereabouts-router-interests")));
        try {
            KafkaInterestFeed feed = new KafkaInterestFeed(config, reader);
            feed.follower.start();
            return feed;
        } catch (KafkaException e) {
            reader.close();
            throw e;
        }
    }

    /** Applies a record if it is about a direct interest. Skips misrouted and undecodable records. */
    private void apply(ConsumerRecord<byte[], byte[]> record) {
        if (record.key() == null || Keys.isProbe(record.key())) {
            return;
        }
        try {
            Interest interest = Keys.parseInterest(record.key());
            if (!interest.isDirect()
                    || Partitions.partitionOf(interest.neighborhood(), partitions.size()) != record.partition()) {
                return;
            }
            if (record.value() == null) {
                interests.remove(interest);
            } else {
                validate(record.value());
                interests.add(interest);
            }
        } catch (UndecodableException e) {
            LOG.debug("Skipping offset {} of {}-{}: {}", record.offset(), topic, record.partition(), e.getMessage());
        }
    }

    private static void validate(byte[] request) throws UndecodableException {
        try {
            Framing.decode(request, InterestRequest.class);
        } catch (UnknownSchemaException e) {
            // The key has all that a router needs.
        }
    }

    private synchronized void forgetPositions(Set<TopicPartition> recreated) {
        recreated.forEach(partition -> positions.remove(partition.partition()));
    }

    private synchronized void advancePast(List<ConsumerRecord<byte[], byte[]>> records) {
        records.forEach(record -> positions.put(record.partition(), record.offset() + 1));
        notifyAll();
    }

    @Override
    public DirectInterests interests() {
        return interests;
    }

    @Override
    public synchronized void await(int partition, long endOffset) {
        long deadline = System.nanoTime() + TIMEOUT.toNanos();
        while (positions.getOrDefault(partition, 0L) < endOffset) {
            long left = deadline - System.nanoTime();
            if (left <= 0) {
                throw new TimeoutException("Timed out after " + TIMEOUT.toSeconds() + " s reading " + topic + "-"
                        + partition + " up to offset " + endOffset);
            }
            try {
                TimeUnit.NANOSECONDS.timedWait(this, left);
            } catch (InterruptedException e) {
                throw new InterruptException(e);
            }
        }
    }

    @Override
    public void awaitEnd() {
        Map<TopicPartition, OffsetSpec> latest = new HashMap<>();
        partitions.forEach(partition -> latest.put(partition, OffsetSpec.latest()));
        try {
            admin.listOffsets(latest, new ListOffsetsOptions().timeoutMs((int) TIMEOUT.toMillis()))
                    .all()
                    .get()
                    .forEach((partition, end) -> await(partition.partition(), end.offset()));
        } catch (ExecutionException e) {
            throw new TimeoutException("Failed to list the end offsets of Kafka topic " + topic, e.getCause());
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
    }

    HealthCheck health() {
        return follower;
    }

    @Override
    public void close() {
        follower.close();
        admin.close(Duration.ZERO);
    }
}
