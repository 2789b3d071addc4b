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
import io.hereabouts.bridge.EdgeStack.Client;
import io.hereabouts.bridge.hivemq.HiveMq;
import io.hereabouts.model.interest.EdgeId;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.assertj.core.util.introspection.FieldSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The edge is stopped and started in a HiveMQ that goes on, with its clients. HiveMQ CE has no switch for that, so the
 * test calls what starts and stops its extensions.
 */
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
    void shouldHaveClientsConnectAnewAndLeaveNoOrphans(boolean keepsSessions, @TempDir Path folder)
            throws InterruptedException {
        stack.pipeline().define(EdgeStack.neighborhood(ZONE), "x");
        Extension extension = new Extension(Optional.of(folder).filter(there -> keepsSessions));
        HiveMq hivemq = extension.startBroker();
        try (hivemq) {
            Client lasting = new Client(extension.edge(), "lasting");
            resume(lasting);
            lasting.subscribe("lasting", QOS_1, "neighborhood", ZONE);
            Client passing = stack.client(extension.edge(), "passing");
            passing.subscribe("passing", QOS_1, "neighborhood", ZONE);
            Client publisher = stack.client(extension.edge(), "publisher");

            extension.restart();

            assertThat(List.of(lasting, passing, publisher))
                    .extracting(client -> client.disconnect().getReasonCode())
                    .containsOnly(Mqtt5DisconnectReasonCode.ADMINISTRATIVE_ACTION);
            Client back = new Client(extension.edge(), "lasting");
            assertThat(resume(back)).isEqualTo(keepsSessions);
            if (!keepsSessions) {
                back.subscribe("lasting", QOS_1, "neighborhood", ZONE);
            }
            back.publish("lasting", QOS_1, "heard again", "entity", "x");
            await().untilAsserted(() -> assertThat(back.payloads()).containsExactly("heard again"));
            awaitOnlyLasting(stack.topics.subscriptions());
            awaitOnlyLasting(stack.topics.interests());
        }
    }

    @Test
    @Timeout(120)
    void shouldStartThoughAClientReadsNothingAndTakeNothingFromIt() throws Exception {
        Extension extension = new Extension(Optional.empty());
        HiveMq hivemq = extension.startBroker();
        try (hivemq;
                RawMqtt deaf = new RawMqtt(extension.edge().port(), "127.0.0.1")) {
            deaf.connect("deaf".getBytes(StandardCharsets.UTF_8), "", "", new byte[0]);
            assertThat(deaf.reason()).isZero();
            deaf.subscribe(new byte[0], "noise", 0);
            assertThat(deaf.granted(1)).containsExactly(0);
            Client publisher = stack.client(extension.edge(), "publisher");
            for (int megabytes = 0; megabytes < 30; megabytes++) {
                publisher.publish("noise", QOS_1, "x".repeat(1_000_000));
            }

            extension.restart();

            Client later = stack.client(extension.edge(), "later");
            later.subscribe("calm", QOS_1);
            // a PUBLISH of QoS 0 to "calm", without properties and payload
            deaf.send(0x30, new byte[] {0, 4, 'c', 'a', 'l', 'm', 0});
            later.publish("calm", QOS_1, "heard");
            await().during(Duration.ofSeconds(1))
                    .untilAsserted(() -> assertThat(later.payloads()).containsExactly("heard"));
        }
    }

    private void awaitOnlyLasting(String table) {
        await().atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> assertThat(stack.table(table).keySet())
                        .singleElement()
                        .asString()
                        .contains("lasting"));
    }

    /** Connects; returns whether there was a session. */
    private static boolean resume(Client client) {
        return client.mqtt
                .connectWith()
                .cleanStart(false)
                .sessionExpiryInterval(3_600)
                .send()
                .isSessionPresent();
    }

    private final class Extension implements ExtensionMain {
        private final EdgeConfig config;
        private volatile @Nullable Edge edge;

        Extension(Optional<Path> sessions) {
            config = EdgeConfig.builder(EdgeId.of("e"), stack.kafka, stack.topics)
                    .sessions(sessions)
                    .build();
        }

        HiveMq startBroker() throws InterruptedException {
            return HiveMq.start(
                    EdgeBroker.settings(config),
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
