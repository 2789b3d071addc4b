package io.hereabouts.security;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKMatcher;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.jwk.KeyConverter;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.DefaultJOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import io.hereabouts.model.text.Sha256;
import io.hereabouts.runtime.ops.Urls;
import java.security.Key;
import java.text.ParseException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Date;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Verifies JSON Web Tokens (RFC 7519). A token is accepted if it has the expected issuer and audience, has not expired,
 * and is signed with one of the issuer's keys and one of the listed algorithms. The fixed list of algorithms rules out
 * two attacks: the algorithm {@code none}, and a public key that is used as an HMAC secret. Thread-safe.
 */
final class TokenRules {

    /**
     * The conditions that a valid token meets.
     *
     * @param keys the file or URL of the issuer's keys, for error messages
     */
    record Expected(
            String keys,
            String issuer,
            String audience,
            Set<String> algorithms,
            Duration clockSkew,
            ClaimMapping claims) {}

    /**
     * Maps the claims of a valid token to a user and roles.
     *
     * @param userClaim the name of the claim with the user name
     * @param rolesClaim the name of the claim with the roles, with dots if the claim is nested. Its value is a list, or
     *     words separated by spaces.
     * @param roles additional roles that every client with a token gets
     */
    record ClaimMapping(String userClaim, String rolesClaim, Set<String> roles) {}

    /**
     * The contents of an accepted token.
     *
     * @param fingerprint identifies the settings and the key by which the token was accepted
     */
    record Claims(String user, Set<String> roles, Instant expires, String fingerprint) {}

    /** Thrown when a token is invalid. */
    static final class RefusedTokenException extends Exception {
        private static final long serialVersionUID = 1L;

        RefusedTokenException(String message) {
            super(message, null, false, false);
        }
    }

    /** Thrown when the issuer's keys cannot be fetched. The token itself may be valid. */
    static final class KeysUnavailableException extends Exception {
        private static final long serialVersionUID = 1L;

        KeysUnavailableException(String message) {
            super(message, null, false, false);
        }
    }

    private final Expected wanted;
    private final Optional<KeyFile> file;
    private final DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();
    private final JWKSource<SecurityContext> keys;

    /** The digests of the issuer's keys; null until they have been fetched. */
    private volatile @Nullable Set<String> knownKeys;

    TokenRules(Expected wanted, JWKSource<SecurityContext> keys, Optional<KeyFile> file, InstantSource clock) {
        this.wanted = wanted;
        this.file = file;
        this.keys = keys;
        Set<JWSAlgorithm> algorithms = new LinkedHashSet<>();
        wanted.algorithms().forEach(name -> algorithms.add(JWSAlgorithm.parse(name)));
        // A type means the same with and without "application/" (RFC 7515 §4.1.9, RFC 9068 §4).
        processor.setJWSTypeVerifier(new DefaultJOSEObjectTypeVerifier<>(
                JOSEObjectType.JWT,
                new JOSEObjectType("application/jwt"),
                new JOSEObjectType("at+jwt"),
                new JOSEObjectType("application/at+jwt"),
                null));
        processor.setJWSKeySelector(new JWSVerificationKeySelector<>(algorithms, keys));
        DefaultJWTClaimsVerifier<SecurityContext> claims =
                new DefaultJWTClaimsVerifier<>(
                        wanted.audience(),
                        new JWTClaimsSet.Builder().issuer(wanted.issuer()).build(),
                        Set.of("exp", wanted.claims().userClaim())) {
                    @Override
                    protected Date currentTime() {
                        return Date.from(clock.instant());
                    }
                };
        claims.setMaxClockSkew(Math.toIntExact(wanted.clockSkew().toSeconds()));
        processor.setJWTClaimsSetVerifier(claims);
        if (file.isPresent()) {
            refreshKeys();
        }
    }

    /** Returns the version of {@code jwks-file} that is in effect; empty if the keys come from a URL. */
    Optional<KeyFile> file() {
        return file;
    }

    /** Returns these rules with another version of {@code jwks-file}. */
    TokenRules with(KeyFile next, InstantSource clock) {
        return new TokenRules(wanted, next.source(), Optional.of(next), clock);
    }

    /**
     * Returns whether a token that was accepted earlier, perhaps by another edge, still fits the current settings and
     * keys. If the issuer's keys have never been fetched, only the settings are compared. Never blocks.
     *
     * @param fingerprint the {@link Claims#fingerprint} of the token
     */
    boolean accepts(String fingerprint) {
        Set<String> known = knownKeys;
        return wanted.algorithms().stream().anyMatch(algorithm -> fingerprint.startsWith(settingsPrefix(algorithm)))
                && (known == null || known.contains(fingerprint.substring(fingerprint.indexOf('.') + 1)));
    }

    /**
     * Updates the set of the issuer's keys that {@link #accepts} uses, and returns the digests of these keys. Blocks
     * for seconds if the cached keys of {@code jwks-url} have expired and their server is slow.
     */
    synchronized Set<String> refreshKeys() {
        try {
            List<JWK> all = keys.get(new JWKSelector(new JWKMatcher.Builder().build()), null);
            knownKeys = KeyConverter.toJavaKeys(all).stream()
                    .map(TokenRules::digest)
                    .collect(Collectors.toSet());
        } catch (KeySourceException e) {
            // The previous keys stay valid while the issuer is unreachable. Logins report the outage with the reason
            // "keys_unavailable".
        }
        return Objects.requireNonNullElse(knownKeys, Set.of());
    }

    private String settingsPrefix(String algorithm) {
        ClaimMapping claims = wanted.claims();
        return Sha256.hex(String.join(
                        "\0", wanted.issuer(), wanted.audience(), algorithm, claims.userClaim(), claims.rolesClaim()))
                + ".";
    }

    private static String digest(Key key) {
        return HexFormat.of().formatHex(Sha256.newDigest().digest(key.getEncoded()));
    }

    /**
     * Returns a text that identifies the settings and the key that verified a token. The text contains a digest of the
     * key and not the key id, because a key id is optional and an issuer may reuse it for another key.
     */
    private String fingerprint(SignedJWT verified) throws JOSEException, RefusedTokenException {
        JWSHeader header = verified.getHeader();
        List<? extends Key> candidates = processor.getJWSKeySelector().selectJWSKeys(header, null);
        for (Key key : candidates) {
            if (candidates.size() == 1
                    || verified.verify(processor.getJWSVerifierFactory().createJWSVerifier(header, key))) {
                String fingerprint = settingsPrefix(header.getAlgorithm().getName()) + digest(key);
                if (!accepts(fingerprint)) {
                    // The key has verified the token but is missing from knownKeys, so the issuer has just added it.
                    refreshKeys();
                }
                return fingerprint;
            }
        }
        throw new RefusedTokenException("its key has been removed");
    }

    /** Returns the roles of a token together with the roles that the security file gives to every token. */
    Set<String> roles(Set<String> ofToken) {
        Set<String> all = new LinkedHashSet<>(wanted.claims().roles());
        all.addAll(ofToken);
        return all;
    }

    /** Returns whether a text has the form of a signed JSON Web Token. The token is not verified. */
    static boolean isToken(String text) {
        return text.startsWith("eyJ") && text.chars().filter(c -> c == '.').count() == 2;
    }

    /** Verifies a token, and returns its claims. May fetch keys, which blocks for seconds if their server is slow. */
    Claims read(String token) throws RefusedTokenException, KeysUnavailableException {
        Optional<String> problem = file.flatMap(KeyFile::problem);
        if (problem.isPresent()) {
            throw new KeysUnavailableException(problem.get());
        }
        try {
            JWTClaimsSet claims = processor.process(token, null);
            Instant expires = claims.getExpirationTime().toInstant().plus(wanted.clockSkew());
            Object user = claims.getClaim(wanted.claims().userClaim());
            if (!(user instanceof String name) || name.isEmpty()) {
                throw new RefusedTokenException("claim '" + wanted.claims().userClaim() + "' is empty or not a string");
            }
            return new Claims(name, rolesIn(claims.getClaims()), expires, fingerprint(SignedJWT.parse(token)));
        } catch (KeySourceException e) {
            String keys = wanted.keys();
            throw new KeysUnavailableException((keys + ": " + e.getMessage()).replace(keys, Urls.withoutSecrets(keys)));
        } catch (BadJOSEException | JOSEException | ParseException | IllegalArgumentException e) {
            throw new RefusedTokenException(String.valueOf(e.getMessage()));
        }
    }

    private Set<String> rolesIn(Map<String, Object> claims) {
        Object found = claims.containsKey(wanted.claims().rolesClaim())
                ? claims.get(wanted.claims().rolesClaim())
                : at(claims, wanted.claims().rolesClaim().split("\\.", -1));
        Set<String> words = new LinkedHashSet<>();
        if (found instanceof List<?> list) {
            list.forEach(word -> words.add(String.valueOf(word)));
        } else if (found instanceof String text) {
            words.addAll(List.of(text.strip().split("\\s+", -1)));
        }
        return words;
    }

    private static @Nullable Object at(Map<?, ?> claims, String[] path) {
        Object found = claims;
        for (String name : path) {
            found = found instanceof Map<?, ?> map ? map.get(name) : null;
        }
        return found;
    }
}
