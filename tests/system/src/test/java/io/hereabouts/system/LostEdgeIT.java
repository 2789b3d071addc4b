package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5RetainHandling;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.resolver.Resolver;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.world.memory.InMemoryWorld;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills an edge process with SIGKILL, and tests how the other edges and the resolver take over its duties. All tests
 * examine the same kill, in the order in which these duties are taken over.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class LostEdgeIT {

    /** The time after which routers take a silent edge for down. It must be longer than the heartbeat interval. */
    private static final Duration EDGE_TIMEOUT = Duration.ofSeconds(12);

    private static final List<String> ENTITIES = GroupMember.entities();
    private static final List<String> QUEUED =
            IntStream.range(0, 50).mapToObj(String::valueOf).toList();
    private static final int DEVICES_PER_EDGE = 12;

    private Cluster cluster;
    private InMemoryWorld world;
    private Resolver resolver;
    private int port;
    private MqttTestClient publisher;
    private MqttTestClient monitor;
    private MqttTestClient mourner;
    private List<GroupMember> staying;
    private List<GroupMember> moving;
    private int jobs;

    @BeforeAll
    void kill(@TempDir Path directory) throws Exception {
        cluster = new Cluster(directory);
        ChildProcess victim = cluster.startEdgeProcess("victim");
        world = cluster.newWorld(Cluster.CITY);
        resolver = cluster.startResolver(world);
        cluster.startRouter(router -> router.edgeTimeout(EDGE_TIMEOUT));
        port = cluster.startEdge("survivor").port();
        int neighborPort = cluster.startEdge("neighbor").port();
        int victimPort = victim.port("mqtt");
        publisher = cluster.add(MqttTestClient.connected(port, "publisher"));
        leaveSession(victimPort);
        connectDevices(List.of(victimPort, neighborPort, port));
        leaveWill(victimPort);
        staying = List.of(member(victimPort, "stays", "g"), member(port, "other of g", "g"));
        moving = List.of(member(victimPort, "moves", "h"), member(port, "other of h", "h"));
        publishJobs();
        awaitJobs(staying);

        victim.kill();

        publishJobs();
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    private void leaveSession(int victimPort) {
        try (MqttTestClient car = MqttTestClient.create(victimPort, "car").startSession(3_600)) {
            car.subscribe("t", AT_LEAST_ONCE, "neighborhood", Cluster.neighborhood());
        }
        QUEUED.forEach(payload -> publisher.publish("t", AT_LEAST_ONCE, payload, "entity", Cluster.neighbor()));
    }

    @Test
    @Order(1)
    void shouldResumeASessionWithItsQueueOnAnotherEdge() {
        MqttTestClient car = cluster.add(MqttTestClient.create(port, "car"));

        assertThat(car.resumeSession(0)).isTrue();

        await().untilAsserted(() -> assertThat(car.payloads()).isEqualTo(QUEUED));
    }

    private void connectDevices(List<Integer> ports) {
        monitor = cluster.add(MqttTestClient.connected(port, "monitor"));
        monitor.blocking()
                .subscribeWith()
                .topicFilter("presence/#")
                .qos(MqttQos.AT_MOST_ONCE)
                .retainHandling(Mqtt5RetainHandling.DO_NOT_SEND)
                .send();
        IntStream.range(0, ports.size() * DEVICES_PER_EDGE)
                .mapToObj(i -> connectDevice(ports.get(i / DEVICES_PER_EDGE), i, true))
                .toList()
                .forEach(CompletableFuture::join);
        await().until(() -> monitor.received().size() == ports.size() * DEVICES_PER_EDGE);
    }

    /**
     * Connects a device and publishes "online". The device's number determines the will's QoS, the entity and Clean
     * Start.
     */
    private CompletableFuture<?> connectDevice(int edgePort, int number, boolean hasWill) {
        String topic = "presence/" + number;
        String[] entity = number % 2 == 0 ? new String[0] : new String[] {"entity", Cluster.neighbor()};
        boolean cleanStart = number % 4 < 2;
        Mqtt5Publish offline = MqttPackets.message(topic, MqttPackets.qos(number % 3), "offline", entity);
        Mqtt5Publish online = MqttPackets.message(topic, AT_LEAST_ONCE, "online", entity);
        var device =
                cluster.add(MqttTestClient.create(edgePort, "device " + number)).async();
        return device.connectWith()
                .cleanStart(cleanStart)
                .sessionExpiryInterval(cleanStart ? 0 : 3_600)
                .willPublish(hasWill ? offline.extend().retain(true).build() : null)
                .send()
                .thenCompose(
                        connack -> device.publish(online.extend().retain(true).build()));
    }

    /** The devices come from the killed edge, from another running edge, and from the edge to which they connect. */
    @Test
    @Order(2)
    void shouldPublishTheWillOfADeviceBeforeItsNextMessage() {
        int devices = monitor.received().size();

        IntStream.range(0, devices)
                .mapToObj(i -> connectDevice(port, i, i % 5 != 0))
                .toList()
                .forEach(CompletableFuture::join);

        await().until(() -> monitor.received().size() >= 3 * devices);
        Map<String, List<String>> histories = monitor.received().stream()
                .collect(Collectors.groupingBy(
                        message -> message.getTopic().toString(),
                        Collectors.mapping(MqttPackets::payload, Collectors.toList())));
        assertThat(histories)
                .allSatisfy((topic, history) ->
                        assertThat(history).as(topic).containsExactly("online", "offline", "online"));
        MqttTestClient late = cluster.add(MqttTestClient.connected(port, "late"));
        late.subscribe("presence/#", AT_LEAST_ONCE);
        await().until(() -> late.received().size() >= devices);
        assertThat(late.payloads()).containsOnly("online");
    }

    private GroupMember member(int edgePort, String id, String group) {
        return cluster.add(new GroupMember(edgePort, id, 3_600))
                .subscribe("$share/" + group + "/jobs", 1, GroupMember.ELSEWHERE, "shared");
    }

    /** Publishes a job about each entity, so that each edge of a group gets some. */
    private void publishJobs() {
        ENTITIES.forEach(entity -> publisher.publish("jobs", AT_LEAST_ONCE, String.valueOf(jobs++), "entity", entity));
    }

    private void awaitJobs(List<GroupMember> members) {
        await().untilAsserted(() ->
                assertThat(GroupMember.missing("shared", jobs, members)).isEmpty());
    }

    /** In one group, the member of the killed edge stays away. In the other group, it moves to the surviving edge. */
    @Test
    @Order(3)
    void shouldRerouteTheBacklogOfSharedSubscriptions() {
        GroupMember moved = cluster.add(new GroupMember(port, "moves", 3_600));

        awaitJobs(staying);
        awaitJobs(List.of(moving.get(0), moving.get(1), moved));
    }

    private void leaveWill(int victimPort) {
        mourner = cluster.add(MqttTestClient.connected(port, "mourner"));
        mourner.subscribe("will", AT_LEAST_ONCE, "neighborhood", Cluster.neighborhood());
        Mqtt5Publish will = MqttPackets.message("will", AT_LEAST_ONCE, "gone", "entity", Cluster.neighbor());
        cluster.add(MqttTestClient.create(victimPort, "never returns"))
                .blocking()
                .connectWith()
                .willPublish(will.extend().retain(true).build())
                .send();
    }

    /**
     * The resolver gets its short expiry only now, so that the removal cannot overtake the other tests. The expiry is
     * shorter than the heartbeat interval, so the live edges survive only by answering the resolver's ping.
     */
    @Test
    @Order(4)
    void shouldPublishTheWillsOfTheEdgeAndRemoveIt() throws Exception {
        resolver.close();
        cluster.startResolver(world, Duration.ofSeconds(6));

        await().untilAsserted(() -> assertThat(mourner.payloads()).containsExactly("gone"));
        await().until(() -> cluster.count("hereabouts.resolver.edges", "outcome", "removed") == 1);
        for (String topic : List.of(cluster.topics.interests(), cluster.topics.filters())) {
            assertThat(keys(topic))
                    .anyMatch(key -> key.endsWith("|survivor"))
                    .noneMatch(key -> key.endsWith("|victim"));
        }
        assertThat(keys(cluster.topics.sessions())).noneMatch(key -> key.contains("never returns"));
        assertThat(keys(cluster.topics.edges())).containsExactlyInAnyOrder("0/survivor", "0/neighbor");
        try (TopicAdmin admin = new TopicAdmin(cluster.kafka, cluster.topics)) {
            await().until(() -> admin.partitionsOf(cluster.topics.deliveries(EdgeId.of("victim")))
                    .isEmpty());
        }
    }

    private Set<String> keys(String topic) {
        return CompactedView.of(cluster.kafka, topic).keySet();
    }

    @Test
    @Order(5)
    void shouldServeTheRetainedWillOnTheEdgeWhenItReturns() {
        MqttTestClient client =
                cluster.add(MqttTestClient.connected(cluster.startEdge("victim").port(), "new"));

        client.subscribe("will", AT_LEAST_ONCE, "neighborhood", Cluster.neighborhood());
        publisher.publish("will", AT_LEAST_ONCE, "live", "entity", Cluster.neighbor());

        await().untilAsserted(() -> assertThat(client.payloads()).containsExactly("gone", "live"));
    }
}
