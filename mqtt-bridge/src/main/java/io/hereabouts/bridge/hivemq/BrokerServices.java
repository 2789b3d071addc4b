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
import io.hereabouts.bridge.delivery.Expiry;
import io.hereabouts.bridge.delivery.Outgoing;
import io.hereabouts.bridge.loop.Broker;
import io.hereabouts.bridge.subscription.BrokerSubscription;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.settings.StackSettings.MqttListener;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Clock;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * HiveMQ's services, captured when the extension starts: the static {@code Services} belong to whichever broker of the
 * JVM started last. Thread-safe.
 */
final class BrokerServices implements Broker {

    private static final Logger LOG = LoggerFactory.getLogger(BrokerServices.class);

    private final PublishService publisher;
    private final RetainedMessageStore retained;
    private final ClientService clients;
    private final SubscriptionStore subscriptions;
    private final AdminService admin;
    private final UserPropertyNames names;
    private final Clock clock;
    private final Optional<ClientQueues> queues;

    private BrokerServices(
            PublishService publisher,
            RetainedMessageStore retained,
            ClientService clients,
            SubscriptionStore subscriptions,
            AdminService admin,
            UserPropertyNames names,
            Clock clock,
            Optional<ClientQueues> queues) {
        this.publisher = publisher;
        this.retained = retained;
        this.clients = clients;
        this.subscriptions = subscriptions;
        this.admin = admin;
        this.names = names;
        this.clock = clock;
        this.queues = queues;
    }

    /**
     * To be called by the broker's {@code extensionStart} only.
     *
     * @param queues HiveMQ's client queues; empty: copies go by {@code publishToClient}
     */
    static BrokerServices capture(UserPropertyNames names, Clock clock, Optional<ClientQueues> queues) {
        return new BrokerServices(
                Services.publishService(),
                Services.retainedMessageStore(),
                Services.clientService(),
                Services.subscriptionStore(),
                Services.adminService(),
                names,
                clock,
                queues);
    }

    /**
     * Answers false for a publication that MQTT cannot express, such as one with U+0000 in a user property or with
     * QoS 3: others can write to Kafka, too.
     */
    @Override
    public CompletionStage<Boolean> deliver(Outgoing message, long token) {
        String note = new DeliveryNote(
                        token, message.copy().subscriptionIdentifiers(), message.retain(), message.expiresAt())
                .text();
        String client = message.copy().client();
        Publication p = message.publication();
        try {
            if (queues.isPresent()) {
                Supplier<Publish> common =
                        () -> copy(message, p.getTopic(), p.getQos(), List.of()).build();
                return queues.get().add(message, names.neighborhoodId(), note, common);
            }
            String topic = message.copy().via().brokerTopic(p.getTopic());
            Publish publish = copy(
                            message, topic, message.copy().qos(), message.copy().neighborhoodIds())
                    .userProperty(DeliveryNote.PROPERTY, note)
                    .build();
            return publisher
                    .publishToClient(publish, client)
                    .thenApply(result -> result == PublishToClientResult.SUCCESSFUL);
        } catch (IllegalArgumentException e) {
            LOG.warn("publication {} left out: {}", p.getPublicationId(), e.getMessage());
            return CompletableFuture.completedStage(false);
        }
    }

    @Override
    public void remind(String client) {
        queues.ifPresent(all -> all.remind(client).exceptionally(failure -> {
            LOG.warn("HiveMQ does not look into the queue of {}: {}", client, failure.toString());
            return null;
        }));
    }

    private PublishBuilder copy(Outgoing message, String topic, int qos, List<String> neighborhoodIds) {
        PublishBuilder builder =
                builder(message.publication(), topic, message.expiresAt()).qos(Qos.valueOf(qos));
        builder.userProperty(names.entity(), message.entity());
        neighborhoodIds.forEach(id -> builder.userProperty(names.neighborhoodId(), id));
        return builder.userProperty(names.publicationId(), message.publication().getPublicationId());
    }

    /**
     * A message with all that the publisher set except its QoS and retain flag.
     *
     * @throws IllegalArgumentException if MQTT cannot express it
     */
    private PublishBuilder builder(Publication p, String topic, long expiresAt) {
        PublishBuilder builder =
                Builders.publish().topic(topic).payload(p.getPayload().duplicate());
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
        return publisher.publish(asPublished(message, expiresAt));
    }

    private Publish asPublished(Publication message, long expiresAt) {
        return builder(message, message.getTopic(), expiresAt)
                .qos(Qos.valueOf(message.getQos()))
                .retain(message.getRetain())
                .build();
    }

    @Override
    public CompletionStage<Void> retain(Publication message, long expiresAt) {
        return retained.addOrReplace(Builders.retainedPublish()
                .fromPublish(asPublished(message, expiresAt))
                .build());
    }

    @Override
    public CompletionStage<Void> retainNothing(String topic) {
        return retained.remove(topic);
    }

    @Override
    public CompletionStage<Boolean> tell(String client, String topic, String neighborhoodId, byte[] json) {
        PublishBuilder builder = Builders.publish()
                .topic(topic)
                .qos(Qos.AT_LEAST_ONCE)
                .payload(ByteBuffer.wrap(json))
                .payloadFormatIndicator(PayloadFormatIndicator.UTF_8)
                .contentType("application/json")
                .userProperty(names.neighborhoodId(), neighborhoodId);
        return publisher
                .publishToClient(builder.build(), client)
                .thenApply(result -> result == PublishToClientResult.SUCCESSFUL);
    }

    @Override
    public CompletionStage<Boolean> isConnected(String client) {
        return clients.isClientConnected(client);
    }

    @Override
    public CompletionStage<Boolean> hasSession(String client) {
        return clients.getSession(client).thenApply(Optional::isPresent);
    }

    /**
     * Ends the session even if its client is back by then, because the edge has already ended what it knew of the
     * session.
     */
    @Override
    public CompletionStage<Boolean> endSession(String client, int reasonCode, String reason) {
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
        return clients.isClientConnected(client)
                .thenCompose(back -> back ? CompletableFuture.completedStage(false) : endSession(client));
    }

    /** Completes when the client is disconnected. */
    @Override
    public CompletionStage<Boolean> disconnect(String client, int reasonCode, String reason) {
        return clients.disconnectClient(client, false, ReasonCodes.disconnect(reasonCode), reason);
    }

    /** The clients that are connected now. */
    CompletionStage<List<String>> connected() {
        List<String> all = new ArrayList<>();
        return clients.iterateAllClients((context, session) -> {
                    if (session.isConnected()) {
                        all.add(session.getClientIdentifier());
                    }
                })
                .thenApply(done -> all);
    }

    @Override
    public CompletionStage<List<BrokerSubscription>> subscriptions() {
        List<BrokerSubscription> all = new ArrayList<>();
        return subscriptions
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
        return clients.invalidateSession(client)
                .exceptionallyCompose(failure -> isNoSession(failure)
                        ? CompletableFuture.completedStage(false)
                        : CompletableFuture.failedStage(failure));
    }

    private static boolean isNoSession(Throwable failure) {
        return failure instanceof NoSuchClientIdException || failure.getCause() instanceof NoSuchClientIdException;
    }

    @Override
    public CompletionStage<Void> removeSubscriptions(String client, Set<String> topicFilters) {
        return subscriptions.removeSubscriptions(client, topicFilters);
    }

    /** Completes when it is stored; fails if the client has no session. */
    CompletionStage<Void> addSubscription(String client, String topicFilter) {
        return subscriptions.addSubscription(
                client,
                Builders.topicSubscription()
                        .topicFilter(topicFilter)
                        .qos(Qos.AT_MOST_ONCE)
                        .build());
    }

    /** The topic filters of a client. */
    CompletionStage<Set<String>> topicFilters(String client) {
        return subscriptions.getSubscriptions(client).thenApply(all -> all.stream()
                .map(TopicSubscription::getTopicFilter)
                .collect(Collectors.toSet()));
    }

    /** The ports of the listeners whose names are those that the edge gives its own. */
    Map<MqttListener, Integer> ports() {
        Map<MqttListener, Integer> ports = new EnumMap<>(MqttListener.class);
        for (Listener listener : admin.getServerInformation().getListener()) {
            for (MqttListener kind : MqttListener.values()) {
                if (kind.name().equals(listener.getName())) {
                    ports.put(kind, listener.getPort());
                }
            }
        }
        return ports;
    }

    /** Where the first listener is bound: the first of the edge's own in the order of their kinds, else any. */
    InetSocketAddress listener() {
        List<Listener> all = List.copyOf(admin.getServerInformation().getListener());
        Listener first = Stream.of(MqttListener.values())
                .flatMap(kind -> all.stream().filter(l -> kind.name().equals(l.getName())))
                .findFirst()
                .orElseGet(() -> all.get(0));
        return new InetSocketAddress(first.getBindAddress(), first.getPort());
    }
}
