package io.hereabouts.bridge;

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
import io.hereabouts.bridge.config.CipherSuites;
import io.hereabouts.bridge.config.Listeners;
import io.hereabouts.bridge.config.Listeners.Store;
import io.hereabouts.runtime.settings.StackSettings.ClientCertificate;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ListenersIT {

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
        Listeners listeners = new Listeners(
                "localhost",
                Map.of(MqttListener.TLS, 0),
                "/mqtt",
                Optional.of(new Listeners.Tls(
                        new Listeners.Keystore(server, TestKeys.PASSWORD),
                        Optional.of(clients),
                        ClientCertificate.REQUIRED,
                        CipherSuites.DEFAULTS)),
                0,
                false);
        try (EdgeStack stack = new EdgeStack()) {
            Edge edge = stack.edge("e", config -> config.listen(listeners));
            MqttTestClient known = client(edge.port(), trust, sensor);
            known.connect();
            known.disconnect();
            assertThatThrownBy(client(edge.port(), trust, null)::connect)
                    .isInstanceOfAny(ConnectionFailedException.class, ConnectionClosedException.class);
            assertThatThrownBy(client(edge.port(), trust, stranger)::connect)
                    .isInstanceOfAny(ConnectionFailedException.class, ConnectionClosedException.class);
        }
    }

    @Test
    void shouldRefuseConnectionsBeyondTheLimitWithQuotaExceeded() {
        Listeners listeners =
                new Listeners("localhost", Map.of(MqttListener.TCP, 0), "/mqtt", Optional.empty(), 2, false);
        try (EdgeStack stack = new EdgeStack()) {
            Edge edge = stack.edge("e", config -> config.listen(listeners));
            MqttTestClient first = MqttTestClient.connected(edge.port(), "first");
            MqttTestClient second = MqttTestClient.connected(edge.port(), "second");
            Mqtt5ConnAckException refused = catchThrowableOfType(
                    Mqtt5ConnAckException.class, () -> MqttTestClient.connected(edge.port(), "third"));
            assertThat(refused.getMqttMessage().getReasonCode()).isEqualTo(Mqtt5ConnAckReasonCode.QUOTA_EXCEEDED);

            first.disconnect();
            await().ignoreExceptionsInstanceOf(Mqtt5ConnAckException.class)
                    .untilAsserted(
                            () -> MqttTestClient.connected(edge.port(), "third").disconnect());
            second.disconnect();
        }
    }

    @Test
    void shouldUseARenewedCertificateWithoutARestart(@TempDir Path before, @TempDir Path after) throws Exception {
        TestKeys oldKeys = new TestKeys(before);
        TestKeys newKeys = new TestKeys(after);
        Store served = oldKeys.make("localhost");
        Store renewed = newKeys.make("localhost");
        Store trustsRenewed = newKeys.trusting("trust", renewed);
        var tls = new Listeners.Tls(
                new Listeners.Keystore(served, TestKeys.PASSWORD),
                Optional.empty(),
                ClientCertificate.NONE,
                CipherSuites.DEFAULTS);
        var listeners = new Listeners("localhost", Map.of(MqttListener.TLS, 0), "/mqtt", Optional.of(tls), 0, false);
        try (EdgeStack stack = new EdgeStack()) {
            int port = stack.edge("e", config -> config.listen(listeners).set("security.reload", "50ms"))
                    .port();
            assertThatThrownBy(client(port, trustsRenewed, null)::connect)
                    .isInstanceOf(ConnectionFailedException.class);

            Files.copy(renewed.file(), served.file(), StandardCopyOption.REPLACE_EXISTING);

            await().ignoreExceptions()
                    .untilAsserted(
                            () -> client(port, trustsRenewed, null).connect().disconnect());
        }
    }
}
