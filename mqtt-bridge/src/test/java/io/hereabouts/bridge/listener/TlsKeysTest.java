package io.hereabouts.bridge.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.hereabouts.bridge.TestKeys;
import io.hereabouts.bridge.config.CipherSuites;
import io.hereabouts.bridge.config.Listeners;
import io.hereabouts.bridge.config.Listeners.Store;
import io.hereabouts.runtime.settings.StackSettings.ClientCertificate;
import io.hereabouts.runtime.settings.WatchedFile;
import io.netty.handler.ssl.SslContext;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.time.Instant;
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

    private static void read(Store keystore, String keyPassword, Optional<Listeners.Authorities> truststore) {
        watch(new Listeners.Keystore(keystore, keyPassword), truststore).close();
    }

    private static WatchedFile<SslContext> watch(Listeners.Identity identity, Optional<Listeners.Authorities> trust) {
        var settings = new Listeners.Tls(identity, trust, ClientCertificate.OPTIONAL, CipherSuites.DEFAULTS);
        return TlsKeys.watch(settings, Duration.ofMillis(10));
    }

    /** Replaces a file in one step, so that no check sees half of it. */
    private Path replace(String name, String text) throws IOException {
        Path next = Files.writeString(server.file().resolveSibling("next"), text);
        return Files.move(next, next.resolveSibling(name), StandardCopyOption.ATOMIC_MOVE);
    }

    private String certificate(Store store) throws IOException {
        return Files.readString(keys.pem(store));
    }

    @Test
    void shouldKeepTheOldPairUntilBothPemFilesAreRenewed() throws Exception {
        Store renewed = keys.make("renewed");
        Path cert = replace("fullchain.pem", certificate(server));
        Path key = replace("privkey.pem", TestKeys.pemKey(server));
        try (var watched = watch(new Listeners.PemPair(cert, key, ""), Optional.empty())) {
            SslContext old = watched.content();

            replace("fullchain.pem", certificate(renewed));
            await().until(() -> watched.refusal().isPresent());
            assertThat(watched.refusal().orElseThrow())
                    .startsWith("mqtt.tls.key " + key + " has a private key that does not match")
                    .contains("CN=renewed");
            assertThat(watched.content()).isSameAs(old);

            replace("privkey.pem", TestKeys.pemKey(renewed));
            await().until(() -> watched.refusal().isEmpty());
            assertThat(watched.content()).isNotSameAs(old);

            Files.delete(key);
            await().until(() -> watched.refusal().isPresent());
            assertThat(watched.refusal().orElseThrow()).startsWith("mqtt.tls.key " + key + " cannot be read");
        }
    }

    @Test
    void shouldNotReplaceAValidCertificateWithAnExpiredOne() throws Exception {
        Store expired = keys.make("expired", Instant.parse("2020-05-04T00:00:00Z"));
        Path both = replace("both.pem", TestKeys.pemKey(expired) + certificate(expired));
        try (var watched = watch(new Listeners.PemPair(both, both, ""), Optional.empty())) {
            SslContext first = watched.content();
            replace("both.pem", TestKeys.pemKey(server) + certificate(server));
            SslContext valid = await().until(watched::content, now -> !now.equals(first));

            replace("both.pem", TestKeys.pemKey(expired) + certificate(expired));

            await().until(() ->
                    watched.refusal().isPresent() || !watched.content().equals(valid));
            assertThat(watched.refusal()).get().asString().contains("expired at 2020-05-04T00:00:00Z");
            assertThat(watched.content()).isSameAs(valid);
        }
    }

    @Test
    void shouldReloadTheAuthoritiesOfClientsBesideOneCombinedFile() throws Exception {
        Path both = replace("both.pem", TestKeys.pemKey(server) + certificate(server));
        Path authorities = replace("ca.pem", certificate(server));
        try (var watched =
                watch(new Listeners.PemPair(both, both, ""), Optional.of(new Listeners.CaFile(authorities)))) {
            SslContext old = watched.content();

            replace("ca.pem", "");
            await().until(() -> watched.refusal().isPresent());
            assertThat(watched.refusal().orElseThrow())
                    .startsWith("mqtt.tls.cafile " + authorities + ": has no certificate");

            replace("ca.pem", certificate(keys.make("other")));
            await().until(() -> watched.refusal().isEmpty());
            assertThat(watched.content()).isNotSameAs(old);
        }
    }

    @Test
    void shouldNameTheSettingForTheKeyIfTheCertificateHasNone() {
        Path cert = keys.pem(server);

        assertThatThrownBy(() -> watch(new Listeners.PemPair(cert, cert, ""), Optional.empty()))
                .hasMessageStartingWith("mqtt.tls.cert " + cert
                        + ": mqtt.tls.key names no other file, and this one has no private key");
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
