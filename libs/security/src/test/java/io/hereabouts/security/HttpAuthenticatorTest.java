package io.hereabouts.security;

import static io.hereabouts.security.HttpAuthenticator.basic;
import static org.assertj.core.api.Assertions.assertThat;

import com.password4j.BcryptFunction;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.testkit.services.Tokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests HTTP authentication from a rate-limited address. Before each test, the failed logins of Mallory
 * trigger the limit.
 */
class HttpAuthenticatorTest {

    private static final String ANN = basic("ann", "secret");
    private static final String SECRET = PasswordHash.newSecret();

    private volatile Instant now = Instant.now();
    private volatile Instant monotonic = Instant.EPOCH;
    private final Tokens issuer = new Tokens();
    private final String carol = "Bearer " + issuer.token("carol", now.plusSeconds(600), "reader");
    private AccessControl access;
    private HttpAuthenticator authenticator;

    @BeforeEach
    void limitTheAddress(@TempDir Path directory) throws IOException {
        Files.writeString(directory.resolve("keys.json"), issuer.keySet());
        Path file = Files.writeString(directory.resolve("security.yaml"), """
                jwt: {issuer: '%s', audience: %s, algorithms: [ES256], jwks-file: keys.json}
                users: {ann: {password: '%s', roles: [reader]}, script: {password: '%s', roles: [reader]}}
                roles: {reader: {permissions: [read-world]}}
                """.formatted(
                        Tokens.ISSUER,
                        Tokens.AUDIENCE,
                        BcryptFunction.getInstance(4).hash("secret").getResult(),
                        PasswordHash.ofSecret(SECRET)));
        access = new AccessControl(
                new SecuritySettings(file, Duration.ofHours(1), false),
                new DescriptorParser(DescriptorLimits.DEFAULT),
                () -> now,
                () -> monotonic,
                reload -> {});
        authenticator = new HttpAuthenticator(Optional.of(access), new Audit(() -> now));
        guess("mallory", 401);
        flood("mallory");
        guess("mallory", 429);
    }

    @AfterEach
    void close() {
        access.close();
    }

    @Test
    void shouldAdmitOtherCredentialsUntilTheyExpire() {
        assertThat(status(ANN)).isEqualTo(200);
        assertThat(status(carol)).isEqualTo(200);

        now = now.plusSeconds(700);
        monotonic = monotonic.plusSeconds(700);
        assertThat(status(carol)).isEqualTo(401);
    }

    @Test
    void shouldTakeAnEmptyUserNameAndPasswordForAnAnonymousCaller() {
        assertThat(authenticator.authenticate(basic("", ""), "192.0.2.1").user())
                .isEmpty();
    }

    @Test
    void shouldNeitherBeginNorEndALockOutWhenTheWallClockIsStepped() {
        now = now.minusSeconds(3_600);
        assertThat(status(ANN)).isEqualTo(200);

        now = now.plusSeconds(7_200);
        guess("mallory", 429);
    }

    @Test
    void shouldLimitGuessesAtAVerifiedPasswordButKeepItsLogin() {
        assertThat(status(basic("ann", "wrong"))).isEqualTo(401);
        guess("ann", 429);

        assertThat(status(ANN)).isEqualTo(429);
        assertThat(authenticator.reauthenticate(ANN, "proxy").user()).hasValue("ann");
        assertThat(authenticator.authenticate(ANN, "elsewhere").user()).hasValue("ann");
    }

    @Test
    void shouldAdmitARightPasswordInItsTurnBetweenGuesses() {
        assertThat(status(ANN)).isEqualTo(200);
        assertThat(status(basic("ann", "wrong"))).isEqualTo(401);
        monotonic = monotonic.plusSeconds(4);
        assertThat(status(basic("ann", "guess"))).isEqualTo(401);

        assertThat(status(ANN)).isEqualTo(200);
    }

    @Test
    void shouldAdmitAGeneratedSecretDuringAFloodOfGuesses() {
        flood("script");

        assertThat(status(basic("script", PasswordHash.newSecret()))).isEqualTo(429);
        assertThat(status(basic("script", SECRET))).isEqualTo(200);
    }

    /** Sends more guesses at once than may wait for their turn. */
    private void flood(String user) {
        for (int i = 0; i < LoginChecks.FAILURES_PER_ADDRESS; i++) {
            var _ = access.check(HttpAuthenticator.credentials(basic(user, "flood" + i)), "proxy");
        }
    }

    private void guess(String user, int expectedStatus) {
        for (int i = 0; i < LoginChecks.FAILURES_PER_ADDRESS; i++) {
            assertThat(status(basic(user, "guess" + i))).isEqualTo(expectedStatus);
        }
    }

    private int status(String authorization) {
        try {
            authenticator.authenticate(authorization, "proxy").require(Permission.READ_WORLD);
            return 200;
        } catch (HttpStatusException e) {
            return e.status();
        }
    }
}
