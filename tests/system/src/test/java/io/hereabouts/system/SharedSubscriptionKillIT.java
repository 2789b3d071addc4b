package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.resolver.Resolver;
import io.hereabouts.resolver.ResolverConfig;
import io.hereabouts.router.Router;
import io.hereabouts.router.RouterConfig;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.session.StoredSessions;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Ports;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that after an edge with a member of a shared subscription is killed, other edges receive the new publications
 * and its backlog is rerouted.
 */
@Tag("chaos")
class SharedSubscriptionKillIT {

    private static final Duration SOON = Duration.ofMinutes(2);
    /** The time after which a silent edge counts as down. It is longer than the heartbeat interval. */
    private static final Duration SILENCE = Duration.ofSeconds(12);

    private static final List<String> ENTITIES = GroupMember.entities();
    private static final int ROUND = ENTITIES.size();
    private static final int PER_SECOND = 100;

    /**
     * The duplicates allowed for each kill: one edge's deliveries in a commit interval of 1 s, doubled because the
     * machine may be slow.
     */
    private static final int DUPLICATES_PER_KILL = PER_SECOND;

    @TempDir
    Path directory;

    private final Started started = new Started();
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final TestKafka broker = started.add(TestKafka.shared());
    private final KafkaConnection kafka = KafkaConnection.to(broker.bootstrapServers());
    private final TopicCatalogue topics = new TopicCatalogue(broker.prefix(), 3, (short) 1, Duration.ofDays(1));
    private int sent;

    @BeforeEach
    void startKafkaAndRouter() throws Exception {
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed());
        }
        Router router = started.add(Router.launch(
                RouterConfig.builder(kafka, topics).edgeTimeout(SILENCE).build(), meters));
        router.awaitRunning(SOON);
    }

    /** The edge east, which is killed, and the edge west, which survives. Each has a member of the group. */
    private record Edges(
            ChildProcess east,
            int eastPort,
            GroupMember atEast,
            int westPort,
            GroupMember atWest,
            MqttTestClient publisher) {}

    private Edges begin(Duration expiry) throws Exception {
        startResolver(expiry);
        int eastPort = Ports.free();
        ChildProcess east = edge("east", eastPort);
        ChildProcess west = edge("west", Ports.free());
        east.awaitReady();
        int westPort = west.port("mqtt");
        return new Edges(
                east,
                eastPort,
                member(eastPort, "at-east"),
                westPort,
                member(westPort, "at-west"),
                started.add(MqttTestClient.connected(westPort, "publisher")));
    }

    private void startResolver(Duration expiry) throws Exception {
        InMemoryWorld world = started.add(new InMemoryWorld(ResolutionLimits.DEFAULT));
        world.apply(ChangeSet.upsert(TwoEdges.CITY.entities()));
        started.add(Resolver.launch(ResolverConfig.withDefaults(kafka, topics).withEdgeExpiry(expiry), world, meters));
    }

    @AfterEach
    void stopStack() {
        started.close();
    }

    @Test
    void shouldRouteNewPublicationsToOtherEdgesAndRerouteTheBacklog() throws Exception {
        Edges edges = begin(Duration.ofHours(1));

        publish(edges.publisher(), 4 * ROUND, () -> {});
        awaitCheckpointOfEast();
        publish(edges.publisher(), 8 * ROUND, edges.east()::kill);
        awaitAllGoTo(edges.atWest(), edges.publisher());

        ChildProcess east = edge("east", edges.eastPort());
        east.awaitReady();
        List<GroupMember> both = List.of(edges.atEast(), edges.atWest());
        await().atMost(SOON).untilAsserted(() -> assertThat(GroupMember.missing("shared", sent, both))
                .isEmpty());
        System.out.println("SharedSubscriptionKillIT: " + sent + " publications, "
                + GroupMember.duplicates("shared", both).size() + " duplicates");
        assertThat(GroupMember.duplicates("shared", both)).hasSizeLessThanOrEqualTo(DUPLICATES_PER_KILL);
        assertDuplicatesKeepTheirPublicationId(both);

        shouldRerouteTheBacklogOfAMemberThatMovedToAnotherEdge(edges, east);
    }

    private void shouldRerouteTheBacklogOfAMemberThatMovedToAnotherEdge(Edges edges, ChildProcess east)
            throws Exception {
        int returned = sent;
        await("east has its share again").atMost(SOON).until(() -> {
            publish(edges.publisher(), ROUND, () -> {});
            return edges.atEast().numbers("shared").stream().anyMatch(number -> number >= returned);
        });

        publish(edges.publisher(), 4 * ROUND, () -> {
            edges.atEast().disconnect();
            east.kill();
        });
        awaitAllGoTo(edges.atWest(), edges.publisher());

        GroupMember moved = member(edges.westPort(), "at-east");
        edge("east", edges.eastPort()).awaitReady();

        await().atMost(SOON).untilAsserted(() -> assertThat(
                        GroupMember.missing("shared", sent, List.of(edges.atEast(), edges.atWest(), moved)))
                .isEmpty());
    }

    @Test
    void shouldRerouteTheBacklogOfAnEdgeThatDoesNotReturn() throws Exception {
        // The edge must expire later than it counts as down.
        Edges edges = begin(SILENCE.plusSeconds(8));

        publish(edges.publisher(), 4 * ROUND, () -> {});
        awaitCheckpointOfEast();
        publish(edges.publisher(), 4 * ROUND, edges.east()::kill);
        awaitAllGoTo(edges.atWest(), edges.publisher());
        await().atMost(SOON).untilAsserted(() -> assertThat(
                        GroupMember.missing("shared", sent, List.of(edges.atEast(), edges.atWest())))
                .isEmpty());
    }

    /** Waits until the checkpoint of edge east covers all its deliveries, so that a kill duplicates none of them. */
    private void awaitCheckpointOfEast() {
        EdgeId east = EdgeId.of("east");
        TopicPartition deliveries = new TopicPartition(topics.deliveries(east), 0);
        try (Admin admin = Admin.create(kafka.base("test"))) {
            await().atMost(SOON).until(() -> {
                var checkpoint = StoredSessions.read(kafka, topics, client -> false)
                        .checkpoints()
                        .get(east.value());
                long end = admin.listOffsets(Map.of(deliveries, OffsetSpec.latest()))
                        .partitionResult(deliveries)
                        .get()
                        .offset();
                return checkpoint != null && checkpoint.value().getAcknowledged() == end;
            });
        }
    }

    private void awaitAllGoTo(GroupMember member, MqttTestClient publisher) {
        member.awaitAllOfARound(() -> {
            int from = sent;
            publish(publisher, ROUND, () -> {});
            return IntStream.range(from, sent).boxed().toList();
        });
    }

    private void publish(MqttTestClient publisher, int count, Runnable inTheMiddle) {
        List<CompletableFuture<Ack>> acks = new ArrayList<>();
        long next = System.nanoTime();
        for (int i = 0; i < count; i++, sent++) {
            if (i == count / 2) {
                inTheMiddle.run();
            }
            acks.add(publisher.publishAsync("t", 1, String.valueOf(sent), ENTITIES.get(sent % ROUND)));
            next += TimeUnit.SECONDS.toNanos(1) / PER_SECOND;
            LockSupport.parkNanos(next - System.nanoTime());
        }
        acks.forEach(ack -> assertThat(ack.join()).isEqualTo(Ack.SUCCESS));
    }

    private static void assertDuplicatesKeepTheirPublicationId(List<GroupMember> members) {
        Map<Integer, String> ids = new HashMap<>();
        members.forEach(member -> member.client.received().forEach(publish -> {
            String id = String.valueOf(MqttPackets.propertyValue(publish, "publication-id"));
            assertThat(ids.merge(GroupMember.number(publish), id, (one, other) -> one))
                    .isEqualTo(id);
        }));
    }

    private GroupMember member(int port, String id) {
        return started.add(
                new GroupMember(port, id, 3_600).subscribe("$share/g/t", 1, GroupMember.ELSEWHERE, "shared"));
    }

    private ChildProcess edge(String id, int port) {
        return started.add(ComponentMain.edge(kafka, topics, id, port, directory.resolve(id)));
    }
}
