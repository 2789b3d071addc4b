package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.client.parameter.Listener;
import com.hivemq.extension.sdk.api.packets.general.Qos;
import com.hivemq.extension.sdk.api.packets.publish.PayloadFormatIndicator;
import com.hivemq.extension.sdk.api.services.Services;
import com.hivemq.extension.sdk.api.services.admin.AdminService;
import com.hivemq.extension.sdk.api.services.builder.Builders;
import com.hivemq.extension.sdk.api.services.builder.PublishBuilder;
import com.hivemq.extension.sdk.api.services.exception.NoSuchClientIdException;
import com.hivemq.extension.sdk.api.services.publish.Publish;
import com.hivemq.extension.sdk.api.services.publish.PublishService;
import com.hivemq.extension.sdk.api.services.publish.PublishToClientResult;
import com.hivemq.extension.sdk.api.services.publish.RetainedMessageStore;
import com.hivemq.extension.sdk.api.services.session.ClientService;
import com.hivemq.extension.sdk.api.services.subscription.SubscriptionStore;
import com.hivemq.extension.sdk.api.services.subscription.TopicSubscription;
import io.hereabouts.bridge.delivery.Broker;
import io.hereabouts.bridge.delivery.Expiry;
import io.hereabouts.bridge.delivery.OutboundPublish;
import io.hereabouts.bridge.hivemq.internal.ClientQueues;
import io.hereabouts.bridge.hivemq.internal.HiveMqInternals;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.subscription.BrokerSubscription;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.settings.StackSettings.MqttListener;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Clock;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link Broker} port on HiveMQ's SDK. The features get it before HiveMQ starts, and may use it from
 * {@link EdgeRuntime#beforeClients} on. Thread-safe.
 */
public final class HiveMqBroker implements Broker {

    private static final Logger LOG = LoggerFactory.getLogger(HiveMqBroker.class);
    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;
    private static final int CONNECT_TIMEOUT_MILLIS = 2_000;

    private record Sdk(
            PublishService publisher,
            RetainedMessageStore retained,
            ClientService clients,
            SubscriptionStore subscriptions,
            AdminService admin,
            ClientQueues queues) {}

    private final Clock clock;
    private volatile @Nullable Sdk sdk;
    private volatile boolean running;

    public HiveMqBroker(EdgeRuntime runtime) {
        this.clock = runtime.clock();
        runtime.checkReadiness(this::checkListener);
        runtime.afterStart(() -> runtime.own(this::stopping));
    }

    /**
     * Captures HiveMQ's services; to be called in an {@code extensionStart} only, because the static {@code Services}
     * belong to whichever broker of the JVM started last.
     */
    void start() {
        HiveMqInternals.advanceQueueNumbers(clock.millis());
        sdk = new Sdk(
                Services.publishService(),
                Services.retainedMessageStore(),
                Services.clientService(),
                Services.subscriptionStore(),
                Services.adminService(),
                ClientQueues.open(Services.publishService()));
        running = true;
    }

    /** See {@link ClientQueues#watch}. */
    AutoCloseable watchDiscards(ClientQueues.Discards listener) {
        return sdk().queues().watch(listener);
    }

    /** The services stay: interceptors must be able to disconnect clients for as long as HiveMQ calls them. */
    private void stopping() {
        running = false;
    }

    private Sdk sdk() {
        return Objects.requireNonNull(sdk, "HiveMQ has not started");
    }

    @Override
    public boolean isRunning() {
        return running;
    }

    /**
     * Answers false for a publication that MQTT cannot express, such as one with U+0000 in a user property or with
     * QoS 3: others can write to Kafka, too.
     */
    @Override
    public CompletionStage<Boolean> deliver(OutboundPublish message, long token) {
        Publication p = message.publication();
        try {
            return sdk().queues().add(message, NAMES.neighborhoodId(), token, () -> common(message));
        } catch (IllegalArgumentException e) {
            LOG.warn("Skipping publication {}: {}", p.getPublicationId(), e.getMessage());
            return CompletableFuture.completedStage(false);
        }
    }

    @Override
    public void pollQueue(String client) {
        var unused = sdk().queues().pollQueue(client).exceptionally(failure -> {
            LOG.warn("HiveMQ failed to poll the queue of client {}: {}", client, failure.toString());
            return null;
        });
    }

    /** What the messages of one publication have in common for all clients. */
    private Publish common(OutboundPublish message) {
        Publication publication = message.publication();
        return builder(publication, message.expiresAt())
                .userProperty(NAMES.entity(), message.entity())
                .userProperty(NAMES.publicationId(), publication.getPublicationId())
                .build();
    }

    /**
     * A message with all that the publisher set except its retain flag.
     *
     * @throws IllegalArgumentException if MQTT cannot express it
     */
    private PublishBuilder builder(Publication p, long expiresAt) {
        PublishBuilder builder = Builders.publish()
                .topic(p.getTopic())
                .qos(Qos.valueOf(p.getQos()))
                .payload(p.getPayload().duplicate());
        if (expiresAt != Long.MAX_VALUE) {
            builder.messageExpiryInterval(Expiry.interval(expiresAt, clock.millis()));
        }
        Integer format = p.getPayloadFormatIndicator();
        if (format != null) {
            builder.payloadFormatIndicator(
                    format == 1 ? PayloadFormatIndicator.UTF_8 : PayloadFormatIndicator.UNSPECIFIED);
        }
        Optional.ofNullable(p.getContentType()).ifPresent(builder::contentType);
        Optional.ofNullable(p.getResponseTopic())
                .map(responseTopic -> TopicName.parse(responseTopic).value())
                .ifPresent(builder::responseTopic);
        Optional.ofNullable(p.getCorrelationData()).map(ByteBuffer::duplicate).ifPresent(builder::correlationData);
        p.getUserProperties().forEach(property -> builder.userProperty(property.getName(), property.getValue()));
        return builder;
    }

    @Override
    public CompletionStage<Void> publish(Publication message, long expiresAt) {
        return sdk().publisher().publish(asPublished(message, expiresAt));
    }

    private Publish asPublished(Publication message, long expiresAt) {
        return builder(message, expiresAt).retain(message.getRetain()).build();
    }

    @Override
    public CompletionStage<Void> retain(Publication message, long expiresAt) {
        return sdk().retained()
                .addOrReplace(Builders.retainedPublish()
                        .fromPublish(asPublished(message, expiresAt))
                        .build());
    }

    @Override
    public CompletionStage<Void> clearRetained(String topic) {
        return sdk().retained().remove(topic);
    }

    @Override
    public CompletionStage<Boolean> sendStatus(String client, String topic, String neighborhoodId, byte[] json) {
        if (!running) {
            return CompletableFuture.completedStage(false);
        }
        PublishBuilder builder = Builders.publish()
                .topic(topic)
                .qos(Qos.AT_LEAST_ONCE)
                .payload(ByteBuffer.wrap(json))
                .payloadFormatIndicator(PayloadFormatIndicator.UTF_8)
                .contentType("application/json")
                .userProperty(NAMES.neighborhoodId(), neighborhoodId);
        return sdk().publisher()
                .publishToClient(builder.build(), client)
                .thenApply(result -> result == PublishToClientResult.SUCCESSFUL);
    }

    @Override
    public CompletionStage<Boolean> isConnected(String client) {
        return sdk().clients().isClientConnected(client);
    }

    @Override
    public CompletionStage<Boolean> hasSession(String client) {
        return sdk().clients().getSession(client).thenApply(Optional::isPresent);
    }

    /**
     * Ends the session even if its client is back by then, because the edge has already ended what it knew of the
     * session.
     */
    @Override
    public CompletionStage<Boolean> endSession(String client, ReasonCode reasonCode, String reason) {
        return disconnect(client, reasonCode, reason)
                .handle((disconnected, failure) -> failure == null)
                .thenCompose(disconnected -> endSession(client))
                .thenCompose(ended -> endRevivedSession(client).thenApply(again -> ended));
    }

    /**
     * HiveMQ says that a client is disconnected before it has stored that, with the connection's Session Expiry
     * Interval. A session that was ended in between is there again.
     */
    private CompletionStage<Boolean> endRevivedSession(String client) {
        return sdk().clients()
                .isClientConnected(client)
                .thenCompose(back -> back ? CompletableFuture.completedStage(false) : endSession(client));
    }

    /** Completes when the client is disconnected. */
    @Override
    public CompletionStage<Boolean> disconnect(String client, ReasonCode reasonCode, String reason) {
        return sdk().clients().disconnectClient(client, false, ReasonCodes.disconnect(reasonCode), reason);
    }

    /** The clients that are connected now. */
    CompletionStage<List<String>> connected() {
        List<String> all = new ArrayList<>();
        return sdk().clients()
                .iterateAllClients((context, session) -> {
                    if (session.isConnected()) {
                        all.add(session.getClientIdentifier());
                    }
                })
                .thenApply(done -> all);
    }

    @Override
    public CompletionStage<List<BrokerSubscription>> subscriptions() {
        List<BrokerSubscription> all = new ArrayList<>();
        return sdk().subscriptions()
                .iterateAllSubscriptions((context, ofClient) ->
                        ofClient.getSubscriptions().forEach(s -> all.add(subscription(ofClient.getClientId(), s))))
                .thenApply(done -> all);
    }

    private static BrokerSubscription subscription(String client, TopicSubscription s) {
        return new BrokerSubscription(
                client,
                s.getTopicFilter(),
                new Subscription.Options(
                        s.getQos().getQosNumber(),
                        s.getNoLocal(),
                        s.getRetainAsPublished(),
                        0,
                        s.getSubscriptionIdentifier().orElse(null)));
    }

    @Override
    public CompletionStage<Boolean> endSession(String client) {
        return sdk().clients()
                .invalidateSession(client)
                .exceptionallyCompose(failure -> isNoSession(failure)
                        ? CompletableFuture.completedStage(false)
                        : CompletableFuture.failedStage(failure));
    }

    private static boolean isNoSession(Throwable failure) {
        return failure instanceof NoSuchClientIdException || failure.getCause() instanceof NoSuchClientIdException;
    }

    @Override
    public CompletionStage<Void> removeSubscriptions(String client, Set<String> topicFilters) {
        return sdk().subscriptions().removeSubscriptions(client, topicFilters);
    }

    /** Completes when it is stored; fails if the client has no session. */
    CompletionStage<Void> addSubscription(String client, String topicFilter) {
        return sdk().subscriptions()
                .addSubscription(
                        client,
                        Builders.topicSubscription()
                                .topicFilter(topicFilter)
                                .qos(Qos.AT_MOST_ONCE)
                                .build());
    }

    /** The topic filters of a client. */
    CompletionStage<Set<String>> topicFilters(String client) {
        return sdk().subscriptions().getSubscriptions(client).thenApply(all -> all.stream()
                .map(TopicSubscription::getTopicFilter)
                .collect(Collectors.toSet()));
    }

    /** The ports of the listeners whose names are those that the edge gives its own. */
    public Map<MqttListener, Integer> ports() {
        Map<MqttListener, Integer> ports = new EnumMap<>(MqttListener.class);
        for (Listener listener : sdk().admin().getServerInformation().getListener()) {
            for (MqttListener kind : MqttListener.values()) {
                if (kind.name().equals(listener.getName())) {
                    ports.put(kind, listener.getPort());
                }
            }
        }
        return ports;
    }

    /** Where the first listener is bound: the first of the edge's own in the order of their kinds, else any. */
    public InetSocketAddress listener() {
        List<Listener> all = List.copyOf(sdk().admin().getServerInformation().getListener());
        Listener first = Stream.of(MqttListener.values())
                .flatMap(kind -> all.stream().filter(l -> kind.name().equals(l.getName())))
                .findFirst()
                .orElseGet(() -> all.get(0));
        return new InetSocketAddress(first.getBindAddress(), first.getPort());
    }

    private Optional<String> checkListener() {
        InetSocketAddress bound = listener();
        InetSocketAddress address =
                bound.getAddress() != null && bound.getAddress().isAnyLocalAddress()
                        ? new InetSocketAddress(InetAddress.getLoopbackAddress(), bound.getPort())
                        : bound;
        try (Socket socket = new Socket()) {
            socket.connect(address, CONNECT_TIMEOUT_MILLIS);
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of("MQTT clients cannot connect to " + address + ": " + e.getMessage());
        }
    }
}
