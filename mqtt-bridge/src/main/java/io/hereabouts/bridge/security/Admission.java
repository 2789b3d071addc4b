package io.hereabouts.bridge.security;

import io.hereabouts.schemas.avro.AdmissionMethod;
import io.hereabouts.schemas.avro.StoredAdmission;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/**
 * An admitted client: who it is, and how it has proved that.
 *
 * @param roles those from its token; the roles of clients without a token are in the security file
 * @param expires when its token expires and it is disconnected
 */
public record Admission(Identity identity, Proof proof, Set<String> roles, Optional<Instant> expires) {

    /** What the client has shown. */
    sealed interface Proof permits ByPassword, ByCertificate, ByToken, Anonymous {}

    /** @param fingerprint see {@link PasswordHash#fingerprint} */
    record ByPassword(String fingerprint) implements Proof {}

    record ByCertificate() implements Proof {}

    /** @param fingerprint see {@link TokenRules#accepts} */
    record ByToken(String fingerprint) implements Proof {}

    record Anonymous() implements Proof {}

    public Admission {
        roles = Set.copyOf(roles);
    }

    /** The user name that the credentials prove; empty for an anonymous client. */
    public Optional<String> user() {
        return identity.user();
    }

    /** Converts the admission to the record that is stored with the session of a client that was given this ACL. */
    public StoredAdmission toRecord(Acl acl) {
        AdmissionMethod method = proof instanceof Anonymous ? AdmissionMethod.ANONYMOUS : AdmissionMethod.CERTIFICATE;
        String fingerprint = "";
        if (proof instanceof ByPassword password) {
            method = AdmissionMethod.PASSWORD;
            fingerprint = password.fingerprint();
        } else if (proof instanceof ByToken token) {
            method = AdmissionMethod.TOKEN;
            fingerprint = token.fingerprint();
        }
        return new StoredAdmission(
                user().orElse(""), method, fingerprint, roles.stream().sorted().toList(), acl.digest(user()));
    }

    /** Reads a stored admission. It has no expiry, because a session and its will outlive the client's token. */
    public static Admission of(String client, StoredAdmission stored) {
        Proof proof =
                switch (stored.getMethod()) {
                    case ANONYMOUS -> new Anonymous();
                    case PASSWORD -> new ByPassword(stored.getFingerprint());
                    case CERTIFICATE -> new ByCertificate();
                    case TOKEN -> new ByToken(stored.getFingerprint());
                };
        Optional<String> user = proof instanceof Anonymous ? Optional.empty() : Optional.of(stored.getUser());
        return new Admission(new Identity(client, user), proof, Set.copyOf(stored.getRoles()), Optional.empty());
    }
}
