package io.hereabouts.resolver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.model.interest.Interest;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.postgis.PostgisWorld;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Kills, adds and stops resolver processes while two edges add and withdraw interests at random. In the test with
 * kills, the world model also changes continuously.
 *
 * <p>At the end, {@code filters} must equal a resolution from scratch, both for readers that compare epoch versions and
 * for readers that see only the last record of each key. Every request that an edge has not withdrawn must be answered.
 */
class ResolverKillIT {

    private static final int PARTITIONS = 6;
    private static final Duration LINGER = Duration.ofSeconds(1);
    private static final Duration SESSION = Duration.ofSeconds(2);
    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final int KILLS = Integer.getInteger("hereabouts.resolver.kills", 3);

    /**
     * The number of kills before the test switches to new Kafka topics. Requests pile up while resolvers are killed, so
     * without the switch, later resolvers would do nothing but read old requests.
     */
    private static final int KILLS_A_ROUND = 10;

    private static TestKafka broker;
    private static KafkaConnection kafka;

    private static final long SEED = Long.getLong("hereabouts.resolver.kills.seed", 5);

    private final Random random = new Random(SEED);

    @BeforeAll
    static void startKafka() {
        Awaitility.pollInSameThread();
        broker = TestKafka.shared();
        kafka = KafkaConnection.to(broker.bootstrapServers());
    }

    @AfterAll
    static void stopKafka() {
        Awaitility.reset();
        broker.close();
    }

    @Test
    void shouldFinishWhateverItWasKilledAt() throws Exception {
        for (int done = 0; done < KILLS; done += KILLS_A_ROUND) {
            killAndFinish(topics("kill" + done + "."), SEED + done, Math.min(KILLS_A_ROUND, KILLS - done));
        }
    }

    private void killAndFinish(TopicCatalogue topics, long seed, int kills) throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        try (PostgisWorld world = ResolverMain.world(database.url(), database.user(), database.password());
                KafkaConsumer<byte[], byte[]> filters = new KafkaConsumer<>(kafka.consumer("ends"));
                Changes changes = new Changes(world, seed);
                Traffic a = new Traffic(new TestEdge(kafka, topics, "a"), seed + 1);
                Traffic b = new Traffic(new TestEdge(kafka, topics, "b"), seed + 2)) {
            ChildProcess resolver = ResolverMain.start(kafka, topics, LINGER, SESSION, database);
            try {
                for (int i = 0; i < kills; i++) {
                    BooleanSupplier due = killPoint(() -> records(filters, topics), changes.made::get);
                    BooleanSupplier alive = resolver::isAlive;
                    await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(1)).until(() -> {
                        List.of(a, b, changes).forEach(Pacer::requireGoingOn);
                        assertThat(alive.getAsBoolean())
                                .as("alive until it is killed")
                                .isTrue();
                        return due.getAsBoolean();
                    });
                    resolver.kill();
                    resolver = ResolverMain.start(kafka, topics, LINGER, SESSION, database);
                }
                changes.stop();
                finish(topics, world, a, b);
                System.out.printf(
                        "%s: seed %d, %d kills, %d changes of the world%n",
                        topics.prefix(), seed, kills, changes.made.get());
            } finally {
                resolver.kill();
            }
        }
    }

    /**
     * Returns a random condition for killing a resolver: at its first writes, in the middle of its work, or after some
     * world changes, whether or not it has written anything.
     */
    private BooleanSupplier killPoint(LongSupplier written, LongSupplier worldChanges) {
        return switch (random.nextInt(4)) {
            case 0 -> afterUpTo(100, worldChanges);
            case 1 -> afterUpTo(3, written);
            default -> afterUpTo(300, written);
        };
    }

    private BooleanSupplier afterUpTo(int more, LongSupplier count) {
        long due = count.getAsLong() + 1 + random.nextInt(more);
        return () -> count.getAsLong() >= due;
    }

    /** Returns the total number of records that were ever written to {@code filters}. */
    private static long records(KafkaConsumer<byte[], byte[]> consumer, TopicCatalogue topics) {
        return consumer
                .endOffsets(IntStream.range(0, PARTITIONS)
                        .mapToObj(p -> new TopicPartition(topics.filters(), p))
                        .toList())
                .values()
                .stream()
                .mapToLong(Long::longValue)
                .sum();
    }

    @Test
    @Tag("chaos")
    void shouldDivideTheWorkAndOutliveAStalledOwner() throws Exception {
        TopicCatalogue topics = topics("two.");
        try (Traffic a = new Traffic(new TestEdge(kafka, topics, "a"), 3);
                Traffic b = new Traffic(new TestEdge(kafka, topics, "b"), 4);
                ChildProcess first = ResolverMain.start(kafka, topics, LINGER, SESSION)) {
            awaitAnswers(100, a, b);
            try (ChildProcess second = ResolverMain.start(kafka, topics, LINGER, SESSION)) {
                for (int i = 0; i < 2; i++) {
                    awaitAnswers(200, a, b);
                    // The pause outlasts the session timeout, so the second resolver takes over before the first one
                    // resumes.
                    first.pause();
                    awaitAnswersOfEachPartition(a, b);
                    first.resume();
                    awaitAnswers(200, a, b);
                }
                assertThat(first.isAlive() && second.isAlive()).isTrue();
            }
            finish(topics, ResolverMain.world(), a, b);
        }
    }

    private static void awaitAnswers(int more, Traffic... traffic) {
        int before = count(traffic);
        await().atMost(TIMEOUT).until(() -> count(traffic) >= before + more);
    }

    /**
     * Sends requests for many neighborhoods and waits for all answers, which shows that each partition has an owner.
     */
    private static void awaitAnswersOfEachPartition(Traffic... traffic) {
        List<Long> requests = new ArrayList<>();
        for (Traffic t : traffic) {
            for (int zone = 0; zone < 30; zone++) {
                requests.add(t.edge.join(TestCity.sensorsIn("zone/" + zone), "probe"));
            }
        }
        await().atMost(TIMEOUT)
                .until(() -> requests.stream()
                        .allMatch(
                                r -> traffic[0].edge.answers.containsKey(r) || traffic[1].edge.answers.containsKey(r)));
    }

    private static int count(Traffic... traffic) {
        int count = 0;
        for (Traffic t : traffic) {
            count += t.edge.answers.size();
        }
        return count;
    }

    private static void finish(TopicCatalogue topics, WorldModel world, Traffic a, Traffic b) {
        a.stop();
        b.stop();
        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(a.unanswered()).isEmpty();
            assertThat(b.unanswered()).isEmpty();
        });
        a.withdrawRefused();
        b.withdrawRefused();
        Map<String, Set<String>> expected = TestEdge.expected(world, PARTITIONS, a.edge, b.edge);
        assertThat(expected).isNotEmpty();
        await().atMost(TIMEOUT).untilAsserted(() -> {
            FiltersView view = FiltersView.of(TestEdge.dump(kafka, topics.filters(), PARTITIONS));
            assertThat(view.compacted()).isEqualTo(expected);
            assertThat(view.byEpochVersion()).isEqualTo(expected);
        });
        System.out.printf(
                "%s: %d requests, %d answers, %d keys in filters%n",
                topics.prefix(), a.sent + b.sent, count(a, b), expected.size());
    }

    private static TopicCatalogue topics(String prefix) throws Exception {
        TopicCatalogue topics = new TopicCatalogue(broker.prefix() + prefix, PARTITIONS, (short) 1, Duration.ofDays(1));
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed());
        }
        return topics;
    }

    /** A background thread that repeats an action at random intervals until it is stopped. */
    private abstract static class Pacer implements AutoCloseable {

        final Random random;
        private final int mostMillis;
        private final AtomicBoolean stopped = new AtomicBoolean();
        private final Thread thread = new Thread(this::run);
        private volatile @Nullable Exception failure;

        Pacer(long seed, int mostMillis) {
            this.random = new Random(seed);
            this.mostMillis = mostMillis;
        }

        void start() {
            thread.start();
        }

        abstract void once() throws Exception;

        private void run() {
            try {
                while (!stopped.get()) {
                    once();
                    Thread.sleep(random.nextInt(mostMillis));
                }
            } catch (Exception e) {
                failure = e;
            }
        }

        /** Asserts that the thread has not failed. Such a failure would otherwise look like an idle resolver. */
        void requireGoingOn() {
            assertThat(failure).isNull();
        }

        void stop() {
            stopped.set(true);
            try {
                thread.join();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
            assertThat(failure).isNull();
        }

        @Override
        public void close() {
            stop();
        }
    }

    /** A background thread that changes the world model at random. */
    private static final class Changes extends Pacer {

        private final WorldModel world;
        final AtomicLong made = new AtomicLong();

        Changes(WorldModel world, long seed) throws WorldUnavailableException {
            super(seed, 60);
            this.world = world;
            world.apply(ChangeSet.upsert(TestCity.entities(ResolverMain.SEED, ResolverMain.SENSORS)));
            start();
        }

        @Override
        void once() throws WorldUnavailableException {
            world.apply(TestCity.change(random));
            made.incrementAndGet();
        }
    }

    /** A background thread that adds and withdraws the interests of an edge at random. */
    private static final class Traffic extends Pacer {

        final TestEdge edge;
        final Map<Interest, Long> waiting = new ConcurrentHashMap<>();
        int sent;

        Traffic(TestEdge edge, long seed) {
            super(seed, 12);
            this.edge = edge;
            start();
        }

        @Override
        void once() {
            String zone = random.nextInt(20) == 0 ? "zone/empty" : "zone/" + random.nextInt(30);
            NeighborhoodDescriptor descriptor = TestCity.sensorsIn(zone);
            String topicFilter = "air/" + random.nextInt(3);
            Interest interest = TestCity.interest(descriptor, topicFilter, edge.id);
            if (edge.held.containsKey(interest) && random.nextBoolean()) {
                waiting.remove(interest);
                edge.leave(interest);
            } else {
                waiting.put(interest, edge.join(descriptor, topicFilter));
                sent++;
            }
        }

        /** Withdraws the interests whose requests were refused, as a real edge does. */
        void withdrawRefused() {
            waiting.forEach((interest, request) -> {
                if (edge.answer(request).getReasonCode() != 0) {
                    edge.leave(interest);
                }
            });
        }

        /** Returns the ids of the requests for which this edge still awaits an answer. */
        Set<Long> unanswered() {
            Set<Long> requests = ConcurrentHashMap.newKeySet();
            requests.addAll(waiting.values());
            requests.removeAll(edge.answers.keySet());
            return requests;
        }

        @Override
        public void close() {
            super.close();
            edge.close();
        }
    }
}
