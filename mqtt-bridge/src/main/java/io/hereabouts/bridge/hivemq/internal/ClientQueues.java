package io.hereabouts.bridge.hivemq.internal;

import com.google.common.collect.ImmutableList;
import com.google.common.util.concurrent.FutureCallback;
import com.google.common.util.concurrent.Futures;
import com.google.common.util.concurrent.MoreExecutors;
import com.hivemq.extension.sdk.api.services.publish.Publish;
import com.hivemq.extension.sdk.api.services.publish.PublishService;
import com.hivemq.extensions.services.publish.PublishImpl;
import com.hivemq.extensions.services.publish.PublishServiceImpl;
import com.hivemq.mqtt.handler.publish.PublishStatus;
import com.hivemq.mqtt.message.mqtt5.Mqtt5UserProperties;
import com.hivemq.mqtt.message.mqtt5.MqttUserProperty;
import com.hivemq.mqtt.message.publish.PUBLISH;
import com.hivemq.mqtt.message.publish.PUBLISHFactory;
import com.hivemq.mqtt.services.PublishDistributor;
import com.hivemq.persistence.clientqueue.ClientQueuePersistence;
import io.hereabouts.bridge.delivery.OutboundPublish;
import io.hereabouts.schemas.avro.Publication;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Puts copies into HiveMQ's client queues directly. HiveMQ's SDK offers {@code publishToClient} only, which looks for
 * the client's subscription although the edge has found it, and stores the payload once for each copy
 * (docs/design/bridge-throughput.md). Thread-safe.
 */
public final class ClientQueues {

    /** Notified, on any of HiveMQ's threads, of each message that does not fit into a queue or a socket. */
    public interface Discards {
        /** @param receiver a client id or a shared subscription */
        void discarded(String receiver, int qos, String reason);
    }

    /** What the copies of a publication have in common, its payload above all. */
    private record Shared(Publication publication, PUBLISH message) {
        @SuppressWarnings("ReferenceEquality") // comparing payloads would take longer than sharing them saves
        boolean isOf(OutboundPublish message) {
            return publication == message.publication();
        }
    }

    /** The user property that travels with a message through the queue; no client may send it, and none sees it. */
    public static final String TAG_PROPERTY = DeliveryTag.PROPERTY;

    private final PublishService service;
    private final Method message;
    private final PublishDistributor distributor;
    private final ClientQueuePersistence store;
    private volatile @Nullable Shared last;

    private ClientQueues(
            PublishService service, Method message, PublishDistributor distributor, ClientQueuePersistence store) {
        this.service = service;
        this.message = message;
        this.distributor = distributor;
        this.store = store;
    }

    /** Opens HiveMQ's client queues behind this publish service. */
    public static ClientQueues open(PublishService service) {
        try {
            Method message = PublishServiceImpl.class.getDeclaredMethod("publishToPUBLISH", PublishImpl.class);
            message.setAccessible(true);
            PublishDistributor distributor = (PublishDistributor) Fields.get(service, "publishDistributor");
            ClientQueuePersistence store = (ClientQueuePersistence) Fields.get(distributor, "clientQueuePersistence");
            return new ClientQueues(service, message, distributor, store);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException("Cannot access HiveMQ's client queues: " + e, e);
        }
    }

    /** Reports what HiveMQ discards, until the result is closed. */
    public AutoCloseable watch(Discards listener) {
        Object service = Fields.get(store, "localPersistence", "messageDroppedService");
        Object original = Fields.get(service, "eventLog");
        Fields.set(service, "eventLog", new DiscardLog(listener));
        return () -> Fields.set(service, "eventLog", original);
    }

    private PUBLISH message(Publish publish) {
        try {
            return (PUBLISH) message.invoke(service, publish);
        } catch (IllegalAccessException | InvocationTargetException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * Puts a copy into the queue of its client.
     *
     * @param property name of the user properties that say what the client calls the copy's neighborhoods
     * @param token identifies the message in its client's delivery window
     * @param common builds the message without these two, with the publication's QoS and with the publication id as its
     *     last user property; only called if the last message was of another publication
     * @return whether the client has a session; completes on the thread that writes the queue, which must not be held
     *     up
     */
    public CompletableFuture<Boolean> add(
            OutboundPublish message, String property, long token, Supplier<Publish> common) {
        String tag = new DeliveryTag(
                        token, message.recipient().subscriptionIdentifiers(), message.retain(), message.expiresAt())
                .text();
        Shared shared = last;
        if (shared == null || !shared.isOf(message)) {
            shared = new Shared(message.publication(), message(common.get()));
            last = shared;
        }
        CompletableFuture<Boolean> enqueued = new CompletableFuture<>();
        Futures.addCallback(
                distributor.sendMessageToSubscriber(
                        with(shared.message(), property, message.recipient().neighborhoodIds(), tag),
                        message.recipient().client(),
                        message.recipient().qos(),
                        false,
                        false,
                        null),
                new FutureCallback<PublishStatus>() {
                    @Override
                    public void onSuccess(@Nullable PublishStatus status) {
                        enqueued.complete(status != PublishStatus.NOT_CONNECTED
                                || message.recipient().qos() == 0);
                    }

                    @Override
                    public void onFailure(Throwable e) {
                        enqueued.completeExceptionally(e);
                    }
                },
                MoreExecutors.directExecutor());
        return enqueued;
    }

    /**
     * Has HiveMQ look into the client's queue. By itself it does so only when a message comes into an empty queue, and
     * when all that it has sent is acknowledged; a look that finds only expired messages may leave others behind.
     */
    public CompletableFuture<Void> pollQueue(String client) {
        // HiveMQ reads the session from its store at once, which the caller must not wait for
        return CompletableFuture.runAsync(() -> store.publishAvailable(client));
    }

    /** The message with the same payload, the neighborhoods before its last user property, and the note after it. */
    private static PUBLISH with(PUBLISH publish, String property, List<String> neighborhoodIds, String tag) {
        List<MqttUserProperty> common = publish.getUserProperties().asList();
        ImmutableList.Builder<MqttUserProperty> properties = ImmutableList.builder();
        properties.addAll(common.subList(0, common.size() - 1));
        neighborhoodIds.forEach(id -> properties.add(new MqttUserProperty(property, id)));
        properties.add(common.get(common.size() - 1), new MqttUserProperty(DeliveryTag.PROPERTY, tag));
        return new PUBLISHFactory.Mqtt5Builder()
                .fromPublish(publish)
                .withUserProperties(Mqtt5UserProperties.of(properties.build()))
                .build();
    }
}
