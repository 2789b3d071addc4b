package io.hereabouts.bridge;

import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.MqttClientSslConfig;
import com.hivemq.client.mqtt.MqttWebSocketConfig;
import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import com.password4j.BcryptFunction;
import com.password4j.Password;
import io.hereabouts.bridge.config.CipherSuites;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.config.Listeners;
import io.hereabouts.bridge.config.Listeners.Store;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.StackSettings.ClientCertificate;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.schemas.avro.Entity;
import io.hereabouts.schemas.record.Framing;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.services.Tokens;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/**
 * A fixture with an edge that has a security file and all kinds of listeners, a token issuer, and a small world model.
 * Its clients are closed after the test. Their ids have no prefix, because grants refer to client ids.
 */
class SecuredStack extends EdgeStack {

    static final String ZONE = descriptor("zone/17");

    private static final String FILE = """
            users:
              alice: {password: '%1$s', roles: [driver]}
              bob: {password: '%1$s', roles: [driver]}
              watcher: {password: '%1$s', roles: [watcher]}
              works: {password: '%1$s', roles: [works]}
              root: {password: '%1$s', roles: [all]}
              sign: {password: '%1$s', roles: [all], location: 'POINT (2.35 48.85)'}
              sensor-7: {roles: [driver]}
            jwt:
              issuer: %2$s
              audience: %3$s
              algorithms: [ES256]
              jwks-file: keys.json
              clock-skew-seconds: 0
            neighborhoods:
              zone-17: %4$s
            roles:
              driver:
                publish:
                  - {topics: 'traffic/${username}/#', about: {entities: ['vehicle/${username}']}}
                  - {topics: 'chat/${username}'}
                subscribe:
                  - {topics: [chat/#, 'own/${clientid}']}
              watcher:
                subscribe:
                  - {topics: traffic/#, within: {neighborhoods: [zone-17]}}
                  - {topics: parking/#, within: {categories: [parking]}}
                  - {topics: chat/+}
              works:
                publish:
                  - {topics: works/#, about: {categories: [road]}}
                  - {topics: zone/#, about: {neighborhoods: [zone-17]}}
              all:
                publish: [{topics: '#', about: anything}]
                subscribe: [{topics: '#'}]
            """;

    final ScriptedPipeline pipeline;
    final Tokens issuer = new Tokens();
    final Path directory;
    final Path file;
    final Store server;
    final Store sensor;
    final Store trust;
    final Edge edge;
    private int appliedVersions;

    SecuredStack(Path directory) {
        this(directory, /* proxyProtocol= */ false);
    }

    SecuredStack(Path directory, boolean proxyProtocol) {
        this(directory, TestKafka.shared(), proxyProtocol);
    }

    /** Creates a stack that reaches the Kafka broker through the given connection, for example through a proxy. */
    SecuredStack(Path directory, TestKafka broker, KafkaConnection kafka) {
        this(directory, broker, kafka, /* proxyProtocol= */ false);
    }

    private SecuredStack(Path directory, TestKafka broker, boolean proxyProtocol) {
        this(
                directory,
                broker,
                new KafkaConnection(broker.bootstrapServers(), TestKafka.CLIENT_SETTINGS),
                proxyProtocol);
    }

    private SecuredStack(Path directory, TestKafka broker, KafkaConnection kafka, boolean proxyProtocol) {
        super(broker, kafka);
        this.directory = directory;
        this.file = directory.resolve("security.yaml");
        try {
            this.pipeline = pipeline();
            TestKeys keys = new TestKeys(directory);
            this.server = keys.make("localhost");
            this.sensor = keys.make("sensor-7");
            this.trust = keys.trusting("trust", server, sensor);
            Files.writeString(directory.resolve("keys.json"), issuer.keySet());
            Files.writeString(file, text());
            pipeline.define(neighborhood(ZONE), "road/7", "road/8");
            writeEntity("road/1", "road/major");
            writeEntity("house/1", "house");
            this.edge = edge("secured", b -> secure(b.listen(listeners(proxyProtocol))));
        } catch (Exception e) {
            close();
            throw new IllegalStateException(e);
        }
    }

    private Listeners listeners(boolean proxyProtocol) {
        Listeners.Tls tls = new Listeners.Tls(
                new Listeners.Keystore(server, TestKeys.PASSWORD),
                Optional.of(trust),
                ClientCertificate.OPTIONAL,
                CipherSuites.DEFAULTS);
        return new Listeners(
                "localhost",
                Map.of(
                        MqttListener.TCP, 0,
                        MqttListener.TLS, 0,
                        MqttListener.WEBSOCKET, 0,
                        MqttListener.SECURE_WEBSOCKET, 0),
                "/spatial",
                Optional.of(tls),
                0,
                proxyProtocol);
    }

    /** Starts another edge with the same security file. */
    Edge another(String name) {
        return edge(name, b -> secure(b));
    }

    /** Starts another edge with the same security file and with changed settings. */
    Edge another(String name, UnaryOperator<EdgeConfig.Builder> settings) {
        return edge(name, b -> settings.apply(secure(b)));
    }

    /** Starts another edge with the same security file, which refuses entities that are not in the world model. */
    Edge strict(String name) {
        return edge(name, b -> secure(b.set("edge.strict-entities", true)));
    }

    private EdgeConfig.Builder secure(EdgeConfig.Builder builder) {
        // A test fills the memory for retained messages, which would take long with the default.
        return builder.set("edge.retained-bytes", 1 << 20)
                .set("security.file", file)
                .set("security.reload", "50ms")
                .set("mqtt.tls.user-from-certificate", true);
    }

    /** Returns the initial text of the security file. */
    String text() {
        String hash =
                Password.hash("secret").with(BcryptFunction.getInstance(4)).getResult();
        return FILE.formatted(hash, Tokens.ISSUER, Tokens.AUDIENCE, ZONE);
    }

    /** Replaces the security file atomically, as editors do. */
    void replace(String text) {
        try {
            Path next = Files.writeString(directory.resolve("next.yaml"), text);
            Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Replaces the security file, and waits until an edge has applied it. Close any further edges first. */
    void apply(String text) {
        double before = reloads("applied");
        appliedVersions++;
        // The comment makes the text differ from the current one.
        replace(text + "# " + appliedVersions);
        await().until(() -> reloads("applied") > before);
    }

    /** Counts the versions of the security file that the edges have {@code applied} or {@code refused}. */
    double reloads(String outcome) {
        return count("hereabouts.edge.security.reloads", "outcome", outcome);
    }

    private void writeEntity(String id, String category) throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(kafka.producer("world"))) {
            producer.send(new ProducerRecord<>(
                            topics.entities(),
                            id.getBytes(StandardCharsets.UTF_8),
                            Framing.encode(new Entity(1L, List.of(category), null, List.of(), List.of(), ""))))
                    .get();
        }
    }

    double refused(String packet, String reason) {
        return count("hereabouts.edge.refused", "packet", packet, "reason", reason);
    }

    int port(MqttListener kind) {
        return Optional.ofNullable(edge.ports().get(kind)).orElseThrow();
    }

    /** Returns a client for the TCP listener that is not connected yet. */
    MqttTestClient client(String id, @Nullable String user, @Nullable String password) {
        return add(builder(port(MqttListener.TCP), id, user, password).build());
    }

    /** Returns a client for the given edge that is not connected yet. It uses the correct password. */
    MqttTestClient client(Edge at, String id, String user) {
        return add(builder(at.port(), id, user, "secret").build());
    }

    /** Returns a client that has connected as the given user. */
    MqttTestClient connected(String id, String user) {
        return client(id, user, "secret").connect();
    }

    private static MqttTestClient.Builder builder(
            int port, String id, @Nullable String user, @Nullable String password) {
        return MqttTestClient.builder(port, id).credentials(user, password);
    }

    /**
     * Returns a client for the given listener that is not connected yet. Unless {@code key} is null, the client
     * presents that key's certificate.
     */
    MqttTestClient client(
            MqttListener kind, @Nullable Store key, String id, @Nullable String user, @Nullable String password) {
        return add(builder(port(MqttListener.TCP), id, user, password)
                .configure(by(kind, key))
                .build());
    }

    UnaryOperator<Mqtt5ClientBuilder> by(MqttListener kind, @Nullable Store key) {
        return builder -> {
            Mqtt5ClientBuilder next = builder.serverPort(port(kind));
            if (kind == MqttListener.WEBSOCKET || kind == MqttListener.SECURE_WEBSOCKET) {
                next = next.webSocketConfig(
                        MqttWebSocketConfig.builder().serverPath("spatial").build());
            }
            if (kind == MqttListener.TLS || kind == MqttListener.SECURE_WEBSOCKET) {
                var ssl = MqttClientSslConfig.builder().trustManagerFactory(TestKeys.trust(trust));
                next = next.sslConfig((key == null ? ssl : ssl.keyManagerFactory(TestKeys.key(key))).build());
            }
            return next;
        };
    }
}
