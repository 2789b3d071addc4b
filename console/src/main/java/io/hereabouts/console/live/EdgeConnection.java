package io.hereabouts.console.live;

import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.exceptions.MqttEncodeException;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5MessageException;
import com.hivemq.client.mqtt.mqtt5.message.auth.Mqtt5SimpleAuth;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.console.http.Request;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.runtime.mqtt.MqttCredentials;
import io.hereabouts.runtime.mqtt.MqttFailures;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.security.Credentials;
import io.hereabouts.security.HttpAuthenticator;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * An MQTT connection from the console to an edge, made with the credentials of an HTTP caller. The MQTT session ends
 * with the connection. If the edge refuses a packet, the method throws an {@link HttpStatusException} with a matching
 * status. Not thread-safe.
 */
final class EdgeConnection implements AutoCloseable {

    private static final int TIMEOUT_SECONDS = 40;

    private final URI edge;
    private final Shares.Permit permit;
    private final Request request;
    private final String id;
    private final Mqtt5AsyncClient client;
    private final BlockingQueue<String> end = new LinkedBlockingQueue<>();
    private CompletableFuture<?> connected = new CompletableFuture<>();

    EdgeConnection(ConsoleConfig config, Shares clients, Request request) {
        this.edge = config.edge();
        this.request = request;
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
        this.id = "console-" + UUID.randomUUID();
        this.client = builder.identifier(id).buildAsync();
        this.permit = clients.acquire(request.caller().owner());
    }

    String id() {
        return id;
    }

    void connect(Mqtt5UserProperties properties) throws InterruptedException {
        Credentials credentials = HttpAuthenticator.credentials(request.authorization());
        Mqtt5SimpleAuth auth = Request.parsed("Authorization", () -> credentials
                        .password()
                        .map(password -> MqttCredentials.of(credentials.user().orElse(null), password)))
                .orElse(null);
        connected =
                client.connectWith().simpleAuth(auth).userProperties(properties).send();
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

    void publish(Mqtt5Publish publish) throws InterruptedException {
        Optional<Throwable> error = await(client.publish(publish)).getError();
        if (error.isPresent()) {
            throw refusal(error.get());
        }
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
        var unused = connected.thenCompose(ack -> client.disconnect());
        permit.close();
    }

    private <T> T await(CompletableFuture<T> answer) throws InterruptedException {
        try {
            return answer.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw refusal(e);
        } catch (TimeoutException e) {
            throw new HttpStatusException(504, "the edge at " + edge + " did not answer in " + TIMEOUT_SECONDS + " s");
        }
    }

    private HttpStatusException refusal(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof MqttEncodeException) {
                return new HttpStatusException(413, MqttFailures.of(cause));
            }
            if (cause instanceof Mqtt5MessageException) {
                return new HttpStatusException(status(cause), MqttFailures.of(cause));
            }
        }
        return new HttpStatusException(
                502, "no connection to the edge at " + edge + " (console.edge): " + MqttFailures.of(failure));
    }

    /** Returns the HTTP status that corresponds to the reason code of an MQTT refusal. */
    private int status(Throwable refusal) {
        return switch (MqttFailures.reasonCode(refusal).orElse(ReasonCode.IMPLEMENTATION_SPECIFIC_ERROR)) {
            case BAD_USER_NAME_OR_PASSWORD, NOT_AUTHORIZED -> request.authorization() == null ? 401 : 403;
            case QUOTA_EXCEEDED, CONNECTION_RATE_EXCEEDED -> 429;
            case UNSPECIFIED_ERROR, SERVER_UNAVAILABLE, SERVER_BUSY, SERVER_SHUTTING_DOWN -> 503;
            default -> 400;
        };
    }
}
