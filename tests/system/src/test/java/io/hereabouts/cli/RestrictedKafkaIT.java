package io.hereabouts.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.bridge.Edge;
import io.hereabouts.cli.launcher.Component;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.cli.launcher.Wiring;
import io.hereabouts.cli.launcher.WorldSource;
import io.hereabouts.cluster.lease.EdgesLog;
import io.hereabouts.cluster.lease.RemovalPhase;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.kafka.Changelogs;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.kafka.SessionTimeout;
import io.hereabouts.runtime.ops.OpsEndpoint;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.schemas.avro.EdgeRemoval;
import io.hereabouts.schemas.kafka.Keys;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.system.OneStationFeed;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.process.WebhookReceiver;
import io.hereabouts.tracker.Tracker;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.StringWriter;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs every feature that uses Kafka on a {@link RestrictedKafka}. Its Kafka topics and ACLs are exactly those that
 * {@code topics plan} prints, so the system may not create topics.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
class RestrictedKafkaIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(1);
    private static final String RULES = """
            collections: {zones: {geofences: {stages: [{categories: [zone]}]}, topic: 'fleet/#', max-speed: off}}
            aggregates: {vans: {collection: zones}}
            """;

    private final Started started = new Started();
    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private Path directory;
    private RestrictedKafka kafka;
    private Admin team;
    private EmbeddedStack stack;
    private URI console;
    private List<String> deniedBeforeThePlan;

    @BeforeAll
    void start(@TempDir Path temporary) throws Exception {
        directory = temporary;
        kafka = started.add(new RestrictedKafka(directory.resolve("kafka")));
        team = started.add(Admin.create(KafkaConnection.to(kafka.teamServers()).base("team")));
        CommandResult refused = run(kafka.asUser(), "topics init");
        assertThat(refused.err()).contains("not authorized", "prefix 'hereabouts.'", "'hereabouts topics plan'");

        kafka.runScript(succeed("topics plan --edge one,idle --source in --sink out"));
        kafka.runScript("for topic in in out; do kafka-topics.sh \"$@\" --create --topic $topic --partitions 1; done");

        deniedBeforeThePlan = kafka.denials();

        SampleWorld.write(directory);
        succeed("world import " + path("world.geojson") + " --category-property kind --allow-refused");
        Files.writeString(directory.resolve("rules.yaml"), RULES);
        stack = started.add(
                EmbeddedStack.launch(settings(kafka.asUser(), "edge.id", "one", "edge.expiry", "30s"), meters));
        // Timers run only while an edge has published its HTTP address.
        stack.serve(
                started.add(OpsEndpoint.open(Settings.opsAddress(stack.wiring().settings()), EmbeddedStack.health())));
        stack.startTracker(meters);
        console = stack.startConsole(meters).url();
        ask("rules apply " + path("rules.yaml"));
    }

    @AfterAll
    void stop() {
        started.close();
    }

    @Test
    @Order(1)
    void shouldDeliverALargeMessageToANeighborhood() throws Exception {
        String large = "x".repeat(1_500_000);
        try (MqttTestClient client =
                MqttTestClient.create(stack.mqttPort(), "large").startSession(60)) {
            String near = Files.readString(directory.resolve("near.json")).replace('\n', ' ');
            client.subscribe("traffic/#", MqttQos.AT_LEAST_ONCE, "neighborhood", near);

            client.publish("traffic/now", MqttQos.AT_LEAST_ONCE, "outside", "entity", "d2");
            client.publish("traffic/now", MqttQos.AT_LEAST_ONCE, large, "entity", "d1");

            await().atMost(TIMEOUT).until(() -> client.payloads().equals(List.of(large)));
        }
    }

    @Test
    @Order(2)
    void shouldOnlyWarnOfTheMissingTuning() {
        CommandResult check = run(kafka.asUser(), "topics check");

        assertThat(check.code()).as(check.out()).isZero();
        assertThat(check.out()).contains("all Kafka topics are usable");
        assertThat(check.err())
                .containsPattern("warning: hereabouts.deliveries.idle, hereabouts.deliveries.one: segment.bytes is")
                .doesNotContain("not checked");
        assertThat(succeed("doctor -p " + stack.mqttPort()))
                .containsPattern("ok +topics +21 exist")
                .containsPattern("expansion +not checked, because this Kafka user may not create topics")
                .doesNotContain("allow Describe on the cluster", "this Kafka user lacks");
        assertThat(run(kafka.asTeam(), "doctor -p " + stack.mqttPort()).out())
                .containsPattern("ok +topics +21 exist")
                .doesNotContainPattern(" expansion +(not checked|'topics expand')");
    }

    /** The broker has Kafka's default minimum. If the ACLs hid it, the timeout would be 10 s. */
    @Test
    @Order(2)
    void shouldChooseTheShortestSessionTimeoutThatTheBrokerAllows() throws Exception {
        assertThat(SessionTimeout.of(SessionTimeout.forFailover(stack.wiring().kafka())))
                .hasSeconds(6);
    }

    @Test
    @Order(3)
    void shouldBringARecordFromASourceToASink() throws Exception {
        Files.writeString(directory.resolve("keyed.json"), "{\"entity\": \"{kafka.key}\", \"to\": \"own/kafka\"}");
        Files.writeString(directory.resolve("records"), "d1={\"n\": 1}\n");
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            StringWriter out = new StringWriter();
            for (String command : List.of(
                    "sink --to out -t own/kafka -p " + stack.mqttPort(),
                    "source --from in --mapping " + path("keyed.json"))) {
                threads.execute(() -> CommandResult.of(out, out, arguments(kafka.asUser(), command)));
            }
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(out.toString()).contains("sink ready", "source ready"));

            kcat("-P -t in -K= -l " + path("records"));

            assertThat(kcat("-C -t out -K= -c1")).isEqualTo("d1={\"n\": 1}");
        } finally {
            threads.shutdownNow();
        }
    }

    @Test
    @Order(4)
    void shouldApplyRulesAndReportAlarmsSilenceAndWebhooks() throws Exception {
        try (WebhookReceiver receiver = new WebhookReceiver(0);
                MqttTestClient fridge = MqttTestClient.connected(stack.mqttPort(), "fridge")) {
            String rules = """
                    publish: [{topic: 'fridges/{id}', entity: 'fridge/{id}'}]
                    alarms: {warm: {topic: 'fridges/#', raise: 'payload.celsius > 8'}}
                    silence: {quiet: {topic: 'fridges/#', after: 1}}
                    webhooks: {cook: {events: 'warm/#', url: '%s'}}
                    history: {food: {topic: 'fridges/#'}}
                    """.formatted(receiver.url("/warm"));
            ask("rules apply --add " + Files.writeString(directory.resolve("more.yaml"), rules));
            fridge.subscribe("$hereabouts/events/#", MqttQos.AT_LEAST_ONCE);

            fridge.publish("fridges/1", MqttQos.AT_LEAST_ONCE, "{\"celsius\": 9.25}");

            eventually(() -> assertThat(fridge.payloads().toString()).contains("\"raised\"", "\"silent\""));
            eventually(() ->
                    assertThat(receiver.posts()).anyMatch(post -> post.body().contains("fridge/1")));
            eventually(() -> assertThat(ask("state --alarmed")).contains("fridge/1"));
            eventually(() ->
                    assertThat(ask("history messages fridge/1 --since 1h")).contains("9.25"));
            eventually(() -> assertThat(ask("history events --since 1h")).contains("raised"));
            assertThat(succeed("doctor -p " + stack.mqttPort())).contains("cook");

            ask("state fridge/1 --forget --history");

            eventually(() -> assertThat(ask("state --alarmed")).doesNotContain("fridge/1"));
            eventually(() -> assertThat(ask("history messages --prefix fridge/ --since 1h"))
                    .doesNotContain("9.25"));
        }
    }

    @Test
    @Order(5)
    void shouldReplayAFileAndUndoTheReplay() throws Exception {
        Path file = Files.writeString(
                directory.resolve("trip.csv"),
                "time,id,lat,lon\n" + Instant.now().minusSeconds(3600).truncatedTo(ChronoUnit.SECONDS)
                        + ",bus7,48.125,11.5\n");
        succeed("replay " + file);
        eventually(() -> assertThat(ask("history entities --bbox 11,48,12,49 --since 1d"))
                .contains("bus7"));

        ask("history undo --yes " + ask("history replays").replaceFirst("(?s).*?(trip-\\w+).*", "$1"));

        eventually(() -> assertThat(ask("history entities --bbox 11,48,12,49 --since 1d"))
                .doesNotContain("bus7"));
        assertThat(ask("history replays")).doesNotContain("trip-");
    }

    @Test
    @Order(6)
    void shouldPollAndRemoveAFeed() throws Exception {
        try (OneStationFeed feed = new OneStationFeed();
                MqttTestClient display = MqttTestClient.connected(stack.mqttPort(), "display")) {
            display.subscribe("#", MqttQos.AT_LEAST_ONCE);
            Path headers = Files.writeString(directory.resolve("headers"), "X-Key: " + OneStationFeed.KEY);
            String source = "source " + feed.url(OneStationFeed.KEY) + " --id bikes";

            try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
                thread.execute(() -> run(kafka.asUser(), source + " --header-file " + headers));
                try {
                    eventually(() -> assertThat(display.payloads()).anyMatch(payload -> payload.contains("11")));
                } finally {
                    thread.shutdownNow();
                }
            }
            succeed(source + " --remove");

            eventually(() -> assertThat(display.payloads()).contains(""));
        }
    }

    @Test
    @Order(7)
    void shouldKeepRetainedMessagesSessionsAndWills() throws Exception {
        try (MqttTestClient sign =
                        MqttTestClient.create(stack.mqttPort(), "sign").startSession(600);
                MqttTestClient office = MqttTestClient.create(stack.mqttPort(), "office")) {
            retain(sign, "notices/kept", "retained");
            sign.subscribe("notices/#", MqttQos.AT_LEAST_ONCE);
            eventually(() -> assertThat(sign.payloads()).contains("retained"));
            assertThat(succeed("explain --details --client sign --topic notices/a"))
                    .startsWith("Yes");
            sign.disconnect();

            office.startSessionWithDelayedWill(1, "notices/will", "gone");
            office.disconnectWithWill();
            succeed("retained clear notices/kept");

            assertThat(succeed("clients list")).contains("sign");
            assertThat(sign.resumeSession(600)).isTrue();
            eventually(() -> assertThat(sign.payloads()).contains("gone", ""));
            sign.endSession();
        }
    }

    @Test
    @Order(8)
    void shouldExchangeMessagesWithAFieldEdge() throws Exception {
        StackSettings settings = settings(
                Map.of(),
                "edge.mode",
                "field",
                "edge.id",
                "bus",
                "field.uplink",
                "mqtt://127.0.0.1:" + stack.mqttPort());
        try (Component bus = Component.start(Component.Kind.EDGE, settings, _ -> {});
                MqttTestClient driver = MqttTestClient.connected(bus.mqttPort().orElseThrow(), "driver");
                MqttTestClient depot = MqttTestClient.connected(stack.mqttPort(), "depot")) {
            depot.subscribe("bus/up", MqttQos.AT_LEAST_ONCE);
            driver.subscribe("bus/down", MqttQos.AT_LEAST_ONCE);

            driver.publish("bus/up", MqttQos.AT_LEAST_ONCE, "up", "entity", "bus/1");
            retain(depot, "bus/down", "down");

            eventually(() -> assertThat(depot.payloads()).contains("up"));
            eventually(() -> assertThat(driver.payloads()).contains("down"));
            assertThat(succeed("edges list")).contains("bus");
        }
    }

    @Test
    @Order(9)
    void shouldChangeTheWorldModelAndComputeAnAggregate() throws Exception {
        Path zone =
                Files.writeString(directory.resolve("zone.csv"), "id,wkt\nz2,\"POLYGON ((20 50,21 50,21 51,20 50))\"");
        succeed("world import --category zone " + zone);
        try (MqttTestClient van = MqttTestClient.connected(stack.mqttPort(), "counted")) {
            van.subscribe("$hereabouts/aggregates/#", MqttQos.AT_LEAST_ONCE);

            van.publish("fleet/2", MqttQos.AT_LEAST_ONCE, "{}", "entity", "van/2", "location", "geo:50.1,20.9");

            eventually(() -> assertThat(van.payloads()).anyMatch(result -> result.contains("\"members\":1")));
        }
        succeed("world delete d2");
        assertThat(succeed("world export")).contains("z2").doesNotContain("d2");
    }

    /** Finds a missing ACL also if the process only logs the refusal, or tries again forever. */
    @Test
    @Order(10)
    void shouldHaveBeenDeniedOnlyWhatThePlanLeavesOutOnPurpose() {
        assertThat(kafka.denials())
                .filteredOn(denial -> !deniedBeforeThePlan.contains(denial))
                .isNotEmpty()
                .allMatch(denial -> denial.matches("(CREATE|ALTER_CONFIGS) Topic:.*"));
    }

    @Test
    @Order(11)
    void shouldSayWhichKafkaTopicAnUnplannedEdgeLacks() throws Exception {
        Wiring wiring = stack.wiring();

        assertThatThrownBy(() -> Edge.launch(wiring.edge(EdgeId.of("unplanned")), new SimpleMeterRegistry()))
                .hasMessageContainingAll("hereabouts.deliveries.unplanned", "not authorized", "topics plan");
    }

    @Test
    @Order(12)
    void shouldKeepTheKafkaTopicOfAnExpiredEdgeBecauseItCouldNotBeCreatedAgain() throws Exception {
        EdgeId idle = EdgeId.of("idle");
        try (EdgesLog log =
                new EdgesLog(stack.wiring().kafka(), "test", stack.wiring().topics())) {
            log.write(Keys.edgeRemoval(idle), Framing.encode(new EdgeRemoval(RemovalPhase.DELETING.name(), "host")));
        }

        await().atMost(TIMEOUT)
                .until(() -> meters.get("hereabouts.resolver.edges")
                                .tag("outcome", "removed")
                                .counter()
                                .count()
                        == 1);
        assertThat(topicNames()).contains("hereabouts.deliveries.idle");
    }

    @Test
    @Order(13)
    void shouldExpandPartitionsWithTheTrackersState() throws Exception {
        try (MqttTestClient van = MqttTestClient.connected(stack.mqttPort(), "van")) {
            van.subscribe("$hereabouts/events/zones/#", MqttQos.AT_LEAST_ONCE);
            van.publish("fleet/1", MqttQos.AT_LEAST_ONCE, "{}", "entity", "van/1", "location", "geo:52.5,13.5");
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(van.payloads())
                            .singleElement()
                            .asString()
                            .contains("\"enter\""));

            try (MqttTestClient counter = MqttTestClient.connected(stack.mqttPort(), "counter")) {
                counter.subscribe("$hereabouts/aggregates/#", MqttQos.AT_LEAST_ONCE);
                await().atMost(TIMEOUT)
                        .untilAsserted(() -> assertThat(counter.payloads()).isNotEmpty());
            }
            assertThat(Changelogs.isUsed(
                            stack.wiring().kafka(),
                            stack.wiring().topics().aggregatorChangelog().name()))
                    .isTrue();

            assertThat(run(kafka.asUser(), "topics expand --partitions 3").err())
                    .contains("not authorized", "hereabouts.publications", "topics plan --expand-to");
            assertThat(succeed("topics plan --expand-to 3 --strimzi kafka --sink out"))
                    .contains("type: transactionalId", "name: 'out'", "operations: [AlterConfigs, Delete]");
            kafka.runScript(succeed("topics plan --expand-to 3"));
            succeed("topics expand --partitions 3 --timeout 60");

            van.publish("fleet/1", MqttQos.AT_LEAST_ONCE, "{}", "entity", "van/1", "location", "geo:52.5,15.5");
            await().atMost(TIMEOUT)
                    .untilAsserted(
                            () -> assertThat(van.payloads()).last().asString().contains("\"exit\""));
        }
        assertThat(succeed("topics plan")).contains("--topic hereabouts.publications.g2 --partitions 3 ");
    }

    @Test
    @Order(14)
    void shouldCreateNoKafkaTopicIfThePolicyRefusesARequiredSetting() throws Exception {
        CommandResult init = run(kafka.asTeam(), "topics init --set topics.prefix=long. --set topics.retention=8d");

        assertThat(init.code()).isEqualTo(1);
        assertThat(init.err()).contains("long.publications", "the policy forbids such a high retention.ms");
        assertThat(topicNames()).noneMatch(name -> name.startsWith("long."));
    }

    @Test
    @Order(15)
    void shouldLeaveOutRefusedTuningIfItMayCreateTopics() throws Exception {
        CommandResult init = run(kafka.asTeam(), "topics init --set topics.prefix=own. --edge one");

        assertThat(init.code()).as(init.err()).isZero();
        assertThat(init.err())
                .contains("warning: own.deliveries.one: created without segment.bytes=134217728, which Kafka refuses")
                .contains("created own.tracker-entities-changelog");

        team.deleteTopics(List.of("own.tracker-entities-changelog")).all().get();
        Wiring wiring = Wiring.of(settings(kafka.asTeam(), "topics.prefix", "own."));
        try (WorldSource world = WorldSource.open(wiring.settings(), wiring, TIMEOUT);
                Tracker tracker = Tracker.launch(wiring.tracker(), world.world(), new SimpleMeterRegistry())) {
            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(tracker.notReady()).isEmpty());
        }
    }

    @Test
    @Order(16)
    void shouldCreateTheKafkaTopicOfASinkWithoutTheRetentionThatThePolicyRefuses() throws Exception {
        String sink = "sink --to created --create -t own/created -p " + stack.mqttPort();
        assertThat(run(kafka.asUser(), sink.replace("created", "denied")).err()).containsIgnoringCase("authoriz");

        ExecutorService thread = Executors.newSingleThreadExecutor();
        try {
            StringWriter out = new StringWriter();
            thread.execute(() -> CommandResult.of(out, out, arguments(kafka.asTeam(), sink)));

            await().atMost(TIMEOUT)
                    .untilAsserted(() -> assertThat(out.toString()).contains("sink ready"));
        } finally {
            thread.shutdownNow();
        }
    }

    @Test
    @Order(17)
    void shouldLetDoctorNameTheAclsThatAreMissing() throws Exception {
        List<AclBinding> denials = List.of(
                denial(
                        ResourceType.TOPIC,
                        stack.wiring().topics().aggregatorChangelog().name(),
                        AclOperation.WRITE),
                denial(ResourceType.TOPIC, "hereabouts.deliveries.idle", AclOperation.DELETE),
                denial(ResourceType.GROUP, stack.wiring().topics().eventRecorderGroup(), AclOperation.DESCRIBE));
        team.createAcls(denials).all().get();
        try {
            eventually(() -> assertThat(
                            run(kafka.asUser(), "doctor -p " + stack.mqttPort()).out())
                    .contains(
                            "this Kafka user lacks DELETE on the topic hereabouts.deliveries.idle, ",
                            "on the group hereabouts.tracker-history-events, ",
                            "WRITE on the topic hereabouts.tracker-aggregates-results-changelog;",
                            "--strimzi"));
        } finally {
            team.deleteAcls(denials.stream().map(AclBinding::toFilter).toList())
                    .all()
                    .get();
        }
    }

    private static AclBinding denial(ResourceType type, String name, AclOperation operation) {
        return new AclBinding(
                new ResourcePattern(type, name, PatternType.LITERAL),
                new AccessControlEntry("User:hereabouts", "*", operation, AclPermissionType.DENY));
    }

    private static void retain(MqttTestClient client, String topic, String payload) {
        client.blocking()
                .publishWith()
                .topic(topic)
                .qos(MqttQos.AT_LEAST_ONCE)
                .retain(true)
                .payload(payload.getBytes(UTF_8))
                .send();
    }

    private static void eventually(ThrowingRunnable assertion) {
        await().atMost(TIMEOUT).untilAsserted(assertion);
    }

    /** Runs a command that asks the console, and returns its standard output. */
    private String ask(String command) {
        return succeed(command + " --console " + console);
    }

    private Set<String> topicNames() throws Exception {
        return team.listTopics().names().get();
    }

    private String kcat(String arguments) {
        String command = "timeout 60 kcat -q -b " + kafka.teamServers() + " " + arguments;
        return Command.run(List.of(command.split(" ", -1))).requireSuccess();
    }

    private String path(String name) {
        return directory.resolve(name).toString();
    }

    private StackSettings settings(Map<String, String> connection, String... keysAndValues) throws Exception {
        Map<String, String> settings = new HashMap<>(connection);
        settings.putAll(Map.of("topics.partitions", "2", "mqtt.port", "0", "http.port", "0", "console.port", "0"));
        settings.put("data", Files.createTempDirectory(directory, "data").toString());
        for (int i = 0; i < keysAndValues.length; i += 2) {
            settings.put(keysAndValues[i], keysAndValues[i + 1]);
        }
        return Settings.load(Optional.empty(), settings, Map.of());
    }

    /** Runs a command as the Kafka user {@code hereabouts}, and returns its standard output. */
    private String succeed(String command) {
        CommandResult result = run(kafka.asUser(), command);
        assertThat(result.code()).as(result.out() + result.err()).isZero();
        return result.out();
    }

    private static CommandResult run(Map<String, String> connection, String command) {
        return CommandResult.of(arguments(connection, command));
    }

    private static String[] arguments(Map<String, String> connection, String command) {
        List<String> arguments = new ArrayList<>(List.of(command.split(" ", -1)));
        arguments.add("--set=topics.partitions=2");
        connection.forEach((key, value) -> arguments.add("--set=" + key + "=" + value));
        return arguments.toArray(String[]::new);
    }
}
