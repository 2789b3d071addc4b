package io.hereabouts.perf.e2e;

import io.hereabouts.model.geofence.Location;
import io.hereabouts.perf.harness.Interrupts;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.handler.codec.mqtt.MqttProperties;
import io.netty.handler.codec.mqtt.MqttPublishMessage;
import io.netty.handler.codec.mqtt.MqttQoS;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.IntToLongFunction;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * The load generator for publishers and subscribers that stay connected, as described by a {@link Plan}. The
 * subscribers have persistent sessions, and the publishers take turns.
 *
 * <p>{@link #atRate} and {@link #atFullSpeed} each publish one {@link Round}, and then wait for its deliveries. All
 * connections share one event loop. Each method blocks until its work is done, and only one thread may call them.
 */
final class Load implements AutoCloseable {

    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;
    private static final int SESSION_EXPIRY_SECONDS = 600;
    private static final int CONCURRENT_CONNECTS = 100;

    /** Bounds the memory of the generator if the broker is slow, and is below the number of packet ids. */
    private static final int MAX_UNANSWERED = 50_000;

    /** The longest time without progress. Deliveries pause for many seconds after a failover or under overload. */
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    /**
     * The description of a load.
     *
     * @param topicPrefix the first levels of all topic names; no other load may use it. The publisher with index 7 uses
     *     the topic name {@code <topicPrefix>/7}.
     * @param publishers for each publisher, the user properties of its messages, as alternating names and values
     * @param payload the size of each payload, in bytes
     */
    record Plan(String topicPrefix, List<List<String>> publishers, List<Subscriber> subscribers, int qos, int payload) {

        /** Returns publishers whose messages have no user properties. */
        static List<List<String>> plainPublishers(int count) {
            return Collections.nCopies(count, List.of());
        }

        /** Returns a publisher for each entity, whose messages name that entity. */
        static List<List<String>> publishersAbout(List<String> entities) {
            return entities.stream().map(id -> List.of(NAMES.entity(), id)).toList();
        }

        /** Returns a publisher for each entity, whose messages name that entity and the location for its index. */
        static List<List<String>> publishersAbout(List<String> entities, IntFunction<Location> locations) {
            return IntStream.range(0, entities.size())
                    .mapToObj(p -> List.of(
                            NAMES.entity(),
                            entities.get(p),
                            NAMES.location(),
                            locations.apply(p).toString()))
                    .toList();
        }

        /** Returns whether the subscribers are the members of one shared subscription. */
        boolean isShared() {
            return subscribers.stream()
                    .flatMap(each -> each.subscriptions.stream())
                    .anyMatch(each -> each.topicFilter.startsWith("$share/"));
        }

        /** Returns the number of subscribers that must receive each message of the publisher with this index. */
        int copies(int publisher) {
            long wanting = subscribers.stream()
                    .filter(each -> each.wants.test(publisher))
                    .count();
            return (int) (isShared() ? Math.min(1, wanting) : wanting);
        }
    }

    /**
     * The description of one subscribing client.
     *
     * @param wants tests, by the index of a publisher, whether its messages are for this client; any other message
     *     violates an invariant
     */
    record Subscriber(List<Subscription> subscriptions, IntPredicate wants) {

        /** Returns equal subscribers, whose one subscription matches every message. */
        static List<Subscriber> ofAll(int count, Subscription subscription) {
            return Collections.nCopies(count, new Subscriber(List.of(subscription), publisher -> true));
        }

        /** Returns a subscriber for each publisher, which gets only the messages of that publisher. */
        static List<Subscriber> paired(int count, String topicPrefix) {
            return IntStream.range(0, count)
                    .mapToObj(own -> new Subscriber(
                            List.of(new Subscription(topicPrefix + "/" + own)), publisher -> publisher == own))
                    .toList();
        }
    }

    /** A topic filter with the user properties of its SUBSCRIBE packet, given as alternating names and values. */
    record Subscription(String topicFilter, List<String> properties) {

        Subscription(String topicFilter) {
            this(topicFilter, List.of());
        }

        static Subscription toNeighborhood(String topicFilter, String descriptor) {
            return new Subscription(topicFilter, List.of(NAMES.neighborhood(), descriptor));
        }
    }

    private record Publisher(LoadClient client, String topic, MqttProperties properties, int copies) {}

    private final EventLoopGroup loop = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
    private final List<MeasuredBroker> brokers;
    private final Plan plan;
    private final List<Publisher> publishers = new ArrayList<>();
    private final List<Round> rounds = new ArrayList<>();

    /** All clients. Only the event loop uses this list. */
    private final List<LoadClient> clients = new ArrayList<>();

    /** Counts the messages that arrived after their round, or that their subscriber should not have received. */
    private final LongAdder unexpected = new LongAdder();

    private volatile @Nullable Round current;
    private volatile @Nullable Throwable failure;

    private Load(List<MeasuredBroker> brokers, Plan plan) {
        this.brokers = brokers;
        this.plan = plan;
    }

    /** Returns whether the CPU time of the rounds is known. */
    boolean hasCpuTime() {
        return brokers.get(0).cpuTime().get().isPresent();
    }

    /** Connects the plan's clients, and creates their subscriptions. */
    static Load open(MeasuredBroker broker, Plan plan) throws MeasurementException, InterruptedException {
        return open(List.of(broker), plan);
    }

    /**
     * Spreads the plan's clients over the edges of one cluster. Publisher 0 connects to the first edge, and subscriber
     * 0 to the second, so that the messages of a pair cross from edge to edge.
     */
    static Load open(List<MeasuredBroker> edges, Plan plan) throws MeasurementException, InterruptedException {
        Load load = new Load(edges, plan);
        try {
            load.connectAll();
            return load;
        } catch (MeasurementException | RuntimeException | InterruptedException e) {
            load.close();
            throw e;
        }
    }

    private void connectAll() throws MeasurementException, InterruptedException {
        List<LoadClient> connected =
                inBatches(plan.publishers().size(), p -> connect(p, "publisher-" + p, 0, message -> {}));
        for (int p = 0; p < connected.size(); p++) {
            MqttProperties properties =
                    LoadClient.userProperties(plan.publishers().get(p));
            publishers.add(new Publisher(connected.get(p), plan.topicPrefix() + "/" + p, properties, plan.copies(p)));
        }
        inBatches(plan.subscribers().size(), this::subscribe);
    }

    private CompletableFuture<LoadClient> subscribe(int subscriber) {
        CompletableFuture<LoadClient> done = connect(
                subscriber + 1,
                "subscriber-" + subscriber,
                SESSION_EXPIRY_SECONDS,
                message -> received(subscriber, message));
        int named = 0;
        for (Subscription each : plan.subscribers().get(subscriber).subscriptions()) {
            MqttProperties properties = LoadClient.userProperties(each.properties());
            if (!each.properties().isEmpty()) {
                properties.add(new MqttProperties.UserProperty(NAMES.neighborhoodId(), "n" + named++));
            }
            done = done.thenCompose(
                    client -> client.subscribe(each.topicFilter(), MqttQoS.valueOf(plan.qos()), properties));
        }
        return done;
    }

    private CompletableFuture<LoadClient> connect(
            int number, String name, int expirySeconds, Consumer<MqttPublishMessage> listener) {
        MeasuredBroker broker = brokers.get(number % brokers.size());
        LoadClient client = new LoadClient(loop, /* tls= */ null, listener);
        clients.add(client);
        var _ = client.ended().thenAccept(reason -> failure = reason);
        return client.connect(
                new InetSocketAddress(broker.address().host(), broker.address().port()),
                /* source= */ null,
                LoadClient.connectPacket(
                        plan.topicPrefix().replace('/', '-') + "-" + name, broker.login(), expirySeconds));
    }

    /** Runs the tasks with the numbers below {@code count} on the event loop, a hundred at a time. */
    private List<LoadClient> inBatches(int count, IntFunction<CompletableFuture<LoadClient>> task)
            throws MeasurementException, InterruptedException {
        List<CompletableFuture<LoadClient>> started = new ArrayList<>();
        List<LoadClient> done = new ArrayList<>();
        while (done.size() < count) {
            while (started.size() < Math.min(count, done.size() + CONCURRENT_CONNECTS)) {
                started.add(CompletableFuture.completedFuture(started.size()).thenComposeAsync(task::apply, loop));
            }
            done.add(get(started.get(done.size())));
        }
        return done;
    }

    private <T> T get(CompletableFuture<T> answer) throws MeasurementException, InterruptedException {
        try {
            return answer.get(TIMEOUT.multipliedBy(3).toSeconds(), TimeUnit.SECONDS);
        } catch (ExecutionException | TimeoutException e) {
            throw new MeasurementException(
                    "cannot connect and subscribe at " + brokers.get(0).address(), e);
        }
    }

    /**
     * Connects further clients at a fixed rate, which stay connected and send nothing. Returns the microseconds from
     * the time at which each connection was due until its CONNACK.
     */
    Histogram connectAtRate(int count, int perSecond) throws MeasurementException, InterruptedException {
        Histogram micros = new ConcurrentHistogram(3);
        List<CompletableFuture<?>> connecting = new ArrayList<>();
        long begin = System.nanoTime();
        for (int n = 0; n < count; n++) {
            long due = begin + TimeUnit.SECONDS.toNanos(n) / perSecond;
            waitUntil(due);
            connecting.add(CompletableFuture.completedFuture(n)
                    .thenComposeAsync(number -> connect(number, "idle-" + number, 0, message -> {}), loop)
                    .thenRun(() -> micros.recordValue((System.nanoTime() - due) / 1_000)));
        }
        get(CompletableFuture.allOf(connecting.toArray(CompletableFuture<?>[]::new)));
        requireConnections();
        return micros;
    }

    /**
     * Publishes a round at a fixed rate (open loop). Messages are due at fixed intervals, even if earlier messages have
     * not arrived yet. Latency counts from the time at which a message was due, so it includes any delay in sending.
     */
    Round atRate(int perSecond, Duration duration) throws MeasurementException, InterruptedException {
        return atRate(perSecond, duration, Duration.ZERO);
    }

    /**
     * Publishes a round at a fixed rate, but only once in each {@code tick}, which adds to the latency. The due
     * messages of a publisher then share one write to its socket, which costs far more than a packet.
     */
    Round atRate(int perSecond, Duration duration, Duration tick) throws MeasurementException, InterruptedException {
        Round round = begin();
        long begin = System.nanoTime();
        IntToLongFunction due = n -> begin + TimeUnit.SECONDS.toNanos(n) / perSecond;
        long count = duration.toMillis() * perSecond / 1_000;
        for (int next = 0; next < count; ) {
            waitUntil(due.applyAsLong(next) + tick.toNanos());
            await(round, () -> round.unanswered() < MAX_UNANSWERED);
            long dueNow = Math.max(next + 1, 1 + (long) ((System.nanoTime() - begin) / 1e9 * perSecond));
            next = publish(round, Math.min(Math.min(count, dueNow) - next, MAX_UNANSWERED - round.unanswered()), due);
        }
        waitUntil(begin + duration.toNanos());
        return end(round);
    }

    /** Publishes a round as fast as the copies arrive (closed loop), with at most {@code window} messages in flight. */
    Round atFullSpeed(int window, Duration duration) throws MeasurementException, InterruptedException {
        Round round = begin();
        double copies =
                publishers.stream().mapToInt(Publisher::copies).average().orElseThrow();
        LongSupplier allowed = () -> window - Math.max(round.unanswered(), (long) (round.inFlight() / copies));
        long end = System.nanoTime() + duration.toNanos();
        while (System.nanoTime() - end < 0) {
            // Publishing each message as soon as it is allowed would cost a write to a socket for each.
            await(round, () -> allowed.getAsLong() > window / 4);
            long now = System.nanoTime();
            publish(round, allowed.getAsLong(), n -> now);
        }
        return end(round);
    }

    /** Publishes the next {@code count} messages of a round, and returns the number of its messages so far. */
    private int publish(Round round, long count, IntToLongFunction due) {
        int from = Math.toIntExact(round.published());
        int to = Math.toIntExact(from + count);
        for (int n = from; n < to; n++) {
            round.publish(publishers.get(n % publishers.size()).copies());
        }
        loop.execute(() -> {
            for (int n = from; n < to; n++) {
                Publisher publisher = publishers.get(n % publishers.size());
                byte[] payload = new PayloadHeader(round.number(), n, due.applyAsLong(n)).payload(plan.payload());
                var _ = publisher
                        .client()
                        .publish(
                                publisher.topic(),
                                MqttQoS.valueOf(plan.qos()),
                                /* retain= */ false,
                                publisher.properties(),
                                payload)
                        .thenRun(round::acknowledge);
            }
        });
        return to;
    }

    private void received(int subscriber, MqttPublishMessage message) {
        Round round = current;
        PayloadHeader header = PayloadHeader.of(message.payload().nioBuffer()).orElse(null);
        if (round == null || header == null || header.round() != round.number()) {
            unexpected.increment();
            return;
        }
        int publisher = header.sequence() % publishers.size();
        if (plan.subscribers().get(subscriber).wants().test(publisher)) {
            round.receive(subscriber, publisher, header, System.nanoTime());
        } else {
            unexpected.increment();
        }
    }

    private Round begin() {
        Round round = new Round(
                rounds.size(),
                plan,
                () -> brokers.stream()
                        .map(broker -> broker.cpuTime().get().orElse(Duration.ZERO))
                        .reduce(Duration.ZERO, Duration::plus));
        rounds.add(round);
        current = round;
        return round;
    }

    /** Waits for the answers and copies of a round. If some never arrive, {@link #invariants} reports that. */
    private Round end(Round round) throws MeasurementException, InterruptedException {
        holdsInTime(round, () -> round.unanswered() == 0 && round.inFlight() <= 0);
        round.end();
        return round;
    }

    private void await(Round round, BooleanSupplier condition) throws MeasurementException, InterruptedException {
        if (!holdsInTime(round, condition)) {
            throw new MeasurementException(brokers.get(0).name() + " has stalled with " + round.acknowledged() + " of "
                    + round.published() + " messages acknowledged, and " + round.delivered() + " of " + round.expected()
                    + " copies delivered; if it drops messages from full queues, raise its limit");
        }
    }

    /** Waits for a condition. Returns false after a minute in which no answer and no copy has arrived. */
    private boolean holdsInTime(Round round, BooleanSupplier condition)
            throws MeasurementException, InterruptedException {
        long arrived = -1;
        long deadline = 0;
        for (requireConnections(); !condition.getAsBoolean(); requireConnections()) {
            if (round.acknowledged() + round.delivered() > arrived) {
                arrived = round.acknowledged() + round.delivered();
                deadline = System.nanoTime() + TIMEOUT.toNanos();
            } else if (System.nanoTime() - deadline > 0) {
                return false;
            }
            TimeUnit.MILLISECONDS.sleep(1);
        }
        return true;
    }

    private void requireConnections() throws MeasurementException {
        Throwable cause = failure;
        if (cause != null) {
            throw new MeasurementException(
                    "lost a connection to " + brokers.get(0).name(), cause);
        }
    }

    /** Waits for a {@link System#nanoTime}, and returns at once if that time has passed. */
    private static void waitUntil(long nanos) throws InterruptedException {
        while (nanos - System.nanoTime() > 0) {
            LockSupport.parkNanos(nanos - System.nanoTime());
            Interrupts.check();
        }
    }

    /**
     * Adds the invariants that every publication so far was acknowledged, that every copy arrived once and in order,
     * and that nothing else arrived.
     *
     * @param name the prefix of the invariants' names
     */
    void invariants(String name, Result.Builder result) {
        result.invariant(name + ": acknowledged", sum(Round::published), sum(Round::acknowledged))
                .invariant(name + ": copies delivered", sum(Round::expected), sum(Round::delivered))
                .invariant(
                        name + ": copies duplicated, out of order or unexpected",
                        0,
                        sum(Round::faulty) + unexpected.sum());
    }

    private long sum(ToLongFunction<Round> of) {
        return rounds.stream().mapToLong(of).sum();
    }

    /** Disconnects all clients, and ends their sessions. */
    @Override
    public void close() {
        CompletableFuture.supplyAsync(
                        () -> clients.stream().map(LoadClient::endSession).toArray(CompletableFuture<?>[]::new), loop)
                .thenCompose(CompletableFuture::allOf)
                .completeOnTimeout(null, 10, TimeUnit.SECONDS)
                .join();
        loop.shutdownGracefully(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
    }
}
