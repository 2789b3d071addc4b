package io.hereabouts.bridge.plain;

import io.hereabouts.bridge.publish.PublicationWriter;
import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.runtime.EdgeProducer;
import io.hereabouts.bridge.runtime.EdgeProducers;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.kafka.Partitions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Writes messages without an entity for the other edges, under their topic names. Messages to be retained also go to
 * the Kafka topic that keeps the last one of each topic name. Thread-safe; nothing blocks.
 */
final class MessageWriter implements Publishing.BridgedSink {

    private final EdgeProducer producer;
    private final EdgeProducer qos2Producer;
    private final Target messages;
    private final Target last;
    private final RetainedMessages retained;
    private final PublicationWriter publications;
    private final InstantSource clock;

    private record Target(String kafkaTopic, int partitions) {}

    /**
     * @param retained notified of each message to be retained, because the broker retains it by itself meanwhile
     * @param publications whose buffer limit for QoS 0 is shared
     */
    MessageWriter(
            EdgeProducers producers,
            TopicCatalogue topics,
            RetainedMessages retained,
            PublicationWriter publications,
            InstantSource clock) {
        this.producer = producers.publications();
        this.qos2Producer = producers.qos2();
        this.messages = new Target(topics.messages(), producer.partitionsOf(topics.messages()));
        this.last = new Target(topics.retainedMessages(), producer.partitionsOf(topics.retainedMessages()));
        this.retained = retained;
        this.publications = publications;
        this.clock = clock;
    }

    @Override
    public boolean canRetain(String topic, int framed) {
        return retained.hasCapacity(topic, framed);
    }

    @Override
    public CompletableFuture<Void> write(int qos, Publication message) {
        byte[] record = Framing.encode(message);
        if (!message.getRetain()) {
            return write(qos, message, record);
        }
        retained.writing(message.getTopic());
        return write(qos, message, record)
                .whenComplete((ok, failure) -> retained.written(message.getTopic(), clock.millis()));
    }

    private CompletableFuture<Void> write(int qos, Publication message, byte[] record) {
        return switch (qos) {
            case 0 -> publications.withinQos0Limit(record.length, () -> write(producer, message, record));
            case 1 -> write(producer, message, record);
            default -> write(qos2Producer, message, record);
        };
    }

    /** Sends both records at once, so that what the publisher sends next cannot overtake one of them. */
    private CompletableFuture<Void> write(EdgeProducer sender, Publication message, byte[] record) {
        CompletableFuture<Void> bridged = send(sender, messages, message.getTopic(), record);
        return message.getRetain()
                ? CompletableFuture.allOf(
                        bridged,
                        send(
                                sender,
                                last,
                                message.getTopic(),
                                message.getPayload().hasRemaining() ? record : null))
                : bridged;
    }

    private static CompletableFuture<Void> send(EdgeProducer sender, Target to, String topic, byte @Nullable [] value) {
        byte[] key = topic.getBytes(StandardCharsets.UTF_8);
        return sender.send(to.kafkaTopic(), Partitions.partitionOf(key, to.partitions()), key, value);
    }
}
