package io.hereabouts.bridge.consumer;

import static java.util.Objects.requireNonNull;

import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.delivery.KafkaDeliveryLog;
import io.hereabouts.bridge.delivery.LogPosition;
import io.hereabouts.bridge.delivery.ParkedRecords;
import io.hereabouts.bridge.delivery.Routed;
import io.hereabouts.bridge.delivery.Watermarks;
import io.hereabouts.bridge.outbox.DeliveryDispatcher;
import io.hereabouts.bridge.runtime.EdgeLifecycle;
import io.hereabouts.bridge.runtime.EdgeLoop;
import io.hereabouts.bridge.runtime.EdgeMetrics;
import io.hereabouts.bridge.runtime.EventLoopBarrier;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.ConsumerLag;
import io.hereabouts.runtime.kafka.TopicFollower;
import io.hereabouts.runtime.kafka.TopicReader;
import io.hereabouts.runtime.truncation.LossReporter;
import io.hereabouts.runtime.truncation.Truncation;
import io.hereabouts.schemas.avro.Delivery;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Receipt;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import io.hereabouts.schemas.record.UnknownSchemaException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.avro.specific.SpecificRecord;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumes this edge's Kafka topic of deliveries, to which routers and resolvers write. The consumer's thread decodes
 * one batch while the edge loop processes the previous batch. The offset is stored in the edge's checkpoint, not in a
 * consumer group.
 */
public final class DeliveryConsumer {

    private static final Logger LOG = LoggerFactory.getLogger(DeliveryConsumer.class);
    private static final Duration POLL = Duration.ofMillis(500);
    private static final int BATCH_RECORDS = 1_000;

    /**
     * The size at which a batch is passed to the edge loop. It is small enough that the batch fits into the buffer
     * between an outbox and its socket.
     */
    private static final int BATCH_BYTES = 256 << 10;

    /** What the edge loop has to do for one record that the consumer's thread has decoded. */
    private interface Step {
        void run(long now) throws UndecodableException;
    }

    /**
     * A reader of the edge's deliveries that is at the checkpoint.
     *
     * @param truncation a log truncation before the checkpoint
     */
    public record PositionedReader(
            TopicReader reader,
            TopicPartition partition,
            LossReporter reporter,
            DeliveryDispatcher.Start start,
            Optional<Truncation> truncation) {}

    private final TopicCatalogue topics;
    private final LossReporter reporter;
    private final EdgeLoop loop;
    private final EventLoopBarrier eventLoops;
    private final EdgeMetrics metrics;
    private final Consumer<Receipt> receipts;
    private final TopicReader reader;
    private final TopicPartition partition;
    private final DeliveryDispatcher dispatcher;
    private final ControlRecords control;
    private final Supplier<CompletableFuture<Void>> capacity;
    private CompletableFuture<Void> lastBatch = CompletableFuture.completedFuture(null);
    private long submitted;

    /** The leader epoch of the last record that was read. */
    private int leaderEpoch;

    /** A log truncation before the checkpoint, which the dispatcher has yet to learn of. */
    private Optional<Truncation> truncation;

    /**
     * @param receipts is called on the edge loop for each receipt, once the deliveries before it have been dispatched
     * @param capacity is called on the edge loop after each batch; the next batch waits until its future completes
     */
    public DeliveryConsumer(
            EdgeConfig config,
            EdgeLoop loop,
            EventLoopBarrier eventLoops,
            EdgeMetrics metrics,
            PositionedReader source,
            DeliveryDispatcher dispatcher,
            ControlRecords control,
            Consumer<Receipt> receipts,
            Supplier<CompletableFuture<Void>> capacity) {
        this.topics = config.topics();
        this.reporter = source.reporter();
        this.loop = loop;
        this.eventLoops = eventLoops;
        this.metrics = metrics;
        this.receipts = receipts;
        this.reader = source.reader();
        this.partition = source.partition();
        this.dispatcher = dispatcher;
        this.control = control;
        this.capacity = capacity;
        this.submitted = source.start().position().offset();
        this.leaderEpoch = source.start().position().leaderEpoch();
        this.truncation = source.truncation();
        metrics.gauge(
                "hereabouts.edge.lag", () -> ConsumerLag.of(reader.consumer().metrics(), partition.topic()));
    }

    /** Creates the consumer's thread, which the caller starts. */
    public TopicFollower follower() {
        return new TopicFollower(reader, this::poll);
    }

    /**
     * Opens the edge's deliveries, and seeks to the checkpoint. Without a checkpoint it seeks to the end, because no
     * session needs earlier deliveries.
     *
     * @param checkpoint the position that the edge stored before its restart
     */
    public static PositionedReader open(
            EdgeLifecycle lifecycle, EdgeConfig config, Admin admin, Optional<LogPosition> checkpoint)
            throws InterruptedException {
        EdgeId edge = config.edge();
        Map<String, Object> settings = TopicReader.longPolling(config.kafka().consumer(config.clientId("deliveries")));
        settings.put(ConsumerConfig.FETCH_MIN_BYTES_CONFIG, 1);
        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, BATCH_RECORDS);
        var reporter = lifecycle.own(new LossReporter(config.kafka(), config.topics()));
        var partition = new TopicPartition(config.topics().deliveries(edge), 0);
        // The reader must be unfiltered, because routers return receipts in the headers of probes (records without a
        // value), which a normal reader skips.
        TopicReader reader = lifecycle.own(TopicReader.openUnfiltered(settings)).assign(List.of(partition));
        ListOffsetsResultInfo end = KafkaDeliveryLog.fetchEnd(admin, partition, new ListOffsetsOptions());
        LogPosition position = checkpoint.orElseGet(() -> new LogPosition(edge, end.offset(), new Watermarks()));
        var truncation = Truncation.find(reader, partition, position.leaderEpoch(), position.offset(), end);
        // With the leader epoch, the consumer notices a later truncation even if it has read no record by then.
        long first = truncation.map(Truncation::from).orElse(position.offset());
        reader.seek(partition, new OffsetAndMetadata(first, end.leaderEpoch(), ""));
        var start = new DeliveryDispatcher.Start(position, position.offset() > end.offset() ? 0 : end.offset(), first);
        return new PositionedReader(reader, partition, reporter, start, truncation);
    }

    private void poll() throws InterruptedException {
        if (truncation.isPresent()) {
            Truncation lost = truncation.get();
            truncation = Optional.empty();
            reporter.truncated(List.of(lost));
            submit(lost.from(), 0, () -> dispatcher.gap(lost.from()));
        }
        try {
            List<Step> batch = new ArrayList<>();
            int bytes = 0;
            List<ConsumerRecord<byte[], byte[]>> records = reader.poll(POLL);
            for (ConsumerRecord<byte[], byte[]> record : records) {
                if (bytes >= BATCH_BYTES) {
                    List<Step> full = List.copyOf(batch);
                    int epoch = leaderEpoch;
                    submit(record.offset(), bytes, () -> process(full, record.offset(), epoch));
                    batch.clear();
                    bytes = 0;
                }
                decode(record, batch);
                leaderEpoch = record.leaderEpoch().orElse(LogPosition.UNKNOWN_EPOCH);
                bytes += record.serializedValueSize();
            }
            // Asking for the position can time out after a change of the leader, which would lose the batch.
            long next = records.isEmpty()
                    ? reader.consumer().position(partition)
                    : records.getLast().offset() + 1;
            if (next != submitted) {
                int epoch = leaderEpoch;
                submit(next, bytes, () -> process(batch, next, epoch));
            }
        } catch (OffsetOutOfRangeException e) {
            if (e instanceof LogTruncationException truncated) {
                reporter.truncated(Truncation.of(truncated));
            }
            long first = requireNonNull(reader.continueAfter(e).get(partition)).offset();
            submit(first, 0, () -> dispatcher.gap(first));
        }
    }

    private void submit(long next, int bytes, Runnable task) throws InterruptedException {
        try {
            lastBatch.get();
        } catch (ExecutionException e) {
            // The edge is stopping, and must not deliver anything that comes after the failed batch.
            return;
        }
        submitted = next;
        lastBatch = loop.compose(() -> {
            task.run();
            return CompletableFuture.allOf(capacity.get(), eventLoops.afterBatch(bytes));
        });
    }

    private void decode(ConsumerRecord<byte[], byte[]> record, List<Step> batch) {
        if (ParkedRecords.isParked(record)) {
            return;
        }
        try {
            if (record.key() != null && record.value() != null) {
                SpecificRecord value = Framing.decode(record.value());
                if (value instanceof Delivery delivery) {
                    Routed routed = Routed.of(partition, record, delivery);
                    batch.add(now -> dispatch(routed, now));
                } else {
                    ControlRecords.Decoded decoded = ControlRecords.Decoded.of(value);
                    batch.add(now -> control.apply(decoded));
                }
            } else if (Keys.isPossibleLoss(record)) {
                batch.add(now -> dispatcher.possibleLoss(record.offset()));
            } else {
                Receipt.of(record.headers()).ifPresent(receipt -> batch.add(now -> receipts.accept(receipt)));
            }
        } catch (UnknownSchemaException e) {
            throw e.stop(record);
        } catch (UndecodableException e) {
            metrics.ignored("undecodable");
            LOG.warn("Skipping the delivery at offset {}: {}", record.offset(), e.getMessage());
        }
    }

    private void dispatch(Routed routed, long now) {
        dispatcher.truncationBefore(routed.delivery(), topics).map(List::of).ifPresent(reporter::truncated);
        dispatcher.dispatch(routed, now);
    }

    private void process(List<Step> batch, long next, int epoch) {
        long now = loop.now();
        for (Step step : batch) {
            try {
                step.run(now);
            } catch (UndecodableException e) {
                metrics.ignored("undecodable");
                LOG.warn("Skipping a record before offset {}: {}", next, e.getMessage());
            }
        }
        dispatcher.dispatchedUpTo(next, epoch);
        control.endBatch();
    }
}
