package io.hereabouts.security;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityScope;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.Shares;
import io.hereabouts.security.AuthenticationResult.Admitted;
import io.hereabouts.security.AuthenticationResult.Denied;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates HTTP requests by the current security file, with the same users, tokens and rate limit as MQTT logins.
 * Thread-safe.
 */
public final class HttpAuthenticator {

    private static final int MAX_VERIFIED = 10_000;
    private static final int TIMEOUT_SECONDS = 5;

    /**
     * The sender of an HTTP request, and its permissions.
     *
     * @param user empty if anonymous
     * @param state the entities for which the caller has {@code read-state}
     * @param history the entities for which the caller has {@code read-history}
     * @param topicFilters the topic filters of the caller's grants to subscribe, except those with a client id
     * @param publishes whether one of the caller's roles has a grant to publish
     */
    public record Caller(
            Optional<String> user,
            Set<Permission> permissions,
            EntityScope state,
            EntityScope history,
            List<TopicFilter> topicFilters,
            boolean publishes) {

        public Caller {
            permissions = Set.copyOf(permissions);
            topicFilters = List.copyOf(topicFilters);
        }

        /** Returns whether the caller has a grant to subscribe. */
        public boolean subscribes() {
            return !topicFilters.isEmpty();
        }

        public boolean may(Permission permission) {
            return permissions.contains(permission);
        }

        /**
         * Checks that the caller has a permission.
         *
         * @throws HttpStatusException if the caller lacks it: 401 for an anonymous caller, otherwise 403
         */
        public void require(Permission permission) {
            require(may(permission), "the permission " + permission);
        }

        /** Checks like {@link #require(Permission)} that the caller may read the latest state of an entity. */
        public void requireStateOf(EntityId entity) {
            require(state.contains(entity.value()), "the permission read-state for entity '" + entity + "'");
        }

        /** Checks like {@link #require(Permission)} that the caller may read the history of an entity. */
        public void requireHistoryOf(EntityId entity) {
            require(history.contains(entity.value()), "the permission read-history for entity '" + entity + "'");
        }

        /**
         * Rejects the request unless {@code granted} is true.
         *
         * @param needed describes the required right in the error message, such as "a grant to publish"
         * @throws HttpStatusException if {@code granted} is false: 401 for an anonymous caller, otherwise 403
         */
        public void require(boolean granted, String needed) {
            if (!granted) {
                throw user.isPresent()
                        ? new HttpStatusException(403, "user '" + user.get() + "' lacks " + needed)
                        : new HttpStatusException(401, "credentials with " + needed + " are needed");
            }
        }

        /**
         * Returns the name under which {@link Shares} counts the caller's concurrent requests. All anonymous callers
         * have the empty name, and so count as one user.
         */
        public String owner() {
            return user.orElse("");
        }
    }

    private final Optional<AccessControl> access;
    private final Audit audit;
    private final String salt = UUID.randomUUID().toString();
    private final Cache<String, Boolean> tokenDigests =
            Caffeine.newBuilder().maximumSize(MAX_VERIFIED).build();

    /** Limits how many threads of the HTTP server wait for a check of credentials, with a share for each IP address. */
    private final Shares checks = new Shares("logins", 64, Duration.ZERO);

    /** @param access empty without a security file, in which case every caller may do everything */
    public HttpAuthenticator(Optional<AccessControl> access, Audit audit) {
        this.access = access;
        this.audit = audit;
    }

    /** Returns whether there is a security file. */
    public boolean isSecured() {
        return access.isPresent();
    }

    /** Builds an HTTP Basic {@code Authorization} header. If the password is a token, the user name may be empty. */
    public static String basic(String user, String password) {
        return "Basic " + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Parses an {@code Authorization} header. A null header gives the credentials of an anonymous client.
     *
     * @throws HttpStatusException 401 if the scheme is neither {@code Basic} nor {@code Bearer}
     */
    public static Credentials credentials(@Nullable String authorization) {
        if (authorization == null) {
            return new Credentials("", Optional.empty(), Optional.empty(), Optional.empty());
        }
        String[] header = authorization.strip().split(" +", 2);
        String pair = header.length < 2
                ? ""
                : switch (header[0].toLowerCase(Locale.ROOT)) {
                    case "basic" -> decode(header[1]);
                    case "bearer" -> ":" + header[1];
                    default -> "";
                };
        int colon = pair.indexOf(':');
        if (colon < 0) {
            throw new HttpStatusException(
                    401, "Authorization: expected Basic with user:password, or Bearer with a token");
        }
        return new Credentials(
                "",
                Optional.empty(),
                Optional.of(pair.substring(0, colon)),
                Optional.of(pair.substring(colon + 1).getBytes(StandardCharsets.UTF_8)));
    }

    /**
     * Authenticates a request. Blocks for up to 5 s if the password must be hashed, or must wait for its turn.
     *
     * @param authorization the {@code Authorization} header; null for an anonymous caller, who gets the roles that the
     *     security file lists under {@code anonymous}
     * @param address the IP address that the request comes from
     * @throws HttpStatusException 401 for wrong credentials, 403 without a role, 429 after too many failed logins from
     *     the address, 503 if the credentials cannot be checked now
     */
    public Caller authenticate(@Nullable String authorization, String address) {
        return authenticate(authorization, address, "", /* mayBeGuess= */ true);
    }

    /**
     * Authenticates a login form like {@link #authenticate(String, String)}. Once a user has logged in with a browser,
     * the guesses of others cannot lock that browser out.
     *
     * @param browser a random value that only this browser knows
     */
    public Caller authenticate(String authorization, String address, String browser) {
        return authenticate(authorization, address, browser, /* mayBeGuess= */ true);
    }

    private Caller authenticate(@Nullable String authorization, String address, String browser, boolean mayBeGuess) {
        if (access.isEmpty()) {
            return new Caller(
                    Optional.empty(),
                    Set.of(Permission.values()),
                    EntityScope.ALL,
                    EntityScope.ALL,
                    List.of(TopicFilter.parse("#")),
                    true);
        }
        AccessControl file = access.get();
        Credentials credentials = credentials(authorization);
        if (credentials.password().isEmpty()) {
            return caller(
                    file,
                    new Admission(
                            new Identity("", Optional.empty()), new Admission.Anonymous(), Set.of(), Optional.empty()));
        }
        String digest = digest(credentials);
        if (file.acceptsTokens() && isVerifiedToken(digest)) {
            // A token cannot be guessed, so no rate limit applies. It is still checked again, because it may have
            // expired or the issuer may have removed its key.
            return caller(file, admission(file.checkNow(credentials), credentials, address));
        }
        CompletableFuture<AuthenticationResult> result = file.check(
                new Credentials(browser, Optional.empty(), credentials.user(), credentials.password()),
                address,
                mayBeGuess);
        Admission admission = admission(result.isDone() ? result.join() : await(result, address), credentials, address);
        if (admission.proof() instanceof Admission.ByToken) {
            tokenDigests.put(digest, true);
        }
        return caller(file, admission);
    }

    /**
     * Authenticates credentials that the server has kept since a successful login. This works like
     * {@link #authenticate(String, String)}, but without the rate limit, because such credentials cannot be a guess.
     */
    public Caller reauthenticate(String authorization, String address) {
        return authenticate(authorization, address, "", /* mayBeGuess= */ false);
    }

    private static Caller caller(AccessControl file, Admission admission) {
        List<Role> roles = file.roles(admission);
        var identity = new Identity("", admission.user());
        return new Caller(
                admission.user(),
                roles.stream().flatMap(role -> role.permissions().stream()).collect(Collectors.toSet()),
                Role.scope(roles, Permission.READ_STATE, identity),
                Role.scope(roles, Permission.READ_HISTORY, identity),
                roles.stream()
                        .flatMap(role -> role.subscribing(identity).stream())
                        .flatMap(grant -> grant.topics().stream())
                        .toList(),
                roles.stream().anyMatch(role -> !role.publish().isEmpty()));
    }

    private boolean isVerifiedToken(String digest) {
        return tokenDigests.getIfPresent(digest) != null;
    }

    private AuthenticationResult await(CompletableFuture<AuthenticationResult> result, String address) {
        try {
            return checks.call(
                    address,
                    () -> result.completeOnTimeout(Denied.BUSY, TIMEOUT_SECONDS, TimeUnit.SECONDS)
                            .join());
        } catch (HttpStatusException tooManyWaiting) {
            return Denied.BUSY;
        }
    }

    private Admission admission(AuthenticationResult result, Credentials credentials, String address) {
        if (result instanceof Denied denied) {
            audit.denied("http", "", credentials.user().orElse(""), address, denied.reason(), denied.detail());
            throw switch (denied.code()) {
                case BAD_USER_NAME_OR_PASSWORD -> new HttpStatusException(401, "wrong user name, password or token");
                case NOT_AUTHORIZED -> new HttpStatusException(403, "the user has no role");
                case CONNECTION_RATE_EXCEEDED -> new HttpStatusException(429, denied.text());
                default -> new HttpStatusException(503, denied.text());
            };
        }
        return ((Admitted) result).admission();
    }

    private static String decode(String base64) {
        try {
            return new String(Base64.getDecoder().decode(base64), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            throw new HttpStatusException(401, "Authorization: expected Base64 after Basic");
        }
    }

    private String digest(Credentials credentials) {
        return Sha256.hex(salt + new String(credentials.password().orElseThrow(), StandardCharsets.UTF_8));
    }
}
