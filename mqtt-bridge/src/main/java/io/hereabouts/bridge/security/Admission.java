package io.hereabouts.bridge.security;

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

    record ByPassword(PasswordHash hash) implements Proof {}

    record ByCertificate() implements Proof {}

    record ByToken(String issuer) implements Proof {}

    record Anonymous() implements Proof {}

    public Admission {
        roles = Set.copyOf(roles);
    }

    /** The user name that the credentials prove; empty for an anonymous client. */
    public Optional<String> user() {
        return identity.user();
    }
}
