package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import io.hereabouts.cli.CommandResult;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.mqtt.RawMqtt;
import io.hereabouts.testkit.process.ChildProcess;
import io.hereabouts.testkit.process.Command;
import io.hereabouts.testkit.process.EdgeKeystore;
import io.hereabouts.testkit.process.Http;
import io.hereabouts.testkit.process.Launcher;
import io.hereabouts.testkit.process.Ports;
import io.hereabouts.testkit.process.StalledConnections;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code up}, in a process with few file descriptors, against floods of connections and faulty devices. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class UnwelcomeClientsIT {

    private static final int FILE_DESCRIPTORS = 2_200;

    private final int mqtt = Ports.free();
    private final int tls = Ports.free();
    private final int http = Ports.free();
    private final int console = Ports.free();
    private final int kafka = Ports.free();
    private ChildProcess up;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        Path security =
                Files.writeString(directory.resolve("security.yaml"), """
                users:
                  admin: {password: '%s', roles: [all, admin]}
                anonymous: {roles: [all]}
                roles:
                  all: {publish: [{topics: '#', about: anything}], subscribe: [{topics: '#'}]}
                  admin: {permissions: [administer]}
                """.formatted(Passwords.cheapHash("secret")));
        Map<String, Object> settings =
                new HashMap<>(EdgeKeystore.makeRsa(directory).settings());
        settings.putAll(Map.of("data", directory.resolve("data"), "security.file", security, "kafka.port", kafka));
        settings.putAll(Map.of("mqtt.listeners", "tcp,tls", "mqtt.port", mqtt, "mqtt.tls.port", tls));
        settings.putAll(Map.of("http.port", http, "console.port", console));
        settings.put("mqtt.tls.extra-cipher-suites", "AES128-SHA,TLS_RSA_WITH_AES_256_CBC_SHA256");
        up = Launcher.command("up")
                .settings(settings)
                .quiet()
                .wrapper(List.of("bash", "-c", "ulimit -n " + FILE_DESCRIPTORS + " && exec \"$@\"", "bash"))
                .start()
                .awaitReady();
    }

    @AfterAll
    void stop() {
        up.kill();
    }

    @Test
    void shouldServeClientsWhileEveryPortIsFlooded() throws Exception {
        try (Started open = new Started()) {
            MqttTestClient early = open.add(admin("early"));
            early.subscribe("flood", MqttQos.AT_LEAST_ONCE);
            for (int port : List.of(mqtt, tls)) {
                open.add(new StalledConnections(port)).open(FILE_DESCRIPTORS, "");
            }
            // An HTTP port closes waiting connections of the busiest address, so the probes must use another address.
            InetAddress attacker = InetAddress.getByName("127.0.0.2");
            for (int port : List.of(http, console)) {
                open.add(new StalledConnections(port, attacker)).open(FILE_DESCRIPTORS, "");
            }

            assertThat(up.output()).doesNotContain("Too many open files");
            open.add(admin("late")).publish("flood", MqttQos.AT_LEAST_ONCE, "x");
            await().until(() -> early.payloads().contains("x"));
            assertThat(new Http(http).get("/health/live").statusCode()).isEqualTo(200);
            assertThat(new Http(console).get("/").statusCode()).isEqualTo(200);
            assertThat(up.output()).doesNotContain("Too many open files");
        }
    }

    @Test
    void shouldLeaveFileDescriptorsToOtherUsers() throws IOException {
        try (Started open = new Started()) {
            String answer = "CONNACK 00";
            for (int i = 0; i < FILE_DESCRIPTORS / 2 && answer.equals("CONNACK 00"); i++) {
                RawMqtt client = open.add(new RawMqtt(mqtt));
                client.send("CONNECT { 'MQTT' 05 02 0000 {} 'many-%d' }".formatted(i));
                answer = client.answer();
            }

            assertThat(answer).isEqualTo("CONNACK 97");
            admin("other").close();
        }
    }

    @Test
    void shouldTellTheOperatorWhyADeviceWasDisconnected() throws IOException {
        String connect = "CONNECT { 'MQTT' 04 C2 0000 '%s' 'admin' 'secret' }";
        sendUntilClosed(mqtt, connect.formatted("lamp") + " PUBLISH { 'dev/Lamp #2' }");
        sendUntilClosed(mqtt, connect.formatted("meter%0D%0A"));
        sendUntilClosed(tls, connect.formatted("plain"));

        String[] doctor = {"doctor", "--set", "kafka.port=" + kafka, "--set", "http.port=" + http};
        String findings = CommandResult.of(doctor, "-p", String.valueOf(mqtt), "-u", "admin", "-P", "secret")
                .out();

        await().untilAsserted(() -> assertThat(List.of(up.output(), findings))
                .allSatisfy(text -> assertThat(text)
                        .containsPattern("\"lamp\".*127.0.0.1.*dev/Lamp #2")
                        .containsPattern("\"meter\\\\u000d\\\\u000a\".*127.0.0.1.*client id has a control character")
                        .containsPattern("127.0.0.1.*does not use TLS")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"ECDHE-RSA-AES128-GCM-SHA256", "AES128-SHA", "AES256-SHA256"})
    void shouldAcceptTheDefaultAndTheExtraCipherSuites(String suite) {
        assertThat(handshake(suite).requireSuccess()).contains("Cipher is " + suite);
    }

    @Test
    void shouldRefuseAnotherCipherSuiteAndLogTheSettingWithTheDate() {
        assertThat(handshake("AES128-GCM-SHA256:AES256-SHA").output()).contains("handshake failure");

        await().untilAsserted(() -> assertThat(up.output())
                .containsPattern("\\d{4}-\\d\\d-\\d\\dT[\\d:.]{12}(Z|[+-]\\d\\d:\\d\\d) WARN +audit - denied .*"
                        + "mqtt.tls.extra-cipher-suites"));
    }

    /** Uses OpenSSL, because the client of Java 25 does not offer RSA key exchange. */
    private Command.Result handshake(String suites) {
        return Command.run(List.of(
                "sh",
                "-c",
                "openssl s_client -tls1_2 -cipher %s -connect 127.0.0.1:%d </dev/null".formatted(suites, tls)));
    }

    private static void sendUntilClosed(int port, String packets) throws IOException {
        try (var socket = RawMqtt.socket(port)) {
            new RawMqtt(socket).send(packets);
            socket.getInputStream().readAllBytes();
        }
    }

    private MqttTestClient admin(String client) {
        return MqttTestClient.builder(mqtt, client)
                .credentials("admin", "secret")
                .build()
                .connect();
    }
}
