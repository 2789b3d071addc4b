package io.hereabouts.perf.e2e;

import io.hereabouts.model.geofence.Location;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.LongUnaryOperator;
import java.util.function.ToLongFunction;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The load generator of the end-to-end benchmarks: publishers and subscribers on one broker, as described by a
 * {@link Plan}. The clients stay connected from {@link #open} until {@link #close}, and the subscribers have persistent
 * sessions.
 *
 * <p>Methods such as {@link #atRate} and {@link #atFullSpeed} each publish one {@link Round} on the calling thread, and
 * then wait for its deliveries. Only one round may run at a time.
 */
final class Load implements AutoCloseable {

    private static final UserPropertyNames NAMES = UserPropertyNames.DEFAULT;
    private static final int SESSION_EXPIRY_SECONDS = 600;
    private static final int WRITE_BYTES = 1 << 16;
    private static final int BATCH_BYTES = 1 << 14;

    private static final int CONCURRENT_CONNECTS = 16;

    private static final long MAX_MESSAGES_PER_WRITE = 16;

    /**
     * The description of a load: its entities, publishers and subscribers.
     *
     * @param run the {@link BenchmarkRunId} value that marks each payload
     * @param topicPrefix the first levels of all topic names; no other load may use it
     * @param entities the entity ids; the entity with index 7 has the topic name {@code <topicPrefix>/7}
     * @param spatial true if the messages have the user property {@code entity}
     * @param publishers the number of publishing connections, among which the entities are divided
     * @param payload the size of each payload, in bytes
     * @param seed the seed for the random choice of each message's entity
     */
    record Plan(
            long run,
            String topicPrefix,
            List<String> entities,
            boolean spatial,
            int publishers,
            List<Subscriber> subscribers,
            int qos,
            int payload,
            long seed) {

        Plan {
            subscribers = List.copyOf(subscribers);
        }

        /**
         * Returns a plan with one publisher, in which every subscriber gets every message.
         *
         * @param topic the topic level that follows the run's prefix
         * @param spatial true for publications with an entity and subscriptions with a neighborhood, false for plain
         *     ones
         */
        static Plan ofAll(
                BenchmarkRunId run,
                String topic,
                TinyWorld world,
                boolean spatial,
                int subscribers,
                int qos,
                int payload,
                long seed) {
            String prefix = run.prefix() + "/" + topic;
            Subscriber each = new Subscriber(
                    List.of(new Subscription(prefix + "/#", spatial ? world.descriptor(0) : null)), entity -> true);
            return new Plan(
                    run.value(),
                    prefix,
                    world.detectors(),
                    spatial,
                    1,
                    Collections.nCopies(subscribers, each),
                    qos,
                    payload,
                    seed);
        }

        /**
         * Returns a plan in which one subscriber gets every message. Each message names its entity.
         *
         * @param publishers the number of publishing connections; at most one for each entity is used
         */
        static Plan toOne(int entities, int publishers, int qos, int payload) {
            BenchmarkRunId run = BenchmarkRunId.random();
            List<Subscription> subscriptions = List.of(new Subscription(List.of(), run.prefix() + "/#"));
            return new Plan(
                    run.value(),
                    run.prefix(),
                    IntStream.range(0, entities)
                            .mapToObj(number -> "e/" + number)
                            .toList(),
                    true,
                    Math.min(entities, publishers),
                    List.of(new Subscriber(subscriptions, entity -> true)),
                    qos,
                    payload,
                    0);
        }

        /** Returns the number of subscribers that must receive each message of the entity with this index. */
        int copies(int entity) {
            return (int)
                    subscribers.stream().filter(s -> s.wants().test(entity)).count();
        }
    }

    /**
     * The description of one subscribing client.
     *
     * @param wants tests, by the index of an entity, whether the client must receive that entity's messages; any other
     *     message violates an invariant
     */
    record Subscriber(List<Subscription> subscriptions, IntPredicate wants) {}

    /** A topic filter with the user properties of its SUBSCRIBE packet, given as alternating names and values. */
    record Subscription(List<String> properties, String topicFilter) {

        /**
         * Creates a subscription to a neighborhood.
         *
         * @param descriptor the neighborhood's descriptor, or null for a plain subscription
         */
        Subscription(String topicFilter, @Nullable String descriptor) {
            this(descriptor == null ? List.of() : List.of(NAMES.neighborhood(), descriptor), topicFilter);
        }
    }

    @SuppressWarnings("ArrayRecordComponent") // encoded once, and never compared
    private record Template(LoadClient publisher, byte[] topic, byte[] properties, int copies) {}

    private final Plan plan;
    private final LoadClients clients;
    private final List<Template> templates = new ArrayList<>();
    private final LoadPacketWriter writer = new LoadPacketWriter(WRITE_BYTES);

    /**
     * Counts unexpected messages: those from other publishers, those that arrived after their round, and those that
     * their subscriber should not have received.
     */
    private final LongAdder foreign = new LongAdder();

    private final LongAdder received = new LongAdder();
    private final Random random;
    private int rounds;
    private volatile @Nullable Round current;

    private Load(Plan plan, LoadClients clients) {
        this.plan = plan;
        this.clients = clients;
        this.random = new Random(plan.seed());
    }

    /** Connects the plan's clients and creates their subscriptions. The messages of this load have no location. */
    static Load open(MeasuredBroker broker, Plan plan) throws MeasurementException, InterruptedException {
        return open(broker, plan, entity -> null);
    }

    /**
     * Connects the plan's clients and creates their subscriptions.
     *
     * @param places maps the index of an entity to the location of its messages, or to null for no location
     */
    static Load open(MeasuredBroker broker, Plan plan, IntFunction<@Nullable Location> places)
            throws MeasurementException, InterruptedException {
        try {
            Load load = new Load(plan, LoadClients.of(broker));
            try {
                load.connectPublishers(places);
                load.connectSubscribers();
                return load;
            } catch (IOException | RuntimeException | InterruptedException e) {
                load.close();
                throw e;
            }
        } catch (IOException e) {
            throw new MeasurementException("cannot connect and subscribe at " + broker.address(), e);
        }
    }

    private void connectPublishers(IntFunction<@Nullable Location> places) throws IOException, InterruptedException {
        List<LoadClient> publishers = new ArrayList<>();
        for (int p = 0; p < plan.publishers(); p++) {
            publishers.add(clients.connect(clientId("publisher-" + p), 0, new Listener(-1)));
        }

        for (String entity : plan.entities()) {
            int number = templates.size();
            Location place = places.apply(number);
            List<String> properties = new ArrayList<>();
            if (plan.spatial()) {
                Collections.addAll(properties, NAMES.entity(), entity);
            }
            if (place != null) {
                Collections.addAll(properties, NAMES.location(), place.toString());
            }
            templates.add(new Template(
                    publishers.get(number % publishers.size()),
                    LoadPacketWriter.string(plan.topicPrefix() + "/" + number),
                    LoadPacketWriter.userProperties(properties.toArray(String[]::new)),
                    plan.copies(number)));
        }
    }

    private void connectSubscribers() throws IOException, InterruptedException {
        ExecutorService threads = Executors.newFixedThreadPool(CONCURRENT_CONNECTS);
        try {
            List<Future<?>> all = new ArrayList<>();
            for (int s = 0; s < plan.subscribers().size(); s++) {
                int number = s;
                all.add(threads.submit(() -> {
                    subscribe(number);
                    return null;
                }));
            }
            for (Future<?> each : all) {
                each.get();
            }
        } catch (ExecutionException e) {
            clients.check();
            throw new IOException(Objects.requireNonNullElse(e.getCause(), e).getMessage(), e);
        } finally {
            threads.shutdownNow();
        }
    }

    private void subscribe(int number) throws IOException, InterruptedException {
        LoadClient client =
                clients.connect(clientId(String.valueOf(number)), SESSION_EXPIRY_SECONDS, new Listener(number));
        int neighborhoods = 0;
        for (Subscription each : plan.subscribers().get(number).subscriptions()) {
            List<String> properties = new ArrayList<>(each.properties());
            if (!properties.isEmpty()) {
                Collections.addAll(properties, NAMES.neighborhoodId(), "n" + neighborhoods++);
            }
            client.subscribe(each.topicFilter(), plan.qos(), properties.toArray(String[]::new));
        }
    }

    private String clientId(String suffix) {
        return plan.topicPrefix().replace('/', '-') + "-" + suffix;
    }

    /**
     * Publishes a round at a fixed rate (open loop). Messages are due at fixed intervals, even if earlier messages have
     * not arrived yet. Latency counts from the time at which a message was due, so it includes any delay in sending.
     */
    Round atRate(int perSecond, Duration duration) throws MeasurementException, InterruptedException {
        Round round = begin();
        long begin = System.nanoTime();
        int count = Math.toIntExact(duration.toMillis() * perSecond / 1_000);
        try {
            for (int n = 0; n < count; n++) {
                long due = begin + n * TimeUnit.SECONDS.toNanos(1) / perSecond;
                while (due - System.nanoTime() > 0) {
                    writer.flush();
                    LockSupport.parkNanos(due - System.nanoTime());
                }
                Template template = next();
                await(round, template.publisher()::mayPublish);
                publish(round, template, n, due);
            }
            return end(round);
        } catch (IOException e) {
            throw new MeasurementException("cannot publish", e);
        }
    }

    /**
     * Publishes a round at a fixed rate like {@link #atRate}, but suits a high rate from many connections. The entities
     * publish in turn. All due messages of an entity share one socket write, because a system call costs far more than
     * a packet.
     *
     * @param tick how long the publishing thread sleeps when it has caught up; this time adds to the latency
     */
    Round atRateInTicks(int perSecond, Duration duration, Duration tick)
            throws MeasurementException, InterruptedException {
        Round round = begin();
        long begin = System.nanoTime();
        int count = Math.toIntExact(duration.toMillis() * perSecond / 1_000);
        int entities = templates.size();
        try {
            for (int from = 0; from < count; ) {
                long due = 1 + (long) ((System.nanoTime() - begin) / 1e9 * perSecond);
                int to = (int) Math.min(Math.min(count, due), from + MAX_MESSAGES_PER_WRITE * entities);
                for (int first = from; first < Math.min(to, from + entities); first++) {
                    Template template = templates.get(first % entities);
                    for (int n = first; n < to; n += entities) {
                        await(round, template.publisher()::mayPublish);
                        publish(round, template, n, begin + TimeUnit.SECONDS.toNanos(n) / perSecond);
                    }
                }
                writer.flush();
                from = to;
                if (to == due) {
                    TimeUnit.NANOSECONDS.sleep(tick.toNanos());
                }
            }
            return end(round);
        } catch (IOException e) {
            throw new MeasurementException("cannot publish", e);
        }
    }

    /** Publishes a round as fast as the copies arrive (closed loop), with about {@code window} messages in flight. */
    Round atFullSpeed(int window, Duration duration) throws MeasurementException, InterruptedException {
        Round round = begin();
        long copies = (long) window
                * templates.stream().mapToInt(Template::copies).max().orElseThrow();
        long end = System.nanoTime() + duration.toNanos();
        try {
            for (int n = 0; System.nanoTime() < end; n++) {
                Template template = next();
                await(round, () -> template.publisher().mayPublish() && round.inFlight() + template.copies() <= copies);
                publish(round, template, n, System.nanoTime());
            }
            return end(round);
        } catch (IOException e) {
            throw new MeasurementException("cannot publish", e);
        }
    }

    /**
     * Publishes a round as fast as the copies arrive (closed loop), with at most {@code window} messages in flight.
     * Unlike {@link #atFullSpeed}, this method suits many publishers, and assumes one copy of each message.
     */
    Round saturate(int window, Duration duration) throws MeasurementException, InterruptedException {
        Round round = begin();
        return publishInTurn(round, duration, offered -> window - round.inFlight());
    }

    /**
     * Publishes a round at a rate that the broker may be unable to accept. While the broker does not read from a
     * publisher's connection, that publisher skips its messages, so that it does not delay the other publishers.
     */
    Round offer(double perSecond, Duration duration) throws MeasurementException, InterruptedException {
        long begin = System.nanoTime();
        return publishInTurn(
                begin(), duration, offered -> (long) ((System.nanoTime() - begin) / 1e9 * perSecond) - offered);
    }

    /**
     * Publishes messages for the entities in turn. About once a millisecond, each connection gets one write with its
     * due messages.
     *
     * @param due maps the number of messages published or skipped so far to the number of further messages that are due
     *     now
     */
    private Round publishInTurn(Round round, Duration duration, LongUnaryOperator due)
            throws MeasurementException, InterruptedException {
        try {
            List<LoadPacketWriter> writers = new ArrayList<>();
            for (Template template : templates.subList(0, plan.publishers())) {
                template.publisher().limitSendBuffer(BATCH_BYTES);
                writers.add(new LoadPacketWriter(BATCH_BYTES + 2 * plan.payload()));
            }
            BitSet touched = new BitSet();
            long end = System.nanoTime() + duration.toNanos();
            long offered = 0;
            int sequence = 0;
            for (long now = System.nanoTime(); now - end < 0; now = System.nanoTime()) {
                for (long left = due.applyAsLong(offered); left > 0; left--) {
                    int entity = (int) (offered++ % templates.size());
                    int publisher = entity % writers.size();
                    Template template = templates.get(entity);
                    touched.set(publisher);
                    if (!writers.get(publisher).isHalfFull()
                            && template.publisher().mayPublish()) {
                        publish(writers.get(publisher), round, template, sequence++, now);
                    }
                }
                for (int p = touched.nextSetBit(0); p >= 0; p = touched.nextSetBit(p + 1)) {
                    writers.get(p).tryFlush();
                }
                touched.clear();
                clients.check();
                TimeUnit.MILLISECONDS.sleep(1);
            }
            for (LoadPacketWriter each : writers) {
                each.flush();
            }
            return end(round);
        } catch (IOException e) {
            throw new MeasurementException("cannot publish", e);
        }
    }

    /**
     * Returns the number of messages that subscribers have received in all rounds, including duplicates. Thread-safe.
     */
    long received() {
        return received.sum();
    }

    private Round begin() {
        Round round = new Round(rounds++, plan.subscribers().size(), templates.size());
        current = round;
        return round;
    }

    private Round end(Round round) throws IOException, InterruptedException {
        writer.flush();
        round.await();
        clients.check();
        return round;
    }

    private Template next() {
        return templates.get(random.nextInt(templates.size()));
    }

    private void await(Round round, BooleanSupplier mayPublish) throws IOException, InterruptedException {
        if (Thread.interrupted()) {
            throw new InterruptedException();
        }
        if (!mayPublish.getAsBoolean()) {
            writer.flush();
            if (!clients.await(mayPublish)) {
                throw new IOException("timed out with " + round.acknowledged() + " of " + round.published()
                        + " messages acknowledged, " + round.delivered() + " of " + round.expected()
                        + " copies delivered");
            }
        }
    }

    private void publish(Round round, Template template, int sequence, long due) throws IOException {
        publish(writer, round, template, sequence, due);
    }

    private void publish(LoadPacketWriter to, Round round, Template template, int sequence, long due)
            throws IOException {
        byte[] payload = new PayloadHeader(plan.run(), round.number(), sequence, due).payload(plan.payload());
        round.published(template.copies());
        template.publisher().publish(to, plan.qos(), template.topic(), template.properties(), payload);
    }

    /** Reports the acknowledgements and messages that one client receives to the current round. */
    private final class Listener implements LoadClient.Listener {
        private final int subscriber;

        /**
         * Creates the listener of one client.
         *
         * @param subscriber the subscriber's index in the plan, or -1 for a publisher
         */
        Listener(int subscriber) {
            this.subscriber = subscriber;
        }

        @Override
        public void answered(boolean accepted) {
            Objects.requireNonNull(current).answered(accepted);
        }

        @Override
        public void received(ByteBuffer topic, ByteBuffer properties, ByteBuffer payload, long nanos) {
            Round round = current;
            int entity = entity(topic);
            boolean wanted =
                    entity >= 0 && plan.subscribers().get(subscriber).wants().test(entity);
            PayloadHeader header = PayloadHeader.of(payload).orElse(null);
            if (round == null
                    || header == null
                    || !wanted
                    || header.run() != plan.run()
                    || header.round() != round.number()) {
                foreign.increment();
            } else {
                received.increment();
                round.received(subscriber, header, entity, nanos);
            }
        }
    }

    /** Returns the entity index in the last level of a topic name, or -1 if that level is not a valid index. */
    private int entity(ByteBuffer topic) {
        int entities = plan.entities().size();
        int entity = 0;
        for (int at = topic.limit() - 1, weight = 1; at >= 0 && entity < entities; at--, weight *= 10) {
            int next = topic.get(at);
            if (next < '0' || next > '9') {
                return next == '/' ? entity : -1;
            }
            entity += (next - '0') * weight;
        }
        return -1;
    }

    /**
     * Adds the invariants that every publication of these rounds was acknowledged, that every copy arrived once and in
     * order, and that nothing else arrived.
     *
     * @param name the prefix of the invariants' names
     */
    void invariants(String name, List<Round> rounds, Result.Builder result) {
        result.invariant(name + ": acknowledged", sum(rounds, Round::published), sum(rounds, Round::acknowledged))
                .invariant(name + ": copies delivered", sum(rounds, Round::expected), sum(rounds, Round::delivered))
                .invariant(name + ": duplicates", 0, sum(rounds, Round::duplicates))
                .invariant(name + ": copies out of order", 0, sum(rounds, Round::outOfOrder))
                .invariant(name + ": copies of others, or late", 0, foreign.sum());
    }

    private static long sum(List<Round> rounds, ToLongFunction<Round> of) {
        return rounds.stream().mapToLong(of).sum();
    }

    @Override
    public void close() {
        clients.close();
    }
}
