package io.hereabouts.runtime.kafka;

import io.hereabouts.schemas.kafka.Keys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.CloseOptions;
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
 *
 * <p>A broker answers a fetch as soon as it has records, or else after {@code fetch.max.wait.ms}. Every other request
 * of the consumer waits behind that fetch, so fetches last only 100 ms unless the reader uses {@link #longPolling}.
 */
public final class TopicReader implements AutoCloseable {

    private static final Duration POLL = Duration.ofMillis(200);
    private static final Duration LONG_POLL = Duration.ofSeconds(1);
    private static final int DEFAULT_TIMEOUT_MILLIS = 30_000;

    /** Well below the 10 s without an answer after which a {@link TopicFollower} reports an outage. */
    private static final int LONG_FETCH_WAIT_MILLIS = 3_000;

    private static final int FETCH_WAIT_MILLIS = 100;
    private static final int ONE_OFF_FETCH_WAIT_MILLIS = 10;

    private final Map<String, Object> settings;
    private final String clientId;
    private final Duration timeout;
    private final boolean unfiltered;
    private volatile KafkaConsumer<byte[], byte[]> consumer;
    private boolean isLongPolling;
    private Metric fetchTotal;
    private double fetches;
    private long unansweredNanos;
    private boolean resetsToEnd;
    private boolean hasPolled;

    private TopicReader(Map<String, Object> settings, boolean unfiltered) {
        Map<String, Object> all = new HashMap<>(settings);
        all.putIfAbsent(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, FETCH_WAIT_MILLIS);
        all.putIfAbsent(ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG, DEFAULT_TIMEOUT_MILLIS);
        this.settings = all;
        this.isLongPolling = Objects.equals(all.get(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG), LONG_FETCH_WAIT_MILLIS);
        this.clientId = String.valueOf(all.get(ConsumerConfig.CLIENT_ID_CONFIG));
        this.unfiltered = unfiltered;
        this.consumer = new KafkaConsumer<>(all);
        this.timeout =
                Duration.ofMillis(Long.parseLong(String.valueOf(all.get(ConsumerConfig.DEFAULT_API_TIMEOUT_MS_CONFIG))
                        .strip()));
        this.fetchTotal = fetchTotalOf(consumer);
    }

    static Metric fetchTotalOf(KafkaConsumer<?, ?> consumer) {
        return consumer.metrics().values().stream()
                .filter(metric -> metric.metricName().name().equals("fetch-total"))
                .findFirst()
                .orElseThrow();
    }

    /**
     * Returns a copy of a consumer's settings with which an idle reader fetches only every 3 s. Records still arrive at
     * once. Use it for a reader that keeps its partitions and reads them in order: after the first poll, a seek or a
     * new partition takes effect up to 3 s late.
     */
    public static Map<String, Object> longPolling(Map<String, Object> settings) {
        Map<String, Object> all = new HashMap<>(settings);
        all.putIfAbsent(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, LONG_FETCH_WAIT_MILLIS);
        return all;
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

    /** The current end of each assigned partition; asks Kafka. After a poll, this calls {@link #stopLongPolling}. */
    public Map<TopicPartition, Long> endOffsets() {
        if (hasPolled) {
            stopLongPolling();
        }
        return consumer.endOffsets(consumer.assignment());
    }

    /**
     * Ends {@link #longPolling} permanently, if the reader uses it. Kafka cannot cancel a fetch, so a new
     * {@link #consumer} continues at the positions of the old one.
     */
    public void stopLongPolling() {
        if (!isLongPolling) {
            return;
        }
        Map<TopicPartition, Long> positions = new HashMap<>();
        consumer.assignment().forEach(partition -> positions.put(partition, consumer.position(partition)));
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, FETCH_WAIT_MILLIS);
        // Two open consumers must not have the same client id.
        settings.put(ConsumerConfig.CLIENT_ID_CONFIG, clientId + "-2");
        var next = new KafkaConsumer<byte[], byte[]>(settings);
        next.assign(positions.keySet());
        positions.forEach(next::seek);
        try {
            close();
        } finally {
            consumer = next;
            fetchTotal = fetchTotalOf(next);
            fetches = 0;
            isLongPolling = false;
        }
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
            poll(POLL).forEach(onRecord);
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

    /** The next records; waits up to 200 ms for some, or 1 s with {@link #longPolling}. */
    public List<ConsumerRecord<byte[], byte[]>> poll() {
        return poll(isLongPolling ? LONG_POLL : POLL);
    }

    /** The next records; waits at most this long for some. Needs an assignment. */
    public List<ConsumerRecord<byte[], byte[]>> poll(Duration wait) {
        hasPolled = true;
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
        if (isLongPolling) {
            // Ending the fetch session would wait behind the fetch. The broker evicts unused sessions itself.
            consumer.close(CloseOptions.timeout(Duration.ZERO));
        } else {
            consumer.close();
        }
    }
}
