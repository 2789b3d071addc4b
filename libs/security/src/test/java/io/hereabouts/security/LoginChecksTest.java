package io.hereabouts.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.password4j.BcryptFunction;
import io.hereabouts.schemas.descriptor.DescriptorLimits;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.security.AuthenticationResult.Denied;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LoginChecksTest {

    private static final String NAT = "192.0.2.1";
    private static final int FLOOD = 200;
    private static final String SLOW =
            BcryptFunction.getInstance(4).hash("secret").getResult();

    private volatile Instant now = Instant.EPOCH;
    private volatile Policy policy;
    private final LoginChecks logins = new LoginChecks(() -> policy, () -> now);

    @BeforeEach
    void load() throws Exception {
        load("ann", SLOW);
    }

    private void load(String user, String hash) throws Exception {
        String text = """
                users:
                  %s: {password: '%s', roles: [r]}
                  device: {password: '%s', roles: [r]}
                roles: {r: {publish: [{topics: a}]}}
                """.formatted(user, hash, PasswordHash.ofSecret("secret"));
        policy = new SecurityFile(new DescriptorParser(DescriptorLimits.DEFAULT), Path.of(""), () -> now).parse(text);
    }

    @AfterEach
    void close() {
        logins.close();
    }

    private CompletableFuture<String> start(String user, String password, String address) {
        return start("c", user, password, address);
    }

    private CompletableFuture<String> start(String client, String user, String password, String address) {
        var credentials =
                new Credentials(client, Optional.empty(), Optional.of(user), Optional.of(password.getBytes(UTF_8)));
        return logins.check(credentials, address, true)
                .thenApply(result -> result instanceof Denied denied ? denied.reason() : "admitted");
    }

    private String login(String user, String password) {
        return start(user, password, NAT).join();
    }

    @Test
    void shouldRefuseACachedPasswordAfterItIsChangedOrRevoked() throws Exception {
        assertThat(login("ann", "new")).isEqualTo("bad_credentials");
        assertThat(login("ann", "secret")).isEqualTo("admitted");

        String changed = BcryptFunction.getInstance(4).hash("new").getResult();
        load("ann", changed);
        assertThat(login("ann", "secret")).isEqualTo("bad_credentials");
        assertThat(login("ann", "new")).isEqualTo("admitted");

        load("bob", changed);
        assertThat(login("ann", "new")).isEqualTo("bad_credentials");
    }

    @Test
    void shouldAdmitSecretsAndVerifiedPasswordsWithoutAQueue() {
        login("ann", "secret");

        for (int i = 0; i < 1_000; i++) {
            assertThat(start("ann", "secret", NAT)).isCompletedWithValue("admitted");
            assertThat(start("device", "secret", NAT)).isCompletedWithValue("admitted");
        }
    }

    @Test
    void shouldAdmitOthersFromAnAddressWithManyUnknownUsers() {
        List<CompletableFuture<String>> flood = new ArrayList<>();
        for (int i = 0; i < 2_000; i++) {
            flood.add(start("unknown-" + i, "secret", NAT));
        }

        assertThat(login("ann", "secret")).isEqualTo("admitted");
        assertThat(login("device", "secret")).isEqualTo("admitted");
        assertThat(flood).map(CompletableFuture::join).containsOnly("bad_credentials");
    }

    @Test
    void shouldAdmitASharedUserWhileOneDeviceRepeatsAWrongPassword() {
        for (int i = 0; i < 2 * LoginChecks.FAILURES_PER_ADDRESS; i++) {
            assertThat(login("device", "outdated")).isEqualTo("bad_credentials");
        }
        assertThat(login("device", "secret")).isEqualTo("admitted");
    }

    @ParameterizedTest
    @ValueSource(strings = {"ann", "device"})
    void shouldLimitGuessesByIpv6Network(String user) {
        start("own", user, "secret", NAT).join();
        for (int i = 0; i < FLOOD; i++) {
            var _ = start(user, "guess" + i, "2001:db8:0:1:" + i + "::1");
        }

        String sameNetwork = "[2001:db8:0:1:0:0:0:ffff]";
        assertThat(start(user, "secret", sameNetwork).join()).isEqualTo("many_failures");
        assertThat(start(user, "secret", "2001:db8:0:2::1").join()).isEqualTo("admitted");
        now = now.plusSeconds(5);
        assertThat(start(user, "secret", sameNetwork).join()).isEqualTo("admitted");
    }

    private List<CompletableFuture<String>> guess(String client, String user, int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> start(client, user, UUID.randomUUID().toString(), NAT))
                .toList();
    }

    @Test
    void shouldAdmitAGeneratedSecretAtOnceDuringAnyFloodOfGuesses() throws Exception {
        String secret = PasswordHash.newSecret();
        load("van", PasswordHash.ofSecret(secret));
        guess("van", "van", FLOOD);

        assertThat(start("van", "van", PasswordHash.newSecret(), NAT)).isCompletedWithValue("many_failures");
        assertThat(start("van", "van", secret, NAT)).isCompletedWithValue("admitted");
    }

    @Test
    void shouldAdmitAClientThatHasLoggedInBeforeDuringAnyFloodFromOtherClientIds() {
        assertThat(start("phone", "ann", "secret", "192.0.2.99").join()).isEqualTo("admitted");
        guess("guesser", "ann", FLOOD);

        assertThat(start("phone", "ann", "secret", NAT)).isCompletedWithValue("admitted");
    }

    @Test
    void shouldDelayARightPasswordLikeAWrongOneInsteadOfRefusingIt() {
        login("ann", "secret");
        guess("c", "ann", LoginChecks.FAILURES_PER_ADDRESS + 2);

        long begin = System.nanoTime();
        assertThat(login("ann", "secret")).isEqualTo("admitted");
        assertThat(Duration.ofNanos(System.nanoTime() - begin)).isGreaterThanOrEqualTo(Duration.ofMillis(600));
    }

    @Test
    void shouldAdmitAKnownClientWhoseIdTheGuesserUses() {
        start("device", "device", "secret", NAT).join();
        guess("device", "device", FLOOD);

        CompletableFuture<String> wrong = start("device", "device", "guess", NAT);
        CompletableFuture<String> right = start("device", "device", "secret", NAT);

        assertThat(right.join()).isEqualTo("admitted");
        assertThat(wrong.join()).isEqualTo("many_failures");
    }
}
