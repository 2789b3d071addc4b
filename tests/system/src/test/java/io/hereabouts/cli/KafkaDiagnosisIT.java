package io.hereabouts.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.process.EdgeKeystore;
import io.hereabouts.testkit.process.Ports;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code doctor} against one real broker that has a listener for each kind of security. */
@Tag("slow")
class KafkaDiagnosisIT {

    private static final String LOGIN = "org.apache.kafka.common.security.plain.PlainLoginModule required";
    private static final Map<String, Integer> PORTS = new HashMap<>();

    @TempDir
    private static Path directory;

    private static TestKafka kafka;
    private static EdgeKeystore key;

    @BeforeAll
    static void startKafka() throws Exception {
        key = EdgeKeystore.make(directory, "dns:localhost");
        List.of("TLS", "MUTUAL", "SASL", "HIDDEN").forEach(listener -> PORTS.put(listener, Ports.free()));
        Map<String, String> settings = new HashMap<>();
        settings.put(
                "listeners",
                "EXTERNAL://localhost:0,CONTROLLER://localhost:0,"
                        + PORTS.keySet().stream()
                                .map(listener -> listener + "://localhost:" + PORTS.get(listener))
                                .collect(Collectors.joining(",")));
        settings.put(
                "advertised.listeners",
                "EXTERNAL://localhost:0,HIDDEN://broker.invalid:9092,TLS://%s,MUTUAL://%s,SASL://%s"
                        .formatted(at("TLS"), at("MUTUAL"), at("SASL")));
        settings.put(
                "listener.security.protocol.map",
                "EXTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT,HIDDEN:PLAINTEXT,TLS:SSL,MUTUAL:SSL,SASL:SASL_PLAINTEXT");
        settings.put("ssl.keystore.type", "PKCS12");
        settings.put("ssl.keystore.location", key.keystore().toString());
        settings.put("ssl.keystore.password", Files.readString(key.passwordFile()));
        settings.put("listener.name.mutual.ssl.client.auth", "required");
        settings.put("sasl.enabled.mechanisms", "PLAIN");
        settings.put(
                "listener.name.sasl.plain.sasl.jaas.config",
                LOGIN + " user_admin=\"sesame\" user_guest=\"sesame\" user_viewer=\"sesame\";");
        settings.put("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        settings.put("super.users", "User:ANONYMOUS;User:admin");
        kafka = TestKafka.start(settings);
    }

    @AfterAll
    static void stopKafka() {
        kafka.close();
    }

    private static String at(String listener) {
        return "localhost:" + PORTS.get(listener);
    }

    private static String[] trustingTls() {
        return new String[] {
            "security.protocol=SSL", "ssl.truststore.type=PEM", "ssl.truststore.location=" + key.certificate()
        };
    }

    private static String[] login(String user, String password) {
        return new String[] {
            "security.protocol=SASL_PLAINTEXT",
            "sasl.mechanism=PLAIN",
            "sasl.jaas.config=" + LOGIN + " username=\"" + user + "\" password=\"" + password + "\";"
        };
    }

    private static String doctor(String servers, String... clientSettings) {
        List<String> arguments = new ArrayList<>(List.of("doctor", "-p", "1"));
        for (String setting : clientSettings) {
            arguments.addAll(List.of("--set", "kafka.settings." + setting));
        }
        CommandResult result = CommandResult.of(arguments.toArray(String[]::new), "--kafka", servers);
        return result.out() + result.err();
    }

    @Test
    void shouldAcceptEachListenerWithTheRightSettings() {
        assertThat(doctor("127.0.0.1:1," + kafka.bootstrapServers())).containsPattern("^ok +kafka");
        assertThat(doctor(at("TLS"), trustingTls())).containsPattern("^ok +kafka");
        assertThat(doctor(at("SASL"), login("admin", "sesame"))).containsPattern("^ok +kafka");
    }

    @Test
    void shouldTellNetworkFailuresApart() throws Exception {
        assertThat(doctor("kafka.invalid:9092")).containsPattern("^FAILED +kafka .*the host name does not resolve");
        assertThat(doctor("127.0.0.1:1"))
                .contains("the connection is refused; start Kafka, for example with 'hereabouts up'");
        // Linux ignores further connections while the backlog of a listening socket is full, as a firewall does.
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket full = new ServerSocket(0, 1, loopback);
                Socket first = new Socket(loopback, full.getLocalPort());
                Socket second = new Socket(loopback, first.getPort())) {
            assertThat(doctor("127.0.0.1:" + second.getPort())).contains("timed out after 5 s", "firewall");
        }
    }

    @Test
    void shouldRecognizeAnotherServerOnThePort() throws Exception {
        HttpServer http = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        http.start();
        try {
            assertThat(doctor("127.0.0.1:" + http.getAddress().getPort()))
                    .contains("the port is open, but the server does not answer as Kafka");
        } finally {
            http.stop(0);
        }
    }

    @Test
    void shouldTellTlsFailuresApart() {
        assertThat(doctor(at("TLS"))).contains("requires TLS; set kafka.settings.security.protocol=SSL");
        assertThat(doctor(kafka.bootstrapServers(), trustingTls()))
                .contains("does not use TLS", "security.protocol=PLAINTEXT");
        assertThat(doctor(at("TLS"), "security.protocol=SSL")).contains("certificate is not trusted");
        assertThat(doctor("127.0.0.1:" + PORTS.get("TLS"), trustingTls()))
                .contains("not valid for the host name 127.0.0.1");
        assertThat(doctor(at("MUTUAL"), trustingTls())).contains("requires a client certificate");
        assertThat(doctor(at("TLS"), "security.protocol=SSL", "ssl.truststore.location=missing.jks"))
                .contains("a Kafka client setting is invalid", "missing.jks");
    }

    @Test
    void shouldTellSaslFailuresApart() {
        assertThat(doctor(at("SASL"))).contains("requires a SASL login", "security.protocol=SASL_PLAINTEXT");
        assertThat(doctor(kafka.bootstrapServers(), login("admin", "sesame"))).contains("does not use SASL");
        assertThat(doctor(at("SASL"), login("admin", "barley")))
                .contains("the login is rejected")
                .doesNotContain("barley");
        assertThat(doctor(
                        at("SASL"),
                        "security.protocol=SASL_PLAINTEXT",
                        "sasl.mechanism=SCRAM-SHA-512",
                        "sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required"
                                + " username=\"admin\" password=\"sesame\";"))
                .contains("the SASL mechanism is wrong", "[PLAIN]");
    }

    @Test
    void shouldNameAnAdvertisedAddressThatIsUnreachable() {
        assertThat(doctor(at("HIDDEN")))
                .contains("advertises the address broker.invalid:9092", "correct advertised.listeners");
        assertThat(CommandResult.of(new String[] {"world", "list"}, "--kafka", at("HIDDEN"))
                        .err())
                .contains("correct advertised.listeners");
    }

    @Test
    void shouldSayThatAUserLacksAcls() throws Exception {
        assertThat(doctor(at("SASL"), login("guest", "sesame")))
                .containsPattern("^FAILED +kafka +not authorized.*prefix 'hereabouts.'");

        assertThat(CommandResult.of(new String[] {"topics", "init"}, "--kafka", kafka.bootstrapServers())
                        .code())
                .isZero();
        try (Admin admin =
                Admin.create(KafkaConnection.to(kafka.bootstrapServers()).base("test"))) {
            admin.createAcls(List.of(new AclBinding(
                            new ResourcePattern(ResourceType.TOPIC, "hereabouts.", PatternType.PREFIXED),
                            new AccessControlEntry(
                                    "User:viewer", "*", AclOperation.DESCRIBE, AclPermissionType.ALLOW))))
                    .all()
                    .get();
        }
        await().untilAsserted(() -> assertThat(doctor(at("SASL"), login("viewer", "sesame")))
                .containsPattern("FAILED +topics +not authorized.*prefix 'hereabouts.'"));
    }
}
