package io.hereabouts.console.http;

import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.runtime.http.ErrorCode;
import io.hereabouts.runtime.http.HttpStatusException;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import java.net.URI;
import java.util.Locale;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Protects the console against requests from other websites, and sets the security headers of each response. The header
 * {@code Host} is checked to prevent DNS rebinding, and {@code Origin} to prevent cross-site request forgery.
 *
 * <p>Pages of the origins in {@code console.allowed-origins} may read through CORS, but never write. Credentials would
 * not make a write safe, because a browser adds HTTP Basic credentials that it remembers even to another site's form.
 *
 * <p>The same pages may frame the embedded map, and nothing else. All requests of that map are below {@code /embed/},
 * where the console refuses every write, so a framing page gains nothing by tricking the user into a click. Immutable.
 */
public final class OriginPolicy implements Handler {

    /**
     * Matches {@code localhost} and IP addresses. These hosts are safe from DNS rebinding, because no DNS server
     * resolves them.
     */
    private static final Pattern LITERAL = Pattern.compile("localhost|\\d+(\\.\\d+){3}|\\[[0-9a-f:.]+]");

    /** The page loads images from OpenStreetMap only if the user asks for streets; see background.js. */
    private static final String POLICY = "default-src 'self'; img-src 'self' https://tile.openstreetmap.org;"
            + " base-uri 'none'; form-action 'none'; frame-ancestors ";

    /** The paths at which a POST only reads, because its body is a query. */
    private static final Set<String> QUERIES = Set.of(
            "/api/state",
            "/api/history/messages",
            "/api/history/series",
            "/api/history/days",
            "/api/history/visits",
            "/api/history/entities",
            "/api/events",
            "/api/resolve",
            "/api/constraint",
            Routes.LIVE_PATH);

    private static final String CROSS_ORIGIN = OriginPolicy.class.getName() + ".crossOrigin";
    private static final String BASE_OF_LINKS = OriginPolicy.class.getName() + ".baseOfLinks";
    private static final String PROXY_ADVICE = "; if it is a proxy in front of this console, set console.url instead";

    private final ConsoleConfig config;

    public OriginPolicy(ConsoleConfig config) {
        this.config = config;
    }

    @Override
    public void handle(Context http) {
        boolean isEmbedded = PathPrefixes.isEmbedded(http);
        boolean mayBeFramed = isEmbedded
                && http.path().equals("/")
                && !config.allowedOrigins().isEmpty();
        String ancestors = mayBeFramed ? String.join(" ", config.allowedOrigins()) : "'none'";
        http.header("Content-Security-Policy", POLICY + ancestors)
                .header("X-Content-Type-Options", "nosniff")
                .header("Cross-Origin-Resource-Policy", "same-origin")
                .header("Referrer-Policy", "same-origin")
                .header("Cache-Control", "no-store")
                .header("Vary", "Origin");
        String host = host(http);
        if (!isPublic(host)
                && !LITERAL.matcher(host).matches()
                && !host.equalsIgnoreCase(config.host())
                && !config.allowedHosts().contains(host)) {
            throw new HttpStatusException(
                    ErrorCode.HOST_NOT_ALLOWED,
                    host.isEmpty()
                            ? "Host: is missing"
                            : "Host: '" + host + "' is not allowed; add it to console.allowed-hosts" + PROXY_ADVICE);
        }
        String origin = http.header("Origin");
        if (origin != null && !isOwn(origin, http)) {
            requireAllowed(origin);
            allowReading(origin, http);
        } else if (isEmbedded && !onlyReads(http) && !http.path().equals(Logins.PATH)) {
            throw new HttpStatusException(
                    ErrorCode.ORIGIN_READ_ONLY, "the embedded map may only read, so send this request without /embed");
        } else if (origin == null && isGetOfStream(http) && isFromAnotherPage(http)) {
            throw new HttpStatusException(
                    ErrorCode.ORIGIN_NOT_ALLOWED,
                    "Origin: is missing; another page must subscribe with EventSource, or with fetch in the mode cors,"
                            + " and a program whose User-Agent begins with Mozilla/ must use POST");
        }
        String base = config.url()
                .filter(url -> isPublic(host) || !config.allowedHosts().contains(host))
                .map(URI::toString)
                .orElseGet(() -> "http://" + authority(http));
        http.attribute(BASE_OF_LINKS, isEmbedded ? base + PathPrefixes.EMBED : base);
    }

    /**
     * Returns what precedes {@code /api} or {@code /ogc} in the links of a response. That is {@code console.url},
     * except for a caller that uses one of {@code console.allowed-hosts}, which may not reach that URL.
     */
    public static String baseOfLinks(Context http) {
        return Objects.requireNonNull(http.attribute(BASE_OF_LINKS));
    }

    /** Returns whether a page of one of {@code console.allowed-origins} has sent the request. */
    static boolean isCrossOrigin(Context http) {
        return http.attribute(CROSS_ORIGIN) != null;
    }

    private boolean isPublic(String host) {
        return config.url().filter(url -> url.getHost().equals(host)).isPresent();
    }

    private boolean isOwn(String origin, Context http) {
        String scheme = isPublic(host(http)) ? config.url().orElseThrow().getScheme() : "http";
        return origin.equals(scheme + "://" + authority(http))
                || config.url()
                        .filter(url -> origin.equals(url.getScheme() + "://" + url.getAuthority()))
                        .isPresent();
    }

    /**
     * Returns whether another website may have sent a request that has no {@code Origin}, as the GET for an image has
     * none. That site cannot read the answer, but it could use up the user's live streams.
     */
    private boolean isFromAnotherPage(Context http) {
        String site = http.header("Sec-Fetch-Site");
        if (site != null) {
            return !site.equals("same-origin") && !site.equals("none");
        }
        // Browsers send that header only over HTTPS and to localhost. A page can omit the Referer, but not forge it.
        boolean isBrowser = Objects.toString(http.userAgent(), "").startsWith("Mozilla/");
        String referer = Objects.toString(http.header("Referer"), "");
        return isBrowser && !isOwn(referer.replaceFirst("^(\\w+://[^/]*).*", "$1"), http);
    }

    private void requireAllowed(String origin) {
        if (!config.allowedOrigins().contains(origin)) {
            // A file has the origin "null". That origin cannot be allowed, because every website can send it.
            String advice = origin.startsWith("http")
                    ? "add it to console.allowed-origins" + PROXY_ADVICE
                    : "serve the page over HTTP, and add its origin to console.allowed-origins";
            throw new HttpStatusException(
                    ErrorCode.ORIGIN_NOT_ALLOWED, "Origin: '" + origin + "' is not allowed; " + advice);
        }
    }

    /** Sets the CORS headers, answers a preflight request, and refuses a request that could change anything. */
    private static void allowReading(String origin, Context http) {
        http.attribute(CROSS_ORIGIN, true);
        http.header("Access-Control-Allow-Origin", origin)
                .header(
                        "Access-Control-Expose-Headers",
                        "Content-Disposition, Date, ETag, History-Lag-Seconds, History-Warning, Link,"
                                + " WWW-Authenticate");
        if (http.method().equals(HandlerType.OPTIONS)) {
            http.status(204)
                    .header("Access-Control-Allow-Methods", "GET, HEAD, POST")
                    .header("Access-Control-Allow-Headers", "Authorization, Content-Type, *")
                    .header("Access-Control-Max-Age", "600")
                    .skipRemainingHandlers();
        } else if (!onlyReads(http)) {
            throw new HttpStatusException(
                    ErrorCode.ORIGIN_READ_ONLY,
                    "Origin: '" + origin + "' may only read, so send this request from a server" + PROXY_ADVICE);
        }
    }

    private static boolean isGetOfStream(Context http) {
        return http.path().startsWith(Routes.LIVE_PATH) && !http.method().equals(HandlerType.POST);
    }

    private static boolean onlyReads(Context http) {
        return switch (http.method().name()) {
            case "GET", "HEAD" -> true;
            case "POST" -> QUERIES.contains(http.path());
            default -> false;
        };
    }

    private static String authority(Context http) {
        return Objects.requireNonNullElse(http.header("Host"), "").toLowerCase(Locale.ROOT);
    }

    private static String host(Context http) {
        return authority(http).replaceFirst(":\\d+$", "");
    }
}
