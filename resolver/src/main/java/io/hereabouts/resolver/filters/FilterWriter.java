package io.hereabouts.resolver.filters;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.resolver.filters.StatusUpdate.Recipient;
import io.hereabouts.resolver.ownership.InputOffset;
import io.hereabouts.resolver.ownership.OffsetTracker;
import io.hereabouts.runtime.kafka.DeadLetters;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.OrderedProducer;
import io.hereabouts.schemas.avro.FilterPosition;
import io.hereabouts.schemas.avro.NeighborhoodStatus;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.record.Framing;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.LongConsumer;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;

/**
 * The writer that carries out {@link Decision}s. It sends their records to the Kafka topic {@code filters} in order,
 * through an {@link OrderedProducer}. It sends the replies and status updates of a decision when Kafka has acknowledged
 * all records of that decision and of all earlier decisions. After a failed write, it therefore carries out no further
 * decision until {@link #beginEpoch}.
 *
 * <p>Thread-safe. Decisions reach Kafka in the order of the calls, so callers must order decisions that depend on each
 * other.
 */
public final class FilterWriter implements AutoCloseable {
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    private final TopicCatalogue topics;
    private final ReplyWriter replies;
    private final Map<String, Object> settings;
    private volatile OrderedProducer producer;

    /**
     * Keeps replies and status updates in the order of the decisions. Otherwise a decision without writes would
     * overtake an earlier one, and an edge would keep the older area of a moving reference.
     */
    private volatile InOrder answers = new InOrder();

    public FilterWriter(KafkaConnection kafka, TopicCatalogue topics, FilterMetrics metrics) {
        this.topics = topics;
        this.replies = ReplyWriter.start(kafka, topics, metrics);
        this.settings = kafka.producer("hereabouts-resolver-filters");
        settings.put(ProducerConfig.BUFFER_MEMORY_CONFIG, 4L * TopicCatalogue.MAX_REQUEST_BYTES);
        // Keep batches small. A decision starts a batch in many partitions, mostly for a few bytes, and the producer
        // pools the memory of a batch instead of freeing it.
        settings.put(ProducerConfig.BATCH_SIZE_CONFIG, 16_384);
        // The records of a decision or a barrier share one request. Otherwise the first record would be sent alone.
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 1);
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, 20_000);
        settings.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, 10_000);
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, 20_000);
        this.producer = new OrderedProducer(settings);
    }

    /** Finishes or abandons the writes of the previous ownership epochs, which must all have ended. */
    public void beginEpoch() {
        producer.close(CLOSE_TIMEOUT);
        producer = new OrderedProducer(settings);
        answers = new InOrder();
    }

    /**
     * Sends the writes of a decision, and sends its replies when Kafka has acknowledged all writes. Does not wait.
     *
     * @param tracker notified of each record of {@code interests} that is finished
     * @param failed called if a write fails; the decision's records of {@code interests} then stay unfinished
     * @param unsent receives each recipient to which a status update could not be sent; must not block
     */
    void perform(Decision decision, OffsetTracker tracker, Consumer<Exception> failed, Consumer<Recipient> unsent) {
        InOrder.Turn turn = answers.next();
        sendAll(
                decision.writes().size(),
                index -> FilterRecords.toRecord(
                        topics.filters(), decision.writes().get(index)),
                offsets -> turn.run(() -> complete(decision, offsets, tracker, unsent)),
                failed);
    }

    /**
     * Sends the barrier of a batch of direct interests to every partition of {@code filters}, and sends the replies
     * when Kafka has acknowledged all barriers.
     *
     * @param tracker notified of each record of {@code interests} that is finished
     * @param failed called if a barrier cannot be written; the batch's records then stay unfinished
     * @return a latch that opens when all barriers are acknowledged
     */
    CountDownLatch perform(DirectBatch batch, OffsetTracker tracker, Consumer<Exception> failed) {
        byte[] barrier = Framing.encode(batch.barrier());
        CountDownLatch acknowledged = new CountDownLatch(1);
        sendAll(
                topics.partitions(),
                partition -> new ProducerRecord<>(topics.filters(), partition, Keys.barrier(), barrier),
                offsets -> {
                    complete(batch, offsets, tracker);
                    acknowledged.countDown();
                },
                failed);
        return acknowledged;
    }

    /** Sends the records 0 to {@code count} - 1 in order, and reports their offsets when all are acknowledged. */
    private void sendAll(
            int count,
            IntFunction<ProducerRecord<byte[], byte[]>> records,
            Consumer<long[]> acknowledged,
            Consumer<Exception> failed) {
        long[] offsets = new long[count];
        if (count == 0) {
            acknowledged.accept(offsets);
        }
        AtomicInteger missing = new AtomicInteger(count);
        for (int i = 0; i < count; i++) {
            int index = i;
            send(
                    records.apply(i),
                    offset -> {
                        offsets[index] = offset;
                        if (missing.decrementAndGet() == 0) {
                            acknowledged.accept(offsets);
                        }
                    },
                    failed);
        }
    }

    /**
     * Writes a record that cannot be processed to the dead letter topic, and calls {@code done} when Kafka has
     * acknowledged it.
     */
    void deadLetter(
            ConsumerRecord<byte[], byte[]> record,
            String reason,
            String detail,
            Runnable done,
            Consumer<Exception> failed) {
        send(DeadLetters.record(topics.deadLetters(), record, reason, detail), offset -> done.run(), failed);
    }

    /** Returns whether replies and status updates arrive faster than Kafka takes them. */
    boolean hasBacklog() {
        return replies.hasBacklog();
    }

    /** Waits until every record sent so far is acknowledged or has failed. Does not wait for replies to edges. */
    public void flush() {
        try {
            producer.flush();
        } catch (InterruptException e) {
            throw e;
        } catch (KafkaException e) {
            // The callback of the failed record has reported the cause.
        }
    }

    private void send(ProducerRecord<byte[], byte[]> record, LongConsumer acknowledged, Consumer<Exception> failed) {
        try {
            var _ = producer.send(record, (ack, failure) -> {
                if (failure == null) {
                    acknowledged.accept(ack.offset());
                } else {
                    failed.accept(failure);
                }
            });
        } catch (KafkaException e) {
            failed.accept(e);
        }
    }

    private void reply(ActivationRequest request, Resolved answer, OffsetTracker tracker) {
        InputOffset input = request.input();
        replies.send(request.interest().edge(), answer, () -> {
            if (input != null) {
                tracker.finished(input);
            }
        });
    }

    private void complete(DirectBatch batch, long[] offsets, OffsetTracker tracker) {
        List<FilterPosition> positions = IntStream.range(0, offsets.length)
                .mapToObj(partition -> new FilterPosition(partition, offsets[partition]))
                .toList();
        for (ActivationRequest request : batch.requests()) {
            Resolved answer = new Resolved(
                    request.requestId(), ReasonCode.SUCCESS.code(), "", 0L, 0, positions, generation(), null);
            reply(request, answer, tracker);
        }
        batch.withdrawals().forEach(tracker::finished);
    }

    private void complete(Decision decision, long[] offsets, OffsetTracker tracker, Consumer<Recipient> unsent) {
        for (Reply reply : decision.replies()) {
            reply(reply.request(), resolved(decision, reply, offsets), tracker);
        }
        decision.done().forEach(tracker::finished);
        for (StatusUpdate status : decision.statuses()) {
            NeighborhoodStatus record = new NeighborhoodStatus(
                    status.neighborhood().value(),
                    status.worldVersion(),
                    status.entityCount(),
                    status.missing().stream().map(EntityId::value).toList(),
                    status.failure(),
                    status.warning(),
                    status.area());
            for (EdgeId edge : status.edges()) {
                replies.sendStatus(edge, record, () -> unsent.accept(new Recipient(status.neighborhood(), edge)));
            }
        }
    }

    private Resolved resolved(Decision decision, Reply reply, long[] offsets) {
        ActivationRequest request = reply.request();
        Refusal refusal = reply.refusal();
        if (refusal != null) {
            return new Resolved(
                    request.requestId(),
                    refusal.reasonCode().code(),
                    refusal.reason(),
                    0L,
                    0,
                    List.of(),
                    generation(),
                    null);
        }
        List<FilterPosition> positions = new ArrayList<>();
        for (int i = 0; i < offsets.length; i++) {
            if (decision.writes().get(i) instanceof Write.PutInterest put
                    && put.requestId() == request.requestId()
                    && put.interest().equals(request.interest())) {
                positions.add(new FilterPosition(put.partition(), offsets[i]));
            }
        }
        return new Resolved(
                request.requestId(),
                ReasonCode.SUCCESS.code(),
                reply.warning(),
                reply.worldVersion(),
                reply.entityCount(),
                positions,
                generation(),
                reply.area());
    }

    private int generation() {
        return topics.generation().number();
    }

    @Override
    public void close() {
        producer.close(CLOSE_TIMEOUT);
        replies.close();
    }
}
