package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.cli.expansion.PartitionExpansion;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.model.entity.Category;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.guarantee.Delivered;
import io.hereabouts.testkit.guarantee.Guarantees;
import io.hereabouts.testkit.guarantee.NoDeliveryOutsideFilter;
import io.hereabouts.testkit.guarantee.NoDuplicateDelivery;
import io.hereabouts.testkit.guarantee.NoLostDelivery;
import io.hereabouts.testkit.guarantee.PerEntityOrder;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.oracle.Expected;
import io.hereabouts.testkit.oracle.Oracle;
import io.hereabouts.testkit.oracle.Published;
import io.hereabouts.testkit.oracle.Subscribed;
import io.hereabouts.testkit.process.Background;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the partition expansion of a running stack, while the command that performs it is killed at arbitrary steps.
 */
@Tag("chaos")
class PartitionExpansionIT {

    /**
     * The partition counts to expand to, starting from one partition. The long form of the test uses {@code 3,12,64}.
     */
    private static final List<Integer> PARTITIONS = Arrays.stream(
                    System.getProperty("hereabouts.expansion.partitions", "3").split(","))
            .map(Integer::valueOf)
            .toList();

    /**
     * The timeout is long because a router that was just starting when its Kafka topics were deleted retries its commit
     * for a minute.
     */
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private static final Set<String> NEXT_GROUPS = Set.of("hereabouts.router.g2", "hereabouts.resolver.g2");

    private static final String ZONE_DESCRIPTOR =
            "{\"stages\":[{\"references\":[\"zone/5\"],\"categories\":[\"detector\"],\"where\":{\"relation\":\"dwithin\","
                    + "\"distance\":2000}}]}";

    @TempDir
    Path directory;

    private final SeededCity city = SeededCity.generate(5, 4);
    private final List<String> detectors = city.entities().stream()
            .filter(e -> e.isA(Category.of("detector")))
            .map(e -> e.id().value())
            .toList();
    private final Random random = new Random(5);

    /** Simulates a SIGKILL to the command. */
    private static final class Killed extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    @Test
    void shouldLoseNothingAndKeepSubackMeansActiveDuringExpansion() throws Exception {
        try (EmbeddedStack stack = launch(Map.of("router.commit-interval", "200ms"));
                Load load = new Load(stack.mqttPort());
                Subacks subacks = new Subacks(stack.mqttPort())) {
            for (int partitions : PARTITIONS) {
                int kills = expandWithKills(stack, partitions);
                System.out.println(partitions + " partitions after " + kills + " kills, " + load.sent.get()
                        + " published, " + subacks.rounds.get() + " subscriptions");
            }
            load.verify();
            subacks.verify();
        }
        // The stack restarts with settings that still specify one partition.
        try (EmbeddedStack stack = launch(Map.of());
                Load load = new Load(stack.mqttPort())) {
            assertThat(now(stack))
                    .isEqualTo(Generations.only(
                            new Generation(1 + PARTITIONS.size(), PARTITIONS.get(PARTITIONS.size() - 1))));
            load.verify();
        }
    }

    @Test
    void shouldRefuseInvalidExpansionsAndAbort() throws Exception {
        try (EmbeddedStack stack = launch(Map.of("topics.partitions", "2"));
                Load load = new Load(stack.mqttPort())) {
            assertRefused(
                    stack, expansion -> expansion.to(1), "the number can only be increased, expected more than 2");
            assertRefused(stack, PartitionExpansion::abort, "no expansion is under way");
            killAt(stack, "created", expansion -> expansion.to(5));
            assertRefused(stack, expansion -> expansion.to(4), "an expansion to 5 partitions is under way");
            await().atMost(TIMEOUT).until(() -> groups(stack).containsAll(NEXT_GROUPS));
            killAt(stack, "aborted", PartitionExpansion::abort);
            killAt(stack, "removed", PartitionExpansion::abort);
            try (PartitionExpansion expansion = expansion(stack, line -> {})) {
                expansion.abort();
            }
            assertThat(groups(stack)).doesNotContainAnyElementsOf(NEXT_GROUPS);
            assertRefused(stack, PartitionExpansion::abort, "no expansion is under way");
            assertThat(now(stack).all()).containsExactly(Generation.first(2));

            killAt(stack, "is closed for writes", expansion -> expansion.to(3));
            assertRefused(stack, PartitionExpansion::abort, "can only be finished, with --partitions 3");
            assertThatThrownBy(() -> write(stack, "hereabouts.publications"))
                    .as("a producer that still writes to the old generation is refused")
                    .isInstanceOf(ExecutionException.class)
                    .hasCauseInstanceOf(RecordTooLargeException.class);
            killAt(stack, "takes over", expansion -> expansion.to(3));
            // This run asks for more partitions than the killed one. It must still remove the rest of the first
            // generation.
            killAt(stack, "removed", expansion -> expansion.to(4));
            try (PartitionExpansion expansion = expansion(stack, line -> {})) {
                expansion.to(4);
                expansion.to(4);
            }
            assertThat(now(stack)).isEqualTo(Generations.only(new Generation(4, 4)));
            assertThat(groups(stack))
                    .contains("hereabouts.router.g4", "hereabouts.resolver.g4")
                    .doesNotContain("hereabouts.router", "hereabouts.resolver")
                    .doesNotContainAnyElementsOf(NEXT_GROUPS);
            load.verify();
            try (TopicAdmin admin =
                    new TopicAdmin(stack.wiring().kafka(), stack.wiring().topics())) {
                assertThat(admin.partitionsOf("hereabouts.publications")).isEmpty();
                assertThat(admin.partitionsOf("hereabouts.filters")).isEmpty();
                assertThat(admin.check(admin.currentCatalogue().fixed())).isEmpty();
            }
        }
    }

    private EmbeddedStack launch(Map<String, String> more) throws Exception {
        Map<String, String> settings = new HashMap<>(
                Map.of("data", directory.toString(), "kafka.port", "0", "mqtt.port", "0", "topics.partitions", "1"));
        settings.putAll(more);
        StackSettings all = Settings.load(Optional.empty(), settings, Map.of());
        return EmbeddedStack.launch(all, new SimpleMeterRegistry(), city.entities());
    }

    private static PartitionExpansion expansion(EmbeddedStack stack, Consumer<String> progress) {
        return new PartitionExpansion(stack.wiring(), Set.of(), TIMEOUT, progress);
    }

    private static Generations now(EmbeddedStack stack) throws Exception {
        try (PartitionExpansion expansion = expansion(stack, line -> {})) {
            return expansion.now();
        }
    }

    /** Repeats an expansion that is killed at random until it completes, and returns the number of kills. */
    private int expandWithKills(EmbeddedStack stack, int partitions) throws Exception {
        for (int kills = 0; ; kills++) {
            try (PartitionExpansion expansion = expansion(stack, line -> {
                if (random.nextBoolean()) {
                    throw new Killed();
                }
            })) {
                expansion.to(partitions);
                return kills;
            } catch (Killed e) {
                // The loop runs the command again, as an operator would.
            }
        }
    }

    private static Set<String> groups(EmbeddedStack stack) throws Exception {
        try (Admin admin = Admin.create(stack.wiring().kafka().base("test-groups"))) {
            return admin.listGroups().all().get().stream()
                    .map(GroupListing::groupId)
                    .collect(Collectors.toSet());
        }
    }

    private static void killAt(EmbeddedStack stack, String step, Attempt attempt) {
        assertThatThrownBy(() -> {
                    try (PartitionExpansion expansion = expansion(stack, line -> {
                        if (line.contains(step)) {
                            throw new Killed();
                        }
                    })) {
                        attempt.with(expansion);
                    }
                })
                .isInstanceOf(Killed.class);
    }

    private interface Attempt {
        void with(PartitionExpansion expansion) throws Exception;
    }

    private static void assertRefused(EmbeddedStack stack, Attempt attempt, String why) {
        try (PartitionExpansion expansion = expansion(stack, line -> {})) {
            assertThatThrownBy(() -> attempt.with(expansion))
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining(why);
        }
    }

    private static void write(EmbeddedStack stack, String topic) throws Exception {
        try (KafkaProducer<byte[], byte[]> producer =
                new KafkaProducer<>(stack.wiring().kafka().producer("late"))) {
            producer.send(new ProducerRecord<>(topic, new byte[] {1}, new byte[] {2}))
                    .get();
        }
    }

    /**
     * Publishes continuously to a neighborhood subscription, a shared subscription of that neighborhood, and a plain
     * subscription.
     */
    private final class Load implements AutoCloseable {

        final AtomicInteger sent = new AtomicInteger();
        private final AtomicInteger delivered = new AtomicInteger();
        private final AtomicInteger expected = new AtomicInteger();
        private final AtomicBoolean stopped = new AtomicBoolean();
        private final NoDuplicateDelivery duplicates = NoDuplicateDelivery.strict();
        private final Guarantees guarantees;
        private final Oracle oracle;
        private final List<MqttTestClient> clients = new ArrayList<>();
        private final List<String> near = new ArrayList<>();
        private final List<String> shared = Collections.synchronizedList(new ArrayList<>());
        private final CompletableFuture<Void> publishing;

        Load(int port) throws Exception {
            var descriptor = new DescriptorParser(DescriptorLimits.DEFAULT).parse(ZONE_DESCRIPTOR);
            Set<Subscribed> subscriptions = Set.of(
                    Subscribed.neighborhood("near", "load/#", "n", descriptor, 1),
                    Subscribed.plain("all", "load/+", 1));
            oracle = new Oracle(city.entities(), subscriptions);
            guarantees = Guarantees.watching(
                    oracle, duplicates, NoLostDelivery.ofQos1(), new NoDeliveryOutsideFilter(), new PerEntityOrder());
            assertThat(client(port, "near")
                            .subscribeAsync("load/#", 1, ZONE_DESCRIPTOR, "n")
                            .join()
                            .code())
                    .isEqualTo(1);
            assertThat(client(port, "all").subscribeAsync("load/+", 1).join().code())
                    .isEqualTo(1);
            for (String id : List.of("member-1", "member-2")) {
                MqttTestClient member = MqttTestClient.connected(port, id, p -> shared.add(MqttPackets.payload(p)));
                clients.add(member);
                Ack ack = member.subscribeAsync("$share/g/load/#", 1, ZONE_DESCRIPTOR, "n")
                        .join();
                assertThat(ack).isEqualTo(Ack.granted(1));
            }
            MqttTestClient publisher = client(port, "publisher");
            publishing = Background.run(() -> publish(publisher));
        }

        private MqttTestClient client(int port, String id) {
            MqttTestClient client = MqttTestClient.connected(port, id, p -> received(id, p));
            clients.add(client);
            return client;
        }

        private void received(String client, Mqtt5Publish publish) {
            String id = MqttPackets.payload(publish);
            String n = MqttPackets.propertyValue(publish, "neighborhood-id");
            guarantees.delivered(Delivered.of(
                    id,
                    client,
                    n == null ? List.of() : List.of(n),
                    publish.getQos().getCode()));
            delivered.incrementAndGet();
        }

        private void publish(MqttTestClient publisher) {
            Random choice = new Random(17);
            List<CompletableFuture<?>> acknowledged = new ArrayList<>();
            long interval = TimeUnit.SECONDS.toNanos(1) / 500;
            long start = System.nanoTime();
            for (int n = 0; !stopped.get() || n < 500; n++) {
                LockSupport.parkNanos(start + n * interval - System.nanoTime());
                String id = String.valueOf(n);
                String entity = detectors.get(choice.nextInt(detectors.size()));
                Published publication = new Published(id, "publisher", "load/x", entity, 1);
                List<Expected> copies = oracle.expect(publication);
                expected.addAndGet(copies.size());
                if (copies.stream().anyMatch(copy -> copy.client().equals("near"))) {
                    near.add(id);
                }
                guarantees.publishing(publication);
                acknowledged.add(publisher.publishAsync("load/x", 1, id, entity).thenAccept(ack -> {
                    assertThat(ack.code()).isZero();
                    guarantees.acknowledged(id);
                }));
                sent.incrementAndGet();
            }
            acknowledged.forEach(CompletableFuture::join);
        }

        void verify() throws Exception {
            stopped.set(true);
            publishing.get(1, TimeUnit.MINUTES);
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(delivered).hasValueGreaterThanOrEqualTo(expected.get()));
            guarantees.verify();
            assertThat(duplicates.count()).isZero();
            await().atMost(TIMEOUT).until(() -> shared.size() >= near.size());
            assertThat(shared.stream().sorted().toList())
                    .as("each to one member of the group")
                    .isEqualTo(near.stream().sorted().toList());
        }

        @Override
        public void close() {
            stopped.set(true);
            clients.forEach(MqttTestClient::close);
        }
    }

    /** Subscribes repeatedly, and publishes after each SUBACK. Each of these publications must arrive. */
    private final class Subacks implements AutoCloseable {

        final AtomicInteger rounds = new AtomicInteger();
        private final List<String> problems = Collections.synchronizedList(new ArrayList<>());
        private final Set<String> arrived = ConcurrentHashMap.newKeySet();
        private final AtomicBoolean stopped = new AtomicBoolean();
        private final MqttTestClient client;
        private final CompletableFuture<Void> subscribing;

        Subacks(int port) {
            client = MqttTestClient.connected(port, "subacks", p -> arrived.add(MqttPackets.payload(p)));
            subscribing = Background.run(this::run);
        }

        private void run() {
            while (!stopped.get()) {
                String n = "n" + rounds.incrementAndGet();
                String entity = detectors.get(rounds.get() % detectors.size());
                String descriptor = "{\"stages\":[{\"references\":[\"" + entity + "\"],\"categories\":[\"detector\"],"
                        + "\"where\":{\"relation\":\"dwithin\",\"distance\":" + (5_000 + rounds.get()) + "}}]}";
                Ack ack = client.subscribeAsync("suback/" + n, 1, descriptor, n).join();
                if (ack.refused()) {
                    problems.add(n + " refused: " + ack);
                    continue;
                }
                String other = detectors.get((rounds.get() + 1) % detectors.size());
                client.publishAsync("suback/" + n, 1, n, other).join();
                awaitArrival(n);
                client.unsubscribeAsync("suback/" + n, n).join();
            }
        }

        private void awaitArrival(String n) {
            long end = System.nanoTime() + Duration.ofSeconds(20).toNanos();
            while (!arrived.contains(n)) {
                if (System.nanoTime() > end) {
                    problems.add(n + " did not arrive");
                    return;
                }
                LockSupport.parkNanos(1_000_000);
            }
        }

        void verify() throws Exception {
            stopped.set(true);
            subscribing.get(1, TimeUnit.MINUTES);
            assertThat(problems).isEmpty();
            // There must have been enough subscriptions to overlap with the partition expansions.
            assertThat(rounds).hasValueGreaterThan(2);
        }

        @Override
        public void close() {
            stopped.set(true);
            client.close();
        }
    }
}
