package io.hereabouts.bridge.security;

import io.hereabouts.bridge.runtime.LruCache;
import io.hereabouts.bridge.security.AuthenticationResult.Admitted;
import io.hereabouts.bridge.security.AuthenticationResult.Denied;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.schemas.ops.HttpStatusException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Authenticates HTTP requests by the security file as it is at that moment, with the users, tokens and rate limit of
 * MQTT logins. A password is hashed once, and then recognized by a salted digest until the file has another one for its
 * user. Thread-safe.
 */
public final class HttpAuthenticator {

    private static final int MAX_VERIFIED = 1_000;
    private static final int TIMEOUT_SECONDS = 5;

    /**
     * Who has sent a request.
     *
     * @param user empty if anonymous
     */
    public record Caller(Optional<String> user, Set<Permission> permissions) {

        public Caller {
            permissions = Set.copyOf(permissions);
        }

        public boolean may(Permission permission) {
            return permissions.contains(permission);
        }

        /** @throws HttpStatusException without the permission: 401 if anonymous, else 403 */
        public void require(Permission permission) {
            if (!may(permission)) {
                throw user.isPresent()
                        ? new HttpStatusException(403, "user '" + user.get() + "' lacks the permission " + permission)
                        : new HttpStatusException(401, "credentials with the permission " + permission + " are needed");
            }
        }
    }

    private final Optional<AccessControl> access;
    private final Audit audit;
    private final String salt = UUID.randomUUID().toString();
    private final LruCache<String, Admission> verified = new LruCache<>(MAX_VERIFIED, (digest, admission) -> 1);

    /** @param access from {@link AccessControl#open}; empty without a security file: everybody may do everything */
    public HttpAuthenticator(Optional<AccessControl> access, Audit audit) {
        this.access = access;
        this.audit = audit;
    }

    /** Whether there is a security file. */
    public boolean isSecured() {
        return access.isPresent();
    }

    /** The {@code Authorization} header for a password, or for a token, whose user may be empty. */
    public static String basic(String user, String password) {
        return "Basic " + Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
    }

    /**
     * The credentials in an {@code Authorization} header, as a CONNECT would carry them; none for null.
     *
     * @throws HttpStatusException 401 if it is neither {@code Basic} nor {@code Bearer}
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
                Optional.of(pair.substring(0, colon)).filter(user -> !user.isEmpty()),
                Optional.of(pair.substring(colon + 1).getBytes(StandardCharsets.UTF_8)));
    }

    /**
     * Authenticates a request. Blocks for up to 5 s while a new password is hashed.
     *
     * @param authorization the header; null makes an anonymous caller, who has what {@code anonymous} grants, if anything
     * @param address the IP address that the request comes from
     * @throws HttpStatusException 401 for wrong credentials, 403 without a role, 429 after too many wrong ones from the
     *     address, 503 if they cannot be checked now
     */
    public Caller authenticate(@Nullable String authorization, String address) {
        if (access.isEmpty()) {
            return new Caller(Optional.empty(), Set.of(Permission.values()));
        }
        AccessControl file = access.get();
        if (authorization == null) {
            return caller(
                    file,
                    new Admission(
                            new Identity("", Optional.empty()), new Admission.Anonymous(), Set.of(), Optional.empty()));
        }
        // first, or verified passwords could be guessed without limit
        if (file.isRateLimited(address)) {
            throw new HttpStatusException(429, "too many failed logins from this address, try again later");
        }
        String digest = digest(authorization);
        Admission admission;
        synchronized (verified) {
            admission = verified.get(digest);
        }
        if (admission == null || file.reauthorize(admission).isEmpty()) {
            admission = check(file, credentials(authorization), address, digest);
        }
        return caller(file, admission);
    }

    private static Caller caller(AccessControl file, Admission admission) {
        return new Caller(admission.user(), file.permissions(admission));
    }

    private Admission check(AccessControl file, Credentials credentials, String address, String digest) {
        var busy = new Denied("busy", ReasonCode.SERVER_UNAVAILABLE, "too many logins, try again later", "");
        var outcome = new CompletableFuture<AuthenticationResult>();
        Consumer<AuthenticationResult> checked = answer -> {
            // also after the timeout, or an overloaded machine would never admit its operator
            if (answer instanceof Admitted admitted && admitted.admission().proof() instanceof Admission.ByPassword) {
                synchronized (verified) {
                    verified.put(digest, admitted.admission());
                }
            }
            outcome.complete(answer);
        };
        if (!file.check(credentials, address, checked)) {
            // it was a guess at the verified passwords all the same
            file.countFailure(address);
            outcome.complete(busy);
        }
        AuthenticationResult result = outcome.completeOnTimeout(busy, TIMEOUT_SECONDS, TimeUnit.SECONDS)
                .join();
        if (result instanceof Denied denied) {
            audit.denied("http", "", credentials.user().orElse(""), address, denied.reason(), denied.detail());
            throw switch (denied.code()) {
                case BAD_USER_NAME_OR_PASSWORD -> new HttpStatusException(401, "wrong user name, password or token");
                case NOT_AUTHORIZED -> new HttpStatusException(403, "the user has no role");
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

    private String digest(String authorization) {
        return Sha256.hex(salt + authorization);
    }
}
