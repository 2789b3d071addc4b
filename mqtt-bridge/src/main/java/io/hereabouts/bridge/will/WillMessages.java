package io.hereabouts.bridge.will;

import io.hereabouts.bridge.publish.Publishing;
import io.hereabouts.bridge.runtime.EdgeProducers;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.runtime.SessionListener;
import io.hereabouts.schemas.mqtt.DropReason;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Keeps the wills of an edge's clients in Kafka, and publishes them when their connections or the edge end. Owned by
 * the edge's thread, but for the methods that say otherwise.
 */
public final class WillMessages implements SessionListener {

    /** The result of {@link #store}. */
    public enum Stored {
        OK,
        /** The wills of this edge's clients take too much memory. */
        BUFFER_FULL,
        /** Kafka has not acknowledged it within {@code edge.publish-timeout}. */
        KAFKA_DOWN
    }

    /** Memory that the wills of all clients may take together. */
    private static final long MAX_BYTES = 64L << 20;

    private final EdgeRuntime runtime;
    private final BooleanSupplier kafkaDown;
    private final Wills wills;

    public WillMessages(EdgeRuntime runtime, EdgeProducers producers, Publishing publishing) {
        WillWriter writer = new WillWriter(runtime, producers.control(), publishing);
        this.runtime = runtime;
        this.kafkaDown = producers.kafkaDown();
        this.wills = new Wills(writer, MAX_BYTES);
        runtime.every(EdgeRuntime.TICK, () -> wills.tick(runtime.now()));
        runtime.every(runtime.config().timing().retry(), writer::retry);
        runtime.onFenced(wills::abandon);
        runtime.onFenced(writer::abandon);
        runtime.onClose(wills::end);
        runtime.flushedWhen(() -> writer.unsettled() == 0);
    }

    /**
     * Stores the will of a connection that is about to be accepted. Thread-safe.
     *
     * @param closed whether the connection has ended meanwhile
     */
    public CompletableFuture<Stored> store(ClientWill will, BooleanSupplier closed) {
        if (kafkaDown.getAsBoolean()) {
            return CompletableFuture.completedFuture(Stored.KAFKA_DOWN);
        }
        CompletableFuture<Stored> stored = new CompletableFuture<>();
        runtime.loop().execute(() -> {
            // if the connection is closed after this check, the loop hears of that after this task
            if (!closed.getAsBoolean() && !wills.register(will, () -> stored.complete(Stored.OK))) {
                stored.complete(Stored.BUFFER_FULL);
            }
        });
        return stored.completeOnTimeout(
                Stored.KAFKA_DOWN, runtime.config().timing().publishTimeout().toMillis(), TimeUnit.MILLISECONDS);
    }

    /**
     * Stores a will for the clients of other edges, before its connection is reported. Nothing waits for Kafka, because
     * HiveMQ has the will for the clients of this edge in any case. Thread-safe.
     */
    public void storeBridged(ClientWill will) {
        runtime.loop().execute(() -> {
            if (!wills.register(will, () -> {})) {
                runtime.metrics()
                        .dropped(DropReason.NOT_BRIDGED, will.publication().getQos());
            }
        });
    }

    /** Discards the will of a connection that has sent a DISCONNECT with reason 0x00. Thread-safe. */
    public void discard(String client, long connection) {
        runtime.loop().execute(() -> wills.disconnected(client, connection, true, 0, runtime.now()));
    }

    @Override
    public void connected(Accepted connection, long now) {
        wills.connected(connection.client(), connection.connection(), connection.newSession());
    }

    @Override
    public void closed(Closed connection, long now) {
        wills.disconnected(
                connection.client(),
                connection.connection(),
                connection.discardsWill(),
                connection.sessionExpirySeconds(),
                now);
    }

    @Override
    public void sessionEnded(String client, long now) {
        wills.sessionEnded(client);
    }

    @Override
    public Collection<String> clients() {
        return wills.waiting();
    }
}
