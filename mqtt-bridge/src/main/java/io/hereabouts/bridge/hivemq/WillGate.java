package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.async.Async;
import com.hivemq.extension.sdk.api.async.TimeoutFallback;
import com.hivemq.extension.sdk.api.auth.parameter.SimpleAuthOutput;
import com.hivemq.extension.sdk.api.interceptor.connack.parameter.ConnackOutboundOutput;
import com.hivemq.extension.sdk.api.packets.connect.ConnackReasonCode;
import io.hereabouts.bridge.publish.PublishRules;
import io.hereabouts.bridge.will.ClientWill;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Stores the will of a CONNECT in Kafka before the client is told that it is connected. Only an authenticator can
 * refuse a CONNECT with a reason. Where another extension authenticates, the CONNACK is held instead, and a client
 * whose will cannot be stored is disconnected right after it. Thread-safe.
 */
final class WillGate {

    private static final int SERVER_UNAVAILABLE = 0x88;
    private static final int QUOTA_EXCEEDED = 0x97;

    private final Bridge bridge;
    private final BrokerServices broker;

    WillGate(Bridge bridge, BrokerServices broker) {
        this.bridge = bridge;
        this.broker = broker;
    }

    /** How long {@link #keep} may take. */
    Duration patience(Connection connection) {
        return connection.will.spatial().isPresent() ? bridge.publishTimeout() : Duration.ZERO;
    }

    /**
     * Stores the will. Completes with the reason for which the CONNECT is refused; empty if Kafka has the will, or
     * there is none.
     */
    CompletableFuture<Optional<RefusedWill>> keep(Connection connection) {
        return connection
                .will
                .spatial()
                .map(will -> connection.keptWill(() -> keep(connection, will)))
                .orElseGet(() -> CompletableFuture.completedFuture(Optional.empty()));
    }

    private CompletableFuture<Optional<RefusedWill>> keep(Connection connection, ClientWill will) {
        if (bridge.kafkaDown().getAsBoolean()) {
            return CompletableFuture.completedFuture(Optional.of(notKept()));
        }
        CompletableFuture<Optional<RefusedWill>> kept = new CompletableFuture<>();
        bridge.loop().execute(() -> {
            // if the connection is closed after this check, the loop hears of that after this task
            if (!connection.isClosed()
                    && !bridge.clients().wills().announce(will, () -> kept.complete(Optional.empty()))) {
                kept.complete(Optional.of(new RefusedWill(
                        "will_no_room",
                        QUOTA_EXCEEDED,
                        "the wills of this edge's clients take too much memory, try again later")));
            }
        });
        return kept.completeOnTimeout(
                Optional.of(notKept()), bridge.publishTimeout().toMillis(), TimeUnit.MILLISECONDS);
    }

    private RefusedWill notKept() {
        return new RefusedWill("will_kafka_down", SERVER_UNAVAILABLE, "Kafka has not taken the will, try again later");
    }

    /** Without a security file: lets the client in when its will is stored. */
    void admit(Connection connection, SimpleAuthOutput output) {
        Async<SimpleAuthOutput> held = output.async(
                beyondTimeout(),
                TimeoutFallback.FAILURE,
                ConnackReasonCode.SERVER_BUSY,
                "the will was not kept in time");
        var unused = keep(connection).thenAccept(refused -> {
            if (refused.isPresent()) {
                refuse(refused.get(), held.getOutput());
            } else {
                held.getOutput().authenticateSuccessfully();
            }
            held.resume();
        });
    }

    void refuse(RefusedWill will, SimpleAuthOutput output) {
        bridge.metrics().refused("connect", will.counted());
        output.failAuthentication(ReasonCodes.connack(will.code()), will.reason());
    }

    /**
     * The client has been let in, by whatever extension. Makes sure that it may publish its will, and that Kafka has
     * the will.
     */
    void accepted(Connection connection, ConnackOutboundOutput output) {
        ClientWill will = connection.will.spatial().orElse(null);
        if (will == null) {
            return;
        }
        if (!connection.mayPublish(will)) {
            RefusedWill denied =
                    RefusedWill.of(PublishRules.notAuthorized(will.publication().getTopic(), will.entity()));
            bridge.audit()
                    .denied(
                            "connect",
                            connection.client,
                            connection.user(),
                            connection.address,
                            denied.counted(),
                            denied.reason());
            disconnect(connection, denied);
            return;
        }
        CompletableFuture<Optional<RefusedWill>> kept = keep(connection);
        if (kept.isDone()) {
            kept.join().ifPresent(refused -> disconnect(connection, refused));
            return;
        }
        Async<ConnackOutboundOutput> held = output.async(beyondTimeout());
        var unused = kept.thenAccept(refused -> {
            held.resume();
            refused.ifPresent(why -> disconnect(connection, why));
        });
    }

    /**
     * Keeps a will for the clients of other edges. To be called on the edge's thread, before that hears of the
     * connection. Nothing waits until Kafka has the will, because HiveMQ has it for the clients of this edge in any
     * case.
     */
    void carry(ClientWill will) {
        if (!bridge.clients().wills().announce(will, () -> {})) {
            bridge.metrics().dropped("not_carried", will.publication().getQos());
        }
    }

    private void disconnect(Connection connection, RefusedWill refused) {
        bridge.metrics().refused("connect", refused.counted());
        connection.giveUpWill();
        var unused = broker.disconnect(connection.client, refused.code(), refused.reason());
    }

    private Duration beyondTimeout() {
        return bridge.publishTimeout().multipliedBy(2).plusSeconds(30);
    }
}
