package io.hereabouts.testkit.mqtt;

import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.lifecycle.MqttClientAutoReconnect;
import com.hivemq.client.mqtt.lifecycle.MqttClientDisconnectedContext;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5BlockingClient;
import com.hivemq.client.mqtt.mqtt5.Mqtt5Client;
import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5ConnAckException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5DisconnectException;
import com.hivemq.client.mqtt.mqtt5.message.auth.Mqtt5SimpleAuth;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5Disconnect;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAck;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An MQTT 5 client for tests, which connects to a broker on the loopback address. It records the messages that it
 * receives, and why it was disconnected.
 *
 * <p>{@link #subscribe} and {@link #publish} block, and throw an exception if the broker refuses. The methods named
 * {@code ...Async} never complete exceptionally, but report a refusal as an {@link Ack}. For anything else, use the
 * underlying HiveMQ MQTT Client through {@link #blocking} or {@link #async}. Thread-safe.
 */
public final class MqttTestClient implements AutoCloseable {

    private static final Duration DISCONNECT_TIMEOUT = Duration.ofMinutes(1);

    private final BlockingQueue<Mqtt5Publish> received = new LinkedBlockingQueue<>();
    private final CompletableFuture<Throwable> disconnectCause = new CompletableFuture<>();
    private final Mqtt5AsyncClient client;
    private volatile boolean closed;

    private MqttTestClient(Builder builder) {
        client = builder.client
                .addDisconnectedListener(context -> {
                    disconnectCause.complete(context.getCause());
                    if (closed) {
                        context.getReconnector().reconnect(false);
                    }
                })
                .buildAsync();
        Consumer<Mqtt5Publish> listener = builder.listener == null ? received::add : builder.listener;
        if (builder.manualAcknowledgement) {
            client.publishes(MqttGlobalPublishFilter.ALL, listener, Runnable::run, true);
        } else {
            client.publishes(MqttGlobalPublishFilter.ALL, listener);
        }
    }

    public static Builder builder(int port, String clientId) {
        return new Builder(port, clientId);
    }

    /** Creates a client without connecting it. */
    public static MqttTestClient create(int port, String clientId) {
        return builder(port, clientId).build();
    }

    /** Creates a client, and connects it with Clean Start. */
    public static MqttTestClient connected(int port, String clientId) {
        return create(port, clientId).connect();
    }

    /**
     * Creates a client that passes its messages to a listener instead of recording them, and connects it with Clean
     * Start.
     */
    public static MqttTestClient connected(int port, String clientId, Consumer<Mqtt5Publish> listener) {
        return builder(port, clientId).listener(listener).build().connect();
    }

    public Mqtt5BlockingClient blocking() {
        return client.toBlocking();
    }

    public Mqtt5AsyncClient async() {
        return client;
    }

    /** Connects with Clean Start; the session ends with the connection. */
    public MqttTestClient connect() {
        blocking().connect();
        return this;
    }

    /** Connects with Clean Start, and returns the reason code of the CONNACK. A refusal does not throw an exception. */
    public int tryConnect() {
        try {
            return blocking().connect().getReasonCode().getCode();
        } catch (Mqtt5ConnAckException e) {
            return e.getMqttMessage().getReasonCode().getCode();
        }
    }

    /** Connects with Clean Start and this Session Expiry Interval. */
    public MqttTestClient startSession(long expirySeconds) {
        blocking().connectWith().sessionExpiryInterval(expirySeconds).send();
        return this;
    }

    /** Connects like {@link #startSession}, with a will of QoS 1 that is delayed until the session ends. */
    public void startSessionWithDelayedWill(long expirySeconds, String topic, String payload) {
        blocking()
                .connectWith()
                .sessionExpiryInterval(expirySeconds)
                .willPublish()
                .topic(topic)
                .qos(MqttQos.AT_LEAST_ONCE)
                .payload(payload.getBytes(StandardCharsets.UTF_8))
                .delayInterval(expirySeconds)
                .applyWillPublish()
                .send();
    }

    /** Disconnects with reason code 0x04, so that the broker keeps the will. */
    public void disconnectWithWill() {
        blocking()
                .disconnectWith()
                .reasonCode(Mqtt5DisconnectReasonCode.DISCONNECT_WITH_WILL_MESSAGE)
                .send();
    }

    /**
     * Connects without Clean Start and with this Session Expiry Interval. Returns the Session Present flag of the
     * CONNACK.
     */
    public boolean resumeSession(long expirySeconds) {
        return blocking()
                .connectWith()
                .cleanStart(false)
                .sessionExpiryInterval(expirySeconds)
                .send()
                .isSessionPresent();
    }

    /** Disconnects. The broker keeps the session until its Session Expiry Interval has elapsed. */
    public void disconnect() {
        blocking().disconnect();
    }

    /** Disconnects with a Session Expiry Interval of 0, so that the broker discards the session. */
    public void endSession() {
        blocking().disconnectWith().sessionExpiryInterval(0).send();
    }

    public boolean isConnected() {
        return client.getState().isConnected();
    }

    /** Returns why the client's first connection ended or failed, or empty if that has not happened yet. */
    public Optional<Throwable> disconnectCause() {
        return Optional.ofNullable(disconnectCause.getNow(null));
    }

    /**
     * Waits up to a minute for the broker's DISCONNECT on the client's first connection, and returns it. Fails if the
     * connection ends in any other way.
     */
    public Mqtt5Disconnect awaitDisconnect() {
        Throwable cause = disconnectCause
                .copy()
                .orTimeout(DISCONNECT_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .join();
        if (cause instanceof Mqtt5DisconnectException e) {
            return e.getMqttMessage();
        }
        throw new AssertionError("Expected a DISCONNECT, but the connection ended with " + cause, cause);
    }

    /**
     * Subscribes to one topic filter, and waits for the SUBACK. User properties are given as alternating names and
     * values.
     */
    public Mqtt5SubAck subscribe(String topicFilter, MqttQos qos, String... userProperties) {
        return blocking().subscribe(MqttPackets.subscription(topicFilter, qos, userProperties));
    }

    /**
     * Publishes a message, and waits for its acknowledgement. User properties are given as alternating names and
     * values.
     */
    public void publish(String topic, MqttQos qos, String payload, String... userProperties) {
        blocking().publish(MqttPackets.message(topic, qos, payload, userProperties));
    }

    /** Sends a plain subscription, without waiting for the SUBACK. */
    public CompletableFuture<Ack> subscribeAsync(String topicFilter, int qos) {
        return sendSubscribe(topicFilter, qos);
    }

    /** Subscribes to a neighborhood, without waiting for the SUBACK. The descriptor may contain line breaks. */
    public CompletableFuture<Ack> subscribeAsync(
            String topicFilter, int qos, String descriptor, String neighborhoodId) {
        return sendSubscribe(topicFilter, qos, "neighborhood", descriptor, "neighborhood-id", neighborhoodId);
    }

    private CompletableFuture<Ack> sendSubscribe(String topicFilter, int qos, String... userProperties) {
        return client.subscribe(MqttPackets.subscription(topicFilter, MqttPackets.qos(qos), userProperties))
                .handle((suback, e) ->
                        e == null ? Ack.granted(suback.getReasonCodes().get(0).getCode()) : Ack.of(e));
    }

    /** Publishes with one user property {@code entity} for each of these entities. */
    public CompletableFuture<Ack> publishAsync(String topic, int qos, String payload, String... entities) {
        String[] userProperties = Arrays.stream(entities)
                .flatMap(entity -> Stream.of("entity", entity))
                .toArray(String[]::new);
        return publishAsync(MqttPackets.message(topic, MqttPackets.qos(qos), payload, userProperties));
    }

    /**
     * Publishes without waiting. The future completes with {@link Ack#SUCCESS} for any reason code below 0x80, and at
     * QoS 0 when the packet has been written.
     */
    public CompletableFuture<Ack> publishAsync(Mqtt5Publish publish) {
        return client.publish(publish)
                .handle((result, e) ->
                        e == null ? result.getError().map(Ack::of).orElse(Ack.SUCCESS) : Ack.of(e));
    }

    /**
     * Returns the queue of received messages, oldest first. A test may remove messages from it. The queue stays empty
     * if the client has a listener.
     */
    public BlockingQueue<Mqtt5Publish> received() {
        return received;
    }

    /** Returns the payloads of the messages that are currently in {@link #received}. */
    public List<String> payloads() {
        return received.stream().map(MqttPackets::payload).toList();
    }

    /** Disconnects if the client is connected, and stops reconnecting. Fails if that takes more than a minute. */
    @Override
    public void close() {
        closed = true;
        boolean ended = client.disconnect()
                .handle((disconnected, notConnected) -> true)
                .completeOnTimeout(false, DISCONNECT_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
                .join();
        if (!ended) {
            throw new IllegalStateException("Timed out after " + DISCONNECT_TIMEOUT.toSeconds() + " s disconnecting "
                    + client.getConfig()
                            .getClientIdentifier()
                            .map(Object::toString)
                            .orElse("a client"));
        }
    }

    /** A builder for a client with further options. Not thread-safe. */
    public static final class Builder {

        private Mqtt5ClientBuilder client;
        private @Nullable Consumer<Mqtt5Publish> listener;
        private boolean manualAcknowledgement;

        private Builder(int port, String clientId) {
            client = Mqtt5Client.builder()
                    .identifier(clientId)
                    .serverHost("127.0.0.1")
                    .serverPort(port);
        }

        /** Passes each message to this listener instead of recording it. */
        public Builder listener(Consumer<Mqtt5Publish> onMessage) {
            listener = onMessage;
            return this;
        }

        /** Acknowledges a message only when the test calls {@link Mqtt5Publish#acknowledge}. */
        public Builder manualAcknowledgement() {
            manualAcknowledgement = true;
            return this;
        }

        /** Sets the User Name and the Password of the CONNECT. A null value is omitted from the packet. */
        public Builder credentials(@Nullable String user, @Nullable String password) {
            var auth = Mqtt5SimpleAuth.builder();
            if (password != null) {
                byte[] bytes = password.getBytes(StandardCharsets.UTF_8);
                client = client.simpleAuth((user == null ? auth : auth.username(user))
                        .password(bytes)
                        .build());
            } else if (user != null) {
                client = client.simpleAuth(auth.username(user).build());
            }
            return this;
        }

        /**
         * Makes the client reconnect within a second after a lost connection, unless its session was taken over. The
         * client does not subscribe again by itself.
         */
        public Builder reconnecting() {
            client = client.automaticReconnect(MqttClientAutoReconnect.builder()
                            .initialDelay(100, TimeUnit.MILLISECONDS)
                            .maxDelay(1, TimeUnit.SECONDS)
                            .build())
                    .addDisconnectedListener(Builder::limitReconnect);
            return this;
        }

        /** Sets any other option, such as TLS or WebSocket. */
        public Builder configure(UnaryOperator<Mqtt5ClientBuilder> options) {
            client = options.apply(client);
            return this;
        }

        /** Creates the client without connecting it. */
        public MqttTestClient build() {
            return new MqttTestClient(this);
        }

        private static void limitReconnect(MqttClientDisconnectedContext context) {
            if (context.getCause() instanceof Mqtt5DisconnectException e
                    && e.getMqttMessage().getReasonCode() == Mqtt5DisconnectReasonCode.SESSION_TAKEN_OVER) {
                context.getReconnector().reconnect(false);
            } else if (context.getReconnector().isReconnect()) {
                context.getReconnector().resubscribeIfSessionExpired(false);
            }
        }
    }
}
