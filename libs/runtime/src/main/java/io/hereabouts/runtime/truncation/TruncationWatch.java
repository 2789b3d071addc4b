package io.hereabouts.runtime.truncation;

import static java.util.Objects.requireNonNull;

import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.ops.Causes;
import io.hereabouts.runtime.ops.CriticalThreads;
import io.hereabouts.runtime.ops.DaemonThreads;
import io.hereabouts.runtime.truncation.LogEnds.End;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Detects log truncation in all Kafka topics of the system, even of records that no process has read.
 *
 * <p>Once a second, the watch stores the end offset and the leader epoch of each partition in {@link LogEnds}. Kafka
 * can lose records only when the leader epoch changes. The watch then asks the new leader whether it has the records
 * before the stored end, and passes any loss to a {@link LossReporter}. Several watches may run at once. Thread-safe.
 */
public final class TruncationWatch implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(TruncationWatch.class);
    private static final String CLIENT_ID = "hereabouts-truncation-watch";
    private static final Duration INTERVAL = Duration.ofSeconds(1);
    private static final int CHECKS_PER_LISTING = 5;

    /** How long a partition without a leader may delay the check of the other partitions. */
    private static final int LEADER_TIMEOUT_MILLIS = 3_000;

    private final KafkaConnection kafka;
    private final TopicCatalogue topics;
    private final Admin admin;
    private final KafkaProducer<byte[], byte[]> producer;
    private final LossReporter reporter;
    private final ScheduledExecutorService timer =
            Executors.newSingleThreadScheduledExecutor(DaemonThreads.named(CLIENT_ID));

    // Only the timer's thread uses these fields.
    private @Nullable Map<TopicPartition, End> known;
    private Map<TopicPartition, OffsetSpec> partitions = Map.of();
    private long checks;
    private boolean hasWarned;

    private TruncationWatch(KafkaConnection kafka, TopicCatalogue topics) {
        this.kafka = kafka;
        this.topics = topics;
        this.admin = Admin.create(kafka.base(CLIENT_ID));
        Map<String, Object> settings = kafka.producer(CLIENT_ID);
        // The records of a check share one batch, because Kafka flushes each batch of this topic to disk.
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 20);
        this.producer = new KafkaProducer<>(settings);
        this.reporter = new LossReporter(kafka, topics);
    }

    /** Starts watching on a background thread, which retries while Kafka is unavailable. */
    public static TruncationWatch start(KafkaConnection kafka, TopicCatalogue topics) {
        TruncationWatch watch = new TruncationWatch(kafka, topics);
        watch.timer.execute(watch::tryCheck);
        CriticalThreads.repeat(watch.timer, INTERVAL, watch::tryCheck);
        return watch;
    }

    private void tryCheck() {
        try {
            if (known == null) {
                known = LogEnds.read(kafka, topics).ends();
            }
            check(known);
            hasWarned = false;
        } catch (ExecutionException | KafkaException e) {
            // An outage of Kafka is logged by the process.
            if (!hasWarned && !timer.isShutdown() && !Causes.isCausedBy(e, RetriableException.class)) {
                LOG.warn(
                        "Cannot check Kafka for log truncation: {}",
                        Causes.rootOf(e).toString());
                hasWarned = true;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void check(Map<TopicPartition, End> before) throws ExecutionException, InterruptedException {
        if (checks % CHECKS_PER_LISTING == 0) {
            partitions = listPartitions();
        }
        checks++;
        Map<TopicPartition, ListOffsetsResultInfo> ends = fetchEnds();
        Map<TopicPartition, End> changed = new HashMap<>();
        ends.forEach((partition, end) ->
                changed.put(partition, new End(end.leaderEpoch().orElse(0), end.offset())));
        changed.entrySet().removeAll(before.entrySet());

        // The new ends are stored only after the report, so that a crash cannot lose the report.
        List<Truncation> lost = findTruncations(before, ends);
        if (!lost.isEmpty()) {
            reporter.report(lost);
        }
        List<TopicPartition> deleted = before.keySet().stream()
                .filter(each -> !partitions.containsKey(each))
                .toList();
        var writes = Stream.concat(changed.keySet().stream(), deleted.stream())
                .map(each -> producer.send(LogEnds.record(topics, each, changed.get(each))))
                .toList();
        before.putAll(changed);
        deleted.forEach(before::remove);
        for (var write : writes) {
            write.get();
        }
    }

    private Map<TopicPartition, OffsetSpec> listPartitions() throws ExecutionException, InterruptedException {
        List<String> names = admin.listTopics().names().get().stream()
                .filter(name -> topics.reserves(name) && !name.equals(topics.logEnds()))
                .toList();
        Map<TopicPartition, OffsetSpec> all = new HashMap<>();
        for (TopicDescription topic :
                admin.describeTopics(names).allTopicNames().get().values()) {
            topic.partitions()
                    .forEach(each -> all.put(new TopicPartition(topic.name(), each.partition()), OffsetSpec.latest()));
        }
        return all;
    }

    private Map<TopicPartition, ListOffsetsResultInfo> fetchEnds() throws InterruptedException {
        ListOffsetsResult listed =
                admin.listOffsets(partitions, new ListOffsetsOptions().timeoutMs(LEADER_TIMEOUT_MILLIS));
        Map<TopicPartition, ListOffsetsResultInfo> ends = new HashMap<>();
        for (TopicPartition partition : partitions.keySet()) {
            try {
                ends.put(partition, listed.partitionResult(partition).get());
            } catch (ExecutionException e) {
                // The partition has no leader, or its topic was deleted. The next check lists the topics again.
                checks = 0;
            }
        }
        return ends;
    }

    private List<Truncation> findTruncations(
            Map<TopicPartition, End> before, Map<TopicPartition, ListOffsetsResultInfo> now) {
        Map<TopicPartition, End> ofEarlierLeaders = new HashMap<>();
        now.forEach((partition, end) -> {
            End stored = before.get(partition);
            if (stored != null && stored.leaderEpoch() < end.leaderEpoch().orElse(0)) {
                ofEarlierLeaders.put(partition, stored);
            }
        });
        List<Truncation> lost = new ArrayList<>();
        if (!ofEarlierLeaders.isEmpty()) {
            try (TopicReader reader = TopicReader.open(kafka.consumer(CLIENT_ID))) {
                reader.assign(ofEarlierLeaders.keySet()).seekToEnd();
                ofEarlierLeaders.forEach((partition, stored) -> Truncation.find(
                                reader,
                                partition,
                                stored.leaderEpoch(),
                                stored.offset(),
                                requireNonNull(now.get(partition)))
                        .ifPresent(lost::add));
            }
        }
        return lost;
    }

    @Override
    public void close() {
        timer.shutdownNow();
        reporter.close();
        producer.close(Duration.ZERO);
        admin.close(Duration.ZERO);
    }
}
