package io.hereabouts.console.http;

import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.runtime.http.HttpStatusException;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.net.URI;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * Protects the console against requests from other websites, and sets the security headers of each response. The header
 * {@code Host} is checked to prevent DNS rebinding, and {@code Origin} to prevent cross-site request forgery.
 * Immutable.
 */
public final class SameOrigin implements Handler {

    /**
     * Matches {@code localhost} and IP addresses. These hosts are safe from DNS rebinding, because no DNS server
     * resolves them.
     */
    private static final Pattern LITERAL = Pattern.compile("localhost|\\d+(\\.\\d+){3}|\\[[0-9a-f:.]+]");

    private static final String POLICY =
            "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    private final ConsoleConfig config;

    public SameOrigin(ConsoleConfig config) {
        this.config = config;
    }

    @Override
    public void handle(Context http) {
        http.header("Content-Security-Policy", POLICY)
                .header("X-Content-Type-Options", "nosniff")
                .header("Cross-Origin-Resource-Policy", "same-origin")
                .header("Referrer-Policy", "same-origin")
                .header("Cache-Control", "no-store");
        String authority = Objects.requireNonNullElse(http.header("Host"), "").toLowerCase(Locale.ROOT);
        String host = authority.replaceFirst(":\\d+$", "");
        boolean isPublic =
                config.url().filter(url -> url.getHost().equals(host)).isPresent();
        if (!isPublic && !LITERAL.matcher(host).matches() && !host.equalsIgnoreCase(config.host())) {
            throw new HttpStatusException(403, "Host: '" + host + "' is not this console; set console.url");
        }
        String origin = http.header("Origin");
        boolean hasTls = isPublic && config.url().orElseThrow().getScheme().equals("https");
        if (origin != null
                && !origin.equals((hasTls ? "https://" : "http://") + authority)
                && config.url().map(URI::toString).filter(origin::equals).isEmpty()) {
            throw new HttpStatusException(403, "Origin: '" + origin + "' is not this console; set console.url");
        }
    }
}
