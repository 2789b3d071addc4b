package io.hereabouts.security;

import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.jwk.source.JWKSourceBuilder;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import io.hereabouts.runtime.ops.Urls;
import io.hereabouts.runtime.settings.StrictObject;
import java.net.InetAddress;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.net.UnknownHostException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the section {@code jwt} of the security file, which configures JSON Web Tokens. Not thread-safe. */
final class TokenFile {

    private static final Logger LOG = LoggerFactory.getLogger(TokenFile.class);

    /** The permitted signature algorithms. All are asymmetric, so the key that verifies a token cannot forge one. */
    private static final Set<String> ALGORITHMS =
            Set.of("RS256", "RS384", "RS512", "PS256", "PS384", "PS512", "ES256", "ES384", "ES512");

    private static final int CONNECT_MILLIS = 2_000;
    private static final int READ_MILLIS = 3_000;
    private static final int MAX_BYTES = 1 << 20;
    private static final Duration MAX_SKEW = Duration.ofMinutes(5);

    private final Path directory;
    private final InstantSource clock;
    private @Nullable KeyFile lastRead;

    /** @param directory the directory against which relative paths are resolved */
    TokenFile(Path directory, InstantSource clock) {
        this.directory = directory;
        this.clock = clock;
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
        Optional<KeyFile> file = jwt.parsed("jwks-file", directory::resolve).map(KeyFile::read);
        Optional<JWKSource<SecurityContext>> keys = keys(jwt, file);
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
                file,
                clock));
    }

    /**
     * Returns the rules with the current version of their {@code jwks-file}; empty if that has not changed. An invalid
     * version counts only when it is read for the second time, because the file may be half written.
     */
    Optional<TokenRules> update(TokenRules rules) {
        KeyFile inEffect = rules.file().orElse(null);
        if (inEffect == null) {
            return Optional.empty();
        }
        KeyFile file = KeyFile.read(inEffect.path());
        boolean isSettled = file.problem().isEmpty() || file.equals(lastRead);
        lastRead = file;
        if (!isSettled || file.equals(inEffect)) {
            return Optional.empty();
        }
        file.problem()
                .ifPresent(problem ->
                        LOG.error("The jwks-file {}; no token is accepted, and a restart would fail", problem));
        return Optional.of(rules.with(file, clock));
    }

    private static Optional<JWKSource<SecurityContext>> keys(StrictObject jwt, Optional<KeyFile> file) {
        Optional<String> url = jwt.text("jwks-url");
        if (file.isPresent() == url.isPresent()) {
            jwt.problem("jwks-file", "expected either jwks-file or jwks-url");
            return Optional.empty();
        }
        file.flatMap(KeyFile::problem).ifPresent(problem -> jwt.problem("jwks-file", problem));
        return file.map(KeyFile::source).or(() -> url.flatMap(text -> fromUrl(jwt, text)));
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
