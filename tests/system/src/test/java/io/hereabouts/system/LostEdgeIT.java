package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.InstanceOfAssertFactories.STRING;
import static org.awaitility.Awaitility.await;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.resolver.Resolver;
import io.hereabouts.resolver.ResolverConfig;
import io.hereabouts.router.Router;
import io.hereabouts.router.RouterConfig;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.TopicAdmin;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests what happens to the interests of edge processes that are killed, paused or started with an id that is in use.
 */
@Tag("chaos")
class LostEdgeIT {

    private static final SeededCity CITY = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);
    private static final Duration SOON = Duration.ofMinutes(1);

    /**
     * The expiry of silent edges. It is shorter than the heartbeat interval, so a live edge survives only by answering
     * the resolver's probe.
     */
    private static final Duration EXPIRY = Duration.ofSeconds(3);

    @TempDir
    Path directory;

    private final Started started = new Started();
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final TestKafka broker = started.add(TestKafka.shared());
    private final KafkaConnection kafka = KafkaConnection.to(broker.bootstrapServers());
    private final TopicCatalogue topics = new TopicCatalogue(broker.prefix(), 3, (short) 1, Duration.ofDays(1));

    @BeforeEach
    void startStack() throws Exception {
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed());
        }
        Router router =
                started.add(Router.launch(RouterConfig.builder(kafka, topics).build(), meters));
        router.awaitRunning(SOON);
    }

    private void startResolver(Duration expiry) throws Exception {
        InMemoryWorld world = started.add(new InMemoryWorld(ResolutionLimits.DEFAULT));
        world.apply(ChangeSet.upsert(CITY.entities()));
        started.add(Resolver.launch(ResolverConfig.withDefaults(kafka, topics).withEdgeExpiry(expiry), world, meters));
    }

    @AfterEach
    void stopStack() {
        started.close();
    }

    @Test
    void shouldRemoveEdgesThatAreGoneAndServeOneThatReturns() throws Exception {
        startResolver(EXPIRY);
        ChildProcess stays = start("stays");
        ChildProcess gone = start("gone");
        ChildProcess paused = start("paused");
        Subscriber there = subscriber(stays);
        subscriber(gone);
        subscriber(paused);
        assertThat(keys(topics.interests())).hasSize(3);

        gone.kill();
        paused.pause();
        assertThat(start("stays").awaitFailure())
                .as("a live edge keeps its id")
                .contains(
                        "edge 'stays' is already running on host " + host() + "; give each edge an edge.id of its own");

        await().atMost(SOON).until(() -> edges("removed") == 2);
        assertThat(keys(topics.interests())).singleElement(STRING).endsWith("|stays");
        assertThat(keys(topics.filters())).noneMatch(key -> key.endsWith("|gone") || key.endsWith("|paused"));
        assertThat(CompactedView.sessions(kafka, topics, SessionKey.SUBSCRIPTION_PREFIX))
                .hasSize(1);
        assertThat(keys(topics.edges())).containsExactly("stays");
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            assertThat(admin.partitionsOf(topics.deliveries(EdgeId.of("gone")))).isEmpty();
            assertThat(admin.partitionsOf(topics.deliveries(EdgeId.of("paused"))))
                    .isEmpty();
        }
        assertThat(edges("answered"))
                .as("the one that lives was asked and stayed")
                .isPositive();
        there.assertGets("after the removal");

        ChildProcess again = start("gone");
        paused.resume();
        assertThat(paused.awaitFailure())
                .isEqualTo("edge 'paused' has lost its lease: a resolver removed it after edge.expiry without a"
                        + " heartbeat; start it again");
        subscriber(again).assertGets("after the return");
        assertThat(keys(topics.interests())).hasSize(2).noneMatch(key -> key.endsWith("|paused"));
    }

    @Test
    void shouldLetAnotherProcessTakeTheIdOfAPausedEdge() throws Exception {
        startResolver(ResolverConfig.withDefaults(kafka, topics).edgeExpiry());
        ChildProcess first = start("same");
        subscriber(first).assertGets("by the first");

        first.pause();
        Subscriber successor = subscriber(start("same", "elsewhere"));
        first.resume();
        assertThat(first.awaitFailure())
                .isEqualTo("edge 'same' has lost its lease: an edge with the same edge.id is now running on host "
                        + host());
        successor.assertGets("by the successor");
        assertThat(edges("removed")).isZero();
    }

    private static String host() throws Exception {
        return InetAddress.getLocalHost().getHostName();
    }

    private ChildProcess start(String id) {
        return start(id, id);
    }

    private ChildProcess start(String id, String data) {
        return started.add(ComponentMain.edge(kafka, topics, id, 0, directory.resolve(data)));
    }

    private double edges(String outcome) {
        return meters.counter("hereabouts.resolver.edges", "outcome", outcome).count();
    }

    private Subscriber subscriber(ChildProcess edge) throws Exception {
        return new Subscriber(edge.port("mqtt"));
    }

    /** A client that subscribes to the zones that touch the central zone. */
    private final class Subscriber {
        private final List<String> received = new CopyOnWriteArrayList<>();
        private final MqttTestClient client;

        Subscriber(int port) {
            client = started.add(
                    MqttTestClient.connected(port, "client-" + port, p -> received.add(MqttPackets.payload(p))));
            String descriptor = "{\"stages\":[{\"references\":[\"" + CITY.centralZone()
                    + "\"],\"categories\":[\"zone\"],\"where\":{\"relation\":\"touches\"}}]}";
            assertThat(client.subscribeAsync("t", 1, descriptor, "n").join()).isEqualTo(Ack.granted(1));
        }

        void assertGets(String payload) {
            String zone = CITY.centralZone();
            String neighbor = "zone/" + (Integer.parseInt(zone.substring("zone/".length())) + 1);
            assertThat(client.publishAsync("t", 1, payload, neighbor).join()).isEqualTo(Ack.SUCCESS);
            await().atMost(SOON).untilAsserted(() -> assertThat(received).containsExactly(payload));
            received.clear();
        }
    }

    /**
     * Returns the current keys of a compacted Kafka topic, except those of probe records, owner records and barriers.
     */
    private Set<String> keys(String topic) {
        return CompactedView.of(kafka, topic).keySet().stream()
                .map(key -> key.substring(key.indexOf('/') + 1))
                .collect(Collectors.toSet());
    }
}
