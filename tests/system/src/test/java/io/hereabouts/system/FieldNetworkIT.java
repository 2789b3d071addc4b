package io.hereabouts.system;

import static io.hereabouts.system.FieldStack.QOS_1;
import static io.hereabouts.system.FieldStack.numbered;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import io.hereabouts.bridge.Edge;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.field.FieldStatus;
import io.hereabouts.field.overlay.transport.GroupKeys;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Launcher;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests five field edges that discover each other by multicast and connect by TLS. Each is a process in its own network
 * namespace, so packets can be lost silently and processes can be killed.
 *
 * <p>The tests are ordered so that none has to wait until an edge notices that its uplink has gone silent.
 */
@Tag("chaos")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class FieldNetworkIT {
    private static final List<Integer> ALL = List.of(1, 2, 3, 4, 5);
    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final int EACH = 30;

    @TempDir
    static Path directory;

    private final Started started = new Started();
    private final Map<Integer, ChildProcess> edges = new HashMap<>();
    private final Map<Integer, MqttTestClient> clients = new HashMap<>();
    private final List<String> published = new ArrayList<>();
    private FieldStack stack;
    private RadioNetwork network;

    /**
     * The ports of two ordinary edges. Hosts with odd numbers use the first as their uplink, and the others use the
     * second.
     */
    private List<Integer> uplinks = List.of();

    private Started ofTest = new Started();
    private MqttTestClient office;
    private String topic = "";
    private int rounds;

    @BeforeAll
    void startAll() throws Exception {
        stack = started.add(new FieldStack(directory));
        network = started.add(new RadioNetwork(ALL.size()));
        uplinks = Stream.of("north", "south")
                .map(id -> started.add(Edge.launch(
                                EdgeConfig.builder(EdgeId.of(id), stack.kafka, stack.topics)
                                        .listen("0.0.0.0", 0)
                                        .build(),
                                new SimpleMeterRegistry()))
                        .port())
                .toList();
        GroupKeys.issue(
                directory.resolve("keys"),
                ALL.stream().map(host -> EdgeId.of("e" + host)).toList());
        ALL.forEach(this::start);
    }

    @AfterAll
    void stopAll() {
        started.close();
    }

    private void start(int host) {
        Optional.ofNullable(edges.get(host)).ifPresent(ChildProcess::kill);
        Map<String, String> settings = stack.fieldSettings(
                "e" + host,
                "mqtt.host=0.0.0.0",
                "mqtt.port=1883",
                "http.host=0.0.0.0",
                "security.allow-unauthenticated=true",
                "http.port=9400",
                "overlay.port=7883",
                "overlay.keystore=" + directory.resolve("keys/e" + host + ".p12"),
                "field.uplink=mqtt://" + network.gateway(host) + ":" + uplinks.get((host + 1) % 2));
        edges.put(
                host,
                started.add(Launcher.command("edge")
                        .heap(256)
                        .settings(settings)
                        .wrapper(network.wrapper(host))
                        .start()));
    }

    @BeforeEach
    void subscribeEverywhere() throws InterruptedException {
        published.clear();
        topic = "net/" + ++rounds;
        office = ofTest.add(stack.subscriber(stack.west.port(), topic));
        for (int host : ALL) {
            connect(host).subscribe(topic, QOS_1);
        }
    }

    @AfterEach
    void closeClients() {
        ofTest.close();
        ofTest = new Started();
    }

    private MqttTestClient connect(int host) throws InterruptedException {
        edgeOf(host).awaitReady();
        MqttTestClient client = ofTest.add(MqttTestClient.builder(1883, "c" + host + "-" + rounds)
                .configure(builder -> builder.serverHost(network.address(host)))
                .build());
        client.resumeSession(600);
        clients.put(host, client);
        return client;
    }

    /**
     * Sets the topology of the network, its packet loss, and the hosts that can reach an uplink.
     *
     * @param hears returns true if the first host receives the packets of the second
     */
    private void arrange(BiPredicate<Integer, Integer> hears, int lossPercent, Integer... gateways) {
        ALL.forEach(host -> network.configure(
                host,
                ALL.stream().filter(other -> hears.test(host, other)).collect(Collectors.toSet()),
                lossPercent,
                List.of(gateways).contains(host) ? uplinks : List.of()));
    }

    private void publishAt(List<Integer> hosts) {
        for (int host : hosts) {
            List<String> payloads = numbered(host + ":" + published.size() + ":", EACH);
            FieldStack.publish(clientOf(host), topic, payloads);
            published.addAll(payloads);
        }
    }

    private List<String> from(int host, List<String> payloads) {
        return payloads.stream()
                .filter(payload -> payload.startsWith(host + ":"))
                .toList();
    }

    /** Waits until the client has received all publications from these hosts exactly once, in order for each host. */
    private void awaitAll(MqttTestClient client, List<Integer> origins) {
        await().atMost(TIMEOUT)
                .untilAsserted(() -> origins.forEach(
                        origin -> assertThat(from(origin, client.payloads())).isEqualTo(from(origin, published))));
    }

    private void awaitAllEverywhere() {
        ALL.forEach(host -> awaitAll(clientOf(host), ALL));
    }

    private String get(int host, String path) throws IOException {
        try (InputStream in = URI.create("http://" + network.address(host) + ":9400" + path)
                .toURL()
                .openStream()) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    private void awaitStatus(int host, Predicate<FieldStatus> condition) {
        await().atMost(TIMEOUT)
                .until(() -> new ObjectMapper().readValue(get(host, FieldStatus.PATH), FieldStatus.class), condition);
    }

    private ChildProcess edgeOf(int host) {
        return Objects.requireNonNull(edges.get(host));
    }

    private MqttTestClient clientOf(int host) {
        return Objects.requireNonNull(clients.get(host));
    }

    @Test
    @Order(1)
    void shouldWorkApartAndMerge() {
        arrange((a, b) -> a <= 2 == b <= 2, 0);
        publishAt(ALL);
        awaitAll(clientOf(1), List.of(1, 2));
        awaitAll(clientOf(5), List.of(3, 4, 5));
        assertThat(from(5, clientOf(1).payloads())).isEmpty();

        arrange((a, b) -> true, 0);
        awaitAllEverywhere();
    }

    @Test
    @Order(2)
    void shouldLetAClientMoveAcrossAPartitionAndMissNothing() {
        arrange((a, b) -> true, 0);
        // Links preserve order, so once this publication has arrived, host 5 also has the session of client 1.
        publishAt(List.of(1));
        awaitAllEverywhere();
        arrange((a, b) -> a <= 2 == b <= 2, 0);
        MqttTestClient before = clientOf(1);
        before.disconnect();
        publishAt(List.of(2, 4));

        MqttTestClient moved = ofTest.add(MqttTestClient.builder(1883, "c1-" + rounds)
                .configure(builder -> builder.serverHost(network.address(5)))
                .build());
        assertThat(moved.resumeSession(600)).isTrue();
        awaitAll(moved, List.of(4));
        arrange((a, b) -> true, 0);

        awaitAll(moved, List.of(2, 4));
        assertThat(moved.isConnected()).isTrue();
    }

    @Test
    @Order(3)
    void shouldLoseNothingWhenTheGatewayIsKilledInTheMiddleOfAnUpload() throws InterruptedException {
        arrange((a, b) -> true, 0);
        List<String> backlog = numbered("3:", 10_000);
        FieldStack.publish(clientOf(3), topic, backlog);
        arrange((a, b) -> true, 0, 2);
        await().atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(5))
                .until(() -> !office.received().isEmpty());

        start(2);
        arrange((a, b) -> true, 0, 1);

        await().atMost(TIMEOUT)
                .until(() -> office.payloads().stream().distinct().toList().equals(backlog));
        edgeOf(2).awaitReady();
        ALL.forEach(host -> awaitStatus(host, status -> status.journal().backlog() == 0));
    }

    @Test
    @Order(4)
    void shouldLoseNothingAcknowledgedWhenTheMiddleOfAChainIsKilled() throws InterruptedException {
        arrange((a, b) -> Math.abs(a - b) == 1, 0, 1);
        publishAt(ALL);
        edgeOf(3).kill();
        List<Mqtt5Publish> atThree = new ArrayList<>(clientOf(3).received());
        publishAt(List.of(1, 5));
        start(3);
        MqttTestClient resumed = connect(3);

        List.of(1, 2, 4, 5).forEach(host -> awaitAll(clientOf(host), ALL));
        awaitAll(office, ALL);
        // Duplicates are allowed here, but each must have the same publication id as its original.
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(Stream.concat(atThree.stream(), resumed.received().stream())
                                .map(each -> List.of(
                                        MqttPackets.payload(each), MqttPackets.propertyValue(each, "publication-id")))
                                .distinct()
                                .map(each -> each.get(0)))
                        .containsExactlyInAnyOrderElementsOf(published));
    }

    @Test
    @Order(5)
    void shouldMakeNoDuplicatesWithTwoGatewaysAtTwoEdges() {
        arrange((a, b) -> true, 0, 1, 2);
        awaitStatus(1, status -> status.overlay().gateways().equals(List.of("e2")));
        awaitStatus(2, status -> status.overlay().gateways().equals(List.of("e1")));
        publishAt(ALL);
        List<String> down = numbered("0:", EACH);
        FieldStack.publish(office, topic, down);
        published.addAll(down);

        ALL.forEach(host -> awaitStatus(host, status -> status.journal().backlog() == 0));
        awaitAll(office, ALL);
        ALL.forEach(host -> awaitAll(clientOf(host), List.of(0, 1, 2, 3, 4, 5)));
    }

    @Test
    @Order(6)
    void shouldLoseNothingWhenAFifthOfThePacketsIsLost() {
        arrange((a, b) -> true, 20);
        publishAt(ALL);
        awaitAllEverywhere();
    }
}
