package io.hereabouts.runtime.kafka;

import io.hereabouts.runtime.ops.StallDetector;
import io.hereabouts.schemas.kafka.Keys;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.Metric;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Kafka consumer that reads manually assigned partitions on the caller's thread, either once to their end or
 * continuously under a {@link TopicFollower}. It skips records without a key, and the probe records that
 * {@link TopicAdmin} writes to new Kafka topics. Methods that wait for Kafka throw a {@link TimeoutException} after
 * {@code default.api.timeout.ms}, which defaults to 30 s. Only one thread at a time may use a reader.
 *
 * <p>A broker answers a fetch as soon as it has records, or else after {@code fetch.max.wait.ms}. Every other request
 * of the consumer waits behind that fetch, so fetches last only 100 ms unless the reader uses {@link #longPolling}.
 */
public final class TopicReader implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(TopicReader.class);
    private static final Duration POLL = Duration.ofMillis(200);
    private static final Duration LONG_POLL = Duration.ofSeconds(1);
    private static final int DEFAULT_TIMEOUT_MILLIS = 30_000;

    /**
     * The {@code fetch.max.wait.ms} for long polling. It must be well below 10 s, because a {@link TopicFollower}
     * reports an outage after 10 s without an answer.
     */
    private static final int LONG_FETCH_WAIT_MILLIS = 3_000;

    private static final int FETCH_WAIT_MILLIS = 100;
    private static final int ONE_OFF_FETCH_WAIT_MILLIS = 10;

    private final Map<String, Object> settings;
    private final String clientId;
    private final StallDetector stalls;
    private final Duration timeout;
    private final boolean unfiltered;
    private final Map<TopicPartition, OffsetAndMetadata> nextOffsets = new HashMap<>();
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
        this.stalls = new StallDetector(clientId);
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
     * Creates a reader that has no partitions assigned yet.
     *
     * @param settings the consumer settings, usually from {@link KafkaConnection#consumer}
     */
    public static TopicReader open(Map<String, Object> settings) {
        return new TopicReader(settings, /* unfiltered= */ false);
    }

    /**
     * Creates a reader like {@link #open}, except that the reader also returns probe records and records without a key.
     */
    public static TopicReader openUnfiltered(Map<String, Object> settings) {
        return new TopicReader(settings, /* unfiltered= */ true);
    }

    /** Reads the committed records of a Kafka topic once, from its beginning to its current end. */
    public static void readAll(KafkaConnection kafka, String topic, Consumer<ConsumerRecord<byte[], byte[]>> onRecord) {
        try (TopicReader reader = withoutWaiting(kafka)) {
            reader.assign(topic).readToEnd(onRecord);
        }
    }

    /** Reads the committed records of one partition once, from its beginning to its current end. */
    public static void read(
            KafkaConnection kafka, TopicPartition partition, Consumer<ConsumerRecord<byte[], byte[]>> onRecord) {
        try (TopicReader reader = withoutWaiting(kafka)) {
            reader.assign(List.of(partition)).readToEnd(onRecord);
        }
    }

    /** Opens a reader of committed records for {@link #readToEnd}. Kafka does not hold its fetches for new records. */
    public static TopicReader withoutWaiting(KafkaConnection kafka) {
        return withoutWaiting(kafka, "hereabouts-reader");
    }

    /** Opens a reader like {@link #withoutWaiting(KafkaConnection)}, with a client id of its own. */
    public static TopicReader withoutWaiting(KafkaConnection kafka, String clientId) {
        Map<String, Object> settings = kafka.committedConsumer(clientId);
        settings.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, ONE_OFF_FETCH_WAIT_MILLIS);
        return open(settings);
    }

    /**
     * Returns the partitions of a Kafka topic.
     *
     * @throws UnknownTopicOrPartitionException if the Kafka topic does not exist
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

    /** Assigns all partitions of a Kafka topic to this reader, in place of the previous assignment. */
    public TopicReader assign(String topic) {
        return assign(partitionsOf(topic));
    }

    /**
     * Assigns partitions to this reader, in place of the previous assignment. Newly assigned partitions are read from
     * their beginning, and partitions that were already assigned keep their position.
     */
    public TopicReader assign(Collection<TopicPartition> partitions) {
        Set<TopicPartition> added = new HashSet<>(partitions);
        added.removeAll(consumer.assignment());
        consumer.assign(partitions);
        seekToBeginning(added);
        return this;
    }

    /**
     * Moves the position of the given partitions to their beginning. The partitions must be assigned to this reader.
     */
    public void seekToBeginning(Collection<TopicPartition> partitions) {
        // The Kafka consumer would interpret an empty collection as all assigned partitions.
        if (!partitions.isEmpty()) {
            consumer.seekToBeginning(partitions);
        }
    }

    /**
     * Moves to a stored offset. If the offset has a leader epoch, and Kafka has lost records before the offset, a later
     * call throws a {@link LogTruncationException}.
     */
    public void seek(TopicPartition partition, OffsetAndMetadata offset) {
        consumer.seek(partition, offset);
        nextOffsets.put(partition, offset);
    }

    /** Returns the position in a partition. It has a leader epoch if it results from a poll or from {@link #seek}. */
    public OffsetAndMetadata position(TopicPartition partition) {
        long offset = consumer.position(partition);
        OffsetAndMetadata next = nextOffsets.get(partition);
        return next != null && next.offset() == offset ? next : new OffsetAndMetadata(offset);
    }

    /** Returns the leader epoch after the last poll or {@link #seek} in a partition, without contacting Kafka. */
    public Optional<Integer> leaderEpoch(TopicPartition partition) {
        return Optional.ofNullable(nextOffsets.get(partition)).flatMap(OffsetAndMetadata::leaderEpoch);
    }

    /**
     * Moves the partitions whose position no longer exists, so that no record is skipped. After a log truncation, a
     * partition continues at the first offset that Kafka uses again (KIP-320), and otherwise at its beginning.
     *
     * @return the new positions
     */
    public Map<TopicPartition, OffsetAndMetadata> continueAfter(OffsetOutOfRangeException error) {
        Map<TopicPartition, OffsetAndMetadata> positions = new HashMap<>();
        consumer.beginningOffsets(error.partitions())
                .forEach((partition, beginning) -> positions.put(partition, new OffsetAndMetadata(beginning)));
        if (error instanceof LogTruncationException truncation) {
            positions.putAll(truncation.divergentOffsets());
        }
        positions.keySet().retainAll(consumer.assignment());
        positions.forEach((partition, position) -> {
            LOG.warn(
                    "{} continues at offset {} of {}, because Kafka has deleted or lost the records at offset {}",
                    clientId,
                    position.offset(),
                    partition,
                    error.offsetOutOfRangePartitions().get(partition));
            seek(partition, position);
        });
        return positions;
    }

    /**
     * Checks a stored offset for log truncation, even if newer records have since been written beyond it. This changes
     * the position of the partition, which must be assigned.
     *
     * @param end the current end offset and leader epoch of the partition
     * @return the stored offset if Kafka has lost no record before it; otherwise the first offset that Kafka uses
     *     again, or 0 if that is unknown
     */
    public long validate(TopicPartition partition, OffsetAndMetadata stored, ListOffsetsResultInfo end) {
        int current = end.leaderEpoch().orElse(-1);
        int epoch = stored.leaderEpoch().orElse(current);
        if (epoch >= current) {
            // A Kafka that was restored from a backup can have a lower epoch. The consumer would wait for it forever.
            return epoch == current && stored.offset() <= end.offset() ? stored.offset() : 0;
        }
        // The consumer validates a position only if it knows the partition's leader.
        var _ = consumer.endOffsets(List.of(partition));
        seek(partition, stored);
        try {
            return consumer.position(partition);
        } catch (LogTruncationException e) {
            if (!e.partitions().contains(partition)) {
                throw e;
            }
            OffsetAndMetadata divergent = e.divergentOffsets().getOrDefault(partition, new OffsetAndMetadata(0));
            seek(partition, divergent);
            return divergent.offset();
        }
    }

    /**
     * Skips the existing records of the assigned partitions. The end offsets are requested at once, so every record
     * that is written after this method returns will be read.
     */
    public TopicReader seekToEnd() {
        resetsToEnd = true;
        endOffsets().forEach(consumer::seek);
        return this;
    }

    /**
     * Requests the current end offset of each assigned partition from Kafka. If the reader has already polled, this
     * method first calls {@link #stopLongPolling}, so that the request does not wait behind a long fetch.
     */
    public Map<TopicPartition, Long> endOffsets() {
        if (hasPolled) {
            stopLongPolling();
        }
        return consumer.endOffsets(consumer.assignment());
    }

    /**
     * Switches the reader from {@link #longPolling} to short fetches permanently, or does nothing if it already uses
     * short fetches. A fetch cannot be canceled, so the {@link #consumer} is replaced by a new consumer at the same
     * positions.
     */
    public void stopLongPolling() {
        if (!isLongPolling) {
            return;
        }
        Map<TopicPartition, OffsetAndMetadata> positions = new HashMap<>();
        consumer.assignment().forEach(partition -> positions.put(partition, position(partition)));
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

    /**
     * Returns whether all records before the given offsets have been read. Partitions that are no longer assigned are
     * ignored.
     */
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

    /**
     * Reads the assigned partitions up to their current end offsets, and possibly some newer records.
     *
     * @throws TimeoutException if no progress is made for {@code default.api.timeout.ms}
     */
    public void readToEnd(Consumer<ConsumerRecord<byte[], byte[]>> onRecord) {
        var _ = readToEnd(onRecord, () -> false);
    }

    /**
     * Reads to the current end offsets like {@link #readToEnd(Consumer)}, but can be canceled.
     *
     * @param cancelled is checked before each poll
     * @return true if the end was reached, false if reading was canceled
     */
    public boolean readToEnd(Consumer<ConsumerRecord<byte[], byte[]>> onRecord, BooleanSupplier cancelled) {
        Map<TopicPartition, Long> ends = endOffsets();
        long progressAt = System.nanoTime();
        // Progress is measured by positions and not by counting records, because compaction and transactions leave gaps
        // in the offsets.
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

    /** Returns the next records. If there are none, waits up to 200 ms, or up to 1 s with {@link #longPolling}. */
    public List<ConsumerRecord<byte[], byte[]>> poll() {
        return poll(isLongPolling ? LONG_POLL : POLL);
    }

    /** Returns the next records. If there are none, waits up to {@code wait}. Partitions must have been assigned. */
    public List<ConsumerRecord<byte[], byte[]>> poll(Duration wait) {
        hasPolled = true;
        long begin = System.nanoTime();
        ConsumerRecords<byte[], byte[]> polled = consumer.poll(wait);
        nextOffsets.putAll(polled.nextOffsets());
        stalls.progress();
        // A poll does not throw while Kafka is down, so an outage is detected by counting fetch responses. A healthy
        // broker answers every fetch, even if it has no records.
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

    /**
     * Returns whether all assigned Kafka topics exist, according to the consumer's cached metadata. Counting fetch
     * responses cannot show this, because a broker also answers a fetch of a deleted topic, with an error.
     */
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

    /** Returns the underlying consumer, for seeking, committing and metrics. Do not poll or close it directly. */
    public KafkaConsumer<byte[], byte[]> consumer() {
        return consumer;
    }

    /**
     * Resets partitions whose position is out of range: to their end if {@link #seekToEnd} was ever called, and
     * otherwise to their beginning.
     */
    void resetOffsets(Collection<TopicPartition> partitions) {
        if (resetsToEnd) {
            consumer.seekToEnd(partitions);
        } else {
            seekToBeginning(partitions);
        }
    }

    /** Returns the time that this reader has spent polling since the last successful fetch. */
    Duration unansweredFor() {
        return Duration.ofNanos(unansweredNanos);
    }

    /** Returns the detector to which each poll reports, so that a long {@link #readToEnd} is not taken for a stall. */
    StallDetector stalls() {
        return stalls;
    }

    String clientId() {
        return clientId;
    }

    /** Returns the names of the assigned Kafka topics, formatted for log and error messages. */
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
            // The request that ends the fetch session would wait behind the long fetch, so it is not awaited. The
            // broker evicts unused fetch sessions by itself.
            consumer.close(CloseOptions.timeout(Duration.ZERO));
        } else {
            consumer.close();
        }
    }
}
