package io.hereabouts.connectors.sink;

import com.hivemq.client.mqtt.MqttGlobalPublishFilter;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.exceptions.MqttSessionExpiredException;
import com.hivemq.client.mqtt.lifecycle.MqttClientConnectedContext;
import com.hivemq.client.mqtt.lifecycle.MqttClientDisconnectedContext;
import com.hivemq.client.mqtt.mqtt5.Mqtt5AsyncClient;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperty;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5ConnAckException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5DisconnectException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5SubAckException;
import com.hivemq.client.mqtt.mqtt5.lifecycle.Mqtt5ClientConnectedContext;
import com.hivemq.client.mqtt.mqtt5.lifecycle.Mqtt5ClientDisconnectedContext;
import com.hivemq.client.mqtt.mqtt5.message.connect.Mqtt5Connect;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5RetainHandling;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5Subscribe;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAck;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.suback.Mqtt5SubAckReasonCode;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.runtime.mqtt.MqttFailures;
import io.hereabouts.runtime.mqtt.UserPropertyLookup;
import io.hereabouts.runtime.ops.Dependency;
import io.hereabouts.schemas.mqtt.EventTimeProperty;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.micrometer.core.instrument.Counter;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The persistent MQTT session through which a sink receives its messages. The client reconnects automatically, and
 * subscribes again if the edge has lost the session. The caller must {@linkplain Mqtt5Publish#acknowledge acknowledge}
 * each message. Thread-safe.
 *
 * <p>MQTT cannot list the subscriptions of a session, so a sink cannot remove the subscriptions of an earlier run. The
 * client id therefore ends in a hash of the values that identify the subscriptions: the topic filters, and the
 * {@code neighborhood-id} or {@code geofence-id}. If these values change, the sink starts a new session. If only the
 * neighborhood, the geofence or the content filter changes, the new subscription replaces the old subscription without
 * a gap.
 */
final class SinkSession implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SinkSession.class);

    /** The Session Expiry Interval. It equals Kafka's default retention of the offsets of a consumer group. */
    private static final Duration EXPIRY = Duration.ofDays(7);

    private static final String SUBSCRIBING = "the edge has not confirmed the subscription yet";

    private final Mqtt5AsyncClient client;
    private final Mqtt5Connect connect;
    private final Mqtt5Subscribe subscribe;
    private final Consumer<Mqtt5Publish> onMessage;
    private final Executor executor;
    private final Counter sessionsLost;
    private final CompletableFuture<String> end;

    private volatile @Nullable String disconnected = "the edge has not answered yet";
    private volatile @Nullable String unsubscribed = SUBSCRIBING;
    private volatile boolean wasConnected;
    private volatile boolean resumed;
    private volatile boolean closing;

    /**
     * Creates the MQTT client without connecting it.
     *
     * @param executor runs {@code onMessage} for one message at a time, in the order of arrival
     * @param end is completed with the reason if the edge permanently refuses the connection or the subscription, or if
     *     another sink takes over the session
     */
    SinkSession(
            String id,
            SinkConfig.Subscriber subscriber,
            Consumer<Mqtt5Publish> onMessage,
            Executor executor,
            Counter sessionsLost,
            CompletableFuture<String> end) {
        this.onMessage = onMessage;
        this.executor = executor;
        this.sessionsLost = sessionsLost;
        this.end = end;
        UserPropertyNames names = subscriber.names();
        this.subscribe = subscribePacket(id, subscriber.subscribe(), names);
        this.client = subscriber
                .client()
                .identifier(clientId(id, subscribe, names))
                .addConnectedListener(this::connected)
                .addDisconnectedListener(this::disconnected)
                .buildAsync();
        this.connect = subscriber
                .connect()
                .extend()
                // The MQTT library adds the client's credentials only to the first CONNECT, not when it reconnects.
                .simpleAuth(client.getConfig().getSimpleAuth().orElse(null))
                .cleanStart(false)
                .sessionExpiryInterval(EXPIRY.toSeconds())
                .userProperties()
                .add(names.eventTime(), EventTimeProperty.ALWAYS)
                .add(names.upgradeQos(), "true")
                .applyUserProperties()
                .build();
    }

    /**
     * Returns the SUBSCRIBE packet that the sink sends. It requests QoS 1, and retained messages only if the
     * subscription does not exist yet. A subscription that has user properties but no {@code neighborhood-id} or
     * {@code geofence-id} gets the sink's id as that name, so that a later run replaces the subscription.
     */
    static Mqtt5Subscribe subscribePacket(String id, Mqtt5Subscribe given, UserPropertyNames names) {
        Mqtt5UserProperties properties = given.getUserProperties();
        if (!properties.asList().isEmpty() && nameOf(given, names).findAny().isEmpty()) {
            boolean hasNeighborhood =
                    UserPropertyLookup.first(properties, names.neighborhood()).isPresent();
            properties = properties
                    .extend()
                    .add(hasNeighborhood ? names.neighborhoodId() : names.geofenceId(), id)
                    .build();
        }
        return Mqtt5Subscribe.builder()
                .addSubscriptions(given.getSubscriptions().stream()
                        .map(subscription -> subscription
                                .extend()
                                .topicFilter(subscription.getTopicFilter())
                                .qos(MqttQos.AT_LEAST_ONCE)
                                .retainHandling(Mqtt5RetainHandling.SEND_IF_SUBSCRIPTION_DOES_NOT_EXIST)
                                .build()))
                .userProperties(properties)
                .build();
    }

    private static Stream<String> nameOf(Mqtt5Subscribe subscribe, UserPropertyNames names) {
        return subscribe.getUserProperties().asList().stream()
                .filter(property -> List.of(names.neighborhoodId(), names.geofenceId())
                        .contains(property.getName().toString()))
                .map(Mqtt5UserProperty::getValue)
                .map(Object::toString);
    }

    static String clientId(String id, Mqtt5Subscribe subscribe, UserPropertyNames names) {
        List<String> filters = subscribe.getSubscriptions().stream()
                .map(subscription -> subscription.getTopicFilter().toString())
                .distinct()
                .sorted()
                .toList();
        // U+0000 is a safe separator, because MQTT strings cannot contain it.
        String identity = String.join("\0", filters) + "\0\0"
                + String.join("\0", nameOf(subscribe, names).toList());
        return "sink-" + id + "-" + Sha256.hex(identity).substring(0, 8);
    }

    /** Starts connecting to the edge, and returns without waiting for the connection. */
    void start() {
        receive();
        var _ = client.connect(connect);
    }

    private void receive() {
        client.publishes(MqttGlobalPublishFilter.ALL, onMessage, executor, /* manualAcknowledgement= */ true);
    }

    private void connected(MqttClientConnectedContext context) {
        if (closing) {
            // This connection comes from a reconnect that was scheduled before close() was called.
            var _ = client.disconnect();
            return;
        }
        boolean present = ((Mqtt5ClientConnectedContext) context).getConnAck().isSessionPresent();
        if (!wasConnected) {
            resumed = present;
            subscribe();
        } else if (!present) {
            LOG.warn("The edge has lost session {}; messages published until now may be missing in Kafka", clientId());
            sessionsLost.increment();
            receive();
            subscribe();
        }
        wasConnected = true;
        disconnected = null;
    }

    private void disconnected(MqttClientDisconnectedContext context) {
        Throwable cause = context.getCause();
        disconnected = wasConnected ? MqttFailures.of(cause) : MqttFailures.ofConnect(cause, client.getConfig(), "-h");
        if (cause instanceof Mqtt5DisconnectException e
                && e.getMqttMessage().getReasonCode() == Mqtt5DisconnectReasonCode.SESSION_TAKEN_OVER) {
            end.complete("Another sink has taken over session " + clientId() + "; give each sink an --id of its own");
        } else if (cause instanceof Mqtt5ConnAckException e
                && MqttFailures.isPermanent(e.getMqttMessage().getReasonCode())) {
            end.complete("The " + edge() + " refused the connection: " + disconnected);
        }
        ((Mqtt5ClientDisconnectedContext) context)
                .getReconnector()
                .reconnect(!closing && !end.isDone())
                .connect(connect)
                // The library would resubscribe without the user properties, so the sink would also receive messages
                // from outside its neighborhood or geofence.
                .resubscribeIfSessionExpired(false)
                .delay(1, TimeUnit.SECONDS);
    }

    private void subscribe() {
        unsubscribed = SUBSCRIBING;
        sendSubscribe();
    }

    private void sendSubscribe() {
        var _ = client.subscribe(subscribe).whenComplete(this::subscribed);
    }

    private void subscribed(@Nullable Mqtt5SubAck suback, @Nullable Throwable failure) {
        if (failure == null) {
            Optional.ofNullable(suback)
                    .flatMap(Mqtt5SubAck::getReasonString)
                    .ifPresent(warning -> LOG.warn("{}", warning));
            unsubscribed = null;
            return;
        }
        Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
        String refusal = "The " + edge() + " refused the subscription: " + MqttFailures.of(failure);
        if (cause instanceof Mqtt5SubAckException e
                && e.getMqttMessage().getReasonCodes().contains(Mqtt5SubAckReasonCode.QUOTA_EXCEEDED)) {
            // The edge also sends this reason code while no resolver or no router is running, so a retry can succeed.
            unsubscribed = refusal;
            CompletableFuture.delayedExecutor(1, TimeUnit.SECONDS).execute(this::sendSubscribe);
        } else if (!(cause instanceof MqttSessionExpiredException) && !closing) {
            end.complete(refusal);
        }
    }

    String clientId() {
        return client.getConfig().getClientIdentifier().orElseThrow().toString();
    }

    /** Returns whether the first connection resumed the session of an earlier run of the sink. */
    boolean isResumed() {
        return resumed;
    }

    Dependency dependency() {
        return new Dependency(
                "the " + edge(), () -> Stream.ofNullable(disconnected).toList());
    }

    /** Returns the reason why the sink cannot receive messages, or empty if the client is connected and subscribed. */
    Optional<String> notReady() {
        return Optional.ofNullable(disconnected)
                .map(cause -> "no connection to the " + edge() + ": " + cause)
                .or(() -> Optional.ofNullable(unsubscribed));
    }

    private String edge() {
        return "edge at " + client.getConfig().getServerHost() + ":"
                + client.getConfig().getServerPort();
    }

    /** Sends the pending acknowledgements and disconnects, waiting at most 5 s. The edge keeps the session. */
    @Override
    public void close() {
        closing = true;
        client.disconnect()
                .exceptionally(e -> null)
                .completeOnTimeout(null, 5, TimeUnit.SECONDS)
                .join();
    }
}
