package io.hereabouts.console.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.password4j.BcryptFunction;
import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.runtime.http.HttpServer;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.security.AccessControl;
import io.hereabouts.security.Audit;
import io.hereabouts.security.HttpAuthenticator;
import io.javalin.http.HandlerType;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests logins, and the requests of those who are logged in, on an HTTP server that has no Kafka and no edge behind it.
 */
class LoginsTest {

    private static final String HASH = hash("secret");
    private static final String TOOL = "http://127.0.0.1:3000";

    @TempDir
    Path directory;

    @AutoClose
    private final Started started = new Started();

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final AtomicInteger slowRequests = new AtomicInteger();
    private final CompletableFuture<String> slowAnswer = new CompletableFuture<>();
    private AccessControl access;
    private URI endpoint;

    @BeforeEach
    void start() throws Exception {
        Path file = writeSecurityFile(HASH);
        ConsoleConfig config = ConsoleConfig.of(
                Settings.load(
                        Optional.empty(),
                        Map.of(
                                "security.file",
                                file.toString(),
                                "security.reload",
                                "50ms",
                                "console.port",
                                "0",
                                "console.allowed-origins",
                                TOOL),
                        Map.of()),
                KafkaConnection.to("127.0.0.1:1"),
                TopicCatalogue.withPartitions(12),
                Map.of());
        Clock clock = Clock.systemUTC();
        access = started.add(AccessControl.open(
                config.security().orElseThrow(), new DescriptorParser(config.descriptors()), clock, outcome -> {}));
        Logins logins = new Logins(config, new HttpAuthenticator(Optional.of(access), new Audit(clock)));
        HttpServer server = JavalinServer.start(config, new SimpleMeterRegistry(), path -> false, javalin -> {
            javalin.before(new OriginPolicy(config));
            logins.addTo(javalin);
            new Routes(javalin, logins).addSelfAuthorizing(HandlerType.GET, "/api/slow", request -> {
                slowRequests.incrementAndGet();
                return slowAnswer.join();
            });
        });
        started.add(server);
        started.add(() -> slowAnswer.complete("the test has ended"));
        endpoint = URI.create("http://127.0.0.1:" + server.port() + "/api/session");
    }

    @Test
    void shouldSetACookieThatScriptsAndOtherSitesCannotUse() throws Exception {
        assertThat(post("ann", "secret", "").headers().firstValue("Set-Cookie").orElseThrow())
                .matches("hereabouts-" + endpoint.getPort() + "=[^;]+; Max-Age=43200; HttpOnly; SameSite=Strict");
    }

    @Test
    void shouldLogInAKnownBrowserDuringAFloodOfGuesses() throws Exception {
        String browser = post("ann", "secret", "").headers().allValues("Set-Cookie").stream()
                .filter(cookie -> cookie.contains("-browser="))
                .map(cookie -> cookie.split(";", 2)[0])
                .collect(Collectors.joining());

        for (int round = 0; round < 5; round++) {
            for (int i = 0; i < 100; i++) {
                var _ = access.check(
                        HttpAuthenticator.credentials(HttpAuthenticator.basic("ann", round + " guess " + i)),
                        "127.0.0.1");
            }
            assertThat(post("ann", "secret", browser).statusCode()).isEqualTo(200);
        }
    }

    @Test
    void shouldIgnoreTheCookieInARequestOfAnAllowedOrigin() throws Exception {
        String cookie = logIn("ann", "");
        HttpRequest request = HttpRequest.newBuilder(endpoint)
                .headers("Cookie", cookie, "Origin", TOOL)
                .build();

        assertThat(client.send(request, HttpResponse.BodyHandlers.ofString()).body())
                .contains("\"user\":null");
        assertThat(userOf(cookie)).isEqualTo("ann");
    }

    @Test
    void shouldIgnoreTheCookieBesideAToken() throws Exception {
        HttpRequest request = HttpRequest.newBuilder(endpoint)
                .headers("Cookie", logIn("ann", ""), "Authorization", "Bearer expired")
                .build();

        assertThat(client.send(request, HttpResponse.BodyHandlers.ofString()).body())
                .contains("\"user\":null");
    }

    @Test
    void shouldOfferToLogOutOnlyWithACookie() throws Exception {
        HttpRequest withHeader = HttpRequest.newBuilder(endpoint)
                .header("Authorization", HttpAuthenticator.basic("ann", "secret"))
                .build();

        assertThat(client.send(withHeader, HttpResponse.BodyHandlers.ofString()).body())
                .contains("\"authenticated\":true", "\"canLogOut\":false");
        assertThat(send("GET", "", logIn("ann", "")).body()).contains("\"canLogOut\":true");
    }

    @Test
    void shouldSetNoCookieForAWrongPassword() throws Exception {
        HttpResponse<String> refused = post("ann", "guess", "");

        assertThat(refused.statusCode()).isEqualTo(401);
        assertThat(refused.headers().firstValue("Set-Cookie")).isEmpty();
    }

    @Test
    void shouldEndOnlyTheLoginThatLogsOut() throws Exception {
        String laptop = logIn("ann", "");
        String phone = logIn("ann", "");

        send("DELETE", "", laptop);

        assertThat(userOf(laptop)).isEmpty();
        assertThat(userOf(phone)).isEqualTo("ann");
    }

    @Test
    void shouldInvalidateThePreviousCookieAtANewLogin() throws Exception {
        String previous = logIn("ann", "");

        assertThat(userOf(logIn("bob", previous))).isEqualTo("bob");
        assertThat(userOf(previous)).isEmpty();
    }

    @Test
    void shouldEndOnlyTheOldestLoginOfAUserWhoExceedsTwenty() throws Exception {
        String other = logIn("bob", "");
        List<String> cookies = new ArrayList<>();
        for (int i = 0; i < 21; i++) {
            cookies.add(logIn("ann", ""));
        }

        assertThat(userOf(cookies.get(0))).isEmpty();
        assertThat(userOf(cookies.get(1))).isEqualTo("ann");
        assertThat(userOf(other)).isEqualTo("bob");
    }

    @Test
    void shouldEndALoginPermanentlyWhenThePasswordChanges() throws Exception {
        String cookie = logIn("ann", "");

        writeSecurityFile(hash("changed"));
        await().until(() -> userOf(cookie).isEmpty());
        writeSecurityFile(HASH);
        await().until(() -> post("ann", "secret", "").statusCode() == 200);

        assertThat(userOf(cookie)).isEmpty();
    }

    @Test
    void shouldServeOthersWhileOneUserHasAllItsRequestsOpen() throws Exception {
        String ann = logIn("ann", "");
        for (int i = 0; i < 64; i++) {
            var _ = requestSlowly(ann);
        }
        await().atMost(Duration.ofMinutes(1)).until(() -> slowRequests.get() == 64);

        assertThat(requestSlowly(ann).get(1, TimeUnit.MINUTES)).isEqualTo(429);
        CompletableFuture<Integer> ofBob = requestSlowly(logIn("bob", ""));
        await().atMost(Duration.ofMinutes(1)).until(() -> slowRequests.get() == 65);
        slowAnswer.complete("at last");
        assertThat(ofBob.get()).isEqualTo(200);
    }

    private CompletableFuture<Integer> requestSlowly(String cookie) {
        HttpRequest request = HttpRequest.newBuilder(endpoint.resolve("slow"))
                .header("Cookie", cookie)
                .build();
        return client.sendAsync(request, HttpResponse.BodyHandlers.discarding()).thenApply(HttpResponse::statusCode);
    }

    private String logIn(String user, String previousCookie) throws Exception {
        return post(user, "secret", previousCookie)
                .headers()
                .firstValue("Set-Cookie")
                .orElseThrow()
                .split(";", 2)[0];
    }

    /** Returns the name of the user who is logged in with the cookie, or the empty string. */
    private String userOf(String cookie) throws Exception {
        return Request.JSON
                .readTree(send("GET", "", cookie).body())
                .required("user")
                .asText("");
    }

    private HttpResponse<String> post(String user, String password, String cookie) throws Exception {
        return send("POST", Request.JSON.writeValueAsString(Map.of("user", user, "password", password)), cookie);
    }

    private HttpResponse<String> send(String method, String body, String cookie) throws Exception {
        return client.send(
                HttpRequest.newBuilder(endpoint)
                        .headers("Content-Type", "application/json", "Cookie", cookie)
                        .method(method, HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private Path writeSecurityFile(String passwordHash) throws IOException {
        String yaml = """
                users:
                  ann: {password: '%1$s', roles: [reader]}
                  bob: {password: '%1$s', roles: [reader]}
                roles: {reader: {permissions: [read-world]}}
                """.formatted(passwordHash);
        return Files.move(
                Files.writeString(directory.resolve("next"), yaml),
                directory.resolve("security.yaml"),
                StandardCopyOption.ATOMIC_MOVE);
    }

    private static String hash(String password) {
        return BcryptFunction.getInstance(4).hash(password).getResult();
    }
}
