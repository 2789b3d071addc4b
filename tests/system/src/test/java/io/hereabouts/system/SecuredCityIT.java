package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5SubAckException;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.edgeapi.security.PasswordHash;
import io.hereabouts.model.entity.Category;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.system.device.TokenIssuer;
import io.hereabouts.system.device.Trust;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.oracle.Oracle;
import io.hereabouts.testkit.process.EdgeKeystore;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.stream.Stream;
import org.eclipse.paho.mqttv5.client.MqttConnectionOptions;
import org.eclipse.paho.mqttv5.client.persist.MemoryPersistence;
import org.eclipse.paho.mqttv5.common.MqttException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Tests the whole stack with a security file, and unmodified clients that connect over TLS with a token. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
class SecuredCityIT {

    private static final SeededCity CITY = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);

    @AutoClose
    private final TestKafka broker = TestKafka.shared();

    private EmbeddedStack stack;
    private TokenIssuer issuer;
    private EdgeKeystore key;
    private Path file = Path.of("");

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        issuer = TokenIssuer.start();
        key = EdgeKeystore.make(directory);
        file = Files.writeString(
                directory.resolve("security.yaml"),
                issuer.jwtSection()
                        + """
                users:
                  warden: {password: '%1$s', roles: [warden]}
                  near: {password: '%1$s', roles: [near]}
                  wide: {password: '%1$s', roles: [wide]}
                neighborhoods:
                  here: %2$s
                roles:
                  warden:
                    publish: [{topics: traffic/#, about: {categories: [detector], neighborhoods: [here]}}]
                  near:
                    subscribe: [{topics: traffic/#, within: {neighborhoods: [here]}}]
                  wide:
                    subscribe: [{topics: '#'}]
                  device:
                    publish: [{topics: 'traffic/${username}', about: {entities: [detector/*]}}]
                """
                                .formatted(
                                        PasswordHash.of("secret"),
                                        CITY.oneStageDescriptor().replaceAll("\\s+", " ")));
        Map<String, String> settings = new HashMap<>(key.settings());
        settings.putAll(Map.of(
                "data",
                directory.resolve("data").toString(),
                "kafka.bootstrap-servers",
                broker.bootstrapServers(),
                "topics.prefix",
                broker.prefix(),
                "mqtt.port",
                "0",
                "mqtt.listeners",
                "tcp,tls,secure-websocket",
                "mqtt.tls.port",
                "0",
                "mqtt.websocket.secure-port",
                "0",
                "security.file",
                file.toString(),
                "security.reload",
                "100ms"));
        StackSettings loaded = Settings.load(Optional.empty(), settings, Map.of());
        stack = EmbeddedStack.launch(loaded, new SimpleMeterRegistry(), CITY.entities());
    }

    @AfterAll
    void stop() {
        stack.close();
        issuer.close();
    }

    private static String run(ProcessBuilder builder) throws Exception {
        Process process = builder.redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as(output).isZero();
        return output;
    }

    private String token(String user) throws Exception {
        return issuer.token(user, "device");
    }

    @Test
    void shouldAuthorizeARoleForTheEntitiesOfANeighborhoodOnly() throws Exception {
        SortedSet<String> inside = inside();
        String outside = CITY.entities().stream()
                .filter(e -> e.isA(Category.of("detector")))
                .map(e -> e.id().value())
                .filter(id -> !inside.contains(id))
                .findFirst()
                .orElseThrow();
        MqttTestClient warden = connected("warden");
        await().until(() -> publish(warden, inside.first()) == 0);
        for (String entity : inside) {
            assertThat(publish(warden, entity)).as(entity).isZero();
        }
        assertThat(publish(warden, outside)).isEqualTo(0x87);
        warden.disconnect();
    }

    private static SortedSet<String> inside() throws Exception {
        return new Oracle(CITY.entities(), List.of())
                .resolve(new DescriptorParser(DescriptorLimits.DEFAULT).parse(CITY.oneStageDescriptor()));
    }

    private MqttTestClient connected(String user) {
        return MqttTestClient.builder(stack.mqttPort(), user)
                .credentials(user, "secret")
                .build()
                .connect();
    }

    /** Each member has its own ACL. A member that loses its authorization leaves the group. */
    @Test
    void shouldShareAmongThoseWhoseRolesGrantIt() throws Exception {
        MqttTestClient warden = connected("warden");
        MqttTestClient near = connected("near");
        MqttTestClient wide = connected("wide");
        assertThat(share(near)).isEqualTo(1);
        assertThat(share(wide)).isEqualTo(1);
        assertThat(share(warden)).isEqualTo(0x87);
        List<String> published = new ArrayList<>();
        await().until(() -> publish(warden, inside().first()) == 0);
        published.add(inside().first());
        for (String entity : inside()) {
            assertThat(publish(warden, entity)).isZero();
            published.add(entity);
        }
        await().untilAsserted(() -> assertThat(Stream.concat(entitiesOf(near).stream(), entitiesOf(wide).stream()))
                .containsExactlyInAnyOrderElementsOf(published));
        assertThat(entitiesOf(near)).isNotEmpty();

        Path next = Files.writeString(
                file.resolveSibling("next.yaml"),
                Files.readString(file).replace("within: {neighborhoods: [here]}", "within: {categories: [zone]}"));
        Files.move(next, file, StandardCopyOption.ATOMIC_MOVE);
        await().until(() -> !near.isConnected());
        wide.received().clear();
        for (String entity : inside()) {
            assertThat(publish(warden, entity)).isZero();
        }
        await().untilAsserted(() -> assertThat(entitiesOf(wide)).containsExactlyInAnyOrderElementsOf(inside()));
        warden.disconnect();
        wide.disconnect();
    }

    private static List<String> entitiesOf(MqttTestClient client) {
        return client.received().stream()
                .map(p -> String.valueOf(MqttPackets.propertyValue(p, "entity")))
                .toList();
    }

    /** Subscribes the client to the shared subscription, and returns the reason code of the SUBACK. */
    private static int share(MqttTestClient client) {
        try {
            return client.subscribe(
                            "$share/g/traffic/#",
                            MqttQos.AT_LEAST_ONCE,
                            "neighborhood",
                            DescriptorParser.onOneLine(CITY.oneStageDescriptor()))
                    .getReasonCodes()
                    .get(0)
                    .getCode();
        } catch (Mqtt5SubAckException e) {
            return e.getMqttMessage().getReasonCodes().get(0).getCode();
        }
    }

    private static int publish(MqttTestClient client, String entity) {
        return client.publishAsync("traffic/now", 1, "", entity).join().code();
    }

    @Test
    void shouldServeMqttJsByTlsAndToken() throws Exception {
        String tls = "mqtts://localhost:" + stack.mqttPorts().get(MqttListener.TLS);
        String webSocket = "wss://localhost:" + stack.mqttPorts().get(MqttListener.SECURE_WEBSOCKET) + "/mqtt";
        assertThat(node(tls, token("d1"), "traffic/d1")).isEqualTo("published 0");
        assertThat(node(webSocket, token("d1"), "traffic/d1")).isEqualTo("published 0");
        assertThat(node(webSocket, token("d1"), "traffic/d2")).isEqualTo("published " + 0x87);
        assertThat(node(tls, token("d2"), "traffic/d1")).isEqualTo("error " + 0x86);
        assertThat(node(tls, token("d1").replaceFirst("\\.[^.]*$", ".x"), "traffic/d1"))
                .isEqualTo("error " + 0x86);
    }

    private String node(String url, String token, String topic) throws Exception {
        ProcessBuilder node = new ProcessBuilder(
                "timeout",
                "60",
                "node",
                "target/clients/secured.js",
                url,
                key.certificate().toString(),
                "d1",
                token,
                topic,
                "detector/1");
        node.environment().put("NODE_PATH", new File("target/clients/node_modules").getAbsolutePath());
        return run(node).strip();
    }

    @Test
    void shouldServePahoByTlsAndToken() throws Exception {
        MqttConnectionOptions options = new MqttConnectionOptions();
        options.setSocketFactory(
                Trust.in(key.certificate().toString()).context().getSocketFactory());
        options.setUserName("d3");
        options.setPassword(token("d3").getBytes(StandardCharsets.UTF_8));
        String url = "ssl://localhost:" + stack.mqttPorts().get(MqttListener.TLS);
        var paho = new org.eclipse.paho.mqttv5.client.MqttClient(url, "paho", new MemoryPersistence());
        try {
            paho.connect(options);
            assertThat(paho.isConnected()).isTrue();
            paho.disconnect();
            options.setPassword("guess".getBytes(StandardCharsets.UTF_8));
            assertThatThrownBy(() -> paho.connect(options))
                    .isInstanceOfSatisfying(MqttException.class, e -> assertThat(e.getReasonCode())
                            .isEqualTo(0x86));
        } finally {
            paho.close();
        }
    }
}
