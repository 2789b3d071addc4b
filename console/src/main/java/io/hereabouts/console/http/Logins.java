package io.hereabouts.console.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.http.QueryParameters;
import io.hereabouts.security.HttpAuthenticator;
import io.hereabouts.security.HttpAuthenticator.Caller;
import io.hereabouts.security.Permission;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Logs browsers in and out at {@code /api/session}, and authenticates requests by their cookie or their
 * {@code Authorization} header.
 *
 * <p>The cookie is a random key for the user's credentials. The console keeps the credentials in memory, because it
 * also needs them to connect to edges on the user's behalf. They are checked again for each request, so a changed
 * security file takes effect without a new login.
 *
 * <p>A second cookie outlasts the login and grants nothing. It identifies the browser to the limit of failed logins, so
 * that somebody who guesses the user's password from the same IP address does not lock the browser out.
 *
 * <p>The embedded map has a login of its own, with which even an administrator can only read. Thread-safe.
 */
public final class Logins {

    /** The query parameter with {@code user:password} or a token, for clients that cannot send a header. */
    public static final String CREDENTIALS_PARAMETER = "auth";

    static final String PATH = "/api/session";

    private static final Set<Permission> READING =
            Set.of(Permission.READ_WORLD, Permission.READ_STATE, Permission.READ_HISTORY);
    private static final int MAX_LOGINS = 10_000;
    private static final int MAX_PER_USER = 20;
    private static final int MAX_FORM_BYTES = 12 << 10;
    private static final Duration LIFETIME = Duration.ofHours(12);
    private static final Duration BROWSER_LIFETIME = Duration.ofDays(90);

    private record Form(@Nullable String user, @Nullable String password) {}

    private record Login(Optional<String> user, String authorization, long nanos) {}

    private final ConsoleConfig config;
    private final HttpAuthenticator authenticator;
    private final Cache<String, Login> byCookie = Caffeine.newBuilder()
            .maximumSize(MAX_LOGINS)
            .expireAfterWrite(LIFETIME)
            .build();

    public Logins(ConsoleConfig config, HttpAuthenticator authenticator) {
        this.config = config;
        this.authenticator = authenticator;
    }

    public void addTo(RoutesConfig routes) {
        Routes.addGetAndHead(routes, PATH, this::show);
        routes.post(PATH, this::logIn);
        routes.delete(PATH, http -> {
            byCookie.invalidate(cookie(http));
            setCookie(http.status(204), cookieName(http), "", Duration.ZERO);
        });
    }

    /**
     * Authenticates a request by its login cookie, or else by its {@code Authorization} header. Below
     * {@link Routes#PUBLISH_PATH_PREFIX} and at {@link Routes#LIVE_PATH}, the {@link #CREDENTIALS_PARAMETER} can
     * replace that header, which neither some devices nor an {@code EventSource} can send.
     *
     * @throws HttpStatusException in the same cases as {@link HttpAuthenticator#authenticate}
     */
    public Request authenticate(Context http) {
        Login login = byCookie.getIfPresent(cookie(http));
        try {
            if (login != null) {
                Caller caller = authenticator.reauthenticate(login.authorization(), http.ip());
                return new Request(http, limited(caller, http), login.authorization());
            }
            String authorization = sentAuthorization(http);
            return new Request(
                    http, limited(authenticator.authenticate(authorization, http.ip()), http), authorization);
        } catch (HttpStatusException e) {
            if (e.status() == 401 || e.status() == 403) {
                // The login is ended. Otherwise a page that keeps polling with an outdated password would get its IP
                // address locked out.
                byCookie.invalidate(cookie(http));
            }
            throw e;
        }
    }

    /** Returns the caller, who in the embedded map has no grants, and only the permissions to read. */
    private static Caller limited(Caller caller, Context http) {
        if (!PathPrefixes.isEmbedded(http)) {
            return caller;
        }
        Set<Permission> reading = READING.stream().filter(caller::may).collect(Collectors.toSet());
        return new Caller(caller.user(), reading, caller.state(), caller.history(), List.of(), /* publishes= */ false);
    }

    /** Returns whether the login that authenticated this request has ended since, by a logout or by expiry. */
    public boolean hasEnded(Request request) {
        return !Objects.equals(request.authorization(), authorization(request.http()));
    }

    private @Nullable String authorization(Context http) {
        Login login = byCookie.getIfPresent(cookie(http));
        return login == null ? sentAuthorization(http) : login.authorization();
    }

    private static @Nullable String sentAuthorization(Context http) {
        String header = http.header("Authorization");
        String path = http.path();
        if (header != null || !(path.startsWith(Routes.PUBLISH_PATH_PREFIX) || path.startsWith(Routes.LIVE_PATH))) {
            return header;
        }
        List<String> values = QueryParameters.split(http.queryString()).get(CREDENTIALS_PARAMETER);
        if (values == null) {
            return null;
        }
        // A value without a colon must not count as a user name, which the audit log would show.
        String[] parts = values.get(0).split(":", 2);
        return parts.length == 2 ? HttpAuthenticator.basic(parts[0], parts[1]) : HttpAuthenticator.basic("", parts[0]);
    }

    private void show(Context http) {
        try {
            Caller caller = authenticate(http).caller();
            http.json(describe(caller, http, /* hasLogin= */ byCookie.getIfPresent(cookie(http)) != null));
        } catch (HttpStatusException e) {
            http.json(describe(authenticator.authenticate(null, http.ip()), http, /* hasLogin= */ false));
        }
    }

    private void logIn(Context http) {
        Form form = Request.body(http, Form.class, MAX_FORM_BYTES);
        String authorization = HttpAuthenticator.basic(
                Objects.requireNonNullElse(form.user(), ""), Request.required("password", form.password()));
        String browserCookie = cookieName(http) + "-browser";
        String browser = Optional.ofNullable(http.cookie(browserCookie))
                .filter(value -> value.matches("[0-9a-f-]{36}"))
                .orElseGet(() -> UUID.randomUUID().toString());
        Caller caller = authenticator.authenticate(authorization, http.ip(), browser);
        byCookie.invalidate(cookie(http));
        setCookie(
                http,
                cookieName(http),
                store(http, new Login(caller.user(), authorization, System.nanoTime())),
                LIFETIME);
        setCookie(http, browserCookie, browser, BROWSER_LIFETIME);
        http.json(describe(caller, http, /* hasLogin= */ true));
    }

    /**
     * Stores a login and returns its new cookie value. If the user already has {@link #MAX_PER_USER} logins, the oldest
     * is removed, so that one user cannot evict the logins of other users from the cache.
     */
    private synchronized String store(Context http, Login login) {
        byCookie.asMap().entrySet().stream()
                .filter(each -> each.getValue().user().equals(login.user()))
                .sorted(Comparator.comparingLong(
                        each -> login.nanos() - each.getValue().nanos()))
                .skip(MAX_PER_USER - 1)
                .forEach(each -> byCookie.invalidate(each.getKey()));
        String cookie = UUID.randomUUID().toString();
        byCookie.put(cookieName(http) + "=" + cookie, login);
        return cookie;
    }

    private ObjectNode describe(Caller authenticated, Context http, boolean hasLogin) {
        Caller caller = limited(authenticated, http);
        ObjectNode session = Request.JSON
                .createObjectNode()
                .put("secured", authenticator.isSecured())
                .put("authenticated", caller.user().isPresent())
                .put("canLogOut", hasLogin)
                .put("embedded", PathPrefixes.isEmbedded(http))
                .put("canPublish", caller.publishes())
                .put("limited", isLimited(caller))
                .put("user", caller.user().orElse(null))
                .put("propertyPrefix", config.names().prefix())
                .put("backgroundTiles", config.backgroundTiles().isPresent() ? "api/background/{z}/{x}/{y}" : null)
                .put("backgroundAttribution", config.backgroundAttribution().orElse(null));
        session.putObject("permissions")
                .put("readWorld", caller.may(Permission.READ_WORLD))
                .put("writeWorld", caller.may(Permission.WRITE_WORLD))
                .put("readState", caller.may(Permission.READ_STATE))
                .put("readHistory", caller.may(Permission.READ_HISTORY))
                .put("administer", caller.may(Permission.ADMINISTER));
        caller.topicFilters().stream().map(TopicFilter::toString).forEach(session.putArray("topicFilters")::add);
        session.putObject("mqtt")
                .put("host", config.edge().getHost())
                .put("port", config.edge().getPort())
                .put("tls", config.edgeHasTls());
        return session;
    }

    /** Returns whether the caller may read the state or the history of only some entities. */
    private static boolean isLimited(Caller caller) {
        return (caller.may(Permission.READ_STATE) && !caller.state().isAll())
                || (caller.may(Permission.READ_HISTORY) && !caller.history().isAll());
    }

    /**
     * Sets a cookie without {@code Path}. The browser then limits it to the directory of the request, such as
     * {@code /gps/api}, which a proxy may hide from the console.
     */
    private void setCookie(Context http, String name, String value, Duration age) {
        boolean secure =
                config.url().filter(url -> url.getScheme().equals("https")).isPresent();
        String cookie = "%s=%s; Max-Age=%s; HttpOnly; SameSite=".formatted(name, value, age.toSeconds());
        http.res().addHeader("Set-Cookie", cookie + (secure ? "Strict; Secure" : "Strict"));
        if (PathPrefixes.isEmbedded(http)) {
            // In a frame on another site, browsers accept only this form, and only over HTTPS or from localhost.
            http.res().addHeader("Set-Cookie", cookie + "None; Secure; Partitioned");
        }
    }

    /**
     * Returns the name and the value of the login cookie, or an empty string. With the name, the cookie of the embedded
     * map is of no use for the console. The cookie does not count for a page of another origin. Browsers
     * send it in spite of {@code SameSite} if that page is on another port or subdomain. Nor does the cookie count
     * beside a token, because a proxy for single sign-on must decide who the user is.
     */
    private static String cookie(Context http) {
        boolean hasToken = Objects.toString(http.header("Authorization"), "").matches("(?is)bearer .*");
        return hasToken || OriginPolicy.isCrossOrigin(http)
                ? ""
                : cookieName(http) + "=" + http.cookie(cookieName(http));
    }

    /**
     * Returns the name of the login cookie. The name contains the port, because browsers share cookies among all ports
     * of a host, where several consoles may run.
     */
    private static String cookieName(Context http) {
        return "hereabouts-" + http.req().getLocalPort() + (PathPrefixes.isEmbedded(http) ? "-embed" : "");
    }
}
