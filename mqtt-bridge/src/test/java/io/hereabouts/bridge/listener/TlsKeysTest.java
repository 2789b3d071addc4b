package io.hereabouts.bridge.listener;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.hereabouts.bridge.TestKeys;
import io.hereabouts.bridge.config.CipherSuites;
import io.hereabouts.bridge.config.Listeners;
import io.hereabouts.bridge.config.Listeners.Store;
import io.hereabouts.runtime.settings.StackSettings.ClientCertificate;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class TlsKeysTest {

    private static final String UNREADABLE = "is not a PKCS #12 or JKS file with the given password";

    private final TestKeys keys;
    private final Store server;

    TlsKeysTest(@TempDir Path directory) {
        keys = new TestKeys(directory);
        server = keys.make("localhost");
    }

    private static void read(Store keystore, String keyPassword, Optional<Store> truststore) {
        var settings =
                new Listeners.Tls(keystore, keyPassword, truststore, ClientCertificate.OPTIONAL, CipherSuites.DEFAULTS);
        TlsKeys.watch(settings, Duration.ofHours(1)).close();
    }

    @Test
    void shouldNameTheKeystoreIfOneOfItsPasswordsIsWrong() {
        assertThatThrownBy(() -> read(new Store(server.file(), "wrong-secret"), TestKeys.PASSWORD, Optional.empty()))
                .hasMessageStartingWith("mqtt.tls.keystore " + server + ": " + UNREADABLE)
                .hasMessageNotContaining("wrong-secret");
        assertThatThrownBy(() -> read(server, "wrong-secret", Optional.empty()))
                .hasMessageStartingWith("mqtt.tls.keystore " + server + ": " + UNREADABLE)
                .hasMessageNotContaining("wrong-secret");
    }

    @Test
    void shouldRefuseAKeystoreWithoutAKey() {
        Store certificates = keys.trusting("certificates", server);

        assertThatThrownBy(() -> read(certificates, TestKeys.PASSWORD, Optional.empty()))
                .hasMessage("mqtt.tls.keystore " + certificates + ": has no private key");
    }

    @Test
    void shouldNameTheTruststoreIfItIsInvalid() throws IOException {
        var truststore = new Store(Files.writeString(server.file().resolveSibling("trust.pem"), "text"), "");

        assertThatThrownBy(() -> read(server, TestKeys.PASSWORD, Optional.of(truststore)))
                .hasMessageContaining("mqtt.tls.truststore " + truststore + " " + UNREADABLE);
    }
}
