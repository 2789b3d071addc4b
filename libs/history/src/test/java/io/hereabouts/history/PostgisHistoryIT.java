package io.hereabouts.history;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.within;
import static org.assertj.core.api.Assertions.withinPercentage;
import static org.awaitility.Awaitility.await;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.FeedMark;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.data.StationStatus;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.world.postgis.PostgisConnection;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.GZIPInputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class PostgisHistoryIT extends HistoryContract {

    private static final String BIKES = "num_bikes_available";

    private final TestPostgis.Database postgis = TestPostgis.shared().newDatabase();

    @Override
    Dialect newDialect(Path directory) {
        return new PostgisDialect(PostgisConnection.of(postgis.url(), postgis.user(), postgis.password()));
    }

    @Override
    Select bytesOnDisk() {
        return new Select("sum(pg_total_relation_size(relid))", "pg_stat_user_tables");
    }

    @Test
    void shouldReplaceConnectionsThatLeadToAStandby() throws Exception {
        // The pool gives a thread the connection that it has used last.
        database.write(sql -> sql.update("SET default_transaction_read_only = on"));

        assertThatThrownBy(() -> database.write(sql -> sql.update("CREATE TABLE written ()")))
                .isInstanceOf(HistoryException.class);

        database.write(sql -> sql.update("CREATE TABLE written ()"));
    }

    @Test
    void shouldCompleteAnErasureWhileAnotherRecorderErasesSomeOfItsMessages() throws Exception {
        Partition log = new Partition().add(NOON, "van/1", Publications.fix("fleet/1", NOON, 1, "1"));
        // This makes van/1 the first row, in the table as well as in its index.
        log.recordWith(FLEET);
        IntStream.range(0, Erasures.ROWS_PER_STEP)
                .forEach(i -> log.add(NOON, VAN, Publications.fix("fleet/7", NOON, 1, "1")));
        log.recordWith(FLEET);
        FutureTask<Boolean> allVans = new FutureTask<>(() -> {
            database.write(sql ->
                    Erasures.apply(sql, List.of(new Change.Erasure("van/", true, TimeRange.ALL, NOON, NOON, null))));
            return true;
        });
        String waiting =
                "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'";

        database.write(sql -> {
            Erasures.apply(sql, List.of(new Change.Erasure("van/1", false, TimeRange.ALL, NOON, NOON, null)));
            new Thread(allVans).start();
            await().atMost(Duration.ofMinutes(1)).until(() -> postgis.sql(waiting), "1"::equals);
        });
        allVans.get();
        Recorder.finishErasures(database);

        assertThat(postgis.sql("SELECT count(*) FROM history.messages")).isEqualTo("0");
    }

    @Test
    void shouldListAReadingOfAFeedOnceInTheView() throws Exception {
        new Partition()
                .add(NOON, GARAGE, Publications.item(FeedMark.CHANGE, NOON, "1"))
                .add(NOON.plusSeconds(7_200), GARAGE, Publications.item(FeedMark.REFRESH, NOON, "1"))
                .recordWith(FLEET);

        assertThat(postgis.sql("SELECT count(*) FROM history.messages")).isEqualTo("1");
    }

    /** The trigger stands for so many events that building their index takes longer than any write may take. */
    @Test
    @Tag("slow")
    void shouldCompleteAMigrationThatTakesMoreThanAMinute() throws Exception {
        TestPostgis.Database large = TestPostgis.shared().newDatabase();
        large.sql("""
                CREATE FUNCTION delay() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN
                    PERFORM pg_sleep(62) FROM pg_event_trigger_ddl_commands()
                    WHERE object_identity = 'history_data.alert_events';
                END $$;
                CREATE EVENT TRIGGER delay ON ddl_command_end EXECUTE FUNCTION delay()""");
        long begin = System.nanoTime();

        new PostgisDialect(PostgisConnection.of(large.url(), large.user(), large.password())).migrate();

        assertThat(Duration.ofNanos(System.nanoTime() - begin)).isGreaterThan(Duration.ofMinutes(1));
        assertThat(large.sql("SELECT count(*) FROM history_data.removals")).isEqualTo("0");
    }

    @Test
    void shouldGiveTheMeanBikesOfEachStationFromItsChangesAlone() throws Exception {
        assertMeansOfADay(StationStatus.generate(7, 20, 60), 20);
    }

    @Test
    void shouldGiveTheMeanBikesOfEachStationInOslo() throws Exception {
        assertMeansOfADay(StationStatus.ofOslo(), 260);

        assertThat(Integer.parseInt(postgis.sql("SELECT count(*) FROM history.messages")))
                .isBetween(6_000, 6_300);
    }

    /**
     * With a fix every two minutes, a bus that turns around can have a single fix away from two fixes at one place.
     * Such a fix is taken for a stray fix, which costs a few buses more than 2 %.
     */
    @Test
    @Tag("real-data")
    void shouldGiveTheBusesOfAustinTheLengthsOfTheirTracks() throws Exception {
        Path file = PublishedData.require("tracks").resolve("tracks/austin/buses-2017-03-21.csv.gz");
        Partition log = new Partition();
        try (var lines =
                new BufferedReader(new InputStreamReader(new GZIPInputStream(Files.newInputStream(file)), UTF_8))) {
            lines.lines().skip(1).map(line -> line.split(",", -1)).forEach(row -> {
                Publication fix = Publications.fix(
                        "fleet/bus", OffsetDateTime.parse(row[1]).toInstant(), 0, "{}");
                fix.put(
                        "location",
                        new LonLat(Double.parseDouble(row[6]), Double.parseDouble(row[5]), 0f, false, null));
                log.add(NOON, "bus/" + row[0], fix);
            });
        }
        log.recordWith(FLEET);
        Map<String, Double> lengths = postgis.sql(
                        "SELECT entity, ST_Length(ST_MakeLine(location::geometry ORDER BY time)::geography) / 1000"
                                + " FROM history.messages WHERE lon <> 0 GROUP BY entity")
                .lines()
                .map(line -> line.split("\\|", -1))
                .collect(Collectors.toMap(row -> row[0], row -> Double.parseDouble(row[1])));

        List<String> deviating = new ArrayList<>();
        for (Map.Entry<String, Double> bus : lengths.entrySet()) {
            double missing = bus.getValue() - kilometresOf(List.of(EntityId.of(bus.getKey())));
            assertThat(missing).as(bus.getKey()).isGreaterThan(-0.001);
            if (missing > 0.02 * bus.getValue()) {
                assertThat(missing).as(bus.getKey()).isLessThan(1.5);
                deviating.add(bus.getKey());
            }
        }
        assertThat(lengths).hasSizeGreaterThan(320);
        assertThat(deviating).hasSizeLessThanOrEqualTo(5);
        double total = lengths.values().stream().mapToDouble(km -> km).sum();
        assertThat(kilometresOf(null)).isCloseTo(total, withinPercentage(0.2));
    }

    private double kilometresOf(@Nullable List<EntityId> buses) throws HistoryException {
        MessageSelection all = new MessageSelection(TimeRange.ALL, buses, null, null);
        Steps hours = new Steps(Duration.ofHours(1), ZoneOffset.UTC);
        return kilometres(new HistoryQueries(database).series(all, DISTANCE, hours, NOON));
    }

    /** A message has only the counts that have changed, so many messages have the docks but not the bikes. */
    private void assertMeansOfADay(List<String> answers, int minStations) throws Exception {
        List<JsonNode> feed = new ObjectMapper()
                .readerFor(JsonNode.class)
                .<JsonNode>readValues(String.join("\n", answers))
                .readAll();
        List<Instant> times = feed.stream()
                .map(answer -> Instant.ofEpochSecond(answer.path("last_updated").asLong()))
                .toList();
        Partition log = new Partition();
        Map<String, JsonNode> previous = new HashMap<>();
        Map<String, Double> bikeSeconds = new HashMap<>();
        Map<String, Double> seconds = new HashMap<>();
        for (int i = 0; i + 1 < feed.size(); i++) {
            Map<String, JsonNode> stations = new HashMap<>();
            previous.keySet().forEach(id -> stations.put(id, MissingNode.getInstance()));
            feed.get(i)
                    .at("/data/stations")
                    .forEach(each -> stations.put(each.path("station_id").asText(), each));
            double length =
                    (double) Duration.between(times.get(i), times.get(i + 1)).toSeconds();
            for (Map.Entry<String, JsonNode> each : stations.entrySet()) {
                String id = each.getKey();
                JsonNode station = each.getValue();
                ObjectNode changes = JsonNodeFactory.instance.objectNode();
                for (String field : List.of(BIKES, "num_docks_available")) {
                    if (!station.path(field)
                            .equals(previous.getOrDefault(id, MissingNode.getInstance())
                                    .path(field))) {
                        changes.set(field, station.get(field));
                    }
                }
                if (!changes.isEmpty()) {
                    log.add(times.get(i), id, Publications.fix("fleet/" + id, times.get(i), 1, changes.toString()));
                }
                if (station.has(BIKES)) {
                    bikeSeconds.merge(id, station.path(BIKES).asInt() * length, Double::sum);
                    seconds.merge(id, length, Double::sum);
                }
            }
            previous = stations;
        }
        log.recordWith(FLEET);

        assertThat(seconds).hasSizeGreaterThanOrEqualTo(minStations);
        TimeRange day = new TimeRange(times.get(0), times.getLast());
        for (Map.Entry<String, Double> station : seconds.entrySet()) {
            Series series = new HistoryQueries(database)
                    .series(
                            new MessageSelection(day, List.of(EntityId.of(station.getKey())), null, null),
                            new Measure(BIKES, SeriesKind.LEVEL, null, null, null),
                            new Steps(Duration.ofDays(1), ZoneOffset.UTC),
                            NOON);
            double mean = bikeSeconds.getOrDefault(station.getKey(), 0.0) / station.getValue();
            assertThat(series.steps())
                    .as(station.getKey())
                    .singleElement()
                    .isInstanceOfSatisfying(Series.LevelStep.class, step -> {
                        assertThat(step.mean()).isCloseTo(mean, within(1e-9));
                        assertThat(step.seconds()).isEqualTo(station.getValue());
                    });
        }
    }

    @Test
    void shouldKeepTheViewsReadableWhateverADeviceSends() throws Exception {
        List<String> json = List.of("{\"speed\": 5}", "1e9999", "-1e-999", "\"\\ud83d\\ude90\"", " null\n");
        List<String> other = List.of(
                "",
                "\0",
                "\"\\u0000\"",
                "{\"\\ud83d\": 1}",
                "1e999999",
                "{} {}",
                "\"open",
                "\uFEFF1",
                "[".repeat(50_000) + "]".repeat(50_000));
        Partition log = new Partition();
        Stream.concat(json.stream(), other.stream())
                .forEach(payload -> log.add(NOON, VAN, Publications.fix("fleet/7", NOON, 1.5, payload)));
        log.recordWith(FLEET);
        Publication exit = Publications.event(
                TrackerTopics.EVENTS, "exit", "site/1", NOON.minusSeconds(90), NOON, ", \"payload\": \"\\u0000\"");
        new Partition().add(NOON, VAN, exit).recordWith(ALL_EVENTS);

        assertThat(postgis.sql(
                        "SELECT count(payload), count(raw_payload), max(payload ->> 'speed'), max(ST_AsEWKT(location))"
                                + " FROM history.messages WHERE time = '" + NOON + "'"))
                .isEqualTo(json.size() + "|" + other.size() + "|5|SRID=4326;POINT(1.5 0)");
        assertThat(postgis.sql(
                        "SELECT payload ->> 'event', seconds FROM history.events JOIN history.visits USING (entity)"))
                .isEqualTo("exit|90");
    }

    @Test
    void shouldShowTheValuesBesideAFailedSensorInTheView() throws Exception {
        String sent = "{\"temp\": 35, \"hum\": nan}";
        new Partition()
                .add(NOON, VAN, Publications.fix("fleet/7", NOON, 1, sent))
                .recordWith(FLEET);

        assertThat(postgis.sql("SELECT payload, convert_from(raw_payload, 'UTF8') FROM history.messages"))
                .isEqualTo("{\"hum\": null, \"temp\": 35}|" + sent);
    }
}
