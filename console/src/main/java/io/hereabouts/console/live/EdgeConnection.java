package io.hereabouts.console.live;

import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.exceptions.MqttEncodeException;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5DisconnectException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5MessageException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5PubAckException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5PubRecException;
import com.hivemq.client.mqtt.mqtt5.message.auth.Mqtt5SimpleAuth;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.console.http.Request;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.runtime.mqtt.MqttCredentials;
import io.hereabouts.runtime.mqtt.MqttFailures;
import io.hereabouts.schemas.mqtt.ConsoleClientIds;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.security.Credentials;
import io.hereabouts.security.HttpAuthenticator;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * An MQTT connection from the console to an edge, made with the credentials of an HTTP caller. The MQTT session ends
 * with the connection. If the edge refuses a packet, the method throws an {@link HttpStatusException} with a matching
 * status. Thread-safe.
 */
final class EdgeConnection implements AutoCloseable {

    private static final int TIMEOUT_SECONDS = 40;

    /** If the oldest unacknowledged message has waited longer, as above a rate limit, further requests get 429. */
    private static final Duration MAX_BACKLOG = Duration.ofSeconds(10);

    private final URI edge;
    private final boolean isAnonymous;
    private final String id = ConsoleClientIds.random();
    private final Mqtt5AsyncClient client;
    private final BlockingQueue<String> end = new LinkedBlockingQueue<>();
    private final CompletableFuture<?> connected;

    /** The {@link System#nanoTime} at which each unacknowledged message was sent. The edge acknowledges in order. */
    private final Queue<Long> unacknowledged = new ConcurrentLinkedQueue<>();

    /** Begins to connect, and returns at once. */
    EdgeConnection(ConsoleConfig config, Optional<Mqtt5SimpleAuth> credentials, Mqtt5UserProperties properties) {
        this.edge = config.edge();
        this.isAnonymous = credentials.isEmpty();
        Mqtt5ClientBuilder builder = Mqtt5Client.builder()
                .serverHost(edge.getHost())
                .serverPort(edge.getPort())
                .addDisconnectedListener(context -> end.add(MqttFailures.of(context.getCause())));
        if (config.edgeHasTls()) {
            builder = builder.sslConfig()
                    .trustManagerFactory(config.trust().orElse(null))
                    .applySslConfig();
        }
        if (edge.getScheme().startsWith("ws")) {
            builder = builder.webSocketConfig().serverPath(edge.getPath()).applyWebSocketConfig();
        }
        this.client = builder.identifier(id).buildAsync();
        // The client would define a topic alias even by a message that is too large to send. The edge would then close
        // the connection at the next use of that alias.
        this.connected = client.connectWith()
                .simpleAuth(credentials.orElse(null))
                .userProperties(properties)
                .restrictions()
                .sendTopicAliasMaximum(0)
                .applyRestrictions()
                .send();
    }

    /** Converts the header {@code Authorization} into the credentials of a CONNECT; empty for an anonymous caller. */
    static Optional<Mqtt5SimpleAuth> credentials(@Nullable String authorization) {
        Credentials credentials = HttpAuthenticator.credentials(authorization);
        return Request.parsed(
                "Authorization",
                () -> credentials
                        .password()
                        .map(password -> MqttCredentials.of(credentials.user().orElse(null), password)));
    }

    String id() {
        return id;
    }

    void awaitConnected() throws InterruptedException {
        await(connected);
    }

    /**
     * Registers the listener for all incoming messages.
     *
     * @param listener must not block, because a message is acknowledged only when the listener returns
     */
    void listen(Consumer<Mqtt5Publish> listener) {
        client.publishes(MqttGlobalPublishFilter.ALL, listener);
    }

    /** Subscribes, waits for the SUBACK, and returns its reason string, if any. */
    Optional<String> subscribe(Mqtt5Subscribe subscribe) throws InterruptedException {
        return await(client.subscribe(subscribe)).getReasonString().map(Object::toString);
    }

    /** Publishes after the CONNACK, and waits for the answer. A permit is held for as long as the message is kept. */
    void publish(Mqtt5Publish publish, Supplier<Shares.Permit> permits) throws InterruptedException {
        awaitConnected();
        Long oldest = unacknowledged.peek();
        if (oldest != null && System.nanoTime() - oldest > MAX_BACKLOG.toNanos()) {
            throw new HttpStatusException(
                    429, "earlier messages of this user still wait for its rate limit or for Kafka; try again later");
        }
        Shares.Permit permit = permits.get();
        unacknowledged.add(System.nanoTime());
        var answer = client.publish(publish).whenComplete((result, failure) -> {
            unacknowledged.poll();
            permit.close();
        });
        Optional<Throwable> error = await(answer).getError();
        if (error.isPresent()) {
            throw refusal(error.get());
        }
    }

    /** Returns whether the connection has failed or ended, unless {@link #awaitEnd} has reported that already. */
    boolean hasEnded() {
        return !end.isEmpty();
    }

    /**
     * Waits for the connection to end, and returns the reason. Returns null if it is still open after {@code atMost}.
     */
    @Nullable
    String awaitEnd(Duration atMost) throws InterruptedException {
        return end.poll(atMost.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        // If the CONNACK has not arrived yet, the client disconnects as soon as it arrives.
        var _ = connected.thenCompose(ack -> client.disconnect());
    }

    private <T> T await(CompletableFuture<T> answer) throws InterruptedException {
        try {
            return answer.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw refusal(e);
        } catch (TimeoutException e) {
            throw new HttpStatusException(503, "the edge at " + edge + " did not answer in " + TIMEOUT_SECONDS + " s");
        }
    }

    private HttpStatusException refusal(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof MqttEncodeException) {
                return new HttpStatusException(413, MqttFailures.of(cause));
            }
            if (cause instanceof Mqtt5MessageException refused) {
                return new HttpStatusException(status(refused), MqttFailures.of(cause));
            }
        }
        return new HttpStatusException(
                503, "no connection to the edge at " + edge + " (console.edge): " + MqttFailures.of(failure));
    }

    /** Returns the HTTP status that corresponds to the reason code of an MQTT refusal. */
    private int status(Mqtt5MessageException refusal) {
        if (refusal instanceof Mqtt5DisconnectException) {
            // Another request can be the cause, and Kafka may have stored the message.
            return 503;
        }
        boolean isOfPublish = refusal instanceof Mqtt5PubAckException || refusal instanceof Mqtt5PubRecException;
        return switch (MqttFailures.reasonCode(refusal).orElse(ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR)) {
            case BAD_USER_NAME_OR_PASSWORD, NOT_AUTHORIZED -> isAnonymous ? 401 : 403;
            // A rate limit only delays a PUBLISH, so its usual cause for this code is that Kafka cannot store it.
            case QUOTA_EXCEEDED -> isOfPublish ? 503 : 429;
            case CONNECTION_RATE_EXCEEDED -> 429;
            case UNSPECIFIED_ERROR, SERVER_UNAVAILABLE, SERVER_BUSY, SERVER_SHUTTING_DOWN -> 503;
            default -> 400;
        };
    }
}
