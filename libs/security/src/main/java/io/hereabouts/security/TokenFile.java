package io.hereabouts.security;

import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.ImmutableJWKSet;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import io.hereabouts.runtime.ops.Urls;
import io.hereabouts.runtime.settings.StrictObject;
import java.io.IOException;
import java.net.InetAddress;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.net.UnknownHostException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.text.ParseException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;

/** Reads the section {@code jwt} of the security file, which configures JSON Web Tokens. Immutable. */
final class TokenFile {

    /** The permitted signature algorithms. All are asymmetric, so the key that verifies a token cannot forge one. */
    private static final Set<String> ALGORITHMS =
            Set.of("RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512");

    private static final int CONNECT_MILLIS = 2_000;
    private static final int READ_MILLIS = 3_000;
    private static final int MAX_BYTES = 1 << 20;
    private static final Duration MAX_SKEW = Duration.ofMinutes(5);

    private final Path directory;
    private final InstantSource clock;

    /** @param directory the directory against which relative paths are resolved */
    TokenFile(Path directory, InstantSource clock) {
        this.directory = directory;
        this.clock = clock;
    }

    /** Resolves the path of {@code jwks-file}. */
    Path resolve(String file) {
        return directory.resolve(file);
    }

    Optional<TokenRules> read(StrictObject jwt, Set<String> roles) {
        String issuer = jwt.needed("issuer");
        String audience = jwt.needed("audience");
        Set<String> algorithms = jwt.words("algorithms");
        jwt.require("algorithms");
        algorithms.stream()
                .filter(name -> !ALGORITHMS.contains(name))
                .forEach(name -> jwt.problem(
                        "algorithms",
                        "has '" + name + "', expected "
                                + ALGORITHMS.stream().sorted().toList()));
        String userClaim = jwt.text("username-claim").orElse("sub");
        String rolesClaim = jwt.text("roles-claim").orElse("roles");
        Set<String> all = jwt.has("roles") ? SecurityFile.roles(jwt, roles) : Set.of();
        Duration skew = Duration.ZERO;
        try {
            skew = Duration.ofSeconds(
                    Long.parseLong(jwt.text("clock-skew-seconds").orElse("30")));
        } catch (NumberFormatException e) {
            jwt.problem("clock-skew-seconds", "expected a number");
        }
        if (skew.isNegative() || skew.compareTo(MAX_SKEW) > 0) {
            jwt.problem("clock-skew-seconds", "expected 0 to " + MAX_SKEW.toSeconds());
        }
        Optional<JWKSource<SecurityContext>> keys = keys(jwt);
        Duration clockSkew = skew;
        Set<String> pinned = new LinkedHashSet<>(algorithms);
        jwt.refuseUnknownKeys();
        return keys.map(source -> new TokenRules(
                new TokenRules.Expected(
                        jwt.text("jwks-url").or(() -> jwt.text("jwks-file")).orElse(""),
                        issuer,
                        audience,
                        pinned,
                        clockSkew,
                        new TokenRules.ClaimMapping(userClaim, rolesClaim, all)),
                source,
                jwt.text("jwks-file").map(this::resolve),
                clock));
    }

    private Optional<JWKSource<SecurityContext>> keys(StrictObject jwt) {
        Optional<String> file = jwt.text("jwks-file");
        Optional<String> url = jwt.text("jwks-url");
        if (file.isPresent() == url.isPresent()) {
            jwt.problem("jwks-file", "expected either jwks-file or jwks-url");
            return Optional.empty();
        }
        return file.isPresent() ? fromFile(jwt, file.get()) : url.flatMap(u -> fromUrl(jwt, u));
    }

    private Optional<JWKSource<SecurityContext>> fromFile(StrictObject jwt, String file) {
        try {
            JWKSet keys = JWKSet.parse(Files.readString(resolve(file)));
            if (keys.getKeys().isEmpty()) {
                jwt.problem("jwks-file", resolve(file) + " has no keys");
            }
            return Optional.of(new ImmutableJWKSet<>(keys.toPublicJWKSet()));
        } catch (IOException e) {
            jwt.problem("jwks-file", resolve(file) + " cannot be read");
        } catch (ParseException e) {
            jwt.problem("jwks-file", resolve(file) + " is not a JSON Web Key Set: " + e.getMessage());
        }
        return Optional.empty();
    }

    private static Optional<JWKSource<SecurityContext>> fromUrl(StrictObject jwt, String text) {
        try {
            URL url = URI.create(text).toURL();
            if (!url.getProtocol().equals("https") && !isLoopback(url)) {
                jwt.problem(
                        "jwks-url",
                        "is '" + Urls.withoutSecrets(text)
                                + "', expected https, because forged keys would let anybody log in");
                return Optional.empty();
            }
            return Optional.of(JWKSourceBuilder.<SecurityContext>create(
                            url, new DefaultResourceRetriever(CONNECT_MILLIS, READ_MILLIS, MAX_BYTES))
                    .retrying(true)
                    .outageTolerant(true)
                    .build());
        } catch (MalformedURLException | IllegalArgumentException e) {
            jwt.problem("jwks-url", "is '" + Urls.withoutSecrets(text) + "', expected a URL");
            return Optional.empty();
        }
    }

    private static boolean isLoopback(URL url) {
        try {
            return url.getProtocol().equals("http")
                    && InetAddress.getByName(url.getHost()).isLoopbackAddress();
        } catch (UnknownHostException e) {
            return false;
        }
    }
}
