package io.hereabouts.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.testkit.services.Tokens;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AccessControlTest {

    @TempDir
    Path folder;

    /**
     * Writes the issuer's public keys to the file named {@code keys}, and replaces the security file with one that
     * refers to that file.
     */
    private Path write(String keys, Tokens issuer) throws IOException {
        Files.writeString(folder.resolve(keys), issuer.keySet());
        Path next = Files.writeString(folder.resolve("next.yaml"), """
                jwt: {issuer: '%s', audience: %s, algorithms: [ES256], jwks-file: %s}
                roles: {driver: {publish: [{topics: a}]}}
                """.formatted(Tokens.ISSUER, Tokens.AUDIENCE, keys));
        return Files.move(next, folder.resolve("security.yaml"), StandardCopyOption.ATOMIC_MOVE);
    }

    private static AuthenticationResult outcome(AccessControl access, Tokens issuer) {
        byte[] token =
                issuer.token("carol", Instant.now().plusSeconds(60), "driver").getBytes(StandardCharsets.UTF_8);
        return access.check(new Credentials("c", Optional.empty(), Optional.empty(), Optional.of(token)), "a")
                .join();
    }

    @Test
    void shouldFollowTheFileToOtherKeysWhenTheFormerAreGone() throws IOException {
        Tokens former = new Tokens();
        Tokens latter = new Tokens();
        Path file = write("former.json", former);
        try (AccessControl access = AccessControl.open(
                new SecuritySettings(file, Duration.ofMillis(10), false),
                new DescriptorParser(DescriptorLimits.DEFAULT),
                Clock.systemUTC(),
                reload -> {})) {
            Admission admission = ((AuthenticationResult.Admitted) outcome(access, former)).admission();
            Acl before = access.reauthorize(admission).orElseThrow();
            Files.delete(folder.resolve("former.json"));
            write("latter.json", latter);
            await().untilAsserted(() ->
                    assertThat(outcome(access, latter)).isInstanceOf(AuthenticationResult.Admitted.class));

            assertThat(access.reauthorize(admission)).isEmpty();
            assertThat(access.aclOfRoles(admission)).contains(before);
        }
    }

    @Test
    void shouldRevokeATokenWhoseKeyIsNoLongerAtTheUrl() throws IOException {
        var issuer = new AtomicReference<>(new Tokens("former"));
        HttpServer server = HttpServer.create(new InetSocketAddress("localhost", 0), 0);
        server.createContext("/", exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(200, 0);
                exchange.getResponseBody()
                        .write(Objects.requireNonNull(issuer.get()).keySet().getBytes(StandardCharsets.UTF_8));
            }
        });
        server.start();
        Tokens former = Objects.requireNonNull(issuer.get());
        Path file = write("keys", former);
        Files.writeString(
                file,
                Files.readString(file)
                        .replace(
                                "jwks-file: keys",
                                "jwks-url: 'http://localhost:"
                                        + server.getAddress().getPort() + "/'"));
        try (AccessControl access = AccessControl.open(
                new SecuritySettings(file, Duration.ofMillis(10), false),
                new DescriptorParser(DescriptorLimits.DEFAULT),
                Clock.systemUTC(),
                reload -> {})) {
            Admission admission = ((AuthenticationResult.Admitted) outcome(access, former)).admission();
            var afterChange = new CompletableFuture<Optional<Acl>>();
            access.onChange(() -> afterChange.complete(access.reauthorize(admission)));

            // An unknown key id makes the edge fetch the keys before its cache expires.
            Tokens latter = new Tokens("latter");
            issuer.set(latter);
            assertThat(outcome(access, latter)).isInstanceOf(AuthenticationResult.Admitted.class);

            assertThat(afterChange).succeedsWithin(Duration.ofSeconds(10)).isEqualTo(Optional.empty());
        } finally {
            server.stop(0);
        }
    }

    @Test
    void shouldKeepTheQueryOfTheKeysUrlOutOfErrors() throws IOException {
        String yaml =
                "jwt: {issuer: i, audience: a, algorithms: [ES256], jwks-url: '%s://127.0.0.1:1/keys?key=hunter2'}";

        assertThatThrownBy(() -> open(yaml.formatted("ftp")))
                .hasMessageContaining("jwks-url")
                .hasMessageNotContaining("hunter2");
        try (AccessControl access = open(yaml.formatted("http"))) {
            assertThat(outcome(access, new Tokens()).toString())
                    .contains("127.0.0.1:1/keys")
                    .doesNotContain("hunter2");
        }
    }

    private AccessControl open(String yaml) throws IOException {
        Path file = Files.writeString(
                folder.resolve("security.yaml"), yaml + "\nroles: {driver: {publish: [{topics: a}]}}");
        return AccessControl.open(
                new SecuritySettings(file, Duration.ofHours(1), false),
                new DescriptorParser(DescriptorLimits.DEFAULT),
                Clock.systemUTC(),
                reload -> {});
    }
}
