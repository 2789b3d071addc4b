package io.hereabouts.bridge.security;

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
import java.nio.file.Path;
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
 * Decides which JSON Web Tokens (RFC 7519) are accepted: those for this audience that have not expired and are signed
 * by a key of the issuer with one of the listed algorithms. This rules out {@code none}, and a public key that is used
 * as a secret. Thread-safe.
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
    private final Optional<Path> file;
    private final DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();
    private final JWKSource<SecurityContext> keys;

    /** The digests of the issuer's keys; null until they have been fetched. */
    private volatile @Nullable Set<String> knownKeys;

    TokenRules(Expected wanted, JWKSource<SecurityContext> keys, Optional<Path> file, InstantSource clock) {
        this.wanted = wanted;
        this.file = file;
        this.keys = keys;
        Set<JWSAlgorithm> algorithms = new LinkedHashSet<>();
        wanted.algorithms().forEach(name -> algorithms.add(JWSAlgorithm.parse(name)));
        processor.setJWSTypeVerifier(
                new DefaultJOSEObjectTypeVerifier<>(JOSEObjectType.JWT, new JOSEObjectType("at+jwt"), null));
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

    /** The path of {@code jwks-file}; empty if the keys come from a URL. */
    Optional<Path> file() {
        return file;
    }

    /**
     * Whether a token that was accepted earlier, perhaps by another edge, still meets the settings and has its key
     * among the issuer's. Never blocks. While the keys have never been available, no key counts as removed.
     */
    boolean accepts(String fingerprint) {
        Set<String> known = knownKeys;
        return wanted.algorithms().stream().anyMatch(algorithm -> fingerprint.startsWith(settingsPrefix(algorithm)))
                && (known == null || known.contains(fingerprint.substring(fingerprint.indexOf('.') + 1)));
    }

    /**
     * Updates the keys that {@link #accepts} knows, and returns their digests. Blocks for seconds if the cached keys of
     * {@code jwks-url} have expired and their server is slow.
     */
    synchronized Set<String> refreshKeys() {
        try {
            List<JWK> all = keys.get(new JWKSelector(new JWKMatcher.Builder().build()), null);
            knownKeys = KeyConverter.toJavaKeys(all).stream()
                    .map(TokenRules::digest)
                    .collect(Collectors.toSet());
        } catch (KeySourceException e) {
            // An outage of the issuer revokes no key. Logins report the outage as keys_unavailable.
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
     * Identifies the settings and the key that verified a token. It digests the key itself, because a key id is
     * optional, and an issuer may reuse it for another key.
     */
    private String fingerprint(SignedJWT verified) throws JOSEException, RefusedTokenException {
        JWSHeader header = verified.getHeader();
        List<? extends Key> candidates = processor.getJWSKeySelector().selectJWSKeys(header, null);
        for (Key key : candidates) {
            if (candidates.size() == 1
                    || verified.verify(processor.getJWSVerifierFactory().createJWSVerifier(header, key))) {
                String fingerprint = settingsPrefix(header.getAlgorithm().getName()) + digest(key);
                if (!accepts(fingerprint)) {
                    // The key has verified the token but is not known yet, so the issuer has just added it.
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

    /** True for a text that has the form of a signed token, whether or not it is accepted. */
    static boolean isToken(String text) {
        return text.startsWith("eyJ") && text.chars().filter(c -> c == '.').count() == 2;
    }

    /** Checks a token. May fetch keys, which takes seconds if their server is slow. */
    Claims read(String token) throws RefusedTokenException, KeysUnavailableException {
        try {
            JWTClaimsSet claims = processor.process(token, null);
            Instant expires = claims.getExpirationTime().toInstant().plus(wanted.clockSkew());
            Object user = claims.getClaim(wanted.claims().userClaim());
            if (!(user instanceof String name) || name.isEmpty()) {
                throw new RefusedTokenException("claim '" + wanted.claims().userClaim() + "' is no text");
            }
            return new Claims(name, words(claims.getClaims()), expires, fingerprint(SignedJWT.parse(token)));
        } catch (KeySourceException e) {
            String keys = wanted.keys();
            throw new KeysUnavailableException((keys + ": " + e.getMessage()).replace(keys, Urls.withoutSecrets(keys)));
        } catch (BadJOSEException | JOSEException | ParseException | IllegalArgumentException e) {
            throw new RefusedTokenException(String.valueOf(e.getMessage()));
        }
    }

    private Set<String> words(Map<String, Object> claims) {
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
