package io.hereabouts.cluster.publish;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.avro.Publication;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;

/** The destination of replayed publications, such as Kafka or an edge. Not thread-safe. */
public interface PublicationSink extends AutoCloseable {

    /** Begins a publication that reports no reading, such as a request to the tracker. It has QoS 1 and a new id. */
    static Publication.Builder command(String publisher, String topic, String payload) {
        return Publication.newBuilder()
                .setTopic(topic)
                .setPublicationId(UUID.randomUUID().toString().replace("-", ""))
                .setPublisher(publisher)
                .setEdge("")
                .setQos(1)
                .setRetain(false)
                .setEventTime(System.currentTimeMillis())
                .setUserProperties(List.of())
                .setPayload(ByteBuffer.wrap(payload.getBytes(StandardCharsets.UTF_8)));
    }

    /**
     * Sends a publication asynchronously, preserving the order of each entity's publications. Blocks while too many
     * publications are unacknowledged.
     *
     * @throws SinkFailedException if this or an earlier publication could not be sent; the sink is unusable afterwards
     */
    void send(EntityId entity, Publication publication) throws SinkFailedException, InterruptedException;

    /**
     * Sends a publication like {@link #send}, for a row whose position was left out, for example because it is 0,0.
     * A sink that checks the entity ids then knows that the entity need not be in the world model.
     */
    default void sendWithoutFix(EntityId entity, Publication publication)
            throws SinkFailedException, InterruptedException {
        send(entity, publication);
    }

    /**
     * Blocks until one more publication of history may be sent without delaying live publications. A caller that sends
     * only live publications does not call this method.
     *
     * @param onWait receives what the sink is waiting for, such as {@code the edge}, whenever a wait is noticeable
     */
    default void awaitCapacity(Consumer<String> onWait) throws SinkFailedException, InterruptedException {}

    /** Returns the reason for which {@link #send} would fail for the time being, such as a full disk. */
    default Optional<String> outage() {
        return Optional.empty();
    }

    /** Blocks until every publication that was sent has been acknowledged or rejected. */
    void flush() throws SinkFailedException, InterruptedException;

    long acknowledged();

    /**
     * Returns the number of publications that the destination has rejected so far, by reason. Such a rejection is
     * permanent and affects only one publication, so the replay continues.
     */
    default Map<String, Long> refused() {
        return Map.of();
    }

    @Override
    void close();

    /** Thrown when a sink cannot send a publication and cannot continue. */
    final class SinkFailedException extends Exception {
        private static final long serialVersionUID = 1L;

        public SinkFailedException(String message, Throwable cause) {
            super(message, cause);
        }
    }
}
