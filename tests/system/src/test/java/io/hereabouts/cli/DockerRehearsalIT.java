package io.hereabouts.cli;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;
import static io.hereabouts.cli.DockerCheckout.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.sun.net.httpserver.HttpServer;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.PemFiles;
import io.hereabouts.testkit.mqtt.Ack;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import javax.net.ssl.TrustManagerFactory;
import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Operates the secured Docker Compose with two edges by the commands of the guides, while devices publish. In the end,
 * each acknowledged reading must have reached each subscriber, and be in the history once. {@code deploy/docker/try}
 * runs this test.
 */
@Tag("docker")
class DockerRehearsalIT {

    private static final String INSTALLATION = "docs/guides/installation.md";
    private static final String OPERATIONS = "docs/guides/operations.md";
    private static final String SECURITY = "docs/guides/security.md";
    private static final String ADMIN = "admin";
    private static final int DEVICES = 10;
    private static final long SESSION_SECONDS = 3_600;

    private final Started started = new Started();
    private final Map<String, String> passwords = new HashMap<>(Map.of(ADMIN, "secret"));
    private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    private final List<Device> devices = new ArrayList<>();
    private DockerCheckout checkout;
    private TrustManagerFactory trust;

    @BeforeEach
    void copyCheckoutAndCreateCertificate(@TempDir Path directory) throws Exception {
        checkout = new DockerCheckout(directory);
        checkout.run(block(INSTALLATION, "### TLS and passwords", "sh", 0));
        trust = PemFiles.trust("certificate", checkout.directory.resolve("tls/server.crt"));
    }

    @AfterEach
    void down() throws Exception {
        started.close();
        checkout.down();
    }

    @Test
    void shouldDeliverEveryAcknowledgedReadingWhileTheSystemIsOperated() throws Exception {
        install();
        checkConsole();
        checkWebhook();
        checkSource();
        checkPrometheus();

        checkout.run("echo 'history: {traffic: {topic: traffic/+/speed}}' | ./hereabouts rules apply --add -");
        IntStream.rangeClosed(1, DEVICES).forEach(number -> devices.add(new Device("car-" + number)));
        // This device is offline until the backup has been restored.
        Device offline = new Device("car-100");
        whileDevicesPublish(this::addGrant);
        whileDevicesPublish(this::revokeDevice);
        whileDevicesPublish(this::restartRolling);
        backUpAndRestore();
        devices.add(offline);

        eventually().untilAsserted(() -> {
            devices.forEach(Device::finishReading);
            assertThat(devices).allSatisfy(device -> {
                assertThat(device.hasLostSession)
                        .as("%s has lost its session", device.user)
                        .isFalse();
                assertThat(device.received).as(device.user).isEqualTo(acknowledged);
            });
        });
        eventually().untilAsserted(() -> assertThat(recorded()).containsExactlyInAnyOrderElementsOf(acknowledged));
        assertThat(checkout.run("./hereabouts doctor")).doesNotContain("truncation");
        System.out.printf(
                "%d readings were acknowledged, received by each of %d devices, and recorded once%n",
                acknowledged.size(), devices.size());
    }

    private void install() throws Exception {
        String hash = checkout.run("echo secret | ./hereabouts password | tail -n 1");
        checkout.run(block(SECURITY, "## Passwords for a fleet", "", 0).replace("devices.", "security/devices."));
        checkout.read("secrets.txt").lines().map(line -> line.split(":", 2)).forEach(p -> passwords.put(p[0], p[1]));

        try (ShellCommand up = new ShellCommand(
                block(INSTALLATION, "### TLS and passwords", "sh", 1), checkout.directory, checkout.environment)) {
            assertThat(up.awaitExit()).as("%s", up).isNotZero();
            assertThat(up.output()).containsPattern("does not exist: .*security/security.yaml");
        }
        replaceSecurityFile(block(SECURITY, "## Adding users and passwords", "yaml", 0)
                        .replace("$argon2id$v=19$m=19456,t=2,p=1$…", hash)
                + block(SECURITY, "## Passwords for a fleet", "yaml", 0));
        checkout.run(block(INSTALLATION, "### Several edges", "sh", 0));
        checkout.awaitHealthy();
        checkout.environment.put("HEREABOUTS_MQTT_USERNAME", ADMIN);
        checkout.environment.put("HEREABOUTS_MQTT_PASSWORD", passwords.get(ADMIN));

        assertThat(checkout.run("./hereabouts doctor")).contains("2 edges send heartbeats");
        assertThat(checkout.run("docker compose ps -q | xargs -n 1 docker port | cut -d/ -f1")
                        .lines())
                .containsExactlyInAnyOrder("8883", "8443", "4443");
        try (MqttTestClient browser = builder(checkout.websocketPort, ADMIN, "admin/browser")
                .configure(client -> client.webSocketConfig().serverPath("mqtt").applyWebSocketConfig())
                .build()
                .connect()) {
            assertThat(checkout.run("./hereabouts clients list browser")).contains(hostAddress());
            assertThat(browser.isConnected()).isTrue();
        }
    }

    private void checkConsole() throws Exception {
        assertThat(https("/api/world", "-u mallory:wrong -H 'X-Forwarded-For: 192.0.2.1'"))
                .contains("wrong user name");
        assertThat(checkout.run("docker compose logs console")).contains("\"mallory\" address=" + hostAddress());
        assertThat(https("/api/publish", post("{\"topic\": \"a\", \"payload\": \"x\", \"qos\": 1}")))
                .doesNotContain("error");
    }

    /** Sends the requests of the console's form for Slack. */
    private void checkWebhook() throws Exception {
        List<String> paths = new CopyOnWriteArrayList<>();
        HttpServer slack = HttpServer.create(new InetSocketAddress(0), 0);
        slack.createContext("/", exchange -> {
            paths.add(exchange.getRequestURI().getPath());
            exchange.sendResponseHeaders(204, -1);
            exchange.close();
        });
        slack.start();
        started.add(() -> slack.stop(0));
        String url = "http://host.docker.internal:" + slack.getAddress().getPort() + "/token";
        String file = new ObjectMapper()
                .readTree(https("/api/rules/url-files", post("{\"url\": \"" + url + "\"}")))
                .required("file")
                .asText();
        checkout.run("echo \"webhooks: {slack: {events: '#', url-file: " + file + "}}\" | ./hereabouts rules apply -");

        eventually().untilAsserted(() -> {
            String outcome = https("/api/rules/webhooks/slack/test", "-u admin:secret -X POST");
            assertThat(paths).as(outcome).contains("/token");
        });
    }

    private void checkSource() throws Exception {
        int port = Ports.free();
        Files.writeString(
                checkout.directory.resolve("target/mosquitto.conf"), "listener " + port + "\nallow_anonymous true\n");
        started.add(new ShellCommand(
                "PATH=$PATH:/usr/sbin mosquitto -c target/mosquitto.conf", checkout.directory, Map.of()));
        checkout.run("""
                cat >>.env <<END
                COMPOSE_PROFILES=source
                SOURCE_URL=mqtt://host.docker.internal:%d
                SOURCE_TOPIC=traffic/car-200/other
                SOURCE_ID=rehearsal
                SOURCE_MQTT_USERNAME=admin
                SOURCE_MQTT_PASSWORD=secret
                END
                docker compose up -d
                """.formatted(port));
        checkout.awaitHealthy();
        try (MqttTestClient subscriber = client(ADMIN, "admin/subscriber").connect();
                MqttTestClient device = MqttTestClient.connected(port, "device")) {
            subscriber.subscribe("traffic/car-200/other", AT_LEAST_ONCE);
            device.publish("traffic/car-200/other", AT_LEAST_ONCE, "copied");
            eventually().until(() -> subscriber.payloads().contains("copied"));
        }
    }

    /** Grafana has no stand-in, so it is not started. */
    private void checkPrometheus() throws Exception {
        checkout.run("docker compose --profile monitoring up -d prometheus");
        String container = checkout.run("docker compose --profile monitoring ps -q prometheus");
        assertThat(checkout.run("docker port " + container)).isEmpty();
        String address = checkout.run(
                "docker inspect -f '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' " + container);
        String api = "curl -sS http://" + address + ":9090/api/v1/";
        eventually()
                .untilAsserted(() -> assertThat(checkout.run(api + "query -d 'query=sum(up)'"))
                        .as("two edges and four other servers")
                        .contains(",\"6\"]"));
        assertThat(checkout.run(api + "rules")).contains("HereaboutsProcessDown");
        checkout.run("docker compose --profile monitoring rm --stop --force prometheus");
    }

    private String addGrant() throws Exception {
        try (MqttTestClient car = client("car-101", "car-101").connect();
                MqttTestClient dispatcher = client(ADMIN, "admin/dispatcher").connect()) {
            assertThat(car.subscribeAsync("commands/car-101", 1).join().code()).isEqualTo(0x87);
            replaceSecurityFile(checkout.read("security/security.yaml")
                    .replace("['traffic/#']", "['traffic/#', 'commands/${username}']"));
            eventually()
                    .until(() ->
                            !car.subscribeAsync("commands/car-101", 1).join().refused());
            dispatcher.publish("commands/car-101", AT_LEAST_ONCE, "return");
            eventually().until(() -> car.payloads().contains("return"));
        }
        return "a new grant";
    }

    private String revokeDevice() throws Exception {
        try (MqttTestClient stolen = client("car-102", "car-102").connect()) {
            checkout.run("sed -i '/^car-102:/d' security/devices.passwd");
            assertThat(stolen.awaitDisconnect().getReasonCode()).isEqualTo(Mqtt5DisconnectReasonCode.NOT_AUTHORIZED);
        }
        eventually().untilAsserted(this::assertRevoked);
        return "a revoked device";
    }

    /** Tries many client ids, by which HAProxy chooses the edge. */
    private void assertRevoked() {
        for (int n = 0; n < 20; n++) {
            try (MqttTestClient stolen = client("car-102", "stolen-" + n)) {
                assertThat(stolen.tryConnect()).isEqualTo(0x86);
            }
        }
    }

    private String restartRolling() throws Exception {
        String servers = "docker compose ps -q resolver router tracker edge console";
        List<String> before = checkout.run(servers).lines().toList();
        String edgeIds = "./hereabouts edges list | cut -d' ' -f1 | sort";
        String edges = checkout.run(edgeIds);

        String valid = checkout.read("security/security.yaml");
        replaceSecurityFile(valid + "witin: plain\n");
        eventually().until(() -> checkout.run("./hereabouts doctor || true").contains("has refused the security file"));
        assertThat(checkout.run("! deploy/docker/rolling-restart 2>&1")).contains("replaced nothing");
        replaceSecurityFile(valid);
        eventually()
                .untilAsserted(() ->
                        assertThat(checkout.run("./hereabouts doctor || true")).doesNotContain("FAILED"));

        checkout.run(block(OPERATIONS, "## Rolling upgrades", "sh", 0));

        assertThat(checkout.run(servers).lines()).hasSameSizeAs(before).doesNotContainAnyElementsOf(before);
        assertThat(checkout.run(edgeIds)).isEqualTo(edges);
        return "a rolling restart";
    }

    private void backUpAndRestore() throws Exception {
        checkout.run(block(OPERATIONS, "### The volumes of Docker Compose", "sh", 0));
        checkout.awaitHealthy();
        checkout.run("echo 'history: {}' | ./hereabouts rules apply --replace --yes -");

        checkout.run(block(OPERATIONS, "### The volumes of Docker Compose", "sh", 1));
        checkout.awaitHealthy();
        assertThat(checkout.run("./hereabouts rules get")).contains("traffic/+/speed");
        assertThat(checkout.run("docker compose exec -T tracker sh -c 'cat /var/lib/hereabouts-secrets/*'"))
                .endsWith("/token");
        assertRevoked();
        whileDevicesPublish(() -> "a restore");
    }

    /** Lets the devices take turns during the step, and for at least one more turn after it. */
    private void whileDevicesPublish(Callable<String> step) throws Exception {
        AtomicBoolean hasEnded = new AtomicBoolean();
        CompletableFuture<Void> traffic = CompletableFuture.runAsync(
                () -> {
                    while (!hasEnded.get()) {
                        devices.forEach(Device::sendReading);
                    }
                },
                task -> new Thread(task, "devices").start());
        try {
            String name = step.call();
            int before = acknowledged.size();
            eventually().until(() -> traffic.isDone() || acknowledged.size() >= before + DEVICES);
            System.out.println(acknowledged.size() + " readings after " + name);
        } finally {
            hasEnded.set(true);
            traffic.join();
        }
    }

    /** A device that connects only to send a reading, and sends each reading at least twice. */
    private final class Device {
        final String user;
        final Set<String> received = ConcurrentHashMap.newKeySet();
        boolean hasLostSession;
        private int readings;
        private Instant time = Instant.now();
        private boolean isPending;

        Device(String user) {
            this.user = user;
            try (MqttTestClient client = client(user, user).startSession(SESSION_SECONDS)) {
                client.subscribe("traffic/+/speed", AT_LEAST_ONCE);
            }
        }

        void sendReading() {
            if (!isPending) {
                isPending = true;
                readings++;
                time = Instant.now();
            }
            connect(client -> {});
        }

        /** Repeats an unacknowledged reading, and stays connected for a while to receive the queued messages. */
        void finishReading() {
            connect(client -> await().atMost(Duration.ofMinutes(1)).until(() -> received.containsAll(acknowledged)));
        }

        private void connect(Consumer<MqttTestClient> beforeDisconnect) {
            try (MqttTestClient client = builder(checkout.mqttPort, user, user)
                    .listener(message -> received.add(MqttPackets.payload(message)))
                    .build()) {
                hasLostSession |= !client.resumeSession(SESSION_SECONDS);
                String reading = "\"" + user + " " + readings + "\"";
                if (isPending && publish(client, reading) && publish(client, reading)) {
                    acknowledged.add(reading);
                    isPending = false;
                }
                beforeDisconnect.accept(client);
            } catch (RuntimeException e) {
                System.out.println(user + " tries again later: " + e);
            }
        }

        private boolean publish(MqttTestClient client, String reading) {
            Ack ack = client.publishAsync(MqttPackets.message(
                            "traffic/" + user + "/speed",
                            AT_LEAST_ONCE,
                            reading,
                            "entity",
                            "vehicle/" + user,
                            "event-time",
                            time.toString()))
                    .orTimeout(15, TimeUnit.SECONDS)
                    .join();
            return !ack.refused();
        }
    }

    private MqttTestClient client(String user, String id) {
        return builder(checkout.mqttPort, user, id).build();
    }

    private MqttTestClient.Builder builder(int port, String user, String id) {
        return MqttTestClient.builder(port, id)
                .credentials(user, passwords.get(user))
                .configure(client -> client.serverHost("localhost")
                        .sslConfig()
                        .trustManagerFactory(trust)
                        .applySslConfig());
    }

    private List<String> recorded() throws Exception {
        return checkout.run("docker compose exec -T postgis psql -U hereabouts -Atc"
                        + " 'SELECT payload FROM history.messages'")
                .lines()
                .toList();
    }

    private void replaceSecurityFile(String content) throws Exception {
        checkout.run("cat >security/next <<'END'\n" + content + "END\nmv security/next security/security.yaml");
    }

    private String https(String path, String options) throws Exception {
        return checkout.run(
                "curl -sS --cacert tls/server.crt " + options + " https://localhost:" + checkout.consolePort + path);
    }

    private static String post(String json) {
        return "-u admin:secret -H 'Content-Type: application/json' -d '" + json + "'";
    }

    /** Returns the address that this machine has in the network of the containers. */
    private String hostAddress() throws Exception {
        return checkout.run("docker network inspect -f '{{(index .IPAM.Config 0).Gateway}}'"
                + " \"${COMPOSE_PROJECT_NAME}_default\"");
    }

    /** Returns the code block with this language and index, counted from a heading of a page. */
    private String block(String page, String heading, String language, int index) throws IOException {
        String text = checkout.read(page);
        assertThat(text).contains(heading + "\n");
        return Pattern.compile("(?ms)^```(\\w*)\\n(.*?)^```$")
                .matcher(text.substring(text.indexOf(heading + "\n")))
                .results()
                .filter(block -> block.group(1).equals(language))
                .toList()
                .get(index)
                .group(2);
    }

    private static ConditionFactory eventually() {
        return await().pollInSameThread().pollInterval(Duration.ofSeconds(1)).atMost(TIMEOUT);
    }
}
