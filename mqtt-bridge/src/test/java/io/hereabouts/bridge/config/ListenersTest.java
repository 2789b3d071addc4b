package io.hereabouts.bridge.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.model.interest.EdgeId;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings;
import io.hereabouts.runtime.settings.StackSettings.ClientCertificate;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ListenersTest {

    @TempDir
    Path directory;

    private static EdgeConfig config(Map<String, String> settings) throws Exception {
        StackSettings loaded = Settings.load(Optional.empty(), settings, Map.of());
        return EdgeConfig.of(EdgeId.of("e"), loaded, Settings.kafka(loaded), Settings.topics(loaded));
    }

    private Map<String, String> good() throws Exception {
        Path store = Files.writeString(directory.resolve("edge.p12"), "keys");
        Path password = Files.writeString(directory.resolve("password"), "hidden\n");
        return new HashMap<>(Map.of(
                "mqtt.listeners",
                "tls,websocket,secure-websocket",
                "mqtt.host",
                "0.0.0.0",
                "mqtt.tls.keystore",
                store.toString(),
                "mqtt.tls.keystore-password-file",
                password.toString(),
                "mqtt.tls.truststore",
                store.toString(),
                "mqtt.tls.truststore-password-file",
                password.toString(),
                "mqtt.tls.client-certificate",
                "required",
                "mqtt.tls.user-from-certificate",
                "true"));
    }

    @Test
    void shouldListenByTcpAlone() throws Exception {
        assertThat(config(Map.of()).listeners()).isEqualTo(Listeners.tcp("127.0.0.1", 1883));
        assertThat(config(Map.of()).security()).isEmpty();
    }

    @Test
    void shouldListenAsTheSettingsSay() throws Exception {
        EdgeConfig config = config(good());
        assertThat(config.listeners().ports())
                .isEqualTo(Map.of(
                        MqttListener.TLS, 8883,
                        MqttListener.WEBSOCKET, 8000,
                        MqttListener.SECURE_WEBSOCKET, 8443));
        assertThat(config.listeners().tls()).hasValueSatisfying(tls -> {
            var store = new Listeners.Store(directory.resolve("edge.p12"), "hidden");
            assertThat(tls.identity()).isEqualTo(new Listeners.Keystore(store, "hidden"));
            assertThat(tls.client()).isEqualTo(ClientCertificate.REQUIRED);
        });
        assertThat(config.toString()).doesNotContain("hidden");
    }

    @Test
    void shouldTakePemFilesInPlaceOfStores() throws Exception {
        Path cert = Files.writeString(directory.resolve("fullchain.pem"), "");
        Path key = Files.writeString(directory.resolve("privkey.pem"), "");
        Map<String, String> settings = good();
        settings.put("mqtt.tls.cert", cert.toString());
        settings.put("mqtt.tls.cafile", cert.toString());
        assertThatThrownBy(() -> config(settings))
                .hasMessageContainingAll("keystore excludes mqtt.tls.cert", "truststore excludes mqtt.tls.cafile");

        settings.keySet().removeIf(name -> name.contains("store"));
        Listeners.Tls combined = config(settings).listeners().tls().orElseThrow();
        assertThat(combined.identity()).isEqualTo(new Listeners.PemPair(cert, cert, ""));
        assertThat(combined.authorities()).hasValue(new Listeners.CaFile(cert));

        settings.put("mqtt.tls.key", key.toString());
        settings.put("mqtt.tls.key-password-file", directory.resolve("password").toString());
        Listeners.Tls separate = config(settings).listeners().tls().orElseThrow();
        assertThat(separate.identity()).isEqualTo(new Listeners.PemPair(cert, key, "hidden"));
        assertThat(separate.toString()).doesNotContain("hidden");

        settings.put("mqtt.tls.key", "-----BEGIN PRIVATE KEY----- hidden");
        assertThatThrownBy(() -> config(settings))
                .hasMessageContaining("mqtt.tls.key has the content of a PEM file")
                .hasMessageNotContaining("hidden");
    }

    @Test
    void shouldRefusePemFilesThatWouldHaveNoEffect() throws Exception {
        String pem = Files.writeString(directory.resolve("edge.pem"), "").toString();

        assertThatThrownBy(() -> config(Map.of("mqtt.tls.cert", pem)))
                .hasMessageContaining("mqtt.tls.cert is set, but mqtt.listeners has neither");
        assertThatThrownBy(() -> config(Map.of("mqtt.listeners", "tls", "mqtt.tls.cert", pem, "mqtt.tls.cafile", pem)))
                .hasMessageContaining("mqtt.tls.cafile is set, but mqtt.tls.client-certificate is 'none'");
    }

    @Test
    void shouldPreferSuitesWithForwardSecrecyToTheExtraOnesAndRefuseUnusableOnes() throws Exception {
        Map<String, String> settings = good();
        assertThat(config(settings).listeners().tls().orElseThrow().cipherSuites())
                .noneMatch(suite -> suite.startsWith("TLS_RSA_"));

        settings.put("mqtt.tls.extra-cipher-suites", "ECDHE-RSA-AES128-SHA256:ECDHE-RSA-CHACHA20-POLY1305");
        assertThat(config(settings).listeners().tls().orElseThrow().cipherSuites())
                .containsSequence(CipherSuites.DEFAULTS)
                .endsWith("TLS_ECDHE_RSA_WITH_AES_128_CBC_SHA256", "TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305_SHA256");

        settings.put("mqtt.tls.extra-cipher-suites", "HIGH, RC4-SHA");
        assertThatThrownBy(() -> config(settings))
                .hasMessageContainingAll("mqtt.tls.extra-cipher-suites has 'HIGH'", "has 'RC4-SHA'");
    }

    @Test
    void shouldReportAllThatIsWrongTogether() throws Exception {
        Map<String, String> bad = good();
        bad.put("mqtt.tls.keystore", "/nowhere/edge.p12");
        bad.remove("mqtt.tls.truststore");
        bad.put("mqtt.tls.keystore-password-file", "/nowhere/password");
        assertThatThrownBy(() -> config(bad))
                .hasMessageContainingAll(
                        "mqtt.tls.keystore is '/nowhere/edge.p12', which cannot be read",
                        "mqtt.tls.keystore-password-file is '/nowhere/password', which cannot be read",
                        "mqtt.tls.cafile is missing");
        assertThatThrownBy(() -> config(Map.of("mqtt.listeners", "tls")))
                .hasMessageContaining("mqtt.tls.cert is missing");
        assertThatThrownBy(() -> config(Map.of(
                        "mqtt.listeners",
                        "tcp,websocket",
                        "mqtt.websocket.port",
                        "1883",
                        "mqtt.websocket.path",
                        "mqtt",
                        "mqtt.max-packet",
                        "10",
                        "mqtt.max-connections",
                        "-1")))
                .hasMessageContainingAll(
                        "mqtt.listeners has two listeners on the same port",
                        "mqtt.websocket.path is 'mqtt'",
                        "mqtt.max-packet is '10'",
                        "mqtt.max-connections is '-1'");
        assertThatThrownBy(() -> config(Map.of("mqtt.listeners", "tpc")))
                .hasMessageContaining("mqtt.listeners is 'tpc'");
    }

    @Test
    void shouldNeedASecurityFileThatIsThere() throws Exception {
        assertThatThrownBy(() -> config(Map.of("security.file", "/nowhere/security.yaml", "security.reload", "0s")))
                .hasMessageContainingAll("security.file is '/nowhere/security.yaml'", "security.reload");
        Path file = Files.writeString(directory.resolve("security.yaml"), "roles: {}");
        assertThat(config(Map.of("security.file", file.toString())).security()).isPresent();
    }
}
