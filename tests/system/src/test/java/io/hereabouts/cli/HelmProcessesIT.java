package io.hereabouts.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.cli.launcher.EmbeddedKafka;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.PemFiles;
import io.hereabouts.security.HttpAuthenticator;
import io.hereabouts.security.PasswordHash;
import io.hereabouts.system.OneStationFeed;
import io.hereabouts.testkit.kafka.KafkaSecurity;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.EdgeKeystore;
import java.io.IOException;
import java.net.InetAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs one pod of each component of the Helm chart as a {@link LocalPod}. Kafka requires SASL and TLS, the world model
 * is in PostGIS, and the edge has a security file and a keystore.
 */
@Tag("helm")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class HelmProcessesIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(4);
    private static final List<String> SERVERS = List.of("edge", "router", "resolver", "tracker", "console");
    private static final String PASSWORD = "wonderland";

    private final Started started = new Started();
    private final Map<String, Map<String, byte[]>> secrets = new HashMap<>();
    private final Map<String, LocalPod> pods = new HashMap<>();
    private final Map<String, ChildProcess> processes = new HashMap<>();
    private final List<String> values = new ArrayList<>(List.of(Chart.ALL_FEATURES));
    private Path directory;
    private EdgeKeystore edgeKey;
    private Chart chart;
    private String kafkaServers;

    @BeforeAll
    void install(@TempDir Path temporary) throws Exception {
        directory = temporary;
        startKafka();
        createDatabase();
        createSecrets();
        chart = Chart.render(values.toArray(String[]::new));
        for (String component : SERVERS) {
            pods.put(component, createPod(chart, component, "127.0.0." + (2 + SERVERS.indexOf(component))));
        }
        pod("console").resolve("hereabouts-mqtt", pod("edge").address());

        // A pod that waits for the Kafka topics must not be restarted, and must not get clients.
        start("edge");
        awaitProbe("edge", "startupProbe");
        assertThat(pod("edge").passes("livenessProbe")).isTrue();
        assertThat(pod("edge").passes("readinessProbe")).isFalse();

        assertThat(output(job(chart))).contains("created helm.publications");
        SERVERS.stream().filter(component -> !component.equals("edge")).forEach(this::start);
        SERVERS.forEach(component -> awaitProbe(component, "readinessProbe"));
        output(pod("resolver").exec("world", "generate"));
    }

    @AfterAll
    void uninstall() {
        started.close();
    }

    @Test
    void shouldPassAllProbes() {
        for (String probe : List.of("startupProbe", "livenessProbe", "readinessProbe")) {
            SERVERS.forEach(component -> awaitProbe(component, probe));
        }
    }

    @Test
    void shouldDeliverByNeighborhoodFromTlsOutsideToTcpInside() throws Exception {
        try (MqttTestClient subscriber = inside("subscriber").build().connect();
                MqttTestClient publisher = connectWithTls("publisher")) {
            subscriber.subscribe("traffic/#", MqttQos.AT_LEAST_ONCE, "neighborhood", TownNeighborhood.DESCRIPTOR);

            publisher.publish("traffic/now", MqttQos.AT_LEAST_ONCE, "outside", "entity", "zone/2");
            publisher.publish("traffic/now", MqttQos.AT_LEAST_ONCE, "inside", "entity", TownNeighborhood.member());

            await().atMost(TIMEOUT).until(() -> subscriber.payloads().contains("inside"));
            assertThat(subscriber.payloads()).containsExactly("inside");
        }
    }

    @Test
    void shouldRunDoctorInThePodOfAResolver() throws Exception {
        ChildProcess doctor =
                pod("resolver").exec("doctor", "-h", pod("edge").address(), "-u", "alice", "-P", PASSWORD);

        assertThat(output(doctor)).containsPattern("ok +round trip");
    }

    @Test
    void shouldRefuseClientsWithoutCredentials() throws Exception {
        try (MqttTestClient anonymous =
                client("hereabouts-mqtt", 1883, "anonymous").build()) {
            assertThat(anonymous.tryConnect()).isEqualTo(0x87);
        }
        assertThat(send(console("/api/world")).statusCode()).isEqualTo(401);
    }

    @Test
    void shouldApplyRulesAndPublishThroughTheConsole() throws Exception {
        String rules = "{publish: [{topic: 'fleet/{id}', entity: 'van/{id}'}], silence: {vans: {after: 1}}}";
        HttpResponse<String> applied = send(console("/api/rules")
                .header("Authorization", HttpAuthenticator.basic("alice", PASSWORD))
                .PUT(HttpRequest.BodyPublishers.ofString(rules)));
        assertThat(applied.body()).contains("\"pending\":[]");

        try (MqttTestClient subscriber = inside("events").build().connect()) {
            subscriber.subscribe("$hereabouts/events/vans/silent", MqttQos.AT_LEAST_ONCE);

            HttpResponse<String> published = send(console("/api/publish")
                    .header("Authorization", HttpAuthenticator.basic("alice", PASSWORD))
                    .POST(HttpRequest.BodyPublishers.ofString("{\"topic\": \"fleet/7\", \"payload\": \"here\"}")));

            assertThat(published.statusCode()).as(published.body()).isEqualTo(204);
            await().atMost(TIMEOUT).until(() -> subscriber.payloads().toString().contains("van/7"));
        }
        assertThat(pod("tracker").file("/var/lib/hereabouts/data/tracker")).isNotEmptyDirectory();
    }

    @Test
    void shouldStopAnEdgeWithinTheGracePeriodAndRestartItWithItsIdAndSessionsAndPemFiles() throws Exception {
        secrets.put(
                "pem",
                Map.of(
                        "tls.crt",
                        Files.readAllBytes(edgeKey.certificate()),
                        "tls.key",
                        Files.readAllBytes(edgeKey.key())));
        List<String> withPem = new ArrayList<>(values);
        withPem.add("--set=mqtt.tls.existingSecret=,mqtt.tls.certificateSecret=pem");
        try (MqttTestClient client = inside("persistent").build().startSession(600)) {
            int exitCode = process("edge").terminate(pod("edge").gracePeriod());
            pods.put(
                    "edge",
                    createPod(
                            Chart.render(withPem.toArray(String[]::new)),
                            "edge",
                            pod("edge").address()));
            start("edge");
            awaitProbe("edge", "readinessProbe");

            assertThat(exitCode).isEqualTo(ChildProcess.SIGTERM_EXIT_CODE);
            assertThat(client.resumeSession(600)).isTrue();
        }
        connectWithTls("pem").close();
        assertThat(output(pod("resolver").exec("edges", "list", "-u", "alice", "-P", PASSWORD))
                        .lines())
                .filteredOn(line -> line.contains("edge-"))
                .singleElement()
                .asString()
                .startsWith("hereabouts-edge-0 ");
    }

    @Test
    void shouldPollAFeedWithItsMappingAndTheKeysOfItsSecret() throws Exception {
        String feedValues = """
                feeds:
                  bikes:
                    url: %s
                    existingSecret: bikes
                    headerFile: headers
                    mapping:
                      each: /data/stations
                      to: docks/{item.station_id}
                      entity: dock/{item.station_id}
                      fields: {free: item.num_docks_available}
                """;
        String key = OneStationFeed.KEY;
        secrets.put("bikes", Map.of("KEY", key.getBytes(UTF_8), "headers", ("X-Key: " + key).getBytes(UTF_8)));
        try (OneStationFeed feed = new OneStationFeed();
                MqttTestClient subscriber = inside("docks").build().connect()) {
            subscriber.subscribe("docks/7", MqttQos.AT_LEAST_ONCE);
            List<String> options = new ArrayList<>(values);
            options.add("--values="
                    + Files.writeString(directory.resolve("feed.yaml"), feedValues.formatted(feed.url("${KEY}"))));
            Chart withFeed = Chart.render(options.toArray(String[]::new));
            pods.put("feed", createPod(withFeed, "feed", "127.0.0.8"));

            start("feed");

            awaitProbe("feed", "readinessProbe");
            await().atMost(TIMEOUT).until(() -> subscriber.payloads().contains("{\"free\":11}"));
            assertThat(pod("feed").portBehind(withFeed.object("Service", "hereabouts-headless"), 9400))
                    .isEqualTo(9400);
        }
    }

    @Test
    void shouldRunASinkAndASourceWithTheSecretOfAnotherCluster() throws Exception {
        Map<String, byte[]> kafka = Objects.requireNonNull(secrets.get("kafka"));
        String client = new String(kafka.get("client.properties"), UTF_8).replace("/kafka/ca.pem", "/cluster/ca.pem")
                + "group.id=copies\nbootstrap.servers=" + kafkaServers;
        secrets.put("company", Map.of("client.properties", client.getBytes(UTF_8), "ca.pem", kafka.get("ca.pem")));
        secrets.put(
                "login",
                Map.of(
                        "HEREABOUTS_MQTT_USERNAME",
                        "alice".getBytes(UTF_8),
                        "HEREABOUTS_MQTT_PASSWORD",
                        PASSWORD.getBytes(UTF_8)));
        startConnector(
                "127.0.0.9", "args: [sink, -t, copies/out, --to=copies, --id=copies, --create], existingSecret: login");
        startConnector("127.0.0.10", "args: [source, --from=copies], mapping: {entity: van/1, to: copies/in}");

        try (MqttTestClient copies = inside("copies").build().connect()) {
            copies.subscribe("copies/in", MqttQos.AT_LEAST_ONCE);
            copies.publish("copies/out", MqttQos.AT_LEAST_ONCE, "{}");

            await().atMost(TIMEOUT).until(() -> copies.payloads().contains("{}"));
        }
        assertThat(process("connector").output()).contains("of the other Kafka cluster");
    }

    private void startConnector(String address, String entry) throws IOException {
        List<String> options = new ArrayList<>(values);
        String connectors = "connectors: {copies: {clusterSecret: company, " + entry + "}}";
        options.add("--values=" + Files.writeString(directory.resolve("connector.yaml"), connectors));
        Chart withConnector = Chart.render(options.toArray(String[]::new));
        LocalPod pod = new LocalPod("connector-" + address, address, withConnector.pod("connector"), directory);
        pod.mountVolumes(withConnector, secrets);
        pod.resolve("hereabouts-mqtt", pod("edge").address());
        pods.put("connector", pod);
        start("connector");
        awaitProbe("connector", "readinessProbe");
    }

    @Test
    void shouldCreateNothingWhenTheTopicsJobRunsAgain() throws Exception {
        assertThat(output(job(chart))).contains("all Kafka topics are correct").doesNotContain("created");
    }

    @Test
    void shouldFailTheTopicsJobForAMisspelledSetting() throws Exception {
        List<String> misspelled = new ArrayList<>(values);
        misspelled.add("--set=settings.router\\.thread=2");

        try (ChildProcess job = job(Chart.render(misspelled.toArray(String[]::new)))) {
            assertThat(job.awaitExit(TIMEOUT)).isEqualTo(2);
            assertThat(job.output()).contains("router.thread");
        }
    }

    private void startKafka() throws Exception {
        Path keys = Files.createDirectory(directory.resolve("kafka-keys"));
        KafkaSecurity security = KafkaSecurity.make(keys);
        EmbeddedKafka kafka = started.add(EmbeddedKafka.launch(directory.resolve("kafka"), 0, broker -> {
            broker.putAll(security.brokerSettings());
            // A pause of the busy machine must not cause a failover.
            broker.put("group.min.session.timeout.ms", "10000");
        }));
        Path certificate =
                Path.of(Objects.requireNonNull(security.brokerSettings().get("ssl.truststore.location")));
        String client =
                Files.readString(security.clientFile()).replace(certificate.toString(), "/etc/hereabouts/kafka/ca.pem");
        secrets.put(
                "kafka",
                Map.of("client.properties", client.getBytes(UTF_8), "ca.pem", Files.readAllBytes(certificate)));
        kafkaServers = kafka.bootstrapServers();
        values.add("--set-literal=kafka.bootstrapServers=" + kafkaServers);
    }

    private void createDatabase() throws Exception {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        secrets.put("postgis", Map.of("secret", database.password().getBytes(UTF_8)));
        values.add("--set-literal=postgis.url=" + database.url());
        values.add("--set-literal=postgis.user=" + database.user());
    }

    private void createSecrets() throws Exception {
        edgeKey = EdgeKeystore.make(Files.createDirectory(directory.resolve("edge-keys")));
        secrets.put("mqtt-tls", Map.of("keystore.p12", Files.readAllBytes(edgeKey.keystore())));
        secrets.put("mqtt-tls-password", Map.of("password", Files.readAllBytes(edgeKey.passwordFile())));
        String securityFile = """
                users:
                  alice: {password: '%s', roles: [operator]}
                roles:
                  operator:
                    permissions: [read-world, administer]
                    publish: [{topics: '#', about: anything}]
                    subscribe: [{topics: ['#', '$hereabouts/events/#']}]
                """.formatted(PasswordHash.of(PASSWORD));
        secrets.put("security", Map.of("security.yaml", securityFile.getBytes(UTF_8)));
        secrets.put("webhooks", Map.of("slack", "https://example.org/".getBytes(UTF_8)));
    }

    private LocalPod createPod(Chart from, String component, String address) throws IOException {
        LocalPod pod = new LocalPod("hereabouts-" + component + "-0", address, from.pod(component), directory);
        pod.mountVolumes(from, secrets);
        return pod;
    }

    private ChildProcess job(Chart from) throws IOException {
        return createPod(from, "topics", "127.0.0.7").start();
    }

    private void start(String component) {
        processes.put(component, started.add(pod(component).start()));
    }

    private LocalPod pod(String component) {
        return Objects.requireNonNull(pods.get(component));
    }

    private ChildProcess process(String component) {
        return Objects.requireNonNull(processes.get(component));
    }

    private void awaitProbe(String component, String probe) {
        await(probe + " of " + component)
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(500))
                .until(() -> pod(component).passes(probe) || !process(component).isAlive());
        assertThat(process(component).isAlive()).as(process(component).output()).isTrue();
    }

    /** Waits until a command has succeeded, and returns its output. */
    private static String output(ChildProcess command) throws InterruptedException {
        try (command) {
            assertThat(command.awaitExit(TIMEOUT)).as(command::output).isZero();
            return command.output();
        }
    }

    private MqttTestClient connectWithTls(String clientId) throws Exception {
        // The certificate is for localhost, and not for the address of the pod.
        InetAddress edgeAsLocalhost = InetAddress.getByAddress(
                "localhost", InetAddress.getByName(pod("edge").address()).getAddress());
        return client("hereabouts-mqtt-external", 8883, clientId)
                .credentials("alice", PASSWORD)
                .configure(client -> client.serverHost(edgeAsLocalhost)
                        .sslConfig()
                        .trustManagerFactory(PemFiles.trust("certificate", edgeKey.certificate()))
                        .applySslConfig())
                .build()
                .connect();
    }

    private MqttTestClient.Builder inside(String clientId) {
        return client("hereabouts-mqtt", 1883, clientId).credentials("alice", PASSWORD);
    }

    private MqttTestClient.Builder client(String service, int port, String clientId) {
        return MqttTestClient.builder(pod("edge").portBehind(chart.object("Service", service), port), clientId)
                .configure(client -> client.serverHost(pod("edge").address()));
    }

    private HttpRequest.Builder console(String path) {
        int port = pod("console").portBehind(chart.object("Service", "hereabouts-console"), 8080);
        return HttpRequest.newBuilder(URI.create("http://" + pod("console").address() + ":" + port + path));
    }

    private static HttpResponse<String> send(HttpRequest.Builder request) throws IOException, InterruptedException {
        return HttpClient.newHttpClient().send(request.timeout(TIMEOUT).build(), HttpResponse.BodyHandlers.ofString());
    }
}
