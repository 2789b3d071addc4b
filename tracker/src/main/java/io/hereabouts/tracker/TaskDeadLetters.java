package io.hereabouts.tracker;

import io.hereabouts.runtime.kafka.DeadLetters;
import io.hereabouts.tracker.message.Outcome;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.streams.processor.api.ProcessorContext;
import org.apache.kafka.streams.processor.api.Record;
import org.apache.kafka.streams.processor.api.RecordMetadata;
import org.jspecify.annotations.Nullable;

/** Writes the records that a task cannot apply to the Kafka topic of dead letters. Confined to its stream thread. */
final class TaskDeadLetters {

    private final ProcessorContext<byte[], byte[]> context;

    TaskDeadLetters(ProcessorContext<byte[], byte[]> context) {
        this.context = context;
    }

    /** Writes the record that the task is processing, and returns {@link Outcome#DEAD_LETTER}. */
    Outcome write(Record<byte[], byte[]> record, String reason, @Nullable String detail) {
        RecordMetadata source = context.recordMetadata().orElseThrow();
        boolean fits = DeadLetters.fits(record.key(), record.value(), record.headers());
        RecordHeaders headers = new RecordHeaders(fits ? record.headers() : DeadLetters.omitted());
        DeadLetters.headers(reason, "tracker: " + detail, source.topic(), source.partition(), source.offset())
                .forEach(headers::add);
        context.forward(
                new Record<>(fits ? record.key() : null, fits ? record.value() : null, record.timestamp(), headers),
                TrackerTopology.DEAD_LETTERS);
        return Outcome.DEAD_LETTER;
    }
}
