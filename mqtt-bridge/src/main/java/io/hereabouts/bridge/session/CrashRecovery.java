package io.hereabouts.bridge.session;

import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.KafkaConnection;
import io.hereabouts.schemas.kafka.OrphanedSessionCleanup;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.common.KafkaException;

/** Recovers the wills and claims that an earlier run of this edge left if it was killed. Stateless. */
final class CrashRecovery {

    private CrashRecovery() {}

    /**
     * Publishes the wills, because their connections have ended, and withdraws the edge's claims unless sessions are
     * persistent. To be called by the process that has the edge's lease, before there are clients.
     *
     * @return the claims of all edges if sessions are persistent, else none
     * @throws IllegalStateException if Kafka is unavailable
     */
    static StoredClaims run(EdgeRuntime runtime, Generations generations) throws InterruptedException {
        KafkaConnection kafka = runtime.config().kafka();
        TopicCatalogue topics = runtime.config().topics().at(generations.published());
        EdgeId edge = runtime.config().edge();
        try (KafkaProducer<byte[], byte[]> producer =
                new KafkaProducer<>(kafka.producer(runtime.clientId("recovery")))) {
            OrphanedSessionCleanup cleanup = new OrphanedSessionCleanup(kafka, topics, producer, runtime.clock());
            if (!runtime.config().persistsSessions()) {
                var unused = cleanup.cleanUp(edge);
                return new StoredClaims(edge.value(), Map.of());
            }
            var unused = cleanup.publishWills(edge);
            Map<String, Claim> claims = new HashMap<>();
            cleanup.claims().forEach((client, claim) -> claims.put(client, ClaimReader.claim(claim)));
            return new StoredClaims(edge.value(), claims);
        } catch (KafkaException e) {
            throw new IllegalStateException("what edge " + edge + " left behind: " + e.getMessage(), e);
        }
    }
}
