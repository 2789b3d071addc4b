package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.auth.Authorizer;
import com.hivemq.extension.sdk.api.auth.PublishAuthorizer;
import com.hivemq.extension.sdk.api.auth.SubscriptionAuthorizer;
import com.hivemq.extension.sdk.api.auth.parameter.PublishAuthorizerInput;
import com.hivemq.extension.sdk.api.auth.parameter.PublishAuthorizerOutput;
import com.hivemq.extension.sdk.api.auth.parameter.SubscriptionAuthorizerInput;
import com.hivemq.extension.sdk.api.auth.parameter.SubscriptionAuthorizerOutput;
import io.hereabouts.schemas.mqtt.ReasonCode;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Closes the connections that a running HiveMQ had before the edge started. They have no interceptors: what they
 * publish would neither be checked nor reach Kafka. HiveMQ closes a connection when the DISCONNECT is written, which a
 * client that reads nothing delays indefinitely; until then all its packets are refused. Thread-safe.
 */
final class PreexistingConnections implements PublishAuthorizer, SubscriptionAuthorizer {

    private static final long CLOSING_SECONDS = 5;

    private final HiveMqBroker broker;
    private final Set<String> closing = ConcurrentHashMap.newKeySet();

    PreexistingConnections(HiveMqBroker broker) {
        this.broker = broker;
    }

    /** Completes when the connections are closed, or after some seconds. */
    CompletableFuture<Void> end(List<String> clients) {
        return CompletableFuture.allOf(clients.stream().map(this::end).toArray(CompletableFuture<?>[]::new))
                .completeOnTimeout(null, CLOSING_SECONDS, TimeUnit.SECONDS);
    }

    private CompletableFuture<?> end(String client) {
        closing.add(client);
        return broker.disconnect(client, ReasonCode.ADMINISTRATIVE_ACTION, "the edge has started anew: connect again")
                .thenRun(() -> closing.remove(client))
                .toCompletableFuture();
    }

    /** For a connection that the edge does not know; null if it is one that has had interceptors and has just ended. */
    @Nullable
    Authorizer authorizer(String client) {
        return closing.contains(client) ? this : null;
    }

    @Override
    public void authorizePublish(PublishAuthorizerInput input, PublishAuthorizerOutput output) {
        output.failAuthorization();
    }

    @Override
    public void authorizeSubscribe(SubscriptionAuthorizerInput input, SubscriptionAuthorizerOutput output) {
        output.failAuthorization();
    }
}
