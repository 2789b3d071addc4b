package io.hereabouts.resolver.filters;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.resolver.ownership.InputOffset;
import io.hereabouts.resolver.ownership.OffsetTracker;
import io.hereabouts.runtime.kafka.DeadLetters;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.schemas.avro.FilterPosition;
import io.hereabouts.schemas.avro.NeighborhoodStatus;
import io.hereabouts.schemas.avro.Resolved;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;

/**
 * Carries out decisions: sends their records in order through one idempotent producer, and the replies and status
 * updates of a decision once Kafka has acknowledged all of its records. Thread-safe, but decisions reach Kafka in the
 * order of the calls.
 */
public final class FilterWriter implements AutoCloseable {

    private final TopicCatalogue topics;
    private final ReplyWriter replies;
    private final KafkaProducer<byte[], byte[]> producer;

    public FilterWriter(KafkaConnection kafka, TopicCatalogue topics, FilterMetrics metrics) {
        this.topics = topics;
        this.replies = ReplyWriter.start(kafka, topics, metrics);
        Map<String, Object> settings = kafka.producer("hereabouts-resolver-filters");
        settings.put(ProducerConfig.BUFFER_MEMORY_CONFIG, 4L * TopicCatalogue.MAX_FILTER_RECORD_BYTES);
        // a decision begins a batch in many partitions, mostly for a few bytes, and the producer never frees a batch
        settings.put(ProducerConfig.BATCH_SIZE_CONFIG, 16_384);
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, 20_000);
        settings.put(ProducerConfig.REQUEST_TIMEOUT_MS_CONFIG, 10_000);
        settings.put(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, 20_000);
        this.producer = new KafkaProducer<>(settings);
    }

    /**
     * Sends the writes of a decision, and its replies when they are acknowledged.
     *
     * @param tracker notified of each input that is finished
     * @param failed called if something cannot be written; the inputs then stay unfinished
     */
    void perform(Decision decision, OffsetTracker tracker, Consumer<Exception> failed) {
        List<Write> writes = decision.writes();
        if (writes.isEmpty()) {
            complete(decision, new long[0], tracker);
            return;
        }
        long[] offsets = new long[writes.size()];
        AtomicInteger missing = new AtomicInteger(writes.size());
        for (int i = 0; i < writes.size(); i++) {
            int index = i;
            send(
                    FilterRecords.toRecord(topics.filters(), writes.get(i)),
                    offset -> {
                        offsets[index] = offset;
                        if (missing.decrementAndGet() == 0) {
                            complete(decision, offsets, tracker);
                        }
                    },
                    failed);
        }
    }

    /** Writes a record that cannot be processed to the dead letter topic. */
    void deadLetter(
            ConsumerRecord<byte[], byte[]> record,
            String reason,
            String detail,
            Runnable done,
            Consumer<Exception> failed) {
        send(DeadLetters.record(topics.deadLetters(), record, reason, detail), offset -> done.run(), failed);
    }

    /** Waits until everything sent is acknowledged or has failed. */
    public void flush() {
        producer.flush();
    }

    private void send(ProducerRecord<byte[], byte[]> record, LongConsumer acknowledged, Consumer<Exception> failed) {
        try {
            var unused = producer.send(record, (ack, failure) -> {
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

    private void complete(Decision decision, long[] offsets, OffsetTracker tracker) {
        for (Reply reply : decision.replies()) {
            InputOffset input = reply.request().input();
            replies.send(reply.request().interest().edge(), resolved(decision, reply, offsets), () -> {
                if (input != null) {
                    tracker.finished(input);
                }
            });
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
            status.edges().forEach(edge -> replies.sendStatus(edge, record));
        }
    }

    private Resolved resolved(Decision decision, Reply reply, long[] offsets) {
        Request request = reply.request();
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
        producer.close(Duration.ofSeconds(2));
        replies.close();
    }
}
