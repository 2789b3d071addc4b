package io.hereabouts.perf.e2e;

import com.hivemq.client.mqtt.datatypes.MqttTopic;
import com.hivemq.client.mqtt.mqtt5.datatypes.Mqtt5UserProperties;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.perf.harness.MeasurementException;
import io.hereabouts.perf.harness.MqttClient;
import io.hereabouts.perf.harness.Result;
import io.hereabouts.replay.mqtt.MqttAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntPredicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * One publisher and its subscribers on one broker, connected from {@link #open} until closed; every subscriber is to get
 * what it wants. Rounds are published by the thread that asks for them, one at a time.
 */
final class Load implements AutoCloseable {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    /** Subscribers that connect at the same time. */
    private static final int CONCURRENT_CONNECTS = 16;

    /**
     * What is published and to whom.
     *
     * @param topicPrefix of this run's messages only
     * @param entities one topic name each, which ends with the number of the entity
     * @param spatial whether messages say their entity
     * @param seed of the order of entities
     */
    record Plan(
            long run,
            String topicPrefix,
            List<String> entities,
            boolean spatial,
            List<Subscriber> subscribers,
            int qos,
            int payload,
            long seed) {

        Plan {
            subscribers = List.copyOf(subscribers);
        }

        /** A plan in which all subscribers get every message of a tiny world, by a neighborhood or without one. */
        static Plan ofAll(
                RunId run,
                String topic,
                TinyWorld world,
                boolean spatial,
                int subscribers,
                int qos,
                int payload,
                long seed) {
            String prefix = run.prefix() + "/" + topic;
            Subscriber each =
                    new Subscriber(List.of(prefix + "/#"), spatial ? world.descriptor(0) : null, entity -> true, false);
            return new Plan(
                    run.value(),
                    prefix,
                    world.detectors(),
                    spatial,
                    Collections.nCopies(subscribers, each),
                    qos,
                    payload,
                    seed);
        }

        /** How many subscribers want the messages of an entity. */
        int copies(int entity) {
            return (int)
                    subscribers.stream().filter(s -> s.wants().test(entity)).count();
        }
    }

    /**
     * Who is to get something.
     *
     * @param topicFilters what it subscribes to
     * @param descriptor of the neighborhood to subscribe to; null for none
     * @param wants whether it is to get the messages of this entity
     * @param filtersLocally whether it throws away what it does not want; if not, that must not come
     */
    record Subscriber(
            List<String> topicFilters, @Nullable String descriptor, IntPredicate wants, boolean filtersLocally) {}

    private record Template(MqttTopic topic, Mqtt5UserProperties properties, int copies) {}

    private final Plan plan;
    private final List<Template> templates = new ArrayList<>();
    private final MqttClient publisher;
    private final Queue<MqttClient> clients = new ConcurrentLinkedQueue<>();
    private final LongAdder foreign = new LongAdder();
    private final LongAdder discarded = new LongAdder();
    private final Random random;
    private int rounds;
    private volatile @Nullable Round current;

    private Load(Plan plan, MqttClient publisher) {
        this.plan = plan;
        this.publisher = publisher;
        this.random = new Random(plan.seed());
        for (String entity : plan.entities()) {
            int number = templates.size();
            templates.add(new Template(
                    MqttTopic.of(plan.topicPrefix() + "/" + number),
                    plan.spatial() ? MqttClient.about(entity) : Mqtt5UserProperties.of(),
                    plan.copies(number)));
        }
    }

    /** Connects and subscribes. */
    static Load open(MqttAddress broker, Plan plan) throws MeasurementException, InterruptedException {
        String name = plan.topicPrefix().replace('/', '-');
        Load load = new Load(plan, MqttClient.connect(broker, name + "-publisher", m -> {}));
        ExecutorService threads = Executors.newFixedThreadPool(CONCURRENT_CONNECTS);
        try {
            List<Callable<Void>> all = new ArrayList<>();
            for (int s = 0; s < plan.subscribers().size(); s++) {
                int number = s;
                all.add(() -> {
                    load.subscribe(broker, name + "-" + number, number);
                    return null;
                });
            }
            for (Future<Void> each : threads.invokeAll(all)) {
                each.get();
            }
            return load;
        } catch (ExecutionException e) {
            load.close();
            throw new MeasurementException("a subscriber", e.getCause() == null ? e : e.getCause());
        } catch (RuntimeException | InterruptedException e) {
            threads.shutdownNow();
            load.close();
            throw e;
        } finally {
            threads.shutdown();
        }
    }

    private void subscribe(MqttAddress broker, String id, int number)
            throws MeasurementException, InterruptedException {
        Subscriber subscriber = plan.subscribers().get(number);
        MqttClient client = MqttClient.connect(broker, id, m -> received(number, m));
        clients.add(client);
        for (String topicFilter : subscriber.topicFilters()) {
            client.subscribeOrFail(topicFilter, plan.qos(), subscriber.descriptor(), "perf");
        }
    }

    /**
     * Open loop: a message is due at fixed intervals, whatever became of those before, and its latency counts from when
     * it was due.
     */
    Round atRate(int perSecond, Duration duration) throws InterruptedException {
        Round round = begin(0);
        long begin = System.nanoTime();
        int count = Math.toIntExact(duration.toNanos() * perSecond / TimeUnit.SECONDS.toNanos(1));
        for (int n = 0; n < count; n++) {
            long due = begin + n * TimeUnit.SECONDS.toNanos(1) / perSecond;
            for (long wait = due - System.nanoTime(); wait > 0; wait = due - System.nanoTime()) {
                LockSupport.parkNanos(wait);
                if (Thread.interrupted()) {
                    throw new InterruptedException();
                }
            }
            publish(round, next(), n, due);
        }
        round.await();
        return round;
    }

    /** Closed loop: as fast as copies arrive, with so many messages in flight. */
    Round atFullSpeed(int window, Duration duration) throws MeasurementException, InterruptedException {
        Round round = begin(
                window * templates.stream().mapToInt(Template::copies).max().orElseThrow());
        long end = System.nanoTime() + duration.toNanos();
        for (int n = 0; System.nanoTime() < end; n++) {
            Template template = next();
            if (!round.window().tryAcquire(template.copies(), TIMEOUT.toNanos(), TimeUnit.NANOSECONDS)) {
                throw new MeasurementException(
                        "timed out waiting for deliveries: " + round.delivered() + " of " + round.expected());
            }
            publish(round, template, n, System.nanoTime());
        }
        round.await();
        return round;
    }

    private Round begin(int window) {
        Round round = new Round(rounds++, plan.subscribers().size(), templates.size(), window);
        current = round;
        return round;
    }

    private Template next() {
        return templates.get(random.nextInt(templates.size()));
    }

    @SuppressWarnings("FutureReturnValueIgnored") // both outcomes are counted
    private void publish(Round round, Template template, int sequence, long due) {
        PayloadHeader header = new PayloadHeader(plan.run(), round.number(), sequence, due);
        round.published(template.copies());
        publisher
                .publish(Mqtt5Publish.builder()
                        .topic(template.topic())
                        .qos(MqttClient.qos(plan.qos()))
                        .payload(header.payload(plan.payload()))
                        .userProperties(template.properties())
                        .build())
                .thenAccept(round::answered);
    }

    private void received(int subscriber, Mqtt5Publish message) {
        long now = System.nanoTime();
        Round round = current;
        int entity = entity(message.getTopic().toString());
        Subscriber whose = plan.subscribers().get(subscriber);
        if (entity >= 0 && whose.filtersLocally() && !whose.wants().test(entity)) {
            discarded.increment();
            return;
        }
        PayloadHeader header = PayloadHeader.of(message.getPayloadAsBytes()).orElse(null);
        if (round == null
                || header == null
                || entity < 0
                || !whose.wants().test(entity)
                || header.run() != plan.run()
                || header.round() != round.number()) {
            foreign.increment();
        } else {
            round.received(subscriber, header, entity, now);
        }
    }

    /** The entity of a topic name of ours; -1 for another one. */
    private int entity(String topic) {
        if (!topic.startsWith(plan.topicPrefix())) {
            return -1;
        }
        try {
            int entity = Integer.parseInt(topic, topic.lastIndexOf('/') + 1, topic.length(), 10);
            return entity < templates.size() ? entity : -1;
        } catch (NumberFormatException e) {
            return -1;
        }
    }

    /** Copies that arrived to those who sort themselves and do not want them, since the beginning. */
    long discarded() {
        return discarded.sum();
    }

    /** Adds the invariants of rounds of this load. */
    void invariants(String name, List<Round> rounds, Result.Builder result) {
        result.invariant(name + ": acknowledged", sum(rounds, Round::published), sum(rounds, Round::acknowledged))
                .invariant(name + ": copies delivered", sum(rounds, Round::expected), sum(rounds, Round::delivered))
                .invariant(name + ": duplicates", 0, sum(rounds, Round::duplicates))
                .invariant(name + ": copies out of order", 0, sum(rounds, Round::outOfOrder))
                .invariant(name + ": copies of others, or late", 0, foreign());
    }

    private static long sum(List<Round> rounds, ToLongFunction<Round> of) {
        return rounds.stream().mapToLong(of).sum();
    }

    /** Messages that are not of the round in which they arrived, or not wanted: somebody else's, or too late. */
    long foreign() {
        return foreign.sum();
    }

    @Override
    public void close() {
        publisher.close();
        clients.forEach(MqttClient::close);
    }
}
