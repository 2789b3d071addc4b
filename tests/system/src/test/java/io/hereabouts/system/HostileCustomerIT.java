package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.schemas.avro.EntityState;
import io.hereabouts.schemas.avro.StateFix;
import io.hereabouts.schemas.avro.StatePayload;
import io.hereabouts.schemas.kafka.UserHeader;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Ports;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs a hostile customer beside an honest one. The hostile customer tries to take the honest one's client id, fills
 * the tracker and the console with invented entities, and puts a crowd of vans around the honest one's worker. The
 * tracker and the console are processes with small heaps, which are killed and must start again.
 */
class HostileCustomerIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);
    private static final String LONG_ID = "fleet/evil/" + "x".repeat(232) + "%07d";
    private static final String SITE = "POINT (13.4 52.5)";
    private static final int ROUNDS = 10;

    private static final String RULES = """
            collections:
              near: {geofences: {moving: 'fleet/*'}, distance: 50, topic: 'workers/#', detect: 'enter,exit,cross',
                     max-speed: off}
            silence:
              all: {after: 3600}
            alarms:
              hot: {topic: 'trucks/#', raise: 'payload.celsius > 8'}
            """;

    private static final String SECURITY = """
            users:
              acme: {password: '%1$s', roles: [customer]}
              evil: {password: '%1$s', roles: [customer]}
              office: {password: '%1$s', roles: [office]}
            roles:
              customer:
                client-ids: ['${username}/*']
                publish:
                  - topics: ['trucks/${username}', 'workers/${username}']
                    about: {entities: ['fleet/${username}/*', 'staff/${username}/*']}
                subscribe: [{topics: 'trucks/${username}'}]
                permissions: [read-state]
                readable: {entities: ['fleet/${username}/*', 'staff/${username}/*']}
              office:
                client-ids: ['${username}']
                subscribe: [{topics: '$hereabouts/events/#'}]
            """.formatted(Passwords.cheapHash("secret"));

    private final int consolePort = Ports.free();
    private Cluster cluster;
    private EmbeddedStack stack;

    @Test
    void shouldGiveTheHonestCustomerEveryMessageAndEveryAlert(@TempDir Path directory) throws Exception {
        try (Cluster started = new Cluster(directory, 2)) {
            cluster = started;
            String security = "security.file=" + Files.writeString(directory.resolve("security.yaml"), SECURITY);
            cluster.applyRules(RULES);
            stack = cluster.startStack(List.of(), security);
            ChildProcess tracker = cluster.add(
                    cluster.jvm("tracker", "tracker.memory-bytes=20000000").start());
            ChildProcess console = cluster.add(cluster.jvm("console", security, "console.port=" + consolePort)
                    .heap(160)
                    .start());
            TrackerEvents events = new TrackerEvents();
            cluster.add(client("office", "office").listener(events).build().connect())
                    .subscribe("$hereabouts/events/#", AT_LEAST_ONCE);

            assertThat(cluster.add(client("evil", "acme/gateway").build()).tryConnect())
                    .isEqualTo(0x85);
            MqttTestClient evil =
                    cluster.add(client("evil", "evil/gateway").build().connect());
            publishAll(evil, 1_000, van -> "fleet/evil/" + van, "trucks/evil", van -> SITE);
            publishAll(evil, 15_000, LONG_ID::formatted, "trucks/evil", van -> "POINT (13.4006 52.5004)");
            // More trackers, or one with a larger heap, would have accepted these states.
            writeStates(200_000);
            Http trackerHttp = new Http(tracker.port("http"));
            await().atMost(TIMEOUT).until(() -> trackerHttp.metrics().get("hereabouts_tracker_full") == 1);

            tracker.kill();
            console.kill();
            tracker = cluster.add(tracker.restart());
            console = cluster.add(console.restart());

            MqttTestClient acme =
                    cluster.add(client("acme", "acme/gateway").build().connect());
            acme.subscribe("trucks/acme", AT_LEAST_ONCE);
            for (int round = 0; round < ROUNDS; round++) {
                publishAll(
                        evil,
                        20,
                        jump -> "staff/evil/1",
                        "workers/evil",
                        jump -> jump % 2 == 0 ? SITE : "POINT (-160 -50)");
                String truck = "fleet/acme/" + round;
                acme.publish(
                        "trucks/acme",
                        AT_LEAST_ONCE,
                        "{\"celsius\": 9}",
                        "entity",
                        truck,
                        "location",
                        "POINT (13.4 52.5001)");
            }
            await().atMost(TIMEOUT)
                    .until(() -> ofAcme(events, "raised", "entity").size() == ROUNDS);
            // A fix may be tested against positions that are two seconds old, so the worker reports until it is not.
            await().atMost(TIMEOUT).pollInterval(Duration.ofSeconds(1)).until(() -> {
                acme.publish("workers/acme", AT_LEAST_ONCE, "{}", "entity", "staff/acme/1", "location", SITE);
                return ofAcme(events, "enter", "geofence").size() == ROUNDS;
            });

            assertThat(acme.received()).hasSize(ROUNDS);
            console.awaitReady();
            ApiClient api = new ApiClient(
                    URI.create("http://127.0.0.1:" + consolePort),
                    "Authorization",
                    "Basic " + Base64.getEncoder().encodeToString("acme:secret".getBytes(UTF_8)));
            await().atMost(TIMEOUT).untilAsserted(() -> {
                JsonNode state = api.expect(200, "GET", "state?filter=payload.celsius==9", "");
                assertThat(state.path("features")).hasSize(ROUNDS);
                assertThat(state.path("warnings").toString()).doesNotContain("memory");
                assertThat(api.expect(200, "GET", "state/staff%2Facme%2F1", "").at("/properties/geofences"))
                        .hasSize(ROUNDS);
            });
            assertThat(List.of(tracker, console)).allMatch(ChildProcess::isAlive);
        }
    }

    private MqttTestClient.Builder client(String user, String clientId) {
        return MqttTestClient.builder(stack.mqttPort(), clientId).credentials(user, "secret");
    }

    private static void publishAll(
            MqttTestClient client, int count, IntFunction<String> entity, String topic, IntFunction<String> location) {
        IntStream.range(0, count)
                .mapToObj(index -> client.publishAsync(MqttPackets.message(
                        topic, AT_LEAST_ONCE, "{}", "entity", entity.apply(index), "location", location.apply(index))))
                .toList()
                .forEach(CompletableFuture::join);
    }

    private void writeStates(int count) {
        long now = System.currentTimeMillis();
        List<StatePayload> payloads =
                List.of(new StatePayload("trucks/evil", now, UTF_8.encode("{}"), 0L, 0L, List.of()));
        try (var producer = new KafkaProducer<byte[], byte[]>(cluster.kafka.producer("invented-states"))) {
            for (int index = 0; index < count; index++) {
                // Crowds of 17 make the console's quadtree as deep as it can be.
                int row = index / 1_700;
                StateFix fix = new StateFix(index / 17 % 100 * 0.1, row * 0.1, 0f, now);
                var record = new ProducerRecord<>(
                        cluster.topics.state(),
                        LONG_ID.formatted(1_000_000 + index).getBytes(UTF_8),
                        Framing.encode(new EntityState(now, fix, false, payloads, List.of(), List.of(), List.of())));
                UserHeader.write(record.headers(), "user:evil");
                var _ = producer.send(record);
            }
        }
    }

    /** Returns a member of the events of one kind that are about the honest customer's entities alone. */
    private static List<String> ofAcme(TrackerEvents events, String kind, String member) {
        return events.all().stream()
                .filter(event -> event.path("event").asText().equals(kind)
                        && event.path("entity").asText().contains("/acme/")
                        && event.path(member).asText().contains("/acme/"))
                .map(event -> event.path(member).asText())
                .toList();
    }
}
