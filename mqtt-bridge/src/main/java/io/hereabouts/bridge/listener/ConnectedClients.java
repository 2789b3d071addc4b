package io.hereabouts.bridge.listener;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * The connection of each client id at this edge. Enforces {@code mqtt.max-connections}, and that a new connection takes
 * over from an earlier one with the same client id (MQTT 5.0 §3.1.4). Thread-safe.
 */
final class ConnectedClients {

    /** @param gone completes when this connection and all earlier ones with its client id have ended */
    private record Entry(Runnable takeOver, CompletableFuture<Void> gone) {}

    private final int limit;
    private final Map<String, Entry> byId = new HashMap<>();

    /** @param limit the maximum number of client ids */
    ConnectedClients(int limit) {
        this.limit = limit;
    }

    /**
     * Adds an authenticated connection, and disconnects the earlier connection of its client id.
     *
     * @param takeOver disconnects the new connection when a later one has the same client id
     * @param ended must complete when the new connection has ended
     * @return a future that completes when all earlier connections of the client id have ended; empty if the limit is
     *     reached
     */
    synchronized Optional<CompletableFuture<Void>> add(
            String client, Runnable takeOver, CompletableFuture<Void> ended) {
        Entry earlier = byId.get(client);
        if (earlier == null && byId.size() >= limit) {
            return Optional.empty();
        }
        CompletableFuture<Void> free = earlier == null ? CompletableFuture.completedFuture(null) : earlier.gone();
        var entry = new Entry(takeOver, CompletableFuture.allOf(free, ended));
        byId.put(client, entry);
        var _ = entry.gone().thenRun(() -> remove(client, entry));
        if (earlier != null) {
            earlier.takeOver().run();
        }
        return Optional.of(free);
    }

    private synchronized void remove(String client, Entry entry) {
        byId.remove(client, entry);
    }
}
