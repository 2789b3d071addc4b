package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.publish.Mqtt5Publish;
import com.hivemq.client.mqtt.mqtt5.message.subscribe.Mqtt5RetainHandling;
import io.hereabouts.bridge.Edge;
import io.hereabouts.bridge.config.EdgeConfig;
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
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.hereabouts.testkit.process.Background;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Ports;
import io.hereabouts.world.ChangeSet;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that persistent sessions lose nothing when their edge is killed during deliveries and restarted. */
class EdgeKillIT {

    private static final SeededCity CITY = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);
    private static final Duration SOON = Duration.ofMinutes(2);
    private static final int PER_SECOND = 500;
    private static final int KILLS = Integer.getInteger("hereabouts.edge.kills", 1);
    private static final int PER_ROUND = 4 * PER_SECOND;
    private static final int RETAINED = 2_000;
    private static final String NEIGHBORS = "{\"stages\":[{\"references\":[\"" + CITY.centralZone()
            + "\"],\"categories\":[\"zone\"],\"where\":{\"relation\":\"touches\"}}]}";

    /**
     * The duplicates allowed for each kill: the deliveries of one commit interval of 1 s, doubled because the machine
     * may be slow.
     */
    private static final int DUPLICATES_PER_KILL = 2 * PER_SECOND;

    @TempDir
    Path directory;

    private final Started started = new Started();
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final TestKafka broker = started.add(TestKafka.shared());
    private final KafkaConnection kafka = new KafkaConnection(broker.bootstrapServers(), TestKafka.CLIENT_SETTINGS);
    private final TopicCatalogue topics = new TopicCatalogue(broker.prefix(), 3, (short) 1, Duration.ofDays(1));

    @BeforeEach
    void startStack() throws Exception {
        try (TopicAdmin admin = new TopicAdmin(kafka, topics)) {
            admin.create(topics.fixed());
        }

        Router router =
                started.add(Router.launch(RouterConfig.builder(kafka, topics).build(), meters));
        router.awaitRunning(SOON);
        InMemoryWorld world = started.add(new InMemoryWorld(ResolutionLimits.DEFAULT));
        world.apply(ChangeSet.upsert(CITY.entities()));
        started.add(Resolver.launch(ResolverConfig.withDefaults(kafka, topics), world, meters));
    }

    @AfterEach
    void stopStack() {
        started.close();
    }

    @Test
    void shouldLoseNothingOfASessionWhoseEdgeIsKilled() throws Exception {
        long seed = new Random().nextLong();
        System.out.println("EdgeKillIT: seed " + seed);
        Random random = new Random(seed);
        int port = Ports.free();
        ChildProcess victim = edge("victim", port);
        victim.awaitReady();
        Session live = new Session(port, "live");
        Session offline = new Session(port, "offline");
        offline.client.disconnect();
        MqttTestClient clean = MqttTestClient.connected(port, "clean");
        assertThat(clean.subscribeAsync("t", 1).join()).isEqualTo(Ack.granted(1));
        int otherPort = inProcess("other").port();
        MqttTestClient publisher = started.add(MqttTestClient.connected(otherPort, "publisher"));
        MqttTestClient counter = started.add(MqttTestClient.connected(otherPort, "counter"));
        counter.subscribe("once", MqttQos.EXACTLY_ONCE);
        // The edge does not store the sessions after these PUBRECs, so it is as if it had crashed before sending them.
        for (String id : List.of("moves", "returns")) {
            assertThat(started.add(RawMqtt.withSession(port, id)).publishQos2(1, "once", "x", id))
                    .isZero();
        }
        beginReadingRetained(publisher, port);
        List<CompletableFuture<?>> resent = new ArrayList<>();

        int sent = 0;
        for (int kill = 0; kill < KILLS; kill++) {
            int killAt = random.nextInt(PER_ROUND / 4, 3 * PER_ROUND / 4);
            List<CompletableFuture<Ack>> acks = new ArrayList<>();
            long next = System.nanoTime();
            for (int i = 0; i < PER_ROUND; i++, sent++) {
                if (i == killAt) {
                    victim.kill();
                    if (kill == 0) {
                        resent.add(Background.run(() -> resend(otherPort, "moves")));
                    }
                    victim = edge("victim", port);
                }
                acks.add(publisher.publishAsync("t", 1 + sent % 2, String.valueOf(sent), neighbor()));
                next += TimeUnit.SECONDS.toNanos(1) / PER_SECOND;
                LockSupport.parkNanos(next - System.nanoTime());
            }
            assertThat(acks)
                    .allSatisfy(ack -> assertThat(ack.get(60, TimeUnit.SECONDS)).isEqualTo(Ack.SUCCESS));
            victim.awaitReady();
        }

        resent.forEach(CompletableFuture::join);
        resend(port, "returns");
        publisher.publish("once", MqttQos.EXACTLY_ONCE, "last", "entity", "x");
        await().atMost(SOON).until(() -> counter.payloads().contains("last"));
        assertThat(counter.payloads()).containsExactly("moves", "returns", "last");
        MqttTestClient reader = started.add(MqttTestClient.create(port, "reader"));
        assertThat(reader.resumeSession(3_600)).isTrue();
        publisher.publish("kept/live", MqttQos.AT_LEAST_ONCE, "live", "entity", neighbor());
        await().atMost(SOON).until(() -> reader.payloads().contains("live"));
        assertThat(Set.copyOf(reader.payloads()).size())
                .as("retained messages and the live one")
                .isEqualTo(RETAINED + 1);
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(CompactedView.sessions(kafka, topics, SessionKey.SUBSCRIPTION_PREFIX))
                        .as("sessions without Session Expiry end with their edge")
                        .noneMatch(key -> key.contains("clean"))
                        .anyMatch(key -> key.contains("offline")));
        int all = sent;
        await().atMost(SOON).until(() -> live.numbers().size() == all);
        offline.connect();
        await().atMost(SOON).until(() -> offline.numbers().size() == all);

        for (Session session : List.of(live, offline)) {
            assertThat(session.numbers())
                    .containsExactlyInAnyOrderElementsOf(
                            IntStream.range(0, all).boxed().toList());
            session.assertOrder();
            int duplicates = session.client.received().size() - all;
            System.out.println("EdgeKillIT: " + session.id + " " + all + " publications, " + duplicates
                    + " duplicates after " + KILLS + " kills");
            assertThat(duplicates).isLessThanOrEqualTo(KILLS * DUPLICATES_PER_KILL);
            session.assertDuplicatesKeepTheirPublicationId();
            assertThat(session.client.received().stream()
                            .filter(publish -> publish.getQos() == MqttQos.EXACTLY_ONCE)
                            .map(session::number))
                    .as("QoS 2")
                    .doesNotHaveDuplicates();
        }
    }

    /** Retains messages in a neighborhood, and subscribes to them with a client that acknowledges none. */
    private void beginReadingRetained(MqttTestClient publisher, int port) throws IOException {
        IntStream.range(0, RETAINED)
                .mapToObj(i -> MqttPackets.message("kept/" + i, MqttQos.AT_LEAST_ONCE, "v" + i, "entity", neighbor()))
                .map(message ->
                        publisher.publishAsync(message.extend().retain(true).build()))
                .toList()
                .forEach(CompletableFuture::join);
        RawMqtt reader = started.add(RawMqtt.withSession(port, "reader"));
        reader.subscribe(RawMqtt.userProperties(1, "neighborhood", NEIGHBORS), "kept/#", 1);
        assertThat(reader.granted(1)).containsExactly(1);
        reader.receiveQos1();
    }

    private static void resend(int port, String id) {
        try (RawMqtt client = RawMqtt.withSession(port, id)) {
            assertThat(client.publishAgain(2, 1, "once", "x", id)).isZero();
            client.release(1);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    @Tag("chaos")
    void shouldResumeASessionOnAnotherEdgeAndDeliverNothingAgainWhenTheKilledOneReturns() throws Exception {
        ChildProcess victim = edge("victim", 0);
        int otherPort = inProcess("other").port();
        new Session(victim.port("mqtt"), "car").client.disconnect();
        MqttTestClient publisher = started.add(MqttTestClient.connected(otherPort, "publisher"));
        List<String> sent = IntStream.range(0, 200).mapToObj(String::valueOf).toList();
        sent.forEach(payload -> publisher.publish("t", MqttQos.AT_LEAST_ONCE, payload, "entity", neighbor()));
        victim.kill();

        MqttTestClient moved = MqttTestClient.create(otherPort, "car");
        assertThat(moved.resumeSession(3_600)).isTrue();
        await().atMost(SOON).untilAsserted(() -> assertThat(moved.payloads()).isEqualTo(sent));
        await().atMost(SOON)
                .until(() ->
                        meters.counter("hereabouts.edge.delivered", "qos", "1").count() == sent.size());
        moved.disconnect();

        MqttTestClient back =
                started.add(MqttTestClient.create(inProcess("victim").port(), "car"));
        assertThat(back.resumeSession(0)).isTrue();
        publisher.publish("t", MqttQos.AT_LEAST_ONCE, "new", "entity", neighbor());
        await().atMost(SOON).untilAsserted(() -> assertThat(back.payloads()).containsExactly("new"));
    }

    /**
     * Twenty devices reconnect from a killed edge, twenty from another running edge, and twenty from the target edge
     * itself.
     */
    @Test
    @Tag("slow")
    void shouldShowDevicesAsOnlineThatReconnectAtOnce() throws Exception {
        ChildProcess victim = edge("victim", 0);
        int target = inProcess("target").port();
        List<Integer> origins = List.of(inProcess("alive").port(), target, victim.port("mqtt"));
        int devices = 20 * origins.size();
        MqttTestClient monitor = started.add(MqttTestClient.connected(target, "monitor"));
        monitor.blocking()
                .subscribeWith()
                .topicFilter("presence/#")
                .qos(MqttQos.AT_MOST_ONCE)
                .retainHandling(Mqtt5RetainHandling.DO_NOT_SEND)
                .send();
        IntStream.range(0, devices)
                .mapToObj(i -> connectDevice(origins.get(i / 20), i, true))
                .toList()
                .forEach(CompletableFuture::join);
        await().atMost(SOON).until(() -> monitor.received().size() == devices);

        victim.kill();
        IntStream.range(0, devices)
                .mapToObj(i -> connectDevice(target, i, i % 5 != 0))
                .toList()
                .forEach(CompletableFuture::join);

        await().atMost(SOON).until(() -> monitor.received().size() >= 3 * devices);
        Map<String, List<String>> histories = monitor.received().stream()
                .collect(Collectors.groupingBy(
                        message -> message.getTopic().toString(),
                        Collectors.mapping(MqttPackets::payload, Collectors.toList())));
        assertThat(histories)
                .allSatisfy((topic, history) ->
                        assertThat(history).as(topic).containsExactly("online", "offline", "online"));
        MqttTestClient late = started.add(MqttTestClient.connected(target, "late"));
        late.subscribe("presence/#", MqttQos.AT_LEAST_ONCE);
        await().atMost(SOON).until(() -> late.received().size() >= devices);
        assertThat(late.payloads()).containsOnly("online");
    }

    /**
     * Connects a device and publishes "online". The device's number determines the will's QoS, the entity and Clean
     * Start.
     */
    private CompletableFuture<?> connectDevice(int port, int number, boolean hasWill) {
        String topic = "presence/" + number;
        String[] entity = number % 2 == 0 ? new String[0] : new String[] {"entity", neighbor()};
        boolean cleanStart = number % 4 < 2;
        Mqtt5Publish offline =
                MqttPackets.message(topic, List.of(MqttQos.values()).get(number % 3), "offline", entity);
        Mqtt5Publish online = MqttPackets.message(topic, MqttQos.AT_LEAST_ONCE, "online", entity);
        var device =
                started.add(MqttTestClient.create(port, "device " + number)).async();
        return device.connectWith()
                .cleanStart(cleanStart)
                .sessionExpiryInterval(cleanStart ? 0 : 3_600)
                .willPublish(hasWill ? offline.extend().retain(true).build() : null)
                .send()
                .thenCompose(
                        connack -> device.publish(online.extend().retain(true).build()));
    }

    private Edge inProcess(String id) {
        return started.add(Edge.launch(
                EdgeConfig.builder(EdgeId.of(id), kafka, topics)
                        .listen("127.0.0.1", 0)
                        .build(),
                meters));
    }

    private static String neighbor() {
        String zone = CITY.centralZone();
        return "zone/" + (Integer.parseInt(zone.substring("zone/".length())) + 1);
    }

    private ChildProcess edge(String id, int port) {
        return started.add(ComponentMain.edge(kafka, topics, id, port, directory.resolve(id)));
    }

    /** A client with a persistent session, whose subscription was made before any edge was killed. */
    private final class Session {
        private final String id;
        private final MqttTestClient client;

        Session(int port, String id) {
            this.id = id;
            this.client =
                    started.add(MqttTestClient.builder(port, id).reconnecting().build());
            client.startSession(3_600);
            client.subscribe("t", MqttQos.EXACTLY_ONCE, "neighborhood", NEIGHBORS);
        }

        void connect() {
            assertThat(client.resumeSession(3_600)).isTrue();
        }

        /** Returns the received numbers without duplicates, in the order of their first arrival. */
        Set<Integer> numbers() {
            Set<Integer> numbers = new LinkedHashSet<>();
            client.received().forEach(p -> numbers.add(number(p)));
            return numbers;
        }

        void assertOrder() {
            for (int qos = 1; qos <= 2; qos++) {
                int wanted = qos;
                Set<Integer> first = new HashSet<>();
                assertThat(client.received().stream()
                                .filter(p -> p.getQos().getCode() == wanted)
                                .map(this::number)
                                .filter(first::add))
                        .as(id + " at QoS " + qos)
                        .isSorted();
            }
        }

        void assertDuplicatesKeepTheirPublicationId() {
            Map<Integer, String> ids = new HashMap<>();
            for (Mqtt5Publish publish : client.received()) {
                String publicationId = String.valueOf(MqttPackets.propertyValue(publish, "publication-id"));
                assertThat(ids.merge(number(publish), publicationId, (one, other) -> one))
                        .isEqualTo(publicationId);
            }
        }

        private int number(Mqtt5Publish publish) {
            return Integer.parseInt(MqttPackets.payload(publish));
        }
    }
}
