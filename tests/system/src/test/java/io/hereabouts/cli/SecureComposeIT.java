package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import io.hereabouts.cli.launcher.Component;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.PemFiles;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.security.PasswordHash;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.process.EdgeKeystore;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Runs an edge, the console and HAProxy as deploy/docker/secure.yml does, but without Docker. They have the environment
 * and the haproxy.cfg of the containers, except for addresses, paths and the world model.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SecureComposeIT {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    /** The address that HAProxy assumes for the clients at 127.0.0.1. */
    private static final String CLIENT = "192.0.2.7";

    private final Started started = new Started();

    /** The port on which HAProxy listens in place of each port in haproxy.cfg. */
    private final Map<String, Integer> frontends = new HashMap<>();

    private final Map<String, Integer> backends =
            Map.of("1883", Ports.free(), "8000", Ports.free(), "8080", Ports.free(), "9400", Ports.free());
    private final Map<String, String> settings = new HashMap<>();
    private Path directory;
    private Path certificate;
    private String hash;
    private ChildProcess console;

    @BeforeAll
    void up(@TempDir Path temporary) throws Exception {
        directory = temporary;
        hash = PasswordHash.of("secret");
        writeSecurityFile("admin", "car");
        TestKafka kafka = started.add(TestKafka.shared());
        settings.putAll(Map.of(
                "kafka.bootstrap-servers", kafka.bootstrapServers(),
                "topics.prefix", kafka.prefix(),
                "topics.partitions", "1",
                "world.kind", "memory",
                "data", directory.resolve("data").toString(),
                "security.reload", "100ms",
                "mqtt.host", "127.0.0.1",
                "console.host", "127.0.0.1",
                "http.port", "0"));
        assertThat(CommandResult.of(new String[] {"topics", "init"}, options(settings))
                        .code())
                .isZero();
        startHaproxy();

        settings.put("console.port", String.valueOf(backends.get("8080")));
        console = started.add(Launcher.command("console")
                .environment(environment("console"))
                .arguments((Object[]) options(settings))
                .start());

        settings.put("mqtt.port", String.valueOf(backends.get("1883")));
        settings.put("mqtt.websocket.port", String.valueOf(backends.get("8000")));
        settings.put("http.port", String.valueOf(backends.get("9400")));
        started.add(Component.start(
                Component.Kind.EDGE,
                Settings.load(Optional.empty(), settings, environment("edge")),
                System.err::println));
        await().atMost(TIMEOUT).until(() -> new Http(frontend("9400")).status("/health/ready") == 200);
        await().atMost(TIMEOUT).untilAsserted(() -> assertThat(console.output()).contains("console ready"));
    }

    @AfterAll
    void down() {
        started.close();
    }

    @Test
    void shouldServeMqttAndWebSocketOverTlsWithTheAddressOfTheClient() {
        try (MqttTestClient stranger = client("8883", "stranger").build();
                MqttTestClient device = client("8883", "admin").build().connect();
                MqttTestClient browser = client("8443", "admin")
                        .configure(client -> client.identifier("browser")
                                .webSocketConfig()
                                .serverPath("mqtt")
                                .applyWebSocketConfig())
                        .build()
                        .connect()) {
            assertThat(stranger.tryConnect()).isEqualTo(0x86);
            assertThat(List.of(device, browser)).allMatch(MqttTestClient::isConnected);
            for (String id : List.of("admin", "browser")) {
                await().atMost(TIMEOUT)
                        .untilAsserted(() -> assertThat(https("/api/clients/" + id, "-uadmin:secret"))
                                .contains(CLIENT));
            }
        }
    }

    @Test
    void shouldLogInOverHttpsAndIgnoreAForgedAddress() {
        String origin = "-HOrigin: https://localhost:" + frontend("4443");
        assertThat(https("/api/session", "-i", origin, "-d{\"user\": \"admin\", \"password\": \"secret\"}"))
                .contains("; Secure", "\"authenticated\":true");

        assertThat(https("/api/world", "-umallory:wrong", "-HX-Forwarded-For: 198.51.100.1"))
                .contains("wrong user name");

        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(console.output()).contains("\"mallory\" address=" + CLIENT));
    }

    @Test
    void shouldLockOutAUserWhenTheSecurityFileIsReplaced() throws IOException {
        try (MqttTestClient car = client("8883", "car").build().connect()) {
            assertThat(https("/api/world", "-ucar:secret")).contains("entities");

            writeSecurityFile("admin");

            assertThat(car.awaitDisconnect().getReasonCode()).isEqualTo(Mqtt5DisconnectReasonCode.NOT_AUTHORIZED);
            await().atMost(TIMEOUT)
                    .until(() -> https("/api/world", "-ucar:secret").contains("wrong user name"));
        }
    }

    @Test
    void shouldReportARefusedSecurityFileUntilItIsCorrected() throws IOException {
        Path file = directory.resolve("security.yaml");
        Path valid = Files.copy(file, directory.resolve("valid"));
        Http edge = new Http(Objects.requireNonNull(backends.get("9400")));

        Files.writeString(file, "witin: plain\n", StandardOpenOption.APPEND);
        try {
            await().atMost(TIMEOUT).untilAsserted(() -> {
                assertThat(https("/api/edges", "-uadmin:secret")).contains("witin");
                assertThat(edge.get("/metrics").body()).containsPattern("hereabouts_edge_security_refused.* 1");
                assertThat(console.output()).contains("Refused security.file");
            });
            // Without an MQTT connection, doctor does not wait for a resolver and a router, which this test lacks.
            String[] doctor = {"doctor", "-u", "admin", "-P", "secret", "-p", String.valueOf(Ports.free())};
            assertThat(CommandResult.of(doctor, options(settings)).out()).containsPattern("FAILED +security .*witin");
        } finally {
            Files.move(valid, file, StandardCopyOption.ATOMIC_MOVE);
        }

        await().atMost(TIMEOUT).untilAsserted(() -> {
            assertThat(https("/api/edges", "-uadmin:secret")).contains("\"securityRefusal\":null");
            assertThat(console.output()).contains("is valid again");
        });
    }

    @Test
    void shouldWarnUntilUsersCannotTakeTheSameClientIds() throws IOException {
        writeSecurityFile("admin", "van");
        String[] doctor = {"doctor", "-u", "admin", "-P", "secret", "-p", String.valueOf(Ports.free())};
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(
                                CommandResult.of(doctor, options(settings)).out())
                        .containsPattern("WARNING +client ids +user \"admin\" and user \"van\""));

        Path file = directory.resolve("security.yaml");
        String limited = Files.readString(file).replace("{all: {", "{all: {client-ids: ['${username}'], ");
        Files.move(Files.writeString(directory.resolve("next"), limited), file, StandardCopyOption.ATOMIC_MOVE);
        try {
            await().atMost(TIMEOUT)
                    .until(() -> https("/api/edges", "-uadmin:secret").contains("Overlap\":null"));
            assertThat(CommandResult.of(doctor, options(settings)).out()).doesNotContain("client ids");
            // A command connects with a random client id.
            String[] pub = {
                "pub",
                "-p",
                String.valueOf(frontend("8883")),
                "--cafile",
                certificate.toString(),
                "-u",
                "admin",
                "-P",
                "secret",
                "-t",
                "a",
                "-m",
                "x"
            };
            assertThat(CommandResult.of(pub).code()).isZero();
            assertThat(CommandResult.of(pub, "-i", "van").err()).contains("client-ids");
        } finally {
            writeSecurityFile("admin", "car");
            await().atMost(TIMEOUT)
                    .until(() -> https("/api/edges", "-uadmin:secret").contains("may both use"));
        }
    }

    @Test
    void shouldCloseAStalledHandshakeButNoIdleClient() throws IOException {
        try (MqttTestClient idle = client("8883", "admin")
                        .configure(client -> client.identifier("idle"))
                        .build()
                        .connect();
                Socket stalled = new Socket(InetAddress.getLoopbackAddress(), frontend("8883"))) {
            stalled.setSoTimeout((int) TIMEOUT.toMillis());

            assertThat(stalled.getInputStream().read()).isEqualTo(-1);

            assertThat(idle.publishAsync("a", 1, "x").join().refused()).isFalse();
        }
    }

    @Test
    void shouldSendHstsExceptForLocalhost() {
        assertThat(https("/", "-i", "-HHost: hereabouts.example"))
                .containsIgnoringCase("strict-transport-security: max-age=31536000");
        assertThat(https("/", "-i")).startsWith("HTTP/1.1 200").doesNotContainIgnoringCase("strict-transport-security");
    }

    @ParameterizedTest
    @CsvSource({"8883, 127.0.0.2", "8443, 127.0.0.3", "4443, 127.0.0.4"})
    void shouldLimitTheNewConnectionsOfOneAddressAndNotCountItsRetries(String port, String nat) throws IOException {
        int accepted = 0;
        while (accepted < 10_000 && answersHandshake(port, nat)) {
            accepted++;
        }

        assertThat(accepted).isBetween(2_000, 9_999);
        assertThat(answersHandshake(port, "127.0.0.5")).as("another address").isTrue();
        await("an accepted retry, although the retries exceed the limit")
                .pollInterval(Duration.ofMillis(1))
                .atMost(TIMEOUT)
                .until(() -> answersHandshake(port, nat));
    }

    /** Sends an empty ClientHello, which HAProxy answers with a TLS alert if it has accepted the connection. */
    private boolean answersHandshake(String port, String source) throws IOException {
        try (Socket socket = new Socket()) {
            socket.bind(new InetSocketAddress(source, 0));
            socket.setSoTimeout((int) TIMEOUT.toMillis());
            try {
                socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), frontend(port)));
                socket.getOutputStream().write(HexFormat.of().parseHex("160301000401000000"));
                return socket.getInputStream().read() != -1;
            } catch (SocketException reset) {
                return false;
            }
        }
    }

    private void writeSecurityFile(String... users) throws IOException {
        StringBuilder text = new StringBuilder(
                "roles: {all: {publish: [{topics: '#'}], permissions: [read-world, administer]}}\nusers:\n");
        for (String user : users) {
            text.append("  %s: {password: '%s', roles: [all]}\n".formatted(user, hash));
        }
        Files.move(
                Files.writeString(directory.resolve("next"), text),
                directory.resolve("security.yaml"),
                StandardCopyOption.ATOMIC_MOVE);
    }

    private void startHaproxy() throws Exception {
        EdgeKeystore keys = EdgeKeystore.make(directory);
        certificate = Files.copy(keys.certificate(), directory.resolve("server.crt"));
        Files.copy(keys.key(), directory.resolve("server.key"));
        String config = Files.readString(Path.of("../../deploy/docker/haproxy.cfg"))
                .replaceAll("(?m)^ +(user|group) haproxy$| resolvers docker init-addr none", "")
                .replace("timeout client 30s", "timeout client 5s")
                .replace("server-template edge 16 \"${ALIAS_PREFIX}edge\"", "server edge 127.0.0.1")
                .replace("\"${ALIAS_PREFIX}console:8080\"", "127.0.0.1:8080")
                .replaceAll(
                        "(?m)^listen .*",
                        "$0\n    tcp-request connection set-src ipv4(" + CLIENT + ") if { src 127.0.0.1/32 }");
        config = Pattern.compile("(bind :|dst_port |int\\(|check port |127.0.0.1:)(\\d{4})\\b")
                .matcher(config)
                .replaceAll(match -> match.group(1).replace("bind :", "bind 127.0.0.1:")
                        + (match.group(1).matches("bind :|dst_port ")
                                ? frontends.computeIfAbsent(match.group(2), port -> Ports.free())
                                : backends.get(match.group(2))));
        Files.writeString(directory.resolve("haproxy.cfg"), config);
        started.add(new ShellCommand(
                "PATH=$PATH:/usr/sbin haproxy -db -dW -f haproxy.cfg",
                directory,
                Map.of("CERTIFICATE", certificate.toString())));
    }

    /** Merges the environments of a service in both files. */
    private Map<String, String> environment(String service) throws IOException {
        Map<String, String> variables = new HashMap<>();
        for (String file : List.of(ComposeFilesTest.BASE, ComposeFilesTest.SECURE)) {
            JsonNode environment = ComposeFilesTest.services(file).path(service).path("environment");
            environment.forEachEntry((name, value) -> variables.put(
                    name,
                    value.asText()
                            .replace("/etc/hereabouts", directory.toString())
                            .replaceAll("\\$\\{PUBLIC_HOST.*?}", "localhost")
                            .replaceAll("\\$\\{CONSOLE_PORT.*?}", String.valueOf(frontend("4443")))
                            .replaceAll("\\$\\{\\w+:-(.*?)}", "$1")));
        }
        return variables;
    }

    private static String[] options(Map<String, String> settings) {
        return settings.entrySet().stream().map(setting -> "--set=" + setting).toArray(String[]::new);
    }

    private MqttTestClient.Builder client(String port, String user) {
        return MqttTestClient.builder(frontend(port), user)
                .credentials(user, "secret")
                .configure(client -> client.sslConfig()
                        .trustManagerFactory(PemFiles.trust("certificate", certificate))
                        .applySslConfig());
    }

    private String https(String path, String... options) {
        List<String> command = new ArrayList<>(List.of("curl", "-sS", "--cacert", certificate.toString()));
        command.addAll(List.of(options));
        command.add("https://localhost:" + frontend("4443") + path);
        return Command.run(command).requireSuccess();
    }

    /** Returns the free port that stands for a port of HAProxy's configuration. */
    private int frontend(String configured) {
        return Objects.requireNonNull(frontends.get(configured), configured);
    }
}
