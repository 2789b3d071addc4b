package io.hereabouts.bridge;

import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.MqttClientSslConfig;
import com.hivemq.client.mqtt.MqttWebSocketConfig;
import com.hivemq.client.mqtt.mqtt5.Mqtt5ClientBuilder;
import com.password4j.BcryptFunction;
import com.password4j.Password;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.config.Listeners;
import io.hereabouts.bridge.config.Listeners.Store;
import io.hereabouts.runtime.settings.StackSettings.ClientCertificate;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.schemas.avro.Entity;
import io.hereabouts.schemas.record.Framing;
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
 */
final class SecuredStack implements AutoCloseable {

    static final String ZONE = EdgeStack.descriptor("zone/17");

    private static final String FILE =
            """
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

    final EdgeStack stack;
    final ScriptedPipeline pipeline;
    final Tokens issuer = new Tokens();
    final Path directory;
    final Path file;
    final Store server;
    final Store sensor;
    final Store trust;
    final Edge edge;

    SecuredStack(Path directory) {
        this(directory, new EdgeStack());
    }

    /** Starts the secured edge on the given stack. Closing this fixture closes the stack. */
    SecuredStack(Path directory, EdgeStack stack) {
        this(directory, stack, false);
    }

    SecuredStack(Path directory, EdgeStack stack, boolean proxyProtocol) {
        this.stack = stack;
        this.pipeline = stack.pipeline();
        this.directory = directory;
        this.file = directory.resolve("security.yaml");
        TestKeys keys = new TestKeys(directory);
        this.server = keys.make("localhost");
        this.sensor = keys.make("sensor-7");
        this.trust = keys.trusting("trust", server, sensor);
        try {
            Files.writeString(directory.resolve("keys.json"), issuer.keySet());
            Files.writeString(file, text());
            pipeline.define(EdgeStack.neighborhood(ZONE), "road/7", "road/8");
            write("road/1", "road/major");
            write("house/1", "house");
        } catch (Exception e) {
            throw new IllegalStateException(e);
        }
        Listeners.Tls tls =
                new Listeners.Tls(server, TestKeys.PASSWORD, Optional.of(trust), ClientCertificate.OPTIONAL);
        Listeners listeners = new Listeners(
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
        this.edge = stack.edge("secured", b -> secure(b.listen(listeners)));
    }

    /** Starts another edge with the same security file. */
    Edge another(String name) {
        return stack.edge(name, b -> secure(b));
    }

    /** Starts another edge with the same security file and with changed settings. */
    Edge another(String name, UnaryOperator<EdgeConfig.Builder> settings) {
        return stack.edge(name, b -> settings.apply(secure(b)));
    }

    /** Starts another edge with the same security file, which refuses entities that are not in the world model. */
    Edge strict(String name) {
        return stack.edge(name, b -> secure(b.set("edge.strict-entities", true)));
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
        // The comment makes the text differ from the current one.
        replace(text + "# " + before);
        await().until(() -> reloads("applied") > before);
    }

    /** Counts the versions of the security file that the edges have {@code applied} or {@code refused}. */
    double reloads(String outcome) {
        return stack.count("hereabouts.edge.security.reloads", "outcome", outcome);
    }

    private void write(String id, String category) throws Exception {
        try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(stack.kafka.producer("world"))) {
            producer.send(new ProducerRecord<>(
                            stack.topics.entities(),
                            id.getBytes(StandardCharsets.UTF_8),
                            Framing.encode(new Entity(1L, List.of(category), null, List.of(), List.of(), ""))))
                    .get();
        }
    }

    double refused(String packet, String reason) {
        return stack.count("hereabouts.edge.refused", "packet", packet, "reason", reason);
    }

    int port(MqttListener kind) {
        return Optional.ofNullable(edge.ports().get(kind)).orElseThrow();
    }

    /** Returns a client for the TCP listener that is not connected yet. */
    MqttTestClient client(String id, @Nullable String user, @Nullable String password) {
        return builder(port(MqttListener.TCP), id, user, password).build();
    }

    /** Returns a client for the given edge that is not connected yet. It uses the correct password. */
    MqttTestClient client(Edge at, String id, String user) {
        return builder(at.port(), id, user, "secret").build();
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
        return builder(port(MqttListener.TCP), id, user, password)
                .configure(by(kind, key))
                .build();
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

    @Override
    public void close() {
        stack.close();
    }
}
