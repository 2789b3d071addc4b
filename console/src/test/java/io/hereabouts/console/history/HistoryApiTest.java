package io.hereabouts.console.history;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.awaitility.Awaitility.await;

import io.hereabouts.console.Console;
import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.WorldModel;
import io.hereabouts.world.WorldUnavailableException;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Proxy;
import java.net.HttpURLConnection;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how the history API behaves when its databases are slow or broken. The console has no Kafka behind it. */
class HistoryApiTest {

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final InMemoryWorld world = new InMemoryWorld(ResolutionLimits.DEFAULT);

    @Test
    @Tag("extended")
    void shouldAnswerACardWhileCostlyQueriesRun(@TempDir Path directory) throws Exception {
        Semaphore paused = new Semaphore(0);
        WorldModel slow = (WorldModel) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {WorldModel.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("resolve")) {
                        paused.acquire();
                    }
                    return method.invoke(world, arguments);
                });
        try (HistoryDatabase database = HistoryDatabase.embedded(directory);
                Console console = launch(slow, database)) {
            assertThat(send(console, "events", "").get().statusCode()).isEqualTo(200);
            var costly = Stream.generate(
                            () -> send(console, "history/series?field=a", "{\"stages\":[{\"categories\":[\"a\"]}]}"))
                    .limit(HistoryDatabase.QUERY_CONNECTIONS)
                    .toList();
            await().until(paused::hasQueuedThreads);
            var filtered = send(console, "history/series?entity=a&field=a&filter=true", "");

            var card = Stream.of("events", "history/track/a", "history/visits", "history/series?entity=a&field=a")
                    .map(path -> send(console, path, ""))
                    .toList();

            assertThat(card).map(each -> each.get().statusCode()).containsOnly(200);
            assertThat(paused.getQueueLength()).isOne();
            assertThat(filtered).isNotDone();
            paused.release(costly.size());
            assertThat(filtered.get().statusCode()).isEqualTo(200);
            assertThat(costly).map(each -> each.get().statusCode()).containsOnly(200);
        }
    }

    @Test
    void shouldSendAnErrorInsteadOfAFileIfTheDatabaseFails(@TempDir Path directory) throws Exception {
        try (HistoryDatabase database = HistoryDatabase.embedded(Files.createFile(directory.resolve("file")));
                Console console = launch(world, database)) {
            var response = send(console, "history/track/a?format=gpx", "").get();

            assertThat(response.statusCode()).isEqualTo(503);
            assertThat(response.headers().firstValue("Content-Disposition")).isEmpty();
        }
    }

    @Test
    void shouldNotEraseMoreBecauseAConditionIsEmpty(@TempDir Path directory) throws Exception {
        try (HistoryDatabase database = HistoryDatabase.embedded(directory);
                Console console = launch(world, database)) {
            String erase =
                    "/api/history/erase?dryRun=true&from=2024-03-04T00:00:00Z&to=2024-03-05T00:00:00Z&prefix=van";
            for (String empty : List.of("", "&entity=", "&category=", "&within=", "&bbox=")) {
                var request = HttpRequest.newBuilder(console.url().resolve(erase + empty))
                        .POST(HttpRequest.BodyPublishers.noBody())
                        .build();

                var response = http.send(request, HttpResponse.BodyHandlers.ofString());

                assertThat(response.statusCode()).as(empty + response.body()).isEqualTo(empty.isEmpty() ? 200 : 400);
            }
        }
    }

    @Test
    void shouldAdviseAShorterRangeAfterTheDeadline(@TempDir Path directory) throws Exception {
        try (HistoryDatabase database = HistoryDatabase.embedded(directory, Duration.ZERO);
                Console console = launch(world, database)) {
            var response = send(console, "history/entities?within=CIRCLE(13+52,900)", "")
                    .get();

            assertThat(response.statusCode()).isEqualTo(422);
            assertThat(response.body()).contains("choose a shorter time range");
        }
    }

    @Test
    void shouldStreamAFileAndAbortItIfALaterPageFails(@TempDir Path directory) throws Exception {
        WorldModel failing = (WorldModel) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {WorldModel.class}, (proxy, method, arguments) -> {
                    if (method.getName().equals("entities")
                            && arguments[0].toString().contains("van/late")) {
                        throw new WorldUnavailableException("the world model is down");
                    }
                    return method.invoke(world, arguments);
                });
        try (HistoryDatabase database = HistoryDatabase.embedded(directory);
                Console console = launch(failing, database)) {
            send(console, "history/visits", "").get();
            try (var sql = DriverManager.getConnection("jdbc:sqlite:" + directory.resolve("history.db"));
                    var statement = sql.createStatement()) {
                statement.execute("""
                        WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i <= 10000)
                        INSERT INTO visits (entity, entered, geofence, collection, replayed, exited, arrived)
                        SELECT iif(i > 10000, 'van/late', 'van/1'), i, 'site/1', 'sites', 0, i, i FROM n""");
            }
            String file = "history/visits?format=csv&to=1970-01-02T00:00Z";

            assertThat(send(console, file, "").get().body()).hasLineCount(10_002);
            assertThat(send(console, file + "&category=van", ""))
                    .failsWithin(Duration.ofMinutes(1))
                    .withThrowableThat()
                    .withCauseInstanceOf(IOException.class);
            for (String encoding : List.of("identity", "gzip")) {
                var request = (HttpURLConnection) console.url()
                        .resolve("/api/" + file + "&category=van")
                        .toURL()
                        .openConnection();
                request.setRequestProperty("Accept-Encoding", encoding);
                var saved = new ByteArrayOutputStream();
                try (InputStream body = encoding.equals("gzip")
                        ? new GZIPInputStream(request.getInputStream())
                        : request.getInputStream()) {
                    assertThatIOException().isThrownBy(() -> body.transferTo(saved));
                }
                assertThat(saved.toString(UTF_8))
                        .endsWith("ERROR: this file is incomplete: the world model is down\r\n");
            }
        }
    }

    private static Console launch(WorldModel world, HistoryDatabase database) throws Exception {
        ConsoleConfig config = ConsoleConfig.of(
                Settings.load(Optional.empty(), Map.of("console.port", "0"), Map.of()),
                KafkaConnection.to("127.0.0.1:1"),
                TopicCatalogue.withPartitions(12),
                Map.of());
        return Console.launch(config, world, changes -> {}, new HistoryQueries(database), new SimpleMeterRegistry());
    }

    private CompletableFuture<HttpResponse<String>> send(Console console, String path, String body) {
        return http.sendAsync(
                HttpRequest.newBuilder(console.url().resolve("/api/" + path))
                        .method(body.isEmpty() ? "GET" : "POST", HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }
}
