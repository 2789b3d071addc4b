package io.hereabouts.system;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.cli.launcher.EmbeddedStack;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.postgis.TestPostgis;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the state at past times with the file of Austin's buses, in both databases. */
class PastStateIT {

    private static final int MAX_AGE_SECONDS = 300;

    private record Position(String bus, Instant time, double speed, double lon, double lat) {}

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(strings = {"sqlite", "postgis"})
    @Tag("real-data")
    void shouldGiveAustinsBusesAsTheFileHasThem(String database) throws Exception {
        Path austin = PublishedData.require("tracks/austin").resolve("tracks/austin");
        // The file is replayed in its own order, in which a bus often steps back in time.
        List<String[]> rows = Austin.rows(austin.resolve("buses-2017-03-21.csv.gz"));
        try (Cluster cluster = new Cluster(directory, 2)) {
            cluster.applyRules("history: {buses: {topic: 'buses/#'}}");
            EmbeddedStack stack = cluster.startStack(List.of(), settingsFor(database));
            stack.startTracker(cluster.meters);
            ApiClient api = new ApiClient(stack.startConsole(cluster.meters).url(), "Accept", "*/*");
            Austin.replay(rows, 1, cluster.kafka, cluster.topics, directory).join();
            Instant replayed = Instant.now();
            Instant morning = Instant.parse("2017-03-21T13:00:00Z");
            await().atMost(Duration.ofMinutes(2))
                    .until(() -> Instant.parse(api.expect(200, "GET", "state?at=" + Instant.now(), "")
                                    .at("/recording/until")
                                    .asText(morning.toString()))
                            .isAfter(replayed));

            assertThat(fromApi(api, morning)).hasSize(285);
            List<Position> positions =
                    rows.stream().map(PastStateIT::positionOf).toList();
            Random random = new Random(21);
            for (int round = 0; round < 20; round++) {
                // Every other time is exactly that of a fix.
                Instant at =
                        positions.get(random.nextInt(positions.size())).time.plusSeconds(round % 2 * 47L);
                assertThat(fromApi(api, at)).as("at %s", at).isEqualTo(fromFile(positions, at));
            }
        }
    }

    private static String[] settingsFor(String kind) throws Exception {
        if (kind.equals("sqlite")) {
            return new String[0];
        }
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        return new String[] {
            "world.kind=postgis",
            "world.postgis.url=" + database.url(),
            "world.postgis.user=" + database.user(),
            "world.postgis.password=" + database.password()
        };
    }

    private static Position positionOf(String[] row) {
        return new Position(
                "bus/" + row[0],
                OffsetDateTime.parse(row[1]).toInstant(),
                Double.parseDouble(row[2]),
                Double.parseDouble(row[6]),
                Double.parseDouble(row[5]));
    }

    /** A row at 0,0 has a speed, but no position. */
    private static Map<String, Position> fromFile(List<Position> positions, Instant at) {
        Map<String, Position> last = new TreeMap<>();
        positions.stream()
                .filter(each -> !each.time.isAfter(at))
                .sorted(Comparator.comparing(Position::time))
                .forEachOrdered(each -> last.merge(
                        each.bus,
                        each,
                        (old, next) ->
                                next.lon == 0 ? new Position(old.bus, old.time, next.speed, old.lon, old.lat) : next));
        last.values().removeIf(each -> each.time.isBefore(at.minusSeconds(MAX_AGE_SECONDS)));
        return last;
    }

    private static Map<String, Position> fromApi(ApiClient api, Instant at) throws Exception {
        Map<String, Position> found = new TreeMap<>();
        for (String after = ""; after != null; ) {
            JsonNode page = api.expect(200, "GET", "state?max-age=" + MAX_AGE_SECONDS + "&at=" + at + after, "");
            for (JsonNode bus : page.path("features")) {
                List<JsonNode> speeds = bus.findValues("speed");
                Position position = new Position(
                        bus.path("id").asText(),
                        Instant.parse(bus.at("/properties/eventTime").asText()),
                        speeds.getLast().asDouble(),
                        bus.at("/geometry/coordinates/0").asDouble(),
                        bus.at("/geometry/coordinates/1").asDouble());
                assertThat(found.put(position.bus, position)).isNull();
            }
            after = page.hasNonNull("next") ? "&after=" + page.path("next").asText() : null;
        }
        return found;
    }
}
