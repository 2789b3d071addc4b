package io.hereabouts.tracker.webhook;

import static java.util.Objects.requireNonNull;

import io.hereabouts.rules.webhook.StoredWebhook;
import io.hereabouts.rules.webhook.TestEvents;
import io.hereabouts.rules.webhook.WebhookProgress;
import io.hereabouts.rules.webhook.WebhookRule;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.ReplayedProperty;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetAndTimestamp;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This tracker's member of the consumer group of one webhook. It passes the events that the webhook selects to a
 * {@link PartitionSender} for each partition, and commits their offsets after they have been sent. A crash can
 * therefore cause duplicates, but no loss. The consumer never waits for the receiver, so it stays in its group through
 * any outage.
 *
 * <p>The group also reads the only partition of {@code webhook-tests}, so exactly one tracker answers a request for a
 * test event. Except for {@link #change}, the object is confined to the thread of its {@link TopicFollower}.
 */
final class WebhookConsumer implements TopicFollower.Task, ConsumerRebalanceListener {

    private static final Logger LOG = LoggerFactory.getLogger(WebhookConsumer.class);
    private static final long COMMIT_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();
    private static final Duration COMMIT_TIMEOUT = Duration.ofSeconds(5);

    /** How long the requests in progress may take when partitions are given up. Slower ones are sent again. */
    private static final Duration FINISH_TIMEOUT = Duration.ofSeconds(2);

    /** The memory for the events of all partitions together, and also the limit of a fetch. */
    private static final int MAX_BYTES = 1 << 20;

    private final WebhookSettings settings;
    private final long since;
    private final Secrets secrets;
    private final WebhookTransport transport;
    private final WebhookMonitor monitor;
    private final TopicReader reader;
    private final Consumer<byte[], byte[]> consumer;
    private final TopicPartition tests;
    private final Map<TopicPartition, PartitionSender> senders = new HashMap<>();

    private volatile WebhookRule latestRule;
    private WebhookRule rule;
    private Map<TopicPartition, OffsetAndMetadata> committed = Map.of();
    private long committedAt;

    /** The offset after the last record of {@code webhook-tests} that has been handled, if any. */
    private @Nullable OffsetAndMetadata testsOffset;

    WebhookConsumer(
            StoredWebhook webhook,
            WebhookSettings settings,
            Secrets secrets,
            WebhookTransport transport,
            WebhookMonitor monitor) {
        this.settings = settings;
        this.since = webhook.since();
        this.rule = webhook.rule();
        this.latestRule = rule;
        this.secrets = secrets;
        this.transport = transport;
        this.monitor = monitor;
        this.tests = new TopicPartition(settings.topics().webhookTests(), 0);
        Map<String, Object> kafka = settings.kafka()
                .groupConsumer("hereabouts-webhook-" + rule.name() + "-" + since, webhook.group(settings.topics()));
        kafka.put(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 500);
        kafka.put(ConsumerConfig.FETCH_MAX_BYTES_CONFIG, MAX_BYTES);
        kafka.put(ConsumerConfig.MAX_PARTITION_FETCH_BYTES_CONFIG, MAX_BYTES / 4);
        this.reader = TopicReader.open(kafka);
        this.consumer = reader.consumer();
    }

    /** Joins the consumer group on a background thread, which runs until the returned follower is closed. */
    TopicFollower start() {
        consumer.subscribe(List.of(settings.topics().events(), tests.topic()), this);
        TopicFollower follower = new TopicFollower(reader, this);
        follower.start();
        return follower;
    }

    /** Replaces the rule, also for the events of the backlog. Any thread may call this method. */
    void change(WebhookRule changed) {
        latestRule = changed;
    }

    @Override
    public void poll() {
        try {
            readAndCommit();
        } catch (OffsetOutOfRangeException e) {
            reader.continueAfter(e).forEach((partition, position) -> {
                PartitionSender sender = senders.get(partition);
                if (sender != null
                        && position.offset()
                                > requireNonNull(e.offsetOutOfRangePartitions().get(partition))) {
                    sender.skipTo(position.offset());
                } else if (sender != null) {
                    rewind(partition, sender, position);
                }
            });
        }
    }

    /** Replaces a sender after a log truncation, because its backlog has offsets that Kafka uses again. */
    private void rewind(TopicPartition partition, PartitionSender sender, OffsetAndMetadata divergent) {
        stop(Set.of(partition), FINISH_TIMEOUT);
        PartitionSender.Checkpoint sent = sender.checkpoint();
        startAt(
                partition,
                new OffsetAndMetadata(
                        Math.min(sent.offset(), divergent.offset()),
                        divergent.leaderEpoch(),
                        sent.progress().toMetadata()));
    }

    private void readAndCommit() {
        Map<TopicPartition, List<ConsumerRecord<byte[], byte[]>>> records = reader.poll().stream()
                .collect(Collectors.groupingBy(record -> new TopicPartition(record.topic(), record.partition())));
        records.getOrDefault(tests, List.of()).forEach(this::answerTest);
        WebhookRule latest = latestRule;
        if (!latest.equals(rule)) {
            // New senders read the backlog again, because the new rule may select other events.
            rule = latest;
            Set<TopicPartition> partitions = Set.copyOf(senders.keySet());
            consumer.pause(partitions);
            stopAndCommit(partitions);
        }
        // All records are passed on before the next call to Kafka, which may fail.
        senders.forEach((partition, sender) -> sender.add(
                records.getOrDefault(partition, List.of()).stream()
                        .filter(this::isSelected)
                        .toList(),
                reader.leaderEpoch(partition)));
        senders.forEach((partition, sender) -> {
            long position = consumer.position(partition);
            OffsetAndMetadata next = sender.continueFrom(position);
            if (next.offset() != position) {
                reader.seek(partition, next);
                // This validates the position now. Otherwise the partition would miss the next fetch.
                var _ = consumer.position(partition);
            }
        });
        startPausedPartitions();
        if (System.nanoTime() - committedAt >= COMMIT_INTERVAL_NANOS) {
            WebhookProgress progress = commit(senders);
            monitor.update(progress);
            if (progress.failing()) {
                skipDeletedEvents();
            }
        }
    }

    /** Finds a loss while it happens. The consumer would reach the gap only after the receiver has recovered. */
    private void skipDeletedEvents() {
        Map<TopicPartition, Long> beginnings = consumer.beginningOffsets(senders.keySet());
        senders.forEach((partition, sender) -> {
            long beginning = beginnings.getOrDefault(partition, 0L);
            if (sender.needsRecordsBefore(beginning)) {
                sender.skipTo(beginning);
                consumer.seek(partition, beginning);
            }
        });
    }

    /** Returns whether the webhook sends a record. The event forwarder reports undecodable records. */
    private boolean isSelected(ConsumerRecord<byte[], byte[]> record) {
        try {
            Publication event =
                    Framing.decode(Objects.requireNonNullElse(record.value(), new byte[0]), Publication.class);
            return rule.selects(event.getTopic(), ReplayedProperty.isIn(event, settings.names()));
        } catch (UnknownSchemaException e) {
            throw e.stop(record);
        } catch (UndecodableException e) {
            return false;
        }
    }

    private void answerTest(ConsumerRecord<byte[], byte[]> record) {
        testsOffset = new OffsetAndMetadata(record.offset() + 1, record.leaderEpoch(), "");
        boolean isRequest = TestEvents.decode(record)
                .filter(message ->
                        message.getResult() == null && message.getWebhook().equals(rule.name()))
                .isPresent();
        if (isRequest && System.currentTimeMillis() - record.timestamp() < TestEvents.TIMEOUT.toMillis()) {
            transport.test(latestRule, record.key());
        }
    }

    /**
     * Pauses new partitions until {@link #startPausedPartitions} has found their offsets. That needs requests to Kafka,
     * which could not be repeated if they failed here. The seek only keeps the consumer from looking for a position.
     */
    @Override
    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
        partitions.forEach(partition -> consumer.seek(partition, 0));
        consumer.pause(partitions);
    }

    private void startPausedPartitions() {
        Set<TopicPartition> partitions = Set.copyOf(consumer.paused());
        if (partitions.isEmpty()) {
            return;
        }
        offsetsOf(partitions).forEach(this::startAt);
        consumer.resume(partitions);
        // The next commit is delayed until the backlog has been counted.
        committedAt = System.nanoTime();
        committed = Map.of();
    }

    private void startAt(TopicPartition partition, OffsetAndMetadata offset) {
        reader.seek(partition, offset);
        if (!partition.equals(tests)) {
            WebhookBacklog backlog = new WebhookBacklog(
                    offset.offset(), MAX_BYTES / settings.topics().entityPartitions());
            offset.leaderEpoch().ifPresent(backlog::onLeaderEpoch);
            WebhookProgress progress = WebhookProgress.fromMetadata(offset.metadata());
            RequestWindow window = new RequestWindow(settings.topics().entityPartitions());
            senders.put(partition, new PartitionSender(rule, backlog, window, progress, transport, monitor));
        }
    }

    /** Returns the committed offset of each partition, or else the first offset since the webhook was added. */
    private Map<TopicPartition, OffsetAndMetadata> offsetsOf(Set<TopicPartition> partitions) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>(consumer.committed(partitions));
        offsets.values().removeIf(Objects::isNull);
        Set<TopicPartition> unknown = new HashSet<>(partitions);
        unknown.removeAll(offsets.keySet());
        if (!unknown.isEmpty()) {
            // The ends are requested first, so that an event which arrives between the two requests is not skipped.
            Map<TopicPartition, Long> ends = consumer.endOffsets(unknown);
            Map<TopicPartition, OffsetAndTimestamp> firsts =
                    consumer.offsetsForTimes(unknown.stream().collect(Collectors.toMap(each -> each, each -> since)));
            ends.forEach((partition, end) -> {
                OffsetAndTimestamp first = firsts.get(partition);
                offsets.put(partition, new OffsetAndMetadata(first == null ? end : first.offset()));
            });
        }
        return offsets;
    }

    /** Also called when the consumer is closed. */
    @Override
    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
        stopAndCommit(partitions);
        testsOffset = null;
    }

    @Override
    public void onPartitionsLost(Collection<TopicPartition> partitions) {
        stop(partitions, Duration.ZERO);
        testsOffset = null;
    }

    private void stopAndCommit(Collection<TopicPartition> partitions) {
        commit(stop(partitions, FINISH_TIMEOUT));
    }

    /** Stops the senders of these partitions after waiting for their current requests, and returns the senders. */
    private Map<TopicPartition, PartitionSender> stop(Collection<TopicPartition> partitions, Duration wait) {
        Map<TopicPartition, PartitionSender> stopped = new HashMap<>(senders);
        stopped.keySet().retainAll(partitions);
        senders.keySet().removeAll(stopped.keySet());
        CompletableFuture.allOf(
                        stopped.values().stream().map(PartitionSender::finish).toArray(CompletableFuture[]::new))
                .completeOnTimeout(null, wait.toMillis(), TimeUnit.MILLISECONDS)
                .join();
        stopped.values().forEach(PartitionSender::cancel);
        return stopped;
    }

    /** Commits the checkpoints of the senders if they have changed, and returns the sum of their progress. */
    private WebhookProgress commit(Map<TopicPartition, PartitionSender> of) {
        committedAt = System.nanoTime();
        // A missing secret is reported at once, and not only when the first event fails.
        Optional<String> unusable = secrets.problem(rule);
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        WebhookProgress sum = WebhookProgress.NONE;
        for (Map.Entry<TopicPartition, PartitionSender> sender : of.entrySet()) {
            PartitionSender.Checkpoint checkpoint = sender.getValue().checkpoint();
            WebhookProgress progress = unusable.isEmpty()
                    ? checkpoint.progress()
                    : checkpoint
                            .progress()
                            .afterFailure(unusable.get(), /* isLasting= */ true, System.currentTimeMillis());
            offsets.put(
                    sender.getKey(),
                    new OffsetAndMetadata(checkpoint.offset(), checkpoint.leaderEpoch(), progress.toMetadata()));
            sum = sum.plus(progress);
        }
        if (testsOffset != null) {
            offsets.put(tests, testsOffset);
        }
        try {
            if (!offsets.equals(committed)) {
                consumer.commitSync(offsets, COMMIT_TIMEOUT);
                committed = offsets;
            }
        } catch (CommitFailedException | RebalanceInProgressException | TimeoutException e) {
            LOG.debug("Failed to commit the offsets of webhook {}, which may send duplicates", rule.name(), e);
        }
        return sum;
    }
}
