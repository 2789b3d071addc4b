package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.cluster.lease.EdgesLog;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.schemas.avro.EdgeLease;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.security.PasswordHash;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Background;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.process.EdgeKeystore;
import io.hereabouts.testkit.process.FaultProxy;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Runs the commands in sequence against a running stack, as a user would. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class CommandsIT {

    /** The security file. Every client may use {@code a/#}, but only authenticated users may use {@code own/#}. */
    private static final String SECURITY = """
            users:
              alice: {password: '%s', roles: [anybody, owner]}
              localhost: {roles: [anybody, owner]}
            anonymous: {roles: [anybody]}
            roles:
              anybody:
                permissions: [read-world]
                publish: [{topics: 'a/#', about: anything}]
                subscribe: [{topics: 'a/#', geofences: true}]
              owner:
                publish: [{topics: 'own/#', about: anything}]
                subscribe: [{topics: 'own/#'}]
            """;

    private final SimpleMeterRegistry metrics = new SimpleMeterRegistry();
    private Path directory = Path.of("");

    private EdgeKeystore key;

    private EmbeddedStack stack;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        key = EdgeKeystore.make(directory);
        Path security =
                Files.writeString(directory.resolve("security.yaml"), SECURITY.formatted(PasswordHash.of("secret")));
        Map<String, String> settings = new HashMap<>(Map.of(
                "mqtt.tls.cert",
                key.certificate().toString(),
                "mqtt.tls.key",
                key.key().toString()));
        settings.putAll(Map.of(
                "data", directory.resolve("data").toString(),
                "kafka.port", "0",
                "mqtt.port", "0",
                "mqtt.listeners", "tcp,tls",
                "mqtt.tls.port", "0",
                "mqtt.tls.client-certificate", "optional",
                "mqtt.tls.cafile", key.certificate().toString(),
                "mqtt.tls.user-from-certificate", "true",
                "security.file", security.toString()));
        stack = EmbeddedStack.launch(Settings.load(Optional.empty(), settings, Map.of()), metrics);
        SampleWorld.write(directory);
        CommandResult imported =
                kafka("world", "import", path("world.geojson"), "--category-property", "kind", "--allow-refused");
        assertThat(imported.code()).as(imported.err()).isZero();
    }

    @AfterAll
    void stop() {
        stack.close();
    }

    /** Prometheus's {@code increase()} misses the first increment of a counter that did not exist before. */
    @Test
    @Order(1)
    void shouldHaveEveryDocumentedCounterBeforeItCounts() throws Exception {
        assertThat(DocumentedCounter.all())
                .hasSizeGreaterThan(50)
                .filteredOn(counter -> metrics.find(counter.name())
                        .tags(counter.tags())
                        .meters()
                        .isEmpty())
                .isEmpty();
    }

    @Test
    @Order(2)
    void shouldDocumentEveryMetric() throws Exception {
        String page = Files.readString(DocumentedCounter.PAGE);
        assertThat(metrics.getMeters())
                .extracting(meter -> meter.getId().getName().replace(".histogram", ""))
                .contains("hereabouts.router.lag")
                .filteredOn(name -> name.startsWith("hereabouts.") && !page.contains("- `" + name + "` ("))
                .isEmpty();
    }

    @Test
    @Order(10)
    void shouldCheckTopics() {
        CommandResult check = kafka("topics", "check");
        assertThat(check.code()).isZero();
        assertThat(check.err()).startsWith("warning: Kafka has one broker");
        CommandResult other = kafka("topics", "check", "--set", "topics.retention=5d");
        assertThat(other.code()).isEqualTo(1);
        assertThat(other.out()).contains("hereabouts.publications: retention.ms is 86400000, expected 432000000");
        assertThat(kafka("topics", "init").out()).doesNotContain("created");
    }

    @Test
    @Order(11)
    void shouldExpandPartitions() {
        CommandResult preview = kafka("topics", "expand", "--partitions", "13", "--dry-run");
        assertThat(preview.code()).as(preview.err()).isZero();
        assertThat(preview.out())
                .contains("now: generation 1 (12 partitions)", "would wait for: edge edge-", "publications", "  5. ")
                .doesNotContain("  6. ");

        assertUsage(kafka("topics", "expand"), "expected either --partitions or --abort");
        assertUsage(
                kafka("topics", "expand", "--partitions", "5"),
                "the number can only be increased, expected more than 12");
        assertUsage(
                kafka("topics", "expand", "--abort"),
                "no expansion is under way: there is only generation 1 (12 partitions)");

        CommandResult expanded = kafka("topics", "expand", "--partitions", "13");
        assertThat(expanded.code()).as(expanded.err()).isZero();
        assertThat(expanded.out())
                .contains("publications and filters have 13 partitions: generation 2 (13 partitions)");
        assertThat(kafka("topics", "check").out()).contains("all Kafka topics are correct");
        assertThat(kafka("topics", "init").err()).doesNotContain("created");
        assertThat(kafka("topics", "expand", "--partitions", "13").code())
                .as("nothing left to do")
                .isZero();
    }

    /** {@link ConnectIT} has the other tests of sinks and sources. */
    @Test
    @Order(41)
    void shouldBringARecordFromASourceToASinkThatHasReconnected() throws Exception {
        Files.writeString(directory.resolve("keyed.json"), "{\"entity\": \"{kafka.key}\", \"to\": \"own/kafka\"}");
        Files.writeString(directory.resolve("records"), "d2={\"n\": 2}\nd1={\"n\": 1}\n");
        ExecutorService threads = Executors.newCachedThreadPool();
        try (FaultProxy proxy = FaultProxy.to("127.0.0.1", stack.mqttPort())) {
            StringWriter out = new StringWriter();
            for (String command : List.of(
                    "sink --to out -t own/kafka -u alice -P secret --neighborhood " + path("near.json") + " -p "
                            + proxy.port(),
                    "source --from in --replayed --mapping " + path("keyed.json"))) {
                String[] args = (command + " --create --kafka " + stack.kafkaServers()).split(" ", -1);
                threads.execute(() -> CommandResult.of(out, out, args));
            }
            await().atMost(Duration.ofMinutes(1))
                    .untilAsserted(() -> assertThat(out.toString()).contains("sink ready", "source ready"));
            proxy.cut();
            proxy.restore();

            Command.run(List.of("kcat", "-b", stack.kafkaServers(), "-P", "-t", "in", "-K=", "-l", path("records")))
                    .requireSuccess();

            assertThat(Command.run(List.of(
                                    "timeout",
                                    "60",
                                    "kcat",
                                    "-q",
                                    "-b",
                                    stack.kafkaServers(),
                                    "-C",
                                    "-t",
                                    "out",
                                    "-f%k=%s %h",
                                    "-c1"))
                            .output())
                    .startsWith("d1={\"n\": 1} ")
                    .contains("replayed=true");
        } finally {
            threads.shutdownNow();
        }
    }

    private static void assertUsage(CommandResult result, String why) {
        assertThat(result.code()).isEqualTo(2);
        assertThat(result.err()).contains(why);
    }

    @Test
    @Order(3)
    void shouldReplayWithAGuessedMapping() throws Exception {
        CommandResult replayed = kafka("replay", "../../docs/examples/city-readings.csv", "--json");

        assertThat(replayed.code()).as(replayed.err()).isZero();
        assertThat(replayed.err()).contains("guessed this --mapping", "\"entity\"");
        assertThat(replayed.json().path("acknowledged").asInt()).isEqualTo(48);
        assertThat(replayed.json().path("bad").asInt()).isZero();
    }

    @Test
    @Order(3)
    @Tag("slow")
    void shouldSayAtOnceThatKafkaDoesNotAnswer() {
        Stream.of(
                        "world list",
                        "world generate",
                        "topics init",
                        "topics expand --partitions 48",
                        "explain --client c --entity e",
                        "replay ../../docs/examples/city-readings.csv --mapping ../../docs/examples/city-readings.json")
                .parallel()
                .forEach(command -> {
                    CommandResult away = CommandResult.of(command.split(" ", -1), "--kafka", "127.0.0.1:1");

                    assertThat(away.code()).as(command).isEqualTo(1);
                    assertThat(away.err())
                            .as(command)
                            .contains("Kafka at 127.0.0.1:1: the connection is refused")
                            .contains("correct --kafka");
                });
    }

    @Test
    @Order(40)
    void shouldSubscribeAndPublish() throws Exception {
        Running subscriber = subscriber("2");
        assertThat(mqtt("pub", "-t", "a/b", "-m", "outside", "-q", "1", "--entity", "d2")
                        .code())
                .isZero();
        assertThat(mqtt("pub", "-t", "a/b", "-m", "inside", "-q", "1", "--entity", "d1")
                        .code())
                .isZero();
        Path csv = Files.writeString(directory.resolve("readings.csv"), """
                id,time,speed
                d1,2024-03-01T10:00:00Z,57
                d1,yesterday,58
                d2,2024-03-01T09:00:00Z,12
                """);
        Files.writeString(directory.resolve("mapping.json"), """
                {"entity": "{/id}", "to": "a/{/id}", "time": "/time", "time-zone": "UTC",
                 "fields": {"speed": "/speed"}}
                """);
        CommandResult replayed = kafka("replay", csv.toString(), "--mapping", path("mapping.json"), "--json");
        assertThat(replayed.code()).as(replayed.err()).isEqualTo(4);
        JsonNode report = replayed.json();
        assertThat(report.path("acknowledged").asInt()).isEqualTo(2);
        assertThat(report.path("badLines").path("time").asInt()).isEqualTo(1);
        assertThat(report.path("firstEvent").asText()).isEqualTo("2024-03-01T09:00:00Z");
        assertThat(replayed.err())
                .contains(csv + ":3: time: /time is 'yesterday'", "--rejects")
                .doesNotContain("warning");

        CommandResult received = subscriber.result.get();
        assertThat(received.code()).isZero();
        List<JsonNode> lines = new ArrayList<>();
        for (String line : received.out().lines().toList()) {
            lines.add(json(line));
        }
        assertThat(lines).hasSize(2);
        assertThat(lines.get(0).path("payload").asText()).isEqualTo("inside");
        assertThat(lines.get(0).path("neighborhoodIds").toString()).isEqualTo("[\"near\"]");
        assertThat(lines.get(1).path("payload").asText()).contains("57");
        assertThat(lines).allMatch(line -> line.path("entity").asText().equals("d1"));
    }

    @Test
    @Order(42)
    void shouldWarnOfAReplayWhoseIdsTheWorldDoesNotKnow() throws Exception {
        Files.writeString(
                directory.resolve("prefixed.json"),
                Files.readString(directory.resolve("mapping.json")).replace("\"{/id}\"", "\"sensor/{/id}\""));

        CommandResult replayed =
                kafka("replay", path("readings.csv"), "--mapping", path("prefixed.json"), "--allow-refused");

        assertThat(replayed.code()).isZero();
        assertThat(replayed.err()).contains("warning: none of the first published entities", "'sensor/d2'", "'d2'");
    }

    @Test
    @Order(42)
    void shouldGuessTheColumnWhoseIdsTheWorldHas() throws Exception {
        Path csv = Files.writeString(directory.resolve("two-ids.csv"), """
                device_id,sensor_id,ts
                x1,d1,1709280000
                x2,d1,1709280060
                x1,d2,1709280120
                x2,d2,1709280180
                """);

        CommandResult dry = kafka("replay", csv.toString(), "--dry-run");

        assertThat(dry.code()).as(dry.err()).isZero();
        assertThat(dry.out()).contains("entity=d1", "entity=d2");
    }

    @Test
    @Order(41)
    void shouldSubscribeAndPublishByGeofences() throws Exception {
        Running car = running(
                "sub",
                "-p",
                String.valueOf(stack.mqttPort()),
                "-t",
                "a/#",
                "-C",
                "1",
                "-W",
                "120",
                "--json",
                "--location",
                "geo:52.5,13.4",
                "--geofence",
                "AROUND (500)",
                "--geofence-id",
                "ahead",
                "--content-filter",
                "payload > 2");
        Path far = Files.writeString(directory.resolve("far.wkt"), "POLYGON ((0 0, 1 0,\n1 1, 0 0))\n");

        for (String[] more : new String[][] {
            {"-m", "3", "--location", "POINT (13.5 52.5)"},
            {"-m", "2", "--location", "POINT (13.4 52.5)"},
            {"-m", "4", "--location", "POINT (13.4 52.5)", "--geofence", far.toString()},
            {"-m", "5", "--location", "POINT (13.4 52.5)", "--geofence", "AROUND (1)"}
        }) {
            String[] pub = {"pub", "-p", String.valueOf(stack.mqttPort()), "-i", "sensor", "-t", "a/b", "-q", "1"};
            assertThat(CommandResult.of(pub, more).code()).isZero();
        }

        JsonNode got = car.result.get().json();
        assertThat(got.path("payload").asText()).isEqualTo("5");
        assertThat(got.path("geofenceIds")).hasToString("[\"ahead\"]");
        assertUsage(mqtt("pub", "-t", "a/b", "-m", "x", "--location", "POINT (0 91)"), "--location: lon 0.0, lat 91.0");
    }

    @Test
    @Order(44)
    void shouldPublishARetainedMessageWithAPlaceAndAnExpiry() throws Exception {
        String[] pub = {
            "pub", "-p", String.valueOf(stack.mqttPort()), "-r", "-q", "1", "-t", "a/ice", "--entity", "hazard/17"
        };
        assertThat(CommandResult.of(
                                pub,
                                "--location",
                                "POINT (13.405 52.5)",
                                "--geofence",
                                "AROUND (2000)",
                                "-m",
                                "ice",
                                "--expiry",
                                "2h")
                        .code())
                .isZero();

        try (MqttTestClient car = MqttTestClient.connected(stack.mqttPort(), "driver")) {
            car.publish("hereabouts/location", MqttQos.AT_LEAST_ONCE, "POINT (13.4 52.5)");
            car.subscribe("a/ice", MqttQos.AT_LEAST_ONCE);
            await().until(() -> car.payloads().contains("ice"));
            assertThat(car.received().element().getMessageExpiryInterval().orElseThrow())
                    .isBetween(7_000L, 7_200L);
        }
        assertThat(CommandResult.of(pub, "-n").code()).isZero();
    }

    @Test
    @Order(45)
    void shouldKeepToTheNeighborhoodWhenItHasToConnectAgain() throws Exception {
        String[] connection = {"-p", String.valueOf(stack.mqttPort()), "-i", "twice"};
        Running subscriber = subscriber("a/#", "2", connection);
        // This command uses the same client id, so it takes the session over.
        assertThat(CommandResult.of(new String[] {"pub", "-t", "a/b", "-m", "x"}, connection)
                        .code())
                .isZero();
        await().until(() -> subscriber
                        .err
                        .toString()
                        .lines()
                        .filter("subscribed as twice: 1 entity"::equals)
                        .count()
                == 2);

        for (String[] publication : new String[][] {{"outside", "d2"}, {"first", "d1"}, {"second", "d1"}}) {
            assertThat(mqtt("pub", "-t", "a/b", "-m", publication[0], "-q", "1", "--entity", publication[1])
                            .code())
                    .isZero();
        }
        assertThat(subscriber.result.get().out().lines())
                .satisfiesExactly(
                        line -> assertThat(line).contains("\"first\""),
                        line -> assertThat(line).contains("\"second\""));
    }

    @Test
    @Order(50)
    void shouldReplayThroughAnEdgeAndKeepBadLines() throws Exception {
        Path bad = directory.resolve("bad.csv");
        Running subscriber = subscriber("1");
        CommandResult replayed = replay(
                "--mqtt", "127.0.0.1:" + stack.mqttPort(), "--rejects", bad.toString(), "--from", "2024-03-01T10:00");
        assertThat(replayed.code()).as(replayed.err()).isEqualTo(4);
        assertThat(replayed.out()).contains("bad 1 {time=1}, outside 1, sent 1, acknowledged 1");
        assertThat(Files.readAllLines(bad)).hasSize(2).last().asString().endsWith(",\"d1,yesterday,58\"");
        assertThat(subscriber.result.get().json().path("payload").asText()).isEqualTo("{\"speed\":57}");

        Path empty = Files.createFile(directory.resolve("empty.csv"));
        CommandResult partial =
                replay(empty.toString(), "--mqtt", "127.0.0.1:" + stack.mqttPort(), "--to", "2000-01-01");
        assertThat(partial.code()).isEqualTo(1);
        assertThat(partial.err()).contains("warning: " + empty + ": is empty");
        assertThat(partial.out()).contains("file=1", "outside 2");

        assertThat(replay("--mqtt", "127.0.0.1:1").code()).isEqualTo(1);
        assertThat(replay("--mqtt", "127.0.0.1:1").err()).contains("cannot connect to 127.0.0.1:1");
    }

    @Test
    @Order(50)
    void shouldRefuseAReplayThatCannotBeMeantSo() throws Exception {
        assertRefused("--from", "yesterday", "--from: 'yesterday' is not a time");
        assertRefused("--to", "2024-02-30", "--to: '2024-02-30' is not a time");
        assertRefused("--speed", "fast", "--speed: speed is 'fast'");
        assertRefused("--max-gap", "0s", "--max-gap: expected a duration above 0");
        assertRefused("--mqtt", "localhost", "--mqtt: 'localhost' is not an address");
        assertRefused("--rejects", path("readings.csv"), "is also the file for rejects");
        assertRefused("--rejects", directory.resolve("none/r.csv").toString(), "r.csv");
        assertRefused(path("near.json"), "--json", "near.json: has no column id, speed, time");
        assertUselessBesideMqtt("--kafka", "127.0.0.1:1");
        assertUselessBesideMqtt("--set", "topics.prefix=x.");
        assertUselessBesideMqtt("--config", path("none.properties"));
    }

    private void assertUselessBesideMqtt(String option, String value) {
        CommandResult both = replay("--mqtt", "127.0.0.1:1", option, value);
        assertThat(both.code()).isEqualTo(2);
        assertThat(both.err()).contains("--mqtt and " + option + " cannot be combined");
    }

    private void assertRefused(String option, String value, String expected) {
        CommandResult result = option.equals("--mqtt")
                ? replay(option, value)
                : replay(option, value, "--kafka", stack.kafkaServers());
        assertThat(result.code()).as(result.err()).isEqualTo(2);
        assertThat(result.err()).contains("hereabouts: ").contains(expected);
    }

    private CommandResult replay(String... more) {
        return CommandResult.of(new String[] {"replay", path("readings.csv"), "--mapping", path("mapping.json")}, more);
    }

    @Test
    @Order(60)
    void shouldSayWhyASubscriptionIsRefused() {
        CommandResult refused = mqtt("sub", "-t", "a/#", "--neighborhood", path("unknown.json"), "-W", "20");

        assertThat(refused.code()).isEqualTo(1);
        assertThat(refused.err()).contains("0x83", "$.stages[0].references", "z9");
    }

    @Test
    @Order(60)
    void shouldWarnOfACategoryThatNoEntityHas() throws Exception {
        String warning = "no entity has the category 'detectors' (did you mean 'detector'?)";
        Files.writeString(
                directory.resolve("typo.json"),
                Files.readString(directory.resolve("near.json")).replace("detector", "detectors"));

        CommandResult resolved = kafka("resolve", path("typo.json"), "--set=console.port=0");
        assertThat(resolved.code()).isZero();
        assertThat(resolved.err()).contains("warning: " + warning);
        assertThat(kafka("resolve", path("near.json"), "--set=console.port=0").err())
                .isEmpty();

        String status = "$hereabouts/neighborhoods/#";
        CommandResult subscribed = mqtt(
                "sub",
                "-i",
                "typo",
                "-t",
                "a/#",
                "-t",
                status,
                "--neighborhood",
                path("typo.json"),
                "-C",
                "1",
                "-W",
                "60");
        assertThat(subscribed.code()).isZero();
        assertThat(subscribed.err().lines()).containsExactly("subscribed as typo: 0 entities", "warning: " + warning);
        assertThat(subscribed.json().path("warning").asText()).isEqualTo(warning);
    }

    @Test
    @Order(60)
    void shouldExplainWithTheVerdictFirst() {
        assertThat(kafka("explain", "--client", "c", "--entity", "d1").out())
                .startsWith("No: Kafka has no subscription of the client");
        try (MqttTestClient lamp = MqttTestClient.connected(stack.mqttPort(), "lamp")) {
            lamp.subscribe("a/lamp", MqttQos.AT_LEAST_ONCE);
            lamp.subscribe("a/b", MqttQos.AT_LEAST_ONCE, "neighborhood", "{\"stages\":[{\"categories\":[\"x\"]}]}");

            assertThat(kafka("explain", "--client", "lamp", "--topic", "a/b", "--entity", "d9")
                            .out()
                            .lines())
                    .containsExactly("No: the world model has no entity d9, so it is in no neighborhood");
            assertThat(kafka("explain", "--client", "lamp", "--topic", "a/lamp", "--details")
                            .out())
                    // The edge of this stack has no HTTP endpoint.
                    .startsWith("Cannot tell: the client's edge has not checked the message")
                    .contains("topic filter a/lamp matches a/lamp", "the routers' lag");
        }
    }

    @Test
    @Order(60)
    void shouldAdviseCredentialsWhenDoctorIsNotAuthorized() {
        String port = String.valueOf(stack.mqttPort());

        assertThat(kafka("doctor", "-p", port, "-u", "alice", "-P", "guess").out())
                .containsPattern("FAILED +edge .*0x86.* -u and -P")
                .doesNotContain("start the edge");
        assertThat(kafka("doctor", "-p", port).out())
                .containsPattern("FAILED +resolver .*0x87.* -u and -P")
                .doesNotContain("look at the log");
    }

    @Test
    @Order(80)
    @Tag("slow")
    void shouldSayWhenASilentEdgeWasLastHeardOfAndWhatToDo() throws Exception {
        TopicCatalogue topics = stack.wiring().topics();
        EdgeId gone = EdgeId.of("gone");
        try (EdgesLog edges = new EdgesLog(stack.wiring().kafka(), "gone", topics)) {
            var _ = edges.write(Keys.lease(gone), Framing.encode(new EdgeLease("far", 1, 1, "run", "", 0L, "", false)));
        }
        String heard = "edge gone on far, last heartbeat \\d+ s ago.*--without gone";
        String[] doctor = {"doctor", "--kafka", stack.kafkaServers(), "-p", "1", "--set", "router.edge-timeout=1s"};

        await().untilAsserted(
                        () -> assertThat(CommandResult.of(doctor).out()).containsPattern("WARNING +leases .*" + heard));
        String[] expand = {
            "topics", "expand", "--partitions", "14", "--kafka", stack.kafkaServers(), "--set", "router.edge-timeout=1s"
        };
        assertThat(CommandResult.of(expand, "--dry-run").out()).containsPattern(heard);
        // Each attempt resumes the previous one, and gets one step further.
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(
                                CommandResult.of(expand, "--timeout", "1").err())
                        .containsPattern(heard));
    }

    @Test
    @Order(70)
    void shouldConnectByTlsWithPasswordOrCertificate() throws Exception {
        String port = String.valueOf(stack.mqttPorts().get(MqttListener.TLS));
        String[] alice = {"-p", port, "--cafile", key.certificate().toString(), "-u", "alice", "-P", "secret"};
        String[] certified = {
            "-p",
            port,
            "--cafile",
            key.certificate().toString(),
            "--cert",
            key.certificate().toString(),
            "--key",
            key.key().toString()
        };
        Running subscriber = subscriber("own/#", "3", alice);
        String[] pub = {"pub", "-t", "own/x", "-m", "x", "-q", "1", "--entity", "d1"};
        assertThat(CommandResult.of(pub, alice).code()).isZero();
        assertThat(CommandResult.of(pub, certified).code()).isZero();
        Files.writeString(
                directory.resolve("own.json"),
                Files.readString(directory.resolve("mapping.json")).replace("a/{/id}", "own/{/id}"));
        String[] replay = {
            "replay",
            path("readings.csv"),
            "--mapping",
            path("own.json"),
            "--allow-refused",
            "--from",
            "2024-03-01T10:00",
            "--mqtt"
        };
        assertThat(CommandResult.of(replay, with(alice, "127.0.0.1:" + port)).code())
                .isZero();
        assertThat(subscriber.result.get().code()).isZero();

        assertThat(mqtt(pub).err()).as("plain, as nobody").contains("0x87");
        alice[alice.length - 1] = "guess";
        assertThat(CommandResult.of(pub, alice).err()).contains("0x86");
        assertThat(CommandResult.of(replay, with(alice, "127.0.0.1:" + port)).err())
                .contains("0x86");
        assertThat(CommandResult.of(pub, "-p", port, "--tls").err())
                .as("a certificate that Java does not trust")
                .contains("certif");
        assertThat(CommandResult.of(pub, "-p", port, "--cafile", path("near.json"))
                        .code())
                .isEqualTo(2);
        assertThat(CommandResult.of(Arrays.copyOf(replay, replay.length - 1), "--tls")
                        .err())
                .contains("these options need --mqtt");
        assertThat(CommandResult.of(pub, "-p", port, "--cert", key.certificate().toString())
                        .err())
                .contains("expected --cert and --key together");
    }

    /**
     * Replaces the first option and its value with {@code address}, because {@code replay} takes host and port as one
     * argument.
     */
    private static String[] with(String[] options, String address) {
        return Stream.concat(Stream.of(address), Stream.of(options).skip(2)).toArray(String[]::new);
    }

    /** A command that runs in its own thread. */
    private record Running(StringWriter err, CompletableFuture<CommandResult> result) {}

    private Running subscriber(String count) {
        return subscriber("a/#", count, "-p", String.valueOf(stack.mqttPort()));
    }

    private Running subscriber(String topics, String count, String... connection) {
        String[] args = {
            "sub",
            "-t",
            topics,
            "-q",
            "1",
            "--neighborhood",
            path("near.json"),
            "--neighborhood-id",
            "near",
            "-C",
            count,
            "-W",
            "120",
            "--json"
        };
        return running(Stream.of(args, connection).flatMap(Stream::of).toArray(String[]::new));
    }

    private static Running running(String... sub) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        Running running = new Running(err, Background.supply(() -> CommandResult.of(out, err, sub)));
        await().until(() -> err.toString().contains("subscribed") || running.result.isDone());
        return running;
    }

    private CommandResult kafka(String... args) {
        return CommandResult.of(args, "--kafka", stack.kafkaServers());
    }

    private CommandResult mqtt(String... args) {
        return CommandResult.of(args, "-p", String.valueOf(stack.mqttPort()));
    }

    private String path(String name) {
        return directory.resolve(name).toString();
    }

    private static JsonNode json(String text) throws Exception {
        return new ObjectMapper().readTree(text);
    }
}
