package io.hereabouts.bridge.hivemq.internal;

import com.google.common.util.concurrent.ListenableFuture;
import com.hivemq.extension.sdk.api.packets.general.Qos;
import com.hivemq.extension.sdk.api.services.publish.RetainedMessageStore;
import com.hivemq.extension.sdk.api.services.session.ClientService;
import com.hivemq.extension.sdk.api.services.subscription.TopicSubscription;
import com.hivemq.extensions.ListenableFutureConverter;
import com.hivemq.extensions.services.subscription.TopicSubscriptionImpl;
import com.hivemq.persistence.clientqueue.ClientQueuePersistence;
import com.hivemq.persistence.clientsession.ClientSessionPersistence;
import com.hivemq.persistence.clientsession.PendingWillMessages;
import com.hivemq.persistence.retained.RetainedMessagePersistence;
import io.hereabouts.bridge.subscription.Subscription;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** What HiveMQ's SDK does not offer of its sessions and their queues. Thread-safe. */
public final class BrokerSessions {

    /** Notified, on any of HiveMQ's threads, of each message that does not fit into a queue or a socket. */
    public interface Discards {
        /** @param receiver a client id or a shared subscription */
        void discarded(String receiver, int qos, String reason);
    }

    private final ClientSessionPersistence sessions;
    private final ClientQueuePersistence queues;
    private final RetainedMessagePersistence retained;
    private final Executor executor;

    /** The sessions behind this service; the futures that it returns complete on the executor. */
    public BrokerSessions(ClientService service, RetainedMessageStore store, Executor executor) {
        this.executor = executor;
        this.retained = (RetainedMessagePersistence) Fields.get(store, "retainedMessagePersistence");
        this.sessions = (ClientSessionPersistence) Fields.get(service, "clientSessionPersistence");
        this.queues = (ClientQueuePersistence) Fields.get(sessions, "clientQueuePersistence");
    }

    /** Reports what HiveMQ discards, until the result is closed. */
    public AutoCloseable watch(Discards listener) {
        Object service = Fields.get(queues, "localPersistence", "messageDroppedService");
        Object original = Fields.get(service, "eventLog");
        Fields.set(service, "eventLog", new DiscardLog(listener));
        return () -> Fields.set(service, "eventLog", original);
    }

    /** How many messages wait for the client. */
    public CompletableFuture<Integer> queued(String client) {
        return adapt(queues.size(client, false));
    }

    /** Removes the subscriptions and messages of a session; its connection stays. */
    public CompletableFuture<Void> clear(String client) {
        return adapt(sessions.cleanClientData(client));
    }

    /** Discards a will that waits for its delay. */
    public void discardWill(String client) {
        ((PendingWillMessages) Fields.get(sessions, "pendingWillMessages")).cancelWillIfPending(client);
    }

    /** A subscription with any topic filter; the SDK's builder belongs to whichever HiveMQ of the JVM started last. */
    public static TopicSubscription subscription(String topicFilter, Subscription.Options options) {
        return new TopicSubscriptionImpl(
                topicFilter,
                Qos.valueOf(options.qos()),
                options.retainAsPublished(),
                options.noLocal(),
                options.identifier());
    }

    /** Removes the retained message of a topic name unless it is later than this; completes with whether it is. */
    public CompletableFuture<Boolean> removeRetained(String topic, long upTo) {
        return adapt(retained.get(topic))
                .thenCompose(found -> found == null || found.getTimestamp() > upTo
                        ? CompletableFuture.completedFuture(found != null)
                        : adapt(retained.remove(topic)).thenApply(removed -> false));
    }

    private <T> CompletableFuture<T> adapt(ListenableFuture<T> future) {
        return ListenableFutureConverter.toCompletable(future, executor);
    }
}
