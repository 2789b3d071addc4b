package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.cluster.expansion.PartitionExpansion;
import io.hereabouts.runtime.kafka.GenerationsTopic;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.kafka.Generation;
import io.hereabouts.schemas.kafka.Generations;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.city.CityClients;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Background;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.junit.jupiter.api.AfterEach;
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

    @TempDir
    Path directory;

    private final Random random = new Random(5);

    private Cluster cluster;

    /** Simulates a SIGKILL to the command. */
    private static final class Killed extends RuntimeException {
        private static final long serialVersionUID = 1;
    }

    @AfterEach
    void stop() {
        cluster.close();
    }

    @Test
    void shouldLoseNothingAndKeepSubackMeansActiveDuringExpansion() throws Exception {
        cluster = new Cluster(directory, 1);
        try (EmbeddedStack stack = cluster.startStack(Cluster.CITY.entities());
                Load load = new Load(stack.mqttPort());
                SubackProbe probe = new SubackProbe(Cluster.CITY, stack.mqttPort(), stack.mqttPort())) {
            for (int partitions : PARTITIONS) {
                expandWithKills(partitions);
            }
            load.verify();
            probe.verify();
        }

        // The stack restarts with settings that still specify one partition.
        try (Load load = new Load(cluster.startStack(List.of()).mqttPort())) {
            assertThat(now()).isEqualTo(Generations.only(new Generation(1 + PARTITIONS.size(), PARTITIONS.getLast())));
            load.verify();
        }
    }

    @Test
    void shouldRefuseInvalidExpansionsAndAbort() throws Exception {
        cluster = new Cluster(directory, 2);
        try (Load load = new Load(cluster.startStack(Cluster.CITY.entities()).mqttPort())) {
            assertRefused(expansion -> expansion.to(1), "the number can only be increased, expected more than 2");
            assertRefused(PartitionExpansion::abort, "no expansion is under way");

            killAt("created", expansion -> expansion.to(5));
            assertRefused(expansion -> expansion.to(4), "an expansion to 5 partitions is under way");
            await().until(() -> groups().containsAll(Set.of("router.g2", "resolver.g2")));
            killAt("aborted", PartitionExpansion::abort);
            killAt("removed", PartitionExpansion::abort);
            run(PartitionExpansion::abort);
            assertThat(groups()).containsExactlyInAnyOrder("router", "resolver");
            assertRefused(PartitionExpansion::abort, "no expansion is under way");
            assertThat(now().all()).containsExactly(Generation.first(2));

            killAt("is closed for writes", expansion -> expansion.to(3));
            assertRefused(PartitionExpansion::abort, "can only be finished, with --partitions 3");
            assertThatThrownBy(this::writeToTheFirstGeneration).hasCauseInstanceOf(RecordTooLargeException.class);
            killAt("takes over", expansion -> expansion.to(3));
            // This run asks for more partitions than the killed one. It must still remove the rest of the first
            // generation.
            killAt("removed", expansion -> expansion.to(4));
            run(expansion -> expansion.to(4));
            run(expansion -> expansion.to(4));

            assertThat(now()).isEqualTo(Generations.only(new Generation(4, 4)));
            assertThat(groups()).containsExactlyInAnyOrder("router.g4", "resolver.g4");
            load.verify();
            TopicAdmin admin = cluster.add(new TopicAdmin(cluster.kafka, cluster.topics));
            assertThat(admin.partitionsOf(cluster.topics.publications())).contains(2);
            assertThat(admin.partitionsOf(cluster.topics.filters())).isEmpty();
            assertThat(admin.check(admin.currentCatalogue().fixed())).isEmpty();
        }
    }

    /** No component runs, so each expansion times out while it waits for a router. */
    @Test
    void shouldRetryWithANewGenerationNumber() throws Exception {
        cluster = new Cluster(directory, 1);
        TopicAdmin admin = cluster.add(new TopicAdmin(cluster.kafka, cluster.topics));
        TopicCatalogue second = cluster.topics.at(new Generation(2, 5));
        PartitionExpansion expansion =
                cluster.add(Wiring.of(cluster.settings()).expansion(Set.of(), Duration.ofSeconds(1), line -> {}));
        // This simulates an expansion that was killed after creating its Kafka topics and before recording the new
        // generation.
        admin.create(second.ofGeneration());
        assertThatThrownBy(() -> expansion.to(3))
                .hasMessageContaining("has 5 partitions, expected 3")
                .hasMessageContaining("remove them with --abort");
        run(PartitionExpansion::abort);
        assertThatThrownBy(() -> expansion.to(3)).hasMessageContaining("for a router of generation 2");

        // This simulates an --abort that was killed before it removed anything.
        GenerationsTopic.write(cluster.kafka, cluster.topics, now().aborted());

        assertThatThrownBy(() -> expansion.to(4)).hasMessageContaining("for a router of generation 3");
        assertThat(admin.partitionsOf(second.filters())).isEmpty();
    }

    private Generations now() throws Exception {
        return GenerationsTopic.read(cluster.kafka, cluster.topics, TIMEOUT);
    }

    /** A use of the command {@code topics expand}. */
    private interface Attempt {
        void with(PartitionExpansion expansion) throws Exception;
    }

    private void run(Attempt attempt) throws Exception {
        run(attempt, step -> false);
    }

    /** Runs the command, and throws {@link Killed} after the first step whose description passes the test. */
    private void run(Attempt attempt, Predicate<String> killsAfter) throws Exception {
        try (PartitionExpansion expansion = Wiring.of(cluster.settings()).expansion(Set.of(), TIMEOUT, step -> {
            if (killsAfter.test(step)) {
                throw new Killed();
            }
        })) {
            attempt.with(expansion);
        }
    }

    private void expandWithKills(int partitions) throws Exception {
        while (true) {
            try {
                run(expansion -> expansion.to(partitions), step -> random.nextBoolean());
                return;
            } catch (Killed e) {
                // The loop runs the command again, as an operator would.
            }
        }
    }

    private void killAt(String step, Attempt attempt) {
        assertThatThrownBy(() -> run(attempt, line -> line.contains(step))).isInstanceOf(Killed.class);
    }

    private void assertRefused(Attempt attempt, String why) {
        assertThatThrownBy(() -> run(attempt))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(why);
    }

    /** Returns the consumer groups of the cluster, without their prefix. */
    private Set<String> groups() throws Exception {
        String prefix = cluster.topics.prefix();
        try (Admin admin = Admin.create(cluster.kafka.base("test-groups"))) {
            return admin.listGroups().all().get().stream()
                    .map(GroupListing::groupId)
                    .filter(group -> group.startsWith(prefix))
                    .map(group -> group.substring(prefix.length()))
                    .collect(Collectors.toSet());
        }
    }

    private void writeToTheFirstGeneration() throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(cluster.kafka.producer("late"))) {
            producer.send(new ProducerRecord<>(cluster.topics.publications(), new byte[] {1}, new byte[] {2}))
                    .get();
        }
    }

    /** A {@link CityLoad}, and a stream of jobs for a shared subscription with two members. */
    private final class Load implements AutoCloseable {

        private final Started started = new Started();
        private final AtomicInteger jobs = new AtomicInteger();
        private final List<GroupMember> members;
        private final LoadRun run;
        private final CompletableFuture<Void> publishingJobs;
        private volatile boolean stopped;

        Load(int port) throws Exception {
            int[] ports = {port};
            CityLoad city = started.add(new CityLoad(
                    cluster, Cluster.CITY, CityClients.Weight.FULL, 5, ports, () -> CityLoad.drops(cluster.meters)));
            members = Stream.of("member-1", "member-2")
                    .map(id -> started.add(new GroupMember(port, id, 0)))
                    .map(member -> member.subscribe("$share/g/jobs", 1, GroupMember.ELSEWHERE, "shared"))
                    .toList();
            MqttTestClient dispatcher = started.add(MqttTestClient.connected(port, "dispatcher"));
            run = started.add(city.begin(50, city.connectPublishers(ports)));
            publishingJobs = Background.run(() -> publishJobs(dispatcher));
        }

        private void publishJobs(MqttTestClient dispatcher) {
            List<String> entities = GroupMember.entities();
            while (!stopped) {
                int job = jobs.getAndIncrement();
                dispatcher.publish(
                        "jobs", AT_LEAST_ONCE, String.valueOf(job), "entity", entities.get(job % entities.size()));
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
            }
        }

        void verify() throws Exception {
            run.awaitDeliveries();
            stopped = true;
            LoadRun.Outcome outcome = run.finish(0);
            outcome.assertComplete();
            assertThat(outcome.inDoubt()).isZero();
            publishingJobs.join();
            await().untilAsserted(() -> assertThat(GroupMember.missing("shared", jobs.get(), members))
                    .isEmpty());
            assertThat(GroupMember.duplicates("shared", members)).isEmpty();
        }

        @Override
        public void close() {
            stopped = true;
            started.close();
        }
    }
}
