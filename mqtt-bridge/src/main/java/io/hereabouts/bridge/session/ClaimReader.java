package io.hereabouts.bridge.session;

import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.schemas.avro.SessionClaim;
import io.hereabouts.schemas.kafka.TopicFollower;
import io.hereabouts.schemas.kafka.TopicReader;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.schemas.record.UndecodableException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the claims of all edges in the Kafka topic {@code sessions}. It begins at the end of the topic, because this
 * edge claims its sessions after that. Stateless.
 */
final class ClaimReader {

    private static final Logger LOG = LoggerFactory.getLogger(ClaimReader.class);

    private ClaimReader() {}

    /** Passes each record to the claims, on the edge's thread. */
    static void follow(EdgeRuntime runtime, Claims claims) {
        TopicReader reader = runtime.reader("sessions")
                .assign(runtime.config().topics().sessions())
                .seekToEnd();
        runtime.follow(new TopicFollower(reader, () -> {
            List<ConsumerRecord<byte[], byte[]>> records = reader.poll();
            if (!records.isEmpty()) {
                CompletableFuture.runAsync(() -> records.forEach(record -> apply(record, claims)), runtime.loop())
                        .join();
            }
        }));
    }

    private static void apply(ConsumerRecord<byte[], byte[]> record, Claims claims) {
        try {
            claims.read(
                    new String(record.key(), StandardCharsets.UTF_8),
                    record.value() == null ? null : claim(Framing.decode(record.value(), SessionClaim.class)));
        } catch (UndecodableException e) {
            LOG.warn("Skipping the session claim at offset {}: {}", record.offset(), e.getMessage());
        }
    }

    static Claim claim(SessionClaim record) {
        return new Claim(
                new Claim.Holder(record.getEdge(), record.getRun()),
                record.getConnection(),
                record.getUser(),
                record.getReasserted());
    }
}
