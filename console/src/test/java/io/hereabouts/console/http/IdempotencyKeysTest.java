package io.hereabouts.console.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.runtime.http.HttpServer;
import io.hereabouts.runtime.http.HttpStatusException;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.ops.Started;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.security.Audit;
import io.hereabouts.security.HttpAuthenticator;
import io.hereabouts.security.HttpAuthenticator.Caller;
import io.javalin.http.HandlerType;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Clock;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class IdempotencyKeysTest {

    @AutoClose
    private final Started started = new Started();

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final AtomicInteger requests = new AtomicInteger();
    private final AtomicInteger writes = new AtomicInteger();
    private final CompletableFuture<Boolean> firstSucceeds = new CompletableFuture<>();
    private URI endpoint;

    @BeforeEach
    void start() throws Exception {
        ConsoleConfig config = ConsoleConfig.of(
                Settings.load(Optional.empty(), Map.of("console.port", "0"), Map.of()),
                KafkaConnection.to("127.0.0.1:1"),
                TopicCatalogue.withPartitions(12),
                Map.of());
        Logins logins = new Logins(config, new HttpAuthenticator(Optional.empty(), new Audit(Clock.systemUTC())));
        HttpServer server = JavalinServer.start(config, new SimpleMeterRegistry(), _ -> false, javalin -> {
            Routes routes = new Routes(javalin, logins);
            Routes.Endpoint write = routes.idempotent(this::write);
            routes.addSelfAuthorizing(HandlerType.POST, "/api/write", request -> {
                requests.incrementAndGet();
                return write.answer(asUserOfHeader(request));
            });
        });
        started.add(server);
        started.add(() -> firstSucceeds.complete(true));
        endpoint = URI.create("http://127.0.0.1:" + server.port() + "/api/write");
    }

    @Test
    void shouldRepeatAnAnswerOnlyForTheSameUserKeyAndRequest() {
        firstSucceeds.complete(true);
        assertThat(post("ann", "a", "body").join()).isEqualTo("200 v1 1");

        assertThat(post("ann", "a", "body").join()).isEqualTo("200 v1 1");
        assertThat(post("ann", "a", "other body").join()).startsWith("422").contains("another request");
        assertThat(post("ann", "b", "body").join()).isEqualTo("200 v2 2");
        assertThat(post("bob", "a", "body").join()).isEqualTo("200 v3 3");
        assertThat(post("ann", "a".repeat(129), "body").join()).startsWith("400");
    }

    @Test
    void shouldLetARetryShareTheAnswerOfARunningWrite() {
        assertThat(retryWhileRunning(true)).isEqualTo("200 v1 1");
        assertThat(writes).hasValue(1);
    }

    @Test
    void shouldExecuteTheRetryOfAFailedWrite() {
        assertThat(retryWhileRunning(false)).isEqualTo("200 v2 2");
    }

    private String retryWhileRunning(boolean succeeds) {
        CompletableFuture<String> first = post("ann", "a", "body");
        await().until(() -> writes.get() == 1);
        CompletableFuture<String> retry = post("ann", "a", "body");
        await().until(() -> requests.get() == 2);
        firstSucceeds.complete(succeeds);
        assertThat(first.join()).startsWith(succeeds ? "200" : "503");
        return retry.join();
    }

    private int write(Request request) {
        int number = writes.incrementAndGet();
        if (number == 1 && !firstSucceeds.join()) {
            throw new HttpStatusException(503, "expected by the test");
        }
        request.http().header("ETag", "v" + number);
        return number;
    }

    private static Request asUserOfHeader(Request request) {
        Caller open = request.caller();
        Optional<String> user = Optional.ofNullable(request.http().header("User"));
        Caller caller = new Caller(user, open.permissions(), open.state(), open.history(), open.topicFilters(), true);
        return new Request(request.http(), caller, null);
    }

    /** Returns the status, the ETag and the body of the answer. */
    private CompletableFuture<String> post(String user, String key, String body) {
        HttpRequest request = HttpRequest.newBuilder(endpoint)
                .headers("User", user, "Idempotency-Key", key)
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        return client.sendAsync(request, HttpResponse.BodyHandlers.ofString())
                .thenApply(answer -> answer.statusCode() + " "
                        + answer.headers().firstValue("ETag").orElse("") + " " + answer.body());
    }
}
