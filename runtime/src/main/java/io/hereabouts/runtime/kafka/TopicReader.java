package io.hereabouts.runtime.kafka;

import io.hereabouts.schemas.kafka.Keys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * Reads manually assigned partitions on the caller's thread: once to their end, or continuously under a
 * {@link TopicFollower}. Skips probes and records without a key. Operations that wait for Kafka throw its
 * {@link TimeoutException} after {@code default.api.timeout.ms}, 30 s unless set. For one thread at a time.
 */
public final class TopicReader implements AutoCloseable {

    private static final Duration POLL = Duration.ofMillis(200);
    private static final int DEFAULT_TIMEOUT_MILLIS = 30_000;

    // Closing a consumer and asking for end offsets both wait for the fetch in flight, so fetches must be short.
    private static final int FETCH_WAIT_MILLIS = 100;
    private static final int ONE_OFF_FETCH_WAIT_MILLIS = 10;

    private final String clientId;
    private final Duration timeout;
    private final boolean unfiltered;
    private final KafkaConsumer<byte[], byte[]> consumer;
    private final Metric fetchTotal;
    private double fetches;
    private long unansweredNanos;
    private boolean resetsToEnd;

    private TopicReader(Map<String, Object> settings, boolean unfiltered) {
        Map<String, Object> all = new HashMap<>(settings);
        all.putIfAbsent(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, FETCH_WAIT_MILLIS);
        all.putIfAbsent(ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, DEFAULT_TIMEOUT_MILLIS);
        this.clientId = String.valueOf(all.get(ConsumerConfig.CLIENT_ID_CONFIG));
        this.unfiltered = unfiltered;
        this.consumer = new KafkaConsumer<>(all);
        this.timeout =
                Duration.ofMillis(Long.parseLong(String.valueOf(all.get(ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG))
                        .strip()));
        this.fetchTotal = consumer.metrics().values().stream()
                .filter(metric -> metric.metricName().name().equals("fetch-total"))
                .findFirst()
                .orElseThrow();
    }

    /**
     * A reader without partitions.
     *
     * @param settings as from {@link KafkaConnection#consumer}
     */
    public static TopicReader open(Map<String, Object> settings) {
        return new TopicReader(settings, /* unfiltered= */ false);
    }

    /** As {@link #open}, but returns probes and records without a key, too. */
    public static TopicReader openUnfiltered(Map<String, Object> settings) {
        return new TopicReader(settings, /* unfiltered= */ true);
    }

    /** Reads the committed records of a Kafka topic once, from its beginning to its current end. */
    public static void readAll(KafkaConnection kafka, String topic, Consumer<ConsumerRecord<byte[], byte[]>> onRecord) {
        try (TopicReader reader = oneOff(kafka)) {
            reader.assign(topic).readToEnd(onRecord);
        }
    }

    /** Reads the committed records of one partition once, from its beginning to its current end. */
    public static void read(
            KafkaConnection kafka, TopicPartition partition, Consumer<ConsumerRecord<byte[], byte[]>> onRecord) {
        try (TopicReader reader = oneOff(kafka)) {
            reader.assign(List.of(partition)).readToEnd(onRecord);
        }
    }

    private static TopicReader oneOff(KafkaConnection kafka) {
        Map<String, Object> settings = kafka.committedConsumer("hereabouts-reader");
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, ONE_OFF_FETCH_WAIT_MILLIS);
        return open(settings);
    }

    /**
     * The partitions of a Kafka topic.
     *
     * @throws UnknownTopicOrPartitionException if it does not exist
     */
    public List<TopicPartition> partitionsOf(String topic) {
        List<PartitionInfo> partitions = consumer.partitionsFor(topic);
        if (partitions.isEmpty()) {
            throw new UnknownTopicOrPartitionException(
                    "Kafka topic " + topic + " does not exist; run 'hereabouts topics init'");
        }
        return partitions.stream()
                .map(partition -> new TopicPartition(topic, partition.partition()))
                .toList();
    }

    /** Replaces the assignment by all partitions of a Kafka topic. */
    public TopicReader assign(String topic) {
        return assign(partitionsOf(topic));
    }

    /** Replaces the assignment. New partitions are read from their beginning; the others keep their position. */
    public TopicReader assign(Collection<TopicPartition> partitions) {
        Set<TopicPartition> added = new HashSet<>(partitions);
        added.removeAll(consumer.assignment());
        consumer.assign(partitions);
        seekToBeginning(added);
        return this;
    }

    /** Reads these assigned partitions again from their beginning. */
    public void seekToBeginning(Collection<TopicPartition> partitions) {
        // to Kafka, no partitions mean all of them
        if (!partitions.isEmpty()) {
            consumer.seekToBeginning(partitions);
        }
    }

    /** Skips what the assigned partitions hold: exactly the records that are written after this returns are read. */
    public TopicReader seekToEnd() {
        resetsToEnd = true;
        endOffsets().forEach(consumer::seek);
        return this;
    }

    /** The current end of each assigned partition; asks Kafka. */
    public Map<TopicPartition, Long> endOffsets() {
        return consumer.endOffsets(consumer.assignment());
    }

    /** Whether all records before these offsets have been read. Ignores partitions that are no longer assigned. */
    public boolean hasReached(Map<TopicPartition, Long> offsets) {
        return lagBehind(offsets) == 0;
    }

    private long lagBehind(Map<TopicPartition, Long> offsets) {
        Set<TopicPartition> assigned = consumer.assignment();
        return offsets.entrySet().stream()
                .filter(end -> assigned.contains(end.getKey()))
                .mapToLong(end -> Math.max(0, end.getValue() - consumer.position(end.getKey())))
                .sum();
    }

    /** Reads up to the current end of the assigned partitions, perhaps beyond; times out if it makes no progress. */
    public void readToEnd(Consumer<ConsumerRecord<byte[], byte[]>> onRecord) {
        var unused = readToEnd(onRecord, () -> false);
    }

    /**
     * As {@link #readToEnd(Consumer)}.
     *
     * @param cancelled checked before each poll
     * @return false if it was cancelled
     */
    public boolean readToEnd(Consumer<ConsumerRecord<byte[], byte[]>> onRecord, BooleanSupplier cancelled) {
        Map<TopicPartition, Long> ends = endOffsets();
        long progressAt = System.nanoTime();
        // positions are compared, not records counted: compaction and transactions leave gaps
        long lag = lagBehind(ends);
        while (lag > 0) {
            if (cancelled.getAsBoolean()) {
                return false;
            }
            poll().forEach(onRecord);
            long before = lag;
            lag = lagBehind(ends);
            if (lag < before) {
                progressAt = System.nanoTime();
            } else if (System.nanoTime() - progressAt > timeout.toNanos()) {
                throw new TimeoutException("Timed out after " + timeout.toSeconds() + " s reading " + topics());
            }
        }
        return true;
    }

    /** The next records; waits up to 200 ms for some. */
    public List<ConsumerRecord<byte[], byte[]>> poll() {
        return poll(POLL);
    }

    /** The next records; waits at most this long for some. Needs an assignment. */
    public List<ConsumerRecord<byte[], byte[]>> poll(Duration wait) {
        long begin = System.nanoTime();
        ConsumerRecords<byte[], byte[]> polled = consumer.poll(wait);
        // A poll does not fail while Kafka is down. A healthy broker answers even a fetch that finds nothing.
        boolean answered = !polled.isEmpty()
                || (hasFetched() && topicsExist())
                || consumer.paused().containsAll(consumer.assignment());
        unansweredNanos = answered ? 0 : unansweredNanos + System.nanoTime() - begin;
        List<ConsumerRecord<byte[], byte[]>> records = new ArrayList<>(polled.count());
        for (ConsumerRecord<byte[], byte[]> record : polled) {
            if (unfiltered || (record.key() != null && !Keys.isProbe(record.key()))) {
                records.add(record);
            }
        }
        return records;
    }

    private boolean hasFetched() {
        double before = fetches;
        fetches = ((Number) fetchTotal.metricValue()).doubleValue();
        return fetches > before;
    }

    /** Fetches of a deleted topic are answered, too, with errors. Looks into the consumer's cached metadata. */
    private boolean topicsExist() {
        try {
            return consumer.assignment().stream()
                    .map(TopicPartition::topic)
                    .distinct()
                    .noneMatch(topic ->
                            consumer.partitionsFor(topic, Duration.ZERO).isEmpty());
        } catch (TimeoutException notCached) {
            return false;
        }
    }

    /** The consumer, for seeking, committing and metrics. Poll and close it only through this reader. */
    public KafkaConsumer<byte[], byte[]> consumer() {
        return consumer;
    }

    /** Moves partitions whose position is out of range to where reading began: their beginning, or their end. */
    void resetOffsets(Collection<TopicPartition> partitions) {
        if (resetsToEnd) {
            consumer.seekToEnd(partitions);
        } else {
            seekToBeginning(partitions);
        }
    }

    /** The time spent polling since the last successful fetch. */
    Duration unansweredFor() {
        return Duration.ofNanos(unansweredNanos);
    }

    String clientId() {
        return clientId;
    }

    /** Names the assigned Kafka topics, for messages. */
    String topics() {
        List<String> topics = consumer.assignment().stream()
                .map(TopicPartition::topic)
                .distinct()
                .sorted()
                .toList();
        return "Kafka topic " + String.join(", ", topics);
    }

    @Override
    public void close() {
        consumer.close();
    }
}
