package io.hereabouts.bridge;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.datatypes.MqttQos;
import com.hivemq.client.mqtt.mqtt5.message.disconnect.Mqtt5DisconnectReasonCode;
import com.hivemq.embedded.EmbeddedExtension;
import com.hivemq.extension.sdk.api.ExtensionMain;
import com.hivemq.extension.sdk.api.parameter.ExtensionStartInput;
import com.hivemq.extension.sdk.api.parameter.ExtensionStartOutput;
import com.hivemq.extension.sdk.api.parameter.ExtensionStopInput;
import com.hivemq.extension.sdk.api.parameter.ExtensionStopOutput;
import com.hivemq.extension.sdk.api.services.Services;
import com.hivemq.extensions.HiveMQEmbeddedExtensionImpl;
import com.hivemq.extensions.HiveMQExtensions;
import io.hereabouts.bridge.config.EdgeConfig;
import io.hereabouts.bridge.hivemq.host.EmbeddedBroker;
import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import org.assertj.core.util.introspection.FieldSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The edge is stopped and started in a HiveMQ that goes on, with its clients. HiveMQ CE has no switch for that, so the
 * test calls what starts and stops its extensions.
 */
@Tag("slow")
class ExtensionRestartIT {
    private static final String ID = "hereabouts";
    private static final String ZONE = EdgeStack.descriptor("zone/1");
    private static final MqttQos QOS_1 = MqttQos.AT_LEAST_ONCE;

    private final EdgeStack stack = new EdgeStack();

    @AfterEach
    void stop() {
        stack.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void shouldMakeClientsReconnectAndLeaveNoOrphans(boolean persistsPlain, @TempDir Path directory)
            throws InterruptedException {
        stack.pipeline().define(EdgeStack.neighborhood(ZONE), "x");
        Extension extension = new Extension(Optional.of(directory).filter(there -> persistsPlain));
        EmbeddedBroker hivemq = extension.startBroker();
        try (hivemq) {
            MqttTestClient persistent = MqttTestClient.create(extension.edge().port(), "persistent");
            resume(persistent);
            persistent.subscribe("persistent", QOS_1, "neighborhood", ZONE);
            MqttTestClient clean = stack.client(extension.edge(), "clean");
            clean.subscribe("clean", QOS_1, "neighborhood", ZONE);
            MqttTestClient publisher = stack.client(extension.edge(), "publisher");

            extension.restart();

            assertThat(List.of(persistent, clean, publisher))
                    .extracting(client -> client.awaitDisconnect().getReasonCode())
                    .containsOnly(Mqtt5DisconnectReasonCode.SERVER_SHUTTING_DOWN);
            MqttTestClient back = MqttTestClient.create(extension.edge().port(), "persistent");
            assertThat(resume(back)).isTrue();
            back.publish("persistent", QOS_1, "heard again", "entity", "x");
            await().untilAsserted(() -> assertThat(back.payloads()).containsExactly("heard again"));
            awaitOnlyPersistent(stack::subscriptions);
            awaitOnlyPersistent(() -> stack.table(stack.topics.interests()).keySet());
        }
    }

    @Test
    @Timeout(120)
    void shouldStartThoughAClientReadsNothingAndTakeNothingFromIt() throws Exception {
        Extension extension = new Extension(Optional.empty());
        EmbeddedBroker hivemq = extension.startBroker();
        try (hivemq;
                RawMqtt stalled = new RawMqtt(extension.edge().port(), "127.0.0.1")) {
            stalled.connect("deaf".getBytes(StandardCharsets.UTF_8), "", "", new byte[0]);
            assertThat(stalled.reason()).isZero();
            stalled.subscribe(new byte[0], "noise", 0);
            assertThat(stalled.granted(1)).containsExactly(0);
            MqttTestClient publisher = stack.client(extension.edge(), "publisher");
            for (int megabytes = 0; megabytes < 30; megabytes++) {
                publisher.publish("noise", QOS_1, "x".repeat(1_000_000));
            }

            extension.restart();

            MqttTestClient later = stack.client(extension.edge(), "later");
            later.subscribe("calm", QOS_1);
            // a PUBLISH of QoS 0 to "calm", without properties and payload
            stalled.send(0x30, new byte[] {0, 4, 'c', 'a', 'l', 'm', 0});
            later.publish("calm", QOS_1, "heard");
            await().during(Duration.ofSeconds(1))
                    .untilAsserted(() -> assertThat(later.payloads()).containsExactly("heard"));
        }
    }

    private void awaitOnlyPersistent(Supplier<Collection<String>> keys) {
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(
                        () -> assertThat(keys.get()).singleElement().asString().contains("persistent"));
    }

    /** Connects; returns whether there was a session. */
    private static boolean resume(MqttTestClient client) {
        return client.resumeSession(3_600);
    }

    private final class Extension implements ExtensionMain {
        private final EdgeConfig config;
        private volatile @Nullable Edge edge;

        Extension(Optional<Path> sessions) {
            config = EdgeConfig.builder(EdgeId.of("e"), stack.kafka, stack.topics)
                    .sessions(sessions)
                    .build();
        }

        EmbeddedBroker startBroker() throws InterruptedException {
            return EmbeddedBroker.start(
                    EmbeddedBroker.Settings.of(config),
                    Optional.of(EmbeddedExtension.builder()
                            .withId(ID)
                            .withName(ID)
                            .withVersion("1")
                            .withExtensionMain(this)
                            .build()));
        }

        void restart() {
            HiveMQExtensions all = FieldSupport.extraction()
                    .fieldValue(
                            "initializers.hiveMQExtensions", HiveMQExtensions.class, Services.initializerRegistry());
            assertThat(all.extensionStop(ID, false)).isTrue();
            all.addHiveMQExtension(new HiveMQEmbeddedExtensionImpl(ID, "1", ID, null, 0, 0, this, true));
            assertThat(all.extensionStart(ID)).isTrue();
        }

        Edge edge() {
            return Objects.requireNonNull(edge);
        }

        @Override
        public void extensionStart(ExtensionStartInput input, ExtensionStartOutput output) {
            edge = Edge.enter(config, /* admitsAll= */ true, stack.registry);
        }

        @Override
        public void extensionStop(ExtensionStopInput input, ExtensionStopOutput output) {
            edge().close();
        }
    }
}
