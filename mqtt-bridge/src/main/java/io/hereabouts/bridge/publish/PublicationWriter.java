package io.hereabouts.bridge.publish;

import io.hereabouts.bridge.runtime.EdgeProducer;
import io.hereabouts.bridge.runtime.EdgeProducers;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.RerouteHeader;
import io.hereabouts.schemas.kafka.SourcePosition;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.kafka.UserHeader;
import io.hereabouts.schemas.kafka.WillHeader;
import io.hereabouts.schemas.record.Framing;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.jspecify.annotations.Nullable;

/**
 * Writes publications to the current generation of the Kafka topic {@code publications}. Publications with the same key
 * and QoS are written in the order of their submission. Each write is reported to the edge's
 * {@link Backpressure}. Thread-safe; writing never blocks.
 */
public final class PublicationWriter implements Publishing.Sink {

    private static final Callback NO_CALLBACK = (sender, at, done) -> done.complete(null);

    private final EdgeProducer producer;
    private final EdgeProducer qos2Producer;
    private final Backpressure backpressure;

    private volatile Target target;

    /** The Kafka topic {@code publications} of one generation, and the number of writes in flight to it. */
    private static final class Target {
        final String topic;
        final Generation generation;
        final AtomicLong inFlight = new AtomicLong();
        final CompletableFuture<Void> settled = new CompletableFuture<>();
        volatile boolean retired;

        Target(TopicCatalogue topics) {
            this.topic = topics.publications();
            this.generation = topics.generation();
        }

        void ended() {
            if (inFlight.decrementAndGet() == 0 && retired) {
                settled.complete(null);
            }
        }
    }

    /**
     * @param topics the Kafka topics of the generation to write to until {@link #switchTo} is called
     */
    public PublicationWriter(EdgeProducers producers, TopicCatalogue topics, Backpressure backpressure) {
        this.producer = producers.publications();
        this.qos2Producer = producers.qos2();
        this.target = new Target(topics);
        this.backpressure = backpressure;
    }

    /** Returns the producer that writes publications of QoS 0 and 1. */
    public EdgeProducer producer() {
        return producer;
    }

    /** Returns the producer that writes publications of QoS 2, which retries until Kafka acknowledges them. */
    public EdgeProducer qos2Producer() {
        return qos2Producer;
    }

    public Generation generation() {
        return target.generation;
    }

    /**
     * Sends all further publications to another generation. Only one thread may call this method.
     *
     * @return completes when Kafka has acknowledged or refused all writes to the previous generation
     */
    public CompletableFuture<Void> switchTo(TopicCatalogue topics) {
        Target before = target;
        before.inFlight.incrementAndGet();
        target = new Target(topics);
        before.retired = true;
        before.ended();
        return before.settled;
    }

    /**
     * Counts a new write as in flight, and returns the target that the write must use. The target is read again after
     * the write is counted, so that a concurrent {@link #switchTo} waits for every write to the old target.
     */
    private Target begin() {
        while (true) {
            Target now = target;
            now.inFlight.incrementAndGet();
            if (now == target) {
                return now;
            }
            now.ended();
        }
    }

    /** Blocks until both producers have the metadata of a Kafka topic. Returns false if that times out. */
    public boolean fetchMetadata(String topic) throws InterruptedException {
        return producer.fetchMetadata(topic) && qos2Producer.fetchMetadata(topic);
    }

    /** Writes a second record after Kafka has stored a publication. The write is complete when both are stored. */
    public interface Callback {
        /**
         * Sends the second record. Called when Kafka has acknowledged the publication.
         *
         * @param sender the producer that wrote the publication; this method runs in its callback
         * @param at the position of the stored publication
         * @param done must be completed when the second record is stored or has failed
         */
        void stored(EdgeProducer sender, SourcePosition at, CompletableFuture<Void> done);
    }

    /**
     * Writes a publication to Kafka again, so that a router sends it to another member of a shared subscription group.
     * A publication of QoS 1 or 2 is retried until Kafka acknowledges it.
     */
    public CompletableFuture<Void> reroute(int qos, String key, byte[] publication, RerouteHeader header) {
        List<Header> headers = List.of(new RecordHeader(RerouteHeader.HEADER, header.bytes()));
        return write(qos == 0 ? 0 : 2, key, publication, headers, NO_CALLBACK);
    }

    @Override
    public CompletableFuture<Void> write(
            @Nullable String user, int qos, String key, Publication publication, boolean isWill) {
        return write(user, qos, key, Framing.encode(publication), isWill, NO_CALLBACK);
    }

    /**
     * Writes an encoded publication like {@link Publishing#write}, and then lets the callback write a second record.
     *
     * @return completes when the callback reports success; fails if either record fails
     */
    public CompletableFuture<Void> write(
            @Nullable String user, int qos, String key, byte[] publication, boolean isWill, Callback callback) {
        Headers headers = new RecordHeaders();
        if (isWill) {
            headers.add(WillHeader.create());
        }
        if (Keys.isEntity(key)) {
            UserHeader.write(headers, user);
        }
        return write(qos, key, publication, headers, callback);
    }

    private CompletableFuture<Void> write(
            int qos, String key, byte[] publication, Iterable<Header> headers, Callback callback) {
        EdgeProducer sender = qos == 2 ? qos2Producer : producer;
        CompletableFuture<Void> done = new CompletableFuture<>();
        byte[] keyBytes = key.getBytes(StandardCharsets.UTF_8);
        Target to = begin();
        int partition = Partitions.partitionOf(keyBytes, to.generation.partitions());
        var record = new ProducerRecord<>(to.topic, partition, keyBytes, publication, headers);
        // Writes of QoS 2 do not count against the write buffer of the backpressure, because they never time out. One
        // unavailable partition would otherwise fill that buffer and pause all publishers.
        if (qos < 2) {
            backpressure.addToBuffer(keyBytes.length + publication.length, done);
        }
        backpressure
                .addToBacklog(partition, publication.length)
                .ifPresent(receipt -> record.headers().add(receipt.toHeader()));
        EdgeProducer.Acknowledged acknowledged = (offset, failure) -> {
            to.ended();
            if (failure == null) {
                callback.stored(sender, new SourcePosition(to.generation.number(), partition, offset), done);
            } else {
                done.completeExceptionally(failure);
            }
        };
        sender.send(record, acknowledged);
        return done;
    }
}
