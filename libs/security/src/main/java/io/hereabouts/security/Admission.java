package io.hereabouts.security;

import io.hereabouts.schemas.avro.AdmissionMethod;
import io.hereabouts.schemas.avro.StoredAdmission;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The result of a successful authentication: the client's identity, and how the client has proved it. An admission is
 * stored with the session, so that any edge can authorize the session again later.
 *
 * @param roles the roles in the client's token; empty for a client without a token, whose roles are in the security
 *     file
 * @param expires when the client's token expires and the client is disconnected; empty without a token
 */
public record Admission(Identity identity, Proof proof, Set<String> roles, Optional<Instant> expires) {

    /** The kind of credentials that the client has presented. */
    sealed interface Proof permits ByPassword, ByCertificate, ByToken, Anonymous {}

    /**
     * Proof by a password.
     *
     * @param fingerprint identifies the password hash that matched; see {@link PasswordHash#fingerprint}
     */
    record ByPassword(String fingerprint) implements Proof {}

    record ByCertificate() implements Proof {}

    /**
     * Proof by a JSON Web Token.
     *
     * @param fingerprint identifies the settings and the key that verified the token; see {@link TokenRules#accepts}
     */
    record ByToken(String fingerprint) implements Proof {}

    record Anonymous() implements Proof {}

    public Admission {
        roles = Set.copyOf(roles);
    }

    /** Returns the authenticated user name; empty for an anonymous client. */
    public Optional<String> user() {
        return identity.user();
    }

    /**
     * Returns a stored admission without its fingerprint and its ACL digest. These two hashes take 200 bytes, and are
     * needed only to authorize a will.
     */
    public static StoredAdmission withoutHashes(StoredAdmission full) {
        return new StoredAdmission(full.getUser(), full.getMethod(), "", List.copyOf(full.getRoles()), "");
    }

    /** Converts the admission to the record that is stored with a will, including the digest of the given ACL. */
    public StoredAdmission toRecord(Acl acl) {
        AdmissionMethod method = switch (proof) {
            case Anonymous _ -> AdmissionMethod.ANONYMOUS;
            case ByPassword _ -> AdmissionMethod.PASSWORD;
            case ByCertificate _ -> AdmissionMethod.CERTIFICATE;
            case ByToken _ -> AdmissionMethod.TOKEN;
        };
        String fingerprint = switch (proof) {
            case ByPassword password -> password.fingerprint();
            case ByToken token -> token.fingerprint();
            case ByCertificate _, Anonymous _ -> "";
        };
        return new StoredAdmission(
                user().orElse(""), method, fingerprint, roles.stream().sorted().toList(), acl.digest(user()));
    }

    /**
     * Converts a stored admission back. The result has no expiry, because a session and its will outlive the client's
     * token.
     */
    public static Admission of(String client, StoredAdmission stored) {
        Proof proof = switch (stored.getMethod()) {
            case ANONYMOUS -> new Anonymous();
            case PASSWORD -> new ByPassword(stored.getFingerprint());
            case CERTIFICATE -> new ByCertificate();
            case TOKEN -> new ByToken(stored.getFingerprint());
        };
        Optional<String> user = proof instanceof Anonymous ? Optional.empty() : Optional.of(stored.getUser());
        return new Admission(new Identity(client, user), proof, Set.copyOf(stored.getRoles()), Optional.empty());
    }
}
