package io.hereabouts.console.history;

import static org.assertj.core.api.Assertions.assertThat;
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
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.reflect.Proxy;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;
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
    void shouldAdviseAShorterRangeAfterTheDeadline(@TempDir Path directory) throws Exception {
        try (HistoryDatabase database = HistoryDatabase.embedded(directory, Duration.ZERO);
                Console console = launch(world, database)) {
            var response = send(console, "history/entities?within=CIRCLE(13+52,900)", "")
                    .get();

            assertThat(response.statusCode()).isEqualTo(422);
            assertThat(response.body()).contains("choose a shorter time range");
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
