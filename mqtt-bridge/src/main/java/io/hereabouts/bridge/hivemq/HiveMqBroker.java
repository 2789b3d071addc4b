package io.hereabouts.bridge.hivemq;

import com.hivemq.extension.sdk.api.client.parameter.Listener;
import com.hivemq.extension.sdk.api.packets.general.Qos;
import com.hivemq.extension.sdk.api.packets.publish.PayloadFormatIndicator;
import com.hivemq.extension.sdk.api.packets.publish.PublishPacket;
import com.hivemq.extension.sdk.api.services.Services;
import com.hivemq.extension.sdk.api.services.admin.AdminService;
import com.hivemq.extension.sdk.api.services.builder.Builders;
import com.hivemq.extension.sdk.api.services.builder.PublishBuilder;
import com.hivemq.extension.sdk.api.services.publish.PublishService;
import com.hivemq.extension.sdk.api.services.publish.PublishToClientResult;
import com.hivemq.extension.sdk.api.services.session.ClientService;
import com.hivemq.extension.sdk.api.services.session.SessionInformation;
import com.hivemq.extension.sdk.api.services.subscription.SubscriptionStore;
import com.hivemq.extension.sdk.api.services.subscription.TopicSubscription;
import io.hereabouts.bridge.hivemq.internal.BrokerSessions;
import io.hereabouts.bridge.hivemq.internal.HiveMqInternals;
import io.hereabouts.bridge.hivemq.internal.ReasonCodes;
import io.hereabouts.bridge.retained.BrokerRetained;
import io.hereabouts.bridge.runtime.EdgeRuntime;
import io.hereabouts.bridge.session.Broker;
import io.hereabouts.bridge.subscription.HiddenTopics;
import io.hereabouts.bridge.subscription.Subscription;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.hereabouts.schemas.ops.DaemonThreads;
import io.hereabouts.schemas.settings.StackSettings.MqttListener;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Clock;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link Broker} port on HiveMQ's SDK. The features get it before HiveMQ starts, and may use it from
 * {@link EdgeRuntime#beforeClients} on. Thread-safe.
 */
public final class HiveMqBroker implements Broker, BrokerRetained {

    private static final Logger LOG = LoggerFactory.getLogger(HiveMqBroker.class);

    private static final Subscription.Options MARKER = new Subscription.Options(0, false, false, 0, null);
    private static final Subscription.Options UNCHANGED = new Subscription.Options(2, false, true, 0, null);
    private static final String ALL_FILTERED = HiddenTopics.FILTERED + "#";
    private static final int CONNECT_TIMEOUT_MILLIS = 2_000;

    private record Sdk(
            PublishService publisher,
            ClientService clients,
            SubscriptionStore subscriptions,
            AdminService admin,
            BrokerSessions sessions) {}

    private final Clock clock;
    private final UserPropertyNames names;
    private final boolean persistent;

    /** Its threads end when idle. It is never shut down: HiveMQ completes operations while it stops. */
    private final ThreadPoolExecutor executor;

    /** By client, its last operation that has not completed. */
    private final Map<String, CompletableFuture<?>> operations = new ConcurrentHashMap<>();

    private volatile @Nullable Sdk sdk;
    private volatile boolean running;

    public HiveMqBroker(EdgeRuntime runtime) {
        this.clock = runtime.clock();
        this.names = runtime.config().names();
        this.persistent = runtime.config().isBrokerPersistent();
        int threads = Runtime.getRuntime().availableProcessors();
        this.executor = new ThreadPoolExecutor(
                threads,
                threads,
                1,
                TimeUnit.MINUTES,
                new LinkedBlockingQueue<>(),
                DaemonThreads.named(runtime.clientId("broker")));
        executor.allowCoreThreadTimeOut(true);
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
                Services.clientService(),
                Services.subscriptionStore(),
                Services.adminService(),
                new BrokerSessions(Services.clientService(), Services.retainedMessageStore(), executor));
        running = true;
    }

    /** See {@link BrokerSessions#watch}. */
    AutoCloseable watchDiscards(BrokerSessions.Discards listener) {
        return sdk().sessions().watch(listener);
    }

    /** The services stay: interceptors must be able to disconnect clients for as long as HiveMQ calls them. */
    private void stopping() {
        running = false;
    }

    private Sdk sdk() {
        return Objects.requireNonNull(sdk, "HiveMQ has not started");
    }

    /** See {@link StatusTopics.Sender}. */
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
                .userProperty(names.neighborhoodId(), neighborhoodId);
        return sdk().publisher()
                .publishToClient(builder.build(), client)
                .thenApply(result -> result == PublishToClientResult.SUCCESSFUL);
    }

    /** Queues a copy of a message for one client, below {@link HiddenTopics#FILTERED}. Calls keep their order. */
    void queueCopy(String client, PublishPacket publish, String topic, int qos) {
        var copy = Builders.publish()
                .fromPublish(publish)
                .topic(HiddenTopics.FILTERED + topic)
                .qos(Qos.valueOf(qos));
        var unused = sdk().publisher().publishToClient(copy.build(), client);
    }

    /** Runs the task if the session has the marker {@link HiddenTopics#FILTERED}, before the client's later calls. */
    void ifFiltered(String client, Runnable task) {
        var unused = inOrder(client, () -> topicFilters(client).thenAccept(filters -> {
            if (filters.contains(ALL_FILTERED)) {
                task.run();
            }
        }));
    }

    /** Whether HiveMQ has a subscription of the client that matches the topic name; true if it fails to say. */
    CompletionStage<Boolean> isSubscribed(String client, String topic) {
        return inOrder(client, () -> topicFilters(client).thenApply(filters -> filters.stream()
                        .anyMatch(each ->
                                SubscribedFilter.parse(each).topicFilter().matches(topic))))
                .thenApply(found -> found.orElse(true));
    }

    private CompletableFuture<List<String>> topicFilters(String client) {
        return sdk().subscriptions().getSubscriptions(client).thenApply(stored -> stored.stream()
                .map(TopicSubscription::getTopicFilter)
                .toList());
    }

    /** Completes when the client is disconnected. */
    CompletionStage<Boolean> disconnect(String client, ReasonCode reasonCode, String reason) {
        return sdk().clients().disconnectClient(client, false, ReasonCodes.disconnect(reasonCode), reason);
    }

    @Override
    public CompletionStage<Void> prepare(String client, boolean clear, List<Subscription> subscriptions) {
        if (!clear && subscriptions.isEmpty() && !operations.containsKey(client)) {
            return CompletableFuture.completedStage(null);
        }
        return inOrder(client, () -> (clear ? sdk().sessions().clear(client) : done())
                        .thenCompose(cleared -> reconcile(client, subscriptions)))
                .thenAccept(done -> {});
    }

    /** Adds what HiveMQ lacks, and removes the hidden topic filters of subscriptions that the edge has taken back. */
    private CompletableFuture<Void> reconcile(String client, List<Subscription> subscriptions) {
        SubscriptionStore store = sdk().subscriptions();
        return store.getSubscriptions(client).thenCompose(stored -> {
            Set<TopicSubscription> missing = wanted(subscriptions);
            Set<String> unwanted = stored.stream()
                    .map(TopicSubscription::getTopicFilter)
                    .filter(HiddenTopics::isHidden)
                    .collect(Collectors.toSet());
            unwanted.removeAll(Set.of(HiddenTopics.STORED, ALL_FILTERED));
            missing.forEach(each -> unwanted.remove(each.getTopicFilter()));
            missing.removeAll(stored);
            return CompletableFuture.allOf(
                    missing.isEmpty() ? done() : store.addSubscriptions(client, missing),
                    unwanted.isEmpty() ? done() : store.removeSubscriptions(client, unwanted));
        });
    }

    /** Adds or replaces subscriptions. Never fails. */
    CompletionStage<Void> subscribe(String client, List<Subscription> subscriptions) {
        return subscriptions.isEmpty()
                ? done()
                : inOrder(client, () -> sdk().subscriptions().addSubscriptions(client, wanted(subscriptions)))
                        .thenAccept(done -> {});
    }

    /** Of those with one topic filter in HiveMQ, the one with the highest QoS stands for all. */
    private static Set<TopicSubscription> wanted(List<Subscription> subscriptions) {
        Map<String, Subscription.Options> options = new HashMap<>();
        for (Subscription subscription : subscriptions) {
            options.merge(
                    subscription.brokerFilter(),
                    subscription.options(),
                    (one, other) -> one.qos() < other.qos() ? other : one);
            if (subscription.constraint().isContentOnly()) {
                options.put(ALL_FILTERED, UNCHANGED);
            }
        }
        Set<TopicSubscription> wanted = new HashSet<>();
        options.forEach((filter, of) -> wanted.add(BrokerSessions.subscription(filter, of)));
        return wanted;
    }

    @Override
    public CompletionStage<Boolean> removeUpTo(String topic, long time) {
        // no client id has U+0000
        return inOrder("\0" + topic, () -> sdk().sessions().removeRetained(topic, time))
                .thenApply(later -> later.orElse(false));
    }

    @Override
    public void mark(String client) {
        if (persistent) {
            var unused = inOrder(client, () -> sdk().subscriptions()
                    .addSubscription(client, BrokerSessions.subscription(HiddenTopics.STORED, MARKER)));
        }
    }

    /** Only empties the session of a client that is connected, since it may be back already. */
    @Override
    public CompletionStage<Integer> endSession(String client, boolean discardsWill) {
        return inOrder(client, () -> {
                    BrokerSessions sessions = sdk().sessions();
                    if (discardsWill) {
                        sessions.discardWill(client);
                    }
                    return sessions.queued(client).thenCompose(messages -> sessions.clear(client)
                            .thenCompose(cleared -> sdk().clients().getSession(client))
                            .thenCompose(session -> session.filter(found -> !found.isConnected())
                                            .isPresent()
                                    ? sdk().clients().invalidateSession(client)
                                    : CompletableFuture.completedFuture(false))
                            .thenApply(ended -> messages));
                })
                .thenApply(messages -> messages.orElse(0));
    }

    @Override
    public CompletionStage<Void> unsubscribe(String client, List<Subscription> subscriptions) {
        Set<String> filters =
                subscriptions.stream().map(Subscription::brokerFilter).collect(Collectors.toSet());
        return filters.isEmpty()
                ? done()
                : inOrder(client, () -> sdk().subscriptions().removeSubscriptions(client, filters))
                        .thenAccept(done -> {});
    }

    @Override
    public CompletionStage<List<LocalSession>> sessions() {
        List<SessionInformation> all = new ArrayList<>();
        Map<String, Set<TopicSubscription>> subscriptions = new HashMap<>();
        return sdk().clients()
                .iterateAllClients((context, session) -> all.add(session))
                .thenCompose(done -> sdk().subscriptions()
                        .iterateAllSubscriptions(
                                (context, of) -> subscriptions.put(of.getClientId(), of.getSubscriptions())))
                .thenApply(done -> all.stream()
                        .filter(session -> session.getSessionExpiryInterval() > 0)
                        .map(session ->
                                session(session, subscriptions.getOrDefault(session.getClientIdentifier(), Set.of())))
                        .toList());
    }

    private static LocalSession session(SessionInformation session, Set<TopicSubscription> subscriptions) {
        String client = session.getClientIdentifier();
        List<Subscription> plain = subscriptions.stream()
                .filter(each -> !HiddenTopics.isHidden(each.getTopicFilter()))
                .map(each -> Subscription.plain(
                        client,
                        SubscribedFilter.parse(each.getTopicFilter()),
                        new Subscription.Options(
                                each.getQos().getQosNumber(),
                                each.getNoLocal(),
                                each.getRetainAsPublished(),
                                0,
                                each.getSubscriptionIdentifier().orElse(null))))
                .toList();
        boolean marked =
                subscriptions.stream().anyMatch(each -> each.getTopicFilter().equals(HiddenTopics.STORED));
        boolean constrained = plain.size() + (marked ? 1 : 0) < subscriptions.size();
        return new LocalSession(client, session.getSessionExpiryInterval(), marked, constrained, plain);
    }

    /**
     * Runs an operation after the client's earlier ones, and not on the calling thread, since HiveMQ reads its store at
     * once. Completes empty if it fails, as for a client that has gone, or if HiveMQ is not running.
     */
    private <T> CompletableFuture<Optional<T>> inOrder(String client, Supplier<CompletableFuture<T>> operation) {
        CompletableFuture<Optional<T>> result = new CompletableFuture<>();
        CompletableFuture<?> before = Objects.requireNonNullElse(operations.put(client, result), done());

        var unused = before.thenComposeAsync(
                        done -> running ? operation.get() : CompletableFuture.<T>completedFuture(null), executor)
                .whenComplete((value, failure) -> {
                    if (failure != null) {
                        LOG.debug("HiveMQ failed to change the session of client {}: {}", client, failure.toString());
                    }
                    operations.remove(client, result);
                    result.complete(Optional.ofNullable(value));
                });
        return result;
    }

    private static CompletableFuture<Void> done() {
        return CompletableFuture.completedFuture(null);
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
