package io.hereabouts.connectors.source.kafka;

import io.hereabouts.cluster.publish.PublicationSink;
import io.hereabouts.cluster.publish.PublicationSink.SinkFailedException;
import io.hereabouts.connectors.ConnectorException;
import io.hereabouts.connectors.DeadLetterWriter;
import io.hereabouts.connectors.RecordSender;
import io.hereabouts.connectors.replay.RecordMapper;
import io.hereabouts.connectors.source.kafka.SourceRecords.Bad;
import io.hereabouts.connectors.source.kafka.SourceRecords.Good;
import io.hereabouts.connectors.source.kafka.SourceRecords.Tombstone;
import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

/**
 * Writes the publications and dead letters that result from a batch of a source's records, and returns the records
 * whose offsets may then be committed. If {@link #flush} fails, the unfinished work is kept for the next call, and no
 * record is converted twice. Not thread-safe.
 */
final class BatchPublisher implements AutoCloseable {

    /** Opens a new producer of publications. */
    interface Opener {
        PublicationSink open() throws SinkFailedException, InterruptedException;
    }

    /** The memory at which publications are written before the batch ends, because one record can give thousands. */
    private static final long MAX_UNWRITTEN_BYTES = 16L << 20;

    /** The estimated memory of a publication, in addition to its payload. */
    private static final int PUBLICATION_BYTES = 700;

    private final SourceRecords records;
    private final Opener opener;
    private final DeadLetterWriter deadLetters;
    private final Counter published;
    private final Counter tombstones;
    private final Counter withoutFix;

    private final List<ConsumerRecord<byte[], byte[]>> batch = new ArrayList<>();
    private final List<RecordMapper.Mapped> good = new ArrayList<>();
    private final List<Bad> bad = new ArrayList<>();
    private long goodBytes;
    private int converted;
    private @Nullable PublicationSink publications;

    BatchPublisher(
            SourceRecords records,
            Opener opener,
            RecordSender deadLetterProducer,
            String deadLetterTopic,
            MeterRegistry metrics) {
        this.records = records;
        this.opener = opener;
        this.deadLetters = new DeadLetterWriter(
                deadLetterProducer, deadLetterTopic, metrics, "hereabouts.source.dead.letters", SourceRecords.REASONS);
        this.published = metrics.counter("hereabouts.source.published");
        this.tombstones = metrics.counter("hereabouts.source.tombstones");
        this.withoutFix = metrics.counter("hereabouts.source.no.fix");
    }

    /** Returns whether {@link #flush} has returned all added records. */
    boolean isIdle() {
        return batch.isEmpty();
    }

    void add(List<ConsumerRecord<byte[], byte[]>> polled) {
        batch.addAll(polled);
    }

    /**
     * Converts and writes all added records, and blocks until Kafka has acknowledged every publication and dead letter.
     *
     * @param isCatchingUp whether live publications also wait while routers or trackers lag, as replayed ones always do
     * @return the added records, whose offsets may now be committed
     * @throws KafkaException if Kafka or the schema registry has failed; the call can then be repeated
     */
    List<ConsumerRecord<byte[], byte[]>> flush(boolean isCatchingUp) throws InterruptedException {
        try {
            for (; converted < batch.size(); converted++) {
                if (goodBytes >= MAX_UNWRITTEN_BYTES) {
                    writePublications(isCatchingUp);
                }
                convert(batch.get(converted));
            }
            writePublications(isCatchingUp);
            writeDeadLetters();
        } catch (ConnectorException | SinkFailedException | ExecutionException e) {
            throw new KafkaException(e.getMessage(), e);
        }
        List<ConsumerRecord<byte[], byte[]>> done = List.copyOf(batch);
        batch.clear();
        converted = 0;
        return done;
    }

    private void convert(ConsumerRecord<byte[], byte[]> record) throws ConnectorException, InterruptedException {
        switch (records.convert(record)) {
            case Good usable -> {
                good.addAll(usable.mapped());
                usable.mapped()
                        .forEach(one -> goodBytes += PUBLICATION_BYTES
                                + one.publication().getPayload().remaining());
                Optional.ofNullable(usable.rest()).ifPresent(bad::add);
            }
            case Bad deadLetter -> bad.add(deadLetter);
            case Tombstone _ -> tombstones.increment();
        }
    }

    /**
     * Writes the converted publications, and waits until Kafka has acknowledged them. After a failure, the next call
     * writes all of them again with a new producer. The new producer looks up the current generation, so the retry also
     * succeeds if a partition expansion has made the old Kafka topic reject writes.
     */
    private void writePublications(boolean isCatchingUp) throws SinkFailedException, InterruptedException {
        if (publications == null) {
            publications = opener.open();
        }
        Optional<String> outage = publications.outage();
        if (outage.isPresent() && !good.isEmpty()) {
            // The producer stays open, so that the retries cost Kafka nothing.
            throw new KafkaException(outage.get());
        }
        try {
            for (RecordMapper.Mapped each : good) {
                if (isCatchingUp || records.isReplayed(each.publication())) {
                    publications.awaitCapacity(cause -> {});
                }
                each.sendTo(publications);
            }
            publications.flush();
        } catch (SinkFailedException e) {
            publications.close();
            publications = null;
            throw e;
        }
        published.increment(good.size());
        withoutFix.increment(
                (double) good.stream().filter(RecordMapper.Mapped::isNoFix).count());
        good.clear();
        goodBytes = 0;
    }

    private void writeDeadLetters() throws ExecutionException, InterruptedException {
        List<Future<?>> writes = new ArrayList<>();
        for (Bad each : bad) {
            writes.add(deadLetters.write(each.record(), each.reason(), each.detail(), (metadata, error) -> {}));
        }
        for (Future<?> write : writes) {
            write.get();
        }
        bad.clear();
    }

    @Override
    public void close() {
        if (publications != null) {
            publications.close();
        }
    }
}
