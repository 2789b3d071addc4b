package io.hereabouts.bridge.publish;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntSupplier;

/**
 * What the PUBREC of each QoS 2 PUBLISH waits for, kept by session from the PUBLISH to its PUBREL: until Kafka has
 * acknowledged the publication; forever if it was refused; not at all if HiveMQ alone deals with it.
 *
 * <p>HiveMQ records each packet id that it has received. If the session sends the PUBLISH again, on whatever
 * connection, HiveMQ answers with success and does not call the inbound interceptor, so that PUBREC has to wait for the
 * same. HiveMQ keeps these ids even when a session ends: a PUBREC for a packet id that is not here answers a PUBLISH
 * that was never accepted. Thread-safe.
 */
public final class PendingPubrecs {

    private final Map<String, Map<Integer, CompletableFuture<Void>>> byClient = new ConcurrentHashMap<>();

    private final Optional<UnreleasedIds> onDisk;

    /** @param onDisk is notified whenever a packet id is released */
    PendingPubrecs(Optional<UnreleasedIds> onDisk) {
        this.onDisk = onDisk;
    }

    /** A PUBLISH was received; its PUBREC may go when this is done. */
    public void hold(String client, int packetId, CompletableFuture<Void> stored) {
        byClient.compute(client, (c, held) -> {
            Map<Integer, CompletableFuture<Void>> ofClient = held == null ? new ConcurrentHashMap<>() : held;
            ofClient.put(packetId, stored);
            return ofClient;
        });
    }

    /** What the PUBREC waits for; empty if the session's PUBLISH was not received. */
    public Optional<CompletableFuture<Void>> of(String client, int packetId) {
        Map<Integer, CompletableFuture<Void>> ofClient = byClient.get(client);
        return ofClient == null ? Optional.empty() : Optional.ofNullable(ofClient.get(packetId));
    }

    /**
     * Whether a PUBLISH that comes was taken before. HiveMQ calls the inbound interceptor for such a one, too, if it
     * has lost its notes of the client id: it drops them when any connection with that id ends whose session is not to
     * last, even one that it refused.
     */
    public boolean isAccepted(String client, int packetId) {
        return of(client, packetId)
                .filter(stored -> !stored.isCompletedExceptionally())
                .isPresent();
    }

    /** The PUBREL has come. Removes clients for which nothing is held, because clients may use any number of ids. */
    public void released(String client, int packetId) {
        onDisk.ifPresent(ids -> ids.released(client, packetId));
        byClient.computeIfPresent(client, (c, ofClient) -> {
            ofClient.remove(packetId);
            return ofClient.isEmpty() ? null : ofClient;
        });
    }

    /** The session has ended, or a new one begins. What was taken goes to Kafka all the same. */
    public void forget(String client) {
        onDisk.ifPresent(ids -> ids.forget(client));
        byClient.remove(client);
    }

    /** The client is done with the packet id of a PUBLISH that was refused; HiveMQ may still know the id. */
    public void refused(String client, int packetId) {
        onDisk.ifPresent(ids -> ids.released(client, packetId));
    }

    /**
     * The publication-id for a QoS 2 PUBLISH: the one that an earlier process gave it, else the fresh one.
     *
     * @param checksum of the message, to distinguish it from another with the same packet id
     */
    public String publicationId(String client, int packetId, IntSupplier checksum, String fresh) {
        return onDisk.map(ids -> ids.idOf(client, packetId, checksum.getAsInt(), fresh))
                .orElse(fresh);
    }
}
