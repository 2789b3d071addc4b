package io.hereabouts.system.device;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.system.device.Device.Endpoint;
import io.hereabouts.system.device.Device.Message;
import io.hereabouts.system.device.Device.Session;
import io.hereabouts.testkit.city.SeededCity;
import io.hereabouts.testkit.kafka.TestKafka;
import io.hereabouts.testkit.oracle.Oracle;
import io.hereabouts.testkit.process.EdgeKeystore;
import io.hereabouts.testkit.process.FaultProxy;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import org.eclipse.paho.mqttv5.common.MqttMessage;
import org.eclipse.paho.mqttv5.common.packet.MqttProperties;
import org.eclipse.paho.mqttv5.common.packet.UserProperty;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the MQTT features on which devices rely, with each of several common clients. All connect over TLS with a
 * token.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("slow")
class DevicesIT {

    private static final SeededCity CITY = SeededCity.generate(SeededCity.DEFAULT_SEED, SeededCity.DEFAULT_SIZE);
    private static final Duration SOON = Duration.ofSeconds(60);
    private static final int BAD_USER_NAME_OR_PASSWORD = 0x86;

    @AutoClose
    private final TestKafka broker = TestKafka.shared();

    private EmbeddedStack stack;
    private TokenIssuer issuer;
    private EdgeKeystore edgeKey;
    private String near;
    private String inside;
    private final List<Device> devices = new ArrayList<>();

    /** The MQTT clients under test. Each constant creates devices that use its client. */
    enum Client {
        MOSQUITTO {
            @Override
            Device device(String id) {
                return new MosquittoDevice(id);
            }
        },
        MQTT_JS {
            @Override
            Device device(String id) throws Exception {
                return new MqttJsDevice(id);
            }
        },
        PAHO {
            @Override
            Device device(String id) {
                return new PahoDevice(id);
            }
        },
        HIVEMQ {
            @Override
            Device device(String id) {
                return new HiveMqDevice(id);
            }
        };

        abstract Device device(String id) throws Exception;
    }

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        issuer = TokenIssuer.start();
        edgeKey = EdgeKeystore.make(directory);
        near = DescriptorParser.onOneLine(CITY.oneStageDescriptor());
        inside = near().first();
        Path file = Files.writeString(directory.resolve("security.yaml"), issuer.jwtSection() + """
                        roles:
                          device:
                            publish: [{topics: 'devices/#', about: {categories: [detector]}}]
                            subscribe: [{topics: 'devices/#', within: {categories: [detector]}}]
                        """);
        Map<String, String> settings = new HashMap<>(edgeKey.settings());
        settings.putAll(Map.of(
                "data",
                directory.resolve("data").toString(),
                "kafka.bootstrap-servers",
                broker.bootstrapServers(),
                "topics.prefix",
                broker.prefix(),
                "topics.partitions",
                "2",
                "mqtt.listeners",
                "tls",
                "mqtt.tls.port",
                "0",
                "security.file",
                file.toString()));
        stack = EmbeddedStack.launch(
                Settings.load(Optional.empty(), settings, Map.of()), new SimpleMeterRegistry(), CITY.entities());
    }

    @AfterEach
    void close() {
        devices.forEach(Device::close);
        devices.clear();
    }

    @AfterAll
    void stop() {
        stack.close();
        issuer.close();
    }

    @ParameterizedTest
    @EnumSource
    void shouldGetInOrderWhatWasQueuedWhileItWasOffline(Client client) throws Exception {
        String id = client + "-offline";
        Device offline = device(client, id);
        Session session = session("devices/" + id, 600, null);
        assertThat(offline.subscribe(endpoint(id), session)).isZero();
        offline.disconnect();
        Device other = device(client, client + "-other");
        for (int n = 1; n <= 5; n++) {
            other.publish(endpoint(client + "-other"), message("devices/" + id, String.valueOf(n), false));
        }

        assertThat(offline.subscribe(endpoint(id), session)).isZero();

        other.publish(endpoint(client + "-other"), message("devices/" + id, "last", false));
        await().atMost(SOON).until(() -> offline.received().contains("last"));
        assertThat(offline.received()).containsExactly("1", "2", "3", "4", "5", "last");
    }

    @ParameterizedTest
    @EnumSource
    void shouldGetRetainedMessages(Client client) throws Exception {
        String id = client + "-late";
        Device other = device(client, client + "-other");
        other.publish(endpoint(client + "-other"), message("devices/" + id, "before", true));
        other.publish(endpoint(client + "-other"), message("devices/" + id, "retained", true));
        Device late = device(client, id);

        assertThat(late.subscribe(endpoint(id), session("devices/" + id, 0, null)))
                .isZero();

        await().atMost(SOON).until(() -> !late.received().isEmpty());
        other.publish(endpoint(client + "-other"), message("devices/" + id, "live", true));
        await().atMost(SOON).until(() -> late.received().contains("live"));
        assertThat(late.received()).containsExactly("retained (retained)", "live");
    }

    @ParameterizedTest
    @EnumSource
    void shouldHaveItsWillPublishedWhenItsConnectionIsCut(Client client) throws Exception {
        String id = client + "-lost";
        String topic = "devices/" + id;
        Device listener = device(client, client + "-listener");
        assertThat(listener.subscribe(endpoint(client + "-listener"), session(topic, 0, null)))
                .isZero();
        try (FaultProxy proxy = FaultProxy.to("localhost", port())) {
            Device lost = device(client, id);
            Endpoint endpoint =
                    new Endpoint(proxy.port(), edgeKey.certificate().toString(), issuer.token(id, "device"));
            assertThat(lost.subscribe(endpoint, session("devices/none", 0, message(topic, "gone", false))))
                    .isZero();
            assertThat(listener.received()).isEmpty();

            proxy.cut();

            await().atMost(SOON).until(() -> listener.received().contains("gone"));
        }
        assertThat(listener.received()).containsExactly("gone");
    }

    @ParameterizedTest
    @EnumSource
    void shouldShareWithTheOthersOfItsGroup(Client client) throws Exception {
        String topic = "devices/" + client + "-shared";
        List<Device> members = new ArrayList<>();
        for (int n = 0; n < 3; n++) {
            String id = client + "-member-" + n;
            Device member = device(client, id);
            assertThat(member.subscribe(endpoint(id), session("$share/group/" + topic, 0, null)))
                    .isZero();
            members.add(member);
        }
        Device other = device(client, client + "-other");
        List<String> published = new ArrayList<>();
        for (String entity : near()) {
            other.publish(endpoint(client + "-other"), new Message(topic, entity, entity, false));
            published.add(entity);
        }

        await().atMost(SOON)
                .untilAsserted(() -> assertThat(members.stream().flatMap(m -> m.received().stream()))
                        .containsExactlyInAnyOrderElementsOf(published));
    }

    /** This test uses Paho, because Paho exposes Subscription Identifiers. */
    @Test
    void shouldGetAllPropertiesOfAMessageInOneCopy() throws Exception {
        PahoDevice listener = new PahoDevice("all-ears");
        devices.add(listener);
        assertThat(listener.subscribe(endpoint("all-ears"), session("devices/other", 0, null)))
                .isZero();
        listener.subscribe("devices/says/#", near, 5);
        listener.subscribe("devices/+/all", near, 9);
        MqttProperties properties = new MqttProperties();
        properties.setPayloadFormat(true);
        properties.setContentType("text/plain");
        properties.setResponseTopic("devices/answers");
        properties.setCorrelationData(new byte[] {1, 2});
        properties.setMessageExpiryInterval(600L);
        properties.setUserProperties(
                List.of(new UserProperty("k", "2"), new UserProperty("entity", inside), new UserProperty("k", "1")));
        MqttMessage message = new MqttMessage("all".getBytes(StandardCharsets.UTF_8), 1, false, properties);

        PahoDevice publisher = new PahoDevice("speaker");
        publisher.publish(endpoint("speaker"), "devices/says/all", message);
        publisher.publish(endpoint("speaker"), message("devices/other", "last", false));

        await().atMost(SOON).until(() -> listener.received().contains("last"));
        assertThat(listener.received()).containsExactly("all", "last");
        MqttProperties received = listener.messages.get(0).getProperties();
        assertThat(received.getSubscriptionIdentifiers()).containsExactlyInAnyOrder(5, 9);
        assertThat(received.getPayloadFormat()).isTrue();
        assertThat(received.getContentType()).isEqualTo("text/plain");
        assertThat(received.getResponseTopic()).isEqualTo("devices/answers");
        assertThat(received.getCorrelationData()).containsExactly(1, 2);
        assertThat(received.getMessageExpiryInterval()).isBetween(1L, 600L);
        assertThat(received.getUserProperties())
                .filteredOn(p -> p.getKey().equals("k"))
                .extracting(UserProperty::getValue)
                .containsExactly("2", "1");
    }

    @ParameterizedTest
    @EnumSource
    void shouldBeRefusedWithAForgedToken(Client client) throws Exception {
        String id = client + "-forger";
        String other = issuer.token("somebody", "device");
        Endpoint endpoint = new Endpoint(
                port(),
                edgeKey.certificate().toString(),
                issuer.token(id, "device").replaceFirst("\\.[^.]*$", other.substring(other.lastIndexOf('.'))));

        assertThat(device(client, id).subscribe(endpoint, session("devices/" + id, 0, null)))
                .isEqualTo(BAD_USER_NAME_OR_PASSWORD);
    }

    /** Returns the ids of all entities in the neighborhood, according to the oracle. */
    private SortedSet<String> near() throws Exception {
        return new Oracle(CITY.entities(), List.of())
                .resolve(new DescriptorParser(DescriptorLimits.DEFAULT).parse(near));
    }

    private Device device(Client client, String id) throws Exception {
        Device device = client.device(id);
        devices.add(device);
        return device;
    }

    private Endpoint endpoint(String id) throws Exception {
        return new Endpoint(port(), edgeKey.certificate().toString(), issuer.token(id, "device"));
    }

    private int port() {
        return stack.mqttPorts().get(MqttListener.TLS);
    }

    private Session session(String topicFilter, int expirySeconds, @Nullable Message will) {
        return new Session(topicFilter, near, expirySeconds, will);
    }

    private Message message(String topic, String payload, boolean retain) {
        return new Message(topic, payload, inside, retain);
    }
}
