package io.hereabouts.security;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.net.InetAddresses;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.security.AuthenticationResult.Denied;
import java.net.Inet6Address;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HexFormat;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether and on which thread the credentials of an MQTT or HTTP login are checked. Slow hashes and tokens each
 * have a thread pool. All other credentials are checked on the calling thread, so they never wait in a queue.
 *
 * <p>Many clients can share an IP address. An address with too many failed logins is therefore refused only for the
 * user names that have recently failed from that address. Repeating a wrong password counts only once, because a
 * misconfigured device is not guessing. Thread-safe.
 */
final class LoginChecks implements AutoCloseable {

    static final int FAILURES_PER_ADDRESS = 50;

    private static final Logger LOG = LoggerFactory.getLogger(LoginChecks.class);
    private static final Denied RATE_LIMITED = new Denied(
            "many_failures",
            ReasonCode.CONNECTION_RATE_EXCEEDED,
            "too many failed logins from this address, try again later",
            "not checked");

    /** @param network the key of the client's address; see {@link #networkOf} */
    private record Login(Credentials credentials, String network, boolean mayBeGuess) {

        String user() {
            return credentials.user().orElse("");
        }

        /** Returns a key of a fixed size, because a user name can have 64 KiB. */
        String userAtNetwork() {
            return Sha256.shortHex(network + " " + user());
        }
    }

    private final Supplier<Policy> policy;
    private final InstantSource monotonic;
    private final AuthenticationExecutor slowHashes = new AuthenticationExecutor();
    private final AuthenticationExecutor tokens = new AuthenticationExecutor();
    private final PasswordCache passwords = new PasswordCache();
    private final LoginRateLimiter failuresByNetwork =
            new LoginRateLimiter(FAILURES_PER_ADDRESS, Duration.ofMillis(200));
    private final LoginRateLimiter failuresByUser = new LoginRateLimiter(1, Duration.ofSeconds(10));

    LoginChecks(Supplier<Policy> policy, InstantSource monotonic) {
        this.policy = policy;
        this.monotonic = monotonic;
    }

    /**
     * Checks credentials without blocking. The future never fails.
     *
     * @param mayBeGuess false to skip the rate limit, for credentials that the server has kept since a successful login
     */
    CompletableFuture<AuthenticationResult> check(Credentials credentials, String address, boolean mayBeGuess) {
        Policy current = policy.get();
        if (credentials.certificate().isPresent() || credentials.password().isEmpty()) {
            return completedFuture(Authentication.check(current, credentials));
        }
        var login = new Login(credentials, networkOf(address), mayBeGuess);
        if (Authentication.hasToken(current, credentials)) {
            // A token cannot be guessed, so failures only lower the priority.
            return submit(tokens, new Login(credentials, login.network(), /* mayBeGuess= */ false));
        }
        if (isRateLimited(login)) {
            return completedFuture(RATE_LIMITED);
        }
        byte[] password = credentials.password().get();
        Optional<Boolean> matches = current.password(login.user())
                .map(hash -> passwords.matchesQuickly(login.user(), hash, password))
                .orElse(Optional.of(false));
        if (matches.isEmpty()) {
            return submit(slowHashes, login);
        }
        AuthenticationResult result = authenticate(current, login, (hash, sent) -> matches.get());
        // An immediate refusal would show that the name is not that of a user with a slow hash.
        return matches.get()
                ? completedFuture(result)
                : new CompletableFuture<AuthenticationResult>()
                        .completeOnTimeout(result, passwords.lastHashNanos(), TimeUnit.NANOSECONDS);
    }

    private CompletableFuture<AuthenticationResult> submit(AuthenticationExecutor executor, Login login) {
        var result = new CompletableFuture<AuthenticationResult>();
        boolean isLowPriority = isNetworkOverLimit(login) || hasUserFailedRecently(login);
        // The rate limit is tested again, because other guesses may have failed while this login was in the queue.
        Runnable check = () -> result.complete(
                isRateLimited(login)
                        ? RATE_LIMITED
                        : authenticate(
                                policy.get(),
                                login,
                                (hash, password) -> passwords.matches(login.user(), hash, password)));
        return executor.submit(login.network(), isLowPriority, check) ? result : completedFuture(Denied.BUSY);
    }

    private AuthenticationResult authenticate(Policy current, Login login, BiPredicate<PasswordHash, byte[]> matcher) {
        Credentials credentials = login.credentials();
        try {
            AuthenticationResult result = Authentication.check(current, credentials, matcher);
            if (result instanceof Denied denied
                    && denied.code() == ReasonCode.BAD_USER_NAME_OR_PASSWORD
                    && passwords.addWrong(
                            login.user(),
                            current.password(login.user()),
                            credentials.password().orElseThrow())) {
                failuresByNetwork.failed(login.network(), monotonic.millis());
                failuresByUser.failed(login.userAtNetwork(), monotonic.millis());
            }
            return result;
        } catch (RuntimeException e) {
            LOG.error("Failed to check the credentials of client {}", Audit.quoted(credentials.client()), e);
            return new Denied("bug", ReasonCode.UNSPECIFIED_ERROR, "internal error", e.toString());
        }
    }

    private boolean isRateLimited(Login login) {
        return login.mayBeGuess() && isNetworkOverLimit(login) && hasUserFailedRecently(login);
    }

    private boolean isNetworkOverLimit(Login login) {
        return failuresByNetwork.isLimited(login.network(), monotonic.millis());
    }

    private boolean hasUserFailedRecently(Login login) {
        return failuresByUser.isLimited(login.userAtNetwork(), monotonic.millis());
    }

    /** Returns the key under which logins are limited. In IPv6, one host can use all addresses of a /64 network. */
    private static String networkOf(String address) {
        if (!address.contains(":")) {
            return address;
        }
        // Jetty writes brackets, and a link-local address has a zone.
        String literal = address.replaceAll("[\\[\\]]|%.*", "");
        return InetAddresses.isInetAddress(literal) && InetAddresses.forString(literal) instanceof Inet6Address ipv6
                ? HexFormat.of().formatHex(ipv6.getAddress(), 0, Long.BYTES)
                : address;
    }

    @Override
    public void close() {
        slowHashes.close();
        tokens.close();
    }
}
