package io.hereabouts.bridge.hivemq.host;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.hivemq.client.mqtt.MqttClientSslConfig;
import com.hivemq.client.mqtt.MqttClientSslConfigBuilder;
import com.hivemq.client.mqtt.exceptions.ConnectionClosedException;
import com.hivemq.client.mqtt.exceptions.ConnectionFailedException;
import com.hivemq.client.mqtt.mqtt5.exceptions.Mqtt5ConnAckException;
import com.hivemq.client.mqtt.mqtt5.message.connect.connack.Mqtt5ConnAckReasonCode;
import com.hivemq.embedded.EmbeddedExtension;
import com.hivemq.extension.sdk.api.ExtensionMain;
import com.hivemq.extension.sdk.api.parameter.ExtensionStartInput;
import com.hivemq.extension.sdk.api.parameter.ExtensionStartOutput;
import com.hivemq.extension.sdk.api.parameter.ExtensionStopInput;
import com.hivemq.extension.sdk.api.parameter.ExtensionStopOutput;
import com.hivemq.extension.sdk.api.services.Services;
import com.hivemq.extension.sdk.api.services.admin.AdminService;
import io.hereabouts.bridge.TestKeys;
import io.hereabouts.bridge.config.Listeners;
import io.hereabouts.bridge.config.Listeners.Store;
import io.hereabouts.schemas.settings.StackSettings.ClientCertificate;
import io.hereabouts.schemas.settings.StackSettings.MqttListener;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
class ListenersIT {

    /** Where the broker listens. */
    private static final class Admin implements ExtensionMain {
        private volatile @Nullable AdminService admin;

        @Override
        public void extensionStart(ExtensionStartInput input, ExtensionStartOutput output) {
            admin = Services.adminService();
        }

        @Override
        public void extensionStop(ExtensionStopInput input, ExtensionStopOutput output) {}

        int port() {
            return Objects.requireNonNull(admin)
                    .getServerInformation()
                    .getListener()
                    .iterator()
                    .next()
                    .getPort();
        }
    }

    private static EmbeddedBroker start(Path directory, Listeners listeners, Admin admin) throws InterruptedException {
        return EmbeddedBroker.start(
                new EmbeddedBroker.Settings(directory.resolve("hivemq"), true, listeners, 1 << 20, 100, false),
                Optional.of(EmbeddedExtension.builder()
                        .withId("t")
                        .withName("t")
                        .withVersion("1")
                        .withExtensionMain(admin)
                        .build()));
    }

    private static MqttTestClient client(int port, Store trust, @Nullable Store key) {
        MqttClientSslConfigBuilder ssl = MqttClientSslConfig.builder().trustManagerFactory(TestKeys.trust(trust));
        return MqttTestClient.builder(port, "client")
                .configure(options ->
                        options.sslConfig((key == null ? ssl : ssl.keyManagerFactory(TestKeys.key(key))).build()))
                .build();
    }

    @Test
    void shouldRefuseClientsWithoutACertificateWhereOneIsRequired(@TempDir Path directory) throws Exception {
        TestKeys keys = new TestKeys(directory);
        Store server = keys.make("localhost");
        Store sensor = keys.make("sensor");
        Store stranger = keys.make("stranger");
        Store clients = keys.trusting("clients", sensor);
        Store trust = keys.trusting("server-only", server);
        Admin admin = new Admin();
        Listeners listeners = new Listeners(
                "localhost",
                Map.of(MqttListener.TLS, 0),
                "/mqtt",
                Optional.of(
                        new Listeners.Tls(server, TestKeys.PASSWORD, Optional.of(clients), ClientCertificate.REQUIRED)),
                0,
                false);
        try (EmbeddedBroker broker = start(directory, listeners, admin)) {
            assertThat(broker).isNotNull();
            MqttTestClient known = client(admin.port(), trust, sensor);
            known.connect();
            known.disconnect();
            assertThatThrownBy(client(admin.port(), trust, null)::connect)
                    .isInstanceOfAny(ConnectionFailedException.class, ConnectionClosedException.class);
            assertThatThrownBy(client(admin.port(), trust, stranger)::connect)
                    .isInstanceOfAny(ConnectionFailedException.class, ConnectionClosedException.class);
        }
    }

    @Test
    void shouldRefuseConnectionsBeyondTheLimitWithQuotaExceeded(@TempDir Path directory) throws Exception {
        Admin admin = new Admin();
        Listeners listeners =
                new Listeners("localhost", Map.of(MqttListener.TCP, 0), "/mqtt", Optional.empty(), 2, false);
        try (EmbeddedBroker broker = start(directory, listeners, admin)) {
            assertThat(broker).isNotNull();
            MqttTestClient first = MqttTestClient.connected(admin.port(), "first");
            MqttTestClient second = MqttTestClient.connected(admin.port(), "second");
            Mqtt5ConnAckException refused = catchThrowableOfType(
                    Mqtt5ConnAckException.class, () -> MqttTestClient.connected(admin.port(), "third"));
            assertThat(refused.getMqttMessage().getReasonCode()).isEqualTo(Mqtt5ConnAckReasonCode.QUOTA_EXCEEDED);

            first.disconnect();
            await().ignoreExceptionsInstanceOf(Mqtt5ConnAckException.class)
                    .untilAsserted(() ->
                            MqttTestClient.connected(admin.port(), "third").disconnect());
            second.disconnect();
        }
    }
}
