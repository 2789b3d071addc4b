package io.hereabouts.security;

import io.hereabouts.schemas.mqtt.ReasonCode;
import io.hereabouts.security.AuthenticationResult.Admitted;
import io.hereabouts.security.AuthenticationResult.Denied;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Authenticates a client. A certificate takes precedence over a token, and a token over a password. Stateless.
 */
final class Authentication {

    private Authentication() {}

    /** Checks credentials. Hashing a password is slow on purpose, so do not call this method on an event loop. */
    static AuthenticationResult check(Policy policy, Credentials credentials) {
        return check(policy, credentials, PasswordHash::matches);
    }

    /** Checks credentials, and uses {@code matcher} to compare a password with its hash. */
    static AuthenticationResult check(
            Policy policy, Credentials credentials, BiPredicate<PasswordHash, byte[]> matcher) {
        if (credentials.certificate().isPresent()) {
            return byCertificate(policy, credentials, credentials.certificate().get());
        }
        if (credentials.password().isEmpty()) {
            return credentials.user().isEmpty()
                    ? admitted(policy, new Identity(credentials.client(), Optional.empty()), new Admission.Anonymous())
                    : badCredentials("no password");
        }
        byte[] password = credentials.password().get();
        return hasToken(policy, credentials)
                ? byToken(
                        policy,
                        policy.tokens().orElseThrow(),
                        credentials,
                        new String(password, StandardCharsets.UTF_8))
                : byPassword(policy, credentials, hash -> matcher.test(hash, password));
    }

    static boolean hasToken(Policy policy, Credentials credentials) {
        return policy.tokens().isPresent()
                && credentials
                        .password()
                        .filter(password -> TokenRules.isToken(new String(password, StandardCharsets.UTF_8)))
                        .isPresent();
    }

    /**
     * Returns the ACL that the policy gives to a client that was authenticated earlier. Returns empty if the policy no
     * longer accepts the client's credentials, or gives the client no role.
     */
    static Optional<Acl> authorize(Policy policy, Admission admission) {
        return roles(policy, admission).filter(policy::hasAny).map(roles -> policy.acl(admission.identity(), roles));
    }

    /**
     * Returns the roles that the policy gives to a client that was authenticated earlier. The list is empty if the
     * policy no longer accepts the client's credentials.
     */
    static List<Role> definedRoles(Policy policy, Admission admission) {
        return roles(policy, admission).orElse(Set.of()).stream()
                .flatMap(name -> Stream.ofNullable(policy.roles().get(name)))
                .toList();
    }

    private static AuthenticationResult byCertificate(Policy policy, Credentials credentials, String name) {
        if (credentials.user().isPresent() && !credentials.user().get().equals(name)) {
            return badCredentials("the certificate belongs to '" + name + "'");
        }
        return admitted(policy, new Identity(credentials.client(), Optional.of(name)), new Admission.ByCertificate());
    }

    private static AuthenticationResult byToken(
            Policy policy, TokenRules rules, Credentials credentials, String token) {
        try {
            TokenRules.Claims claims = rules.read(token);
            if (credentials.user().isPresent() && !credentials.user().get().equals(claims.user())) {
                return badCredentials("the token belongs to '" + claims.user() + "'");
            }
            return admitted(
                    policy,
                    new Admission(
                            new Identity(credentials.client(), Optional.of(claims.user())),
                            new Admission.ByToken(claims.fingerprint()),
                            claims.roles(),
                            Optional.of(claims.expires())));
        } catch (TokenRules.RefusedTokenException e) {
            return badCredentials("token: " + e.getMessage());
        } catch (TokenRules.KeysUnavailableException e) {
            return new Denied(
                    "keys_unavailable",
                    ReasonCode.SERVER_UNAVAILABLE,
                    "the keys of the token's issuer are unavailable, try again later",
                    String.valueOf(e.getMessage()));
        }
    }

    private static AuthenticationResult byPassword(
            Policy policy, Credentials credentials, Predicate<PasswordHash> matches) {
        String name = credentials.user().orElse("");
        Optional<PasswordHash> hash = policy.password(name);
        if (hash.isEmpty()) {
            return badCredentials(policy.users().containsKey(name) ? "has no password" : "no such user");
        }
        if (!matches.test(hash.get())) {
            return badCredentials("wrong password");
        }
        return admitted(
                policy,
                new Identity(credentials.client(), Optional.of(name)),
                new Admission.ByPassword(hash.get().fingerprint()));
    }

    private static AuthenticationResult admitted(Policy policy, Identity identity, Admission.Proof proof) {
        return admitted(policy, new Admission(identity, proof, Set.of(), Optional.empty()));
    }

    private static AuthenticationResult admitted(Policy policy, Admission admission) {
        Optional<Acl> acl = authorize(policy, admission);
        if (acl.isPresent()) {
            return new Admitted(admission, acl.get());
        }
        return new Denied(
                "no_role",
                ReasonCode.NOT_AUTHORIZED,
                "not authorized to connect",
                policy.changed().include(admission, policy)
                        ? "the security file is invalid, and has removed or changed this login"
                        : "the security file gives the client no role");
    }

    private static Optional<Set<String>> roles(Policy policy, Admission admission) {
        return policy.roleNames(admission)
                .filter(names -> hasValidCredentials(policy, admission)
                        && !policy.changed().include(admission, policy));
    }

    private static boolean hasValidCredentials(Policy policy, Admission admission) {
        return switch (admission.proof()) {
            case Admission.ByToken token ->
                policy.tokens()
                        .filter(rules -> rules.accepts(token.fingerprint()))
                        .isPresent();
            case Admission.ByPassword password ->
                admission
                        .user()
                        .flatMap(policy::password)
                        .filter(hash -> hash.fingerprint().equals(password.fingerprint()))
                        .isPresent();
            case Admission.ByCertificate _, Admission.Anonymous _ -> true;
        };
    }

    private static Denied badCredentials(String detail) {
        return new Denied(
                "bad_credentials",
                ReasonCode.BAD_USER_NAME_OR_PASSWORD,
                "wrong user name, password or certificate",
                detail);
    }
}
