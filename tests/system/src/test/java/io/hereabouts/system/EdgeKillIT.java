package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static com.hivemq.client.mqtt.datatypes.MqttQos.EXACTLY_ONCE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.schemas.kafka.SessionKey;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.hereabouts.testkit.process.Background;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Kills an edge process with SIGKILL during deliveries, and restarts it. All tests examine the same kill, because
 * starting the processes takes much longer than the tests. {@link LostEdgeIT} tests an edge that is not restarted.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EdgeKillIT {

    private static final int KILLS = Integer.getInteger("hereabouts.edge.kills", 1);
    private static final int PER_SECOND = 300;
    private static final int PER_KILL = 4 * PER_SECOND;
    private static final int RETAINED = 2_000;
    private static final List<String> ENTITIES = GroupMember.entities();

    private final int victimPort = Ports.free();

    private Cluster cluster;
    private int otherPort;
    private MqttTestClient publisher;
    private MqttTestClient witness;
    private MqttTestClient online;
    private MqttTestClient offline;
    private List<GroupMember> members;
    private int sent;

    @BeforeAll
    void killAndRestart(@TempDir Path directory) throws Exception {
        long seed = new Random().nextLong();
        System.out.println("EdgeKillIT: seed " + seed);
        Random random = new Random(seed);
        cluster = new Cluster(directory);
        ChildProcess victim = cluster.startEdgeProcess("victim", "mqtt.port=" + victimPort);
        cluster.startResolver(cluster.newWorld(Cluster.CITY));
        cluster.startRouter();
        otherPort = cluster.startEdge("other").port();
        victim.awaitReady();
        connectClients();

        for (int kill = 0; kill < KILLS; kill++) {
            int beforeKill = random.nextInt(PER_KILL / 4, 3 * PER_KILL / 4);
            List<CompletableFuture<Ack>> acks = publish(beforeKill);
            victim.kill();
            victim = cluster.add(victim.restart());
            CompletableFuture<Void> resent = kill == 0
                    ? Background.run(() -> resend(otherPort, "moves"))
                    : CompletableFuture.completedFuture(null);
            acks.addAll(publish(PER_KILL - beforeKill));
            acks.forEach(ack -> assertThat(ack.join()).isEqualTo(Ack.SUCCESS));
            victim.awaitReady();
            resent.join();
        }
    }

    @AfterAll
    void stop() {
        cluster.close();
    }

    private void connectClients() throws IOException {
        publisher = cluster.add(MqttTestClient.connected(otherPort, "publisher"));
        witness = cluster.add(MqttTestClient.connected(otherPort, "witness"));
        witness.subscribe("once", EXACTLY_ONCE);
        witness.subscribe("will", EXACTLY_ONCE);
        online = session("online");
        offline = session("offline");
        offline.disconnect();
        members = List.of(member(victimPort, "member-of-victim"), member(otherPort, "member-of-other"));
        MqttTestClient clean = cluster.add(MqttTestClient.create(victimPort, "clean"));
        clean.blocking()
                .connectWith()
                .willPublish(MqttPackets.message("will", EXACTLY_ONCE, "gone"))
                .send();
        clean.subscribe("t", AT_LEAST_ONCE);
        beginReadingRetained();
        // The edge does not store the sessions after these PUBRECs, so it is as if it had crashed before sending them.
        for (String id : List.of("moves", "returns")) {
            assertThat(cluster.add(RawMqtt.withSession(victimPort, id)).publishQos2(1, "once", "x", id))
                    .isZero();
        }
    }

    private MqttTestClient session(String id) {
        MqttTestClient client = cluster.add(
                MqttTestClient.builder(victimPort, id).reconnecting().build());
        client.startSession(3_600).subscribe("t", EXACTLY_ONCE, "neighborhood", Cluster.neighborhood());
        return client;
    }

    private GroupMember member(int port, String id) {
        return cluster.add(new GroupMember(port, id, 3_600))
                .subscribe("$share/g/jobs", 1, GroupMember.ELSEWHERE, "shared");
    }

    /** Retains messages through the victim, and subscribes to them with a client that acknowledges none. */
    private void beginReadingRetained() throws IOException {
        MqttTestClient retainer = cluster.add(MqttTestClient.connected(victimPort, "retainer"));
        IntStream.range(0, RETAINED)
                .mapToObj(i -> MqttPackets.message("kept/" + i, AT_LEAST_ONCE, "v" + i, "entity", Cluster.neighbor()))
                .map(message ->
                        retainer.publishAsync(message.extend().retain(true).build()))
                .toList()
                .forEach(CompletableFuture::join);
        RawMqtt reader = cluster.add(RawMqtt.withSession(victimPort, "reader"));
        reader.subscribe(RawMqtt.userProperties(1, "neighborhood", Cluster.neighborhood()), "kept/#", 1);
        assertThat(reader.granted(1)).containsExactly(1);
        reader.receiveQos1();
    }

    /** Publishes the next numbers at a steady rate. Number {@code n} has the QoS {@code n % 3}, and is also a job. */
    private List<CompletableFuture<Ack>> publish(int count) {
        List<CompletableFuture<Ack>> acks = new ArrayList<>();
        long next = System.nanoTime();
        for (int i = 0; i < count; i++, sent++) {
            acks.add(publisher.publishAsync("t", sent % 3, String.valueOf(sent), Cluster.neighbor()));
            acks.add(publisher.publishAsync("jobs", 1, String.valueOf(sent), ENTITIES.get(sent % ENTITIES.size())));
            next += TimeUnit.SECONDS.toNanos(1) / PER_SECOND;
            LockSupport.parkNanos(next - System.nanoTime());
        }
        return acks;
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
    void shouldKeepTheOrderAndThePromiseOfEachQos() {
        assertThat(offline.resumeSession(3_600)).isTrue();

        for (MqttTestClient client : List.of(online, offline)) {
            await().untilAsserted(() -> {
                assertThat(numbers(client, 1).stream().distinct()).isEqualTo(sentAt(1));
                assertThat(numbers(client, 2)).isEqualTo(sentAt(2));
            });
            assertThat(numbers(client, 0)).isSorted().doesNotHaveDuplicates();
            assertDuplicatesKeepTheirPublicationId(List.of(client));
        }
    }

    private List<Integer> sentAt(int qos) {
        return IntStream.range(0, sent).filter(n -> n % 3 == qos).boxed().toList();
    }

    private static List<Integer> numbers(MqttTestClient client, int qos) {
        return client.received().stream()
                .filter(message -> message.getQos().getCode() == qos)
                .map(GroupMember::number)
                .toList();
    }

    private static void assertDuplicatesKeepTheirPublicationId(List<MqttTestClient> clients) {
        Map<Integer, Set<String>> ids = clients.stream()
                .flatMap(client -> client.received().stream())
                .collect(Collectors.groupingBy(
                        GroupMember::number,
                        Collectors.mapping(
                                message -> MqttPackets.propertyValue(message, "publication-id"), Collectors.toSet())));
        assertThat(ids.values()).allMatch(ofNumber -> ofNumber.size() == 1);
    }

    /** One client sent its PUBLISH again to the other edge during the outage, and one does so to the restarted edge. */
    @Test
    void shouldWriteAQos2PublishOnceThatItsClientSendsAgain() {
        resend(victimPort, "returns");
        publisher.publish("once", EXACTLY_ONCE, "last", "entity", "x");

        await().until(() -> witness.payloads().contains("last"));
        assertThat(witness.payloads()).containsOnlyOnce("moves", "returns");
    }

    @Test
    void shouldGiveEachJobToAMemberOfTheGroup() {
        await().untilAsserted(() ->
                assertThat(GroupMember.missing("shared", sent, members)).isEmpty());

        assertDuplicatesKeepTheirPublicationId(
                members.stream().map(member -> member.client).toList());
    }

    @Test
    void shouldSendTheRestOfTheRetainedMessages() {
        MqttTestClient reader = cluster.add(MqttTestClient.create(victimPort, "reader"));
        assertThat(reader.resumeSession(3_600)).isTrue();
        publisher.publish("kept/live", AT_LEAST_ONCE, "live", "entity", Cluster.neighbor());

        await().until(() -> reader.payloads().contains("live"));
        assertThat(Set.copyOf(reader.payloads())).hasSize(RETAINED + 1);
    }

    @Test
    void shouldEndASessionWithoutExpiryAndPublishItsWill() {
        await().untilAsserted(() -> assertThat(witness.payloads()).containsOnlyOnce("gone"));
        await().untilAsserted(() -> assertThat(
                        CompactedView.sessions(cluster.kafka, cluster.topics, SessionKey.SUBSCRIPTION_PREFIX))
                .noneMatch(key -> key.contains("clean"))
                .anyMatch(key -> key.contains("offline")));
    }
}
