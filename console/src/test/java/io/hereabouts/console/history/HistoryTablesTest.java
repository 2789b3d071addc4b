package io.hereabouts.console.history;

import static java.time.temporal.ChronoUnit.DAYS;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.console.Console;
import io.hereabouts.console.config.ConsoleConfig;
import io.hereabouts.history.HistoryDatabase;
import io.hereabouts.history.HistoryQueries;
import io.hereabouts.history.TimeRange;
import io.hereabouts.runtime.http.Paging;
import io.hereabouts.runtime.kafka.KafkaConnection;
import io.hereabouts.runtime.settings.Settings;
import io.hereabouts.runtime.settings.StackSettings.MqttListener;
import io.hereabouts.schemas.json.JsonMappers;
import io.hereabouts.schemas.kafka.TopicCatalogue;
import io.hereabouts.world.ResolutionLimits;
import io.hereabouts.world.memory.InMemoryWorld;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the tables of the history on rows that are written directly into SQLite. The console has no Kafka behind it. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class HistoryTablesTest {

    private static final String RANGE = "&from=1970-01-01T00:00:00Z&to=1970-01-01T03:00:00Z";
    private static final int READINGS = 1;
    private static final int RESULTS = 2;

    private final HttpClient http = HttpClient.newHttpClient();

    /** Holds a port that refuses connections. */
    private final Socket closedPort = new Socket();

    private HistoryDatabase database;
    private Console console;
    private Connection sql;

    @BeforeAll
    void launch(@TempDir Path directory) throws Exception {
        closedPort.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        database = HistoryDatabase.embedded(directory);
        HistoryQueries history = new HistoryQueries(database);
        assertThat(history.ids(TimeRange.ALL, "", 1).items()).isEmpty();
        ConsoleConfig config = ConsoleConfig.of(
                Settings.load(Optional.empty(), Map.of("console.port", "0"), Map.of()),
                KafkaConnection.to("127.0.0.1:" + closedPort.getLocalPort()),
                TopicCatalogue.withPartitions(12),
                Map.of(MqttListener.TCP, closedPort.getLocalPort()));
        console = Console.launch(
                config, new InMemoryWorld(ResolutionLimits.DEFAULT), _ -> {}, history, new SimpleMeterRegistry());
        sql = DriverManager.getConnection("jdbc:sqlite:" + directory.resolve("history.db"));
        addSegment(READINGS, "#");
        addSegment(RESULTS, "$hereabouts/aggregates/#");
        addMessage(RESULTS, "city/a", 0, "{\"speed\":10}");
        addMessage(READINGS, "city/b", 0, "{\"speed\":20}");
        addMessage(RESULTS, "city/c", 0, "{\"speed\":30}");
        for (int hour = 0; hour < 3; hour++) {
            addMessage(READINGS, "van/1", hour, "{\"speed\":1,\"engine\":{\"rpm\":900}}");
        }
        addMessage(READINGS, "mixed/1", 0, "{\"speed\":1}");
        addMessage(READINGS, "mixed/2", 2, "{\"air\":{\"pm10\":7},\"label\":\"roof\"}");
    }

    @AfterAll
    void close() throws Exception {
        sql.close();
        console.close();
        database.close();
        closedPort.close();
        http.close();
    }

    @Test
    void shouldGiveLevelsAndSamplesOfOneFieldAllTheirColumns() throws Exception {
        String series = "series?by=entity&field=speed&step=86400" + RANGE;

        assertThat(send(series + "&prefix=city/&format=csv").body().lines())
                .containsExactly(
                        "entity,entityName,time,count,mean,min,max,sum,weight,seconds",
                        "city/a,,1970-01-01T00:00:00Z,,10.0,10.0,10.0,,,10800.0",
                        "city/b,,1970-01-01T00:00:00Z,1,20.0,20.0,20.0,20.0,1.0,",
                        "city/c,,1970-01-01T00:00:00Z,,30.0,30.0,30.0,,,10800.0");
        assertThat(get(series + "&prefix=city/&limit=1").path("columns"))
                .isEqualTo(get(series + "&prefix=city/").path("columns"));
    }

    @Test
    void shouldAddNoColumnThatCannotHaveAValue() throws Exception {
        String series = "series?field=speed&format=csv" + RANGE;

        assertThat(send(series + "&entity=city/a").body()).startsWith("time,mean,min,max,seconds\r\n");
        for (String samples : List.of("&prefix=van/", "&prefix=city/&kind=sample")) {
            assertThat(send(series + "&by=entity" + samples).body())
                    .startsWith("entity,entityName,time,count,mean,min,max,sum,weight\r\n");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "series?by=entity&step=3600&limit=1&field=speed",
                "series?step=3600&limit=1",
                "series?step=3600&limit=1&field=speed",
                "messages?limit=1&field=speed&field=engine&field=.",
                "messages?field=engine.rpm"
            })
    void shouldWarnOfAMisspelledFieldInATableOfAnyLength(String table) throws Exception {
        String query = table + "&field=sped&prefix=van/" + RANGE;

        assertThat(get(query).path("warnings"))
                .map(JsonNode::asText)
                .filteredOn(warning -> warning.startsWith("field: "))
                .singleElement()
                .asString()
                .contains("'sped'", table.startsWith("messages") ? "did you mean 'speed'?" : "a number");
        assertThat(send(query + "&format=csv").headers().allValues("History-Warning"))
                .anyMatch(warning -> warning.contains("'sped'"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "series?by=entity&step=3600&limit=1&prefix=mixed/",
                "series?step=3600&limit=1&prefix=mixed/",
                "messages?limit=1&prefix=mixed/"
            })
    void shouldNotWarnOfAFieldThatOnlyLaterPagesHave(String table) throws Exception {
        String query = table + "&field=speed&field=air.pm10&field=label" + RANGE;

        assertThat(get(query).path("warnings"))
                .map(JsonNode::asText)
                .filteredOn(warning -> warning.startsWith("field: "))
                .isEqualTo(
                        table.startsWith("messages")
                                ? List.of()
                                : List.of("field: no recorded message in this range has a number in 'label'"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "track/van/1?",
                "messages?",
                "entities?bbox=0,0,2,2",
                "series?field=speed&step=3600&prefix=van/",
                "series?field=speed&step=3600&by=entity",
                "days?",
                "visits?",
                "../events?",
                "replays?"
            })
    void shouldAnswerADamagedCursorWithAPageOrWithStatus400(String list) throws Exception {
        List<String> positions = List.of(
                "0_0", "0_1", "0_f", "0_" + "9".repeat(32), "-999999999999999_1", "999999999999999_999999999", "0_");
        List<String> cursors = new ArrayList<>(positions);
        for (String position : positions) {
            cursors.add(new Paging.Cursor(position + " van/1", 0).toString());
            cursors.add(new Paging.Cursor(position + " ", 999_999_999).toString());
        }

        for (String cursor : cursors) {
            assertThat(exchange(list + RANGE + "&after=" + cursor).statusCode())
                    .as(cursor)
                    .isIn(200, 400);
        }
    }

    /** PostgreSQL cannot compare a text that contains U+0000. */
    @ParameterizedTest
    @ValueSource(strings = {"messages?", "entities?bbox=0,0,2,2", "series?field=speed&by=entity", "days?"})
    void shouldRefuseACursorThatNamesNoEntity(String list) throws Exception {
        for (String key : List.of("", " van\0", "van\0", "0_1 van\0")) {
            var response = exchange(list + RANGE + "&after=" + new Paging.Cursor(key, 0));

            assertThat(response.statusCode()).as(key).isEqualTo(400);
            assertThat(response.body()).contains("after: expected the value of 'next'");
        }
    }

    @Test
    void shouldSearchTheFixesOfAnEntityOnlyOnceForAllPages() throws Exception {
        addMessage(READINGS, "bus/1", 0, "{}");
        for (int entered = 1; entered <= 3; entered++) {
            addVisit("bus/1", Instant.ofEpochMilli(entered));
        }
        String visits = "visits?bbox=0,0,2,2&prefix=bus/&limit=1" + RANGE;
        String next = "&after=" + get(visits).path("next").asText();

        // Only a page that searches the fixes again can notice that they are gone.
        execute("DELETE FROM messages_1 WHERE entity = 'bus/1'");

        assertThat(get(visits + next).path("visits")).hasSize(1);
        assertThat(get(visits.replace("2,2", "3,3") + next).path("visits")).isEmpty();
        assertThat(get(visits).path("visits")).isEmpty();
        assertThat(get(visits + next).path("visits")).isEmpty();
    }

    @Test
    void shouldGiveAnOpenVisitNoRowForADayToCome() throws Exception {
        Instant entered = Instant.now().minus(1, DAYS);
        addVisit("parked/1", entered);
        String days = "days?entity=parked/1&to=" + entered.plus(9, DAYS);

        assertThat(get(days + "&from=" + entered.plus(3, DAYS)).path("days")).isEmpty();
        assertThat(get(days + "&from=" + entered).findValuesAsText("day"))
                .map(LocalDate::parse)
                .hasSizeGreaterThan(1)
                .last()
                .matches(day -> !day.isAfter(LocalDate.now(ZoneOffset.UTC)));
    }

    @Test
    void shouldCountTheTimeOfOverlappingVisitsOnce() throws Exception {
        // The second visit lies within the first, and the last two last beyond midnight.
        for (List<Integer> hours :
                List.of(List.of(1, 5), List.of(2, 3), List.of(4, 6), List.of(22, 26), List.of(23, 27))) {
            Instant entered = Instant.ofEpochSecond(hours.getFirst() * 3_600L);
            addVisit("tram/1", entered);
            execute(
                    "UPDATE visits SET exited = ? WHERE entity = 'tram/1' AND entered = ?",
                    hours.getLast() * 3_600_000,
                    entered.toEpochMilli());
        }

        JsonNode days = get("days?entity=tram/1&from=1970-01-01T00:00:00Z&to=1970-01-03T00:00:00Z");

        assertThat(days.findValuesAsText("visits")).containsExactly("5", "2");
        assertThat(days.findValues("visitSeconds")).map(JsonNode::asInt).containsExactly(7 * 3_600, 3 * 3_600);
    }

    private void addSegment(int id, String filter) throws SQLException {
        execute(
                "INSERT INTO segments (id, name, topic_filters, replayed, first_time, last_time, last_arrived)"
                        + " VALUES (?, ?, ?, false, 0, 10800000, 10800000)",
                id,
                filter,
                filter);
        execute("CREATE TABLE messages_" + id + " (entity text, time, hash, kafka_offset, arrived, lon, lat, replayed,"
                + " topic, payload, raw_payload)");
    }

    private void addMessage(int segment, String entity, int hour, String payload) throws SQLException {
        execute(
                "INSERT INTO messages_" + segment + " VALUES (?1, ?2, ?2, ?2, ?2, 1, 1, false, ?3, ?4, NULL)",
                entity,
                hour * 3_600_000,
                segment == RESULTS ? "$hereabouts/aggregates/speeds" : "traffic",
                payload);
    }

    private void addVisit(String entity, Instant entered) throws SQLException {
        execute(
                "INSERT INTO visits (entity, entered, geofence, collection, replayed, arrived)"
                        + " VALUES (?1, ?2, 'site/' || ?2, 'sites', false, ?2)",
                entity,
                entered.toEpochMilli());
    }

    private void execute(String text, Object... values) throws SQLException {
        try (var statement = sql.prepareStatement(text)) {
            for (int i = 0; i < values.length; i++) {
                statement.setObject(i + 1, values[i]);
            }
            statement.execute();
        }
    }

    private JsonNode get(String query) throws Exception {
        return JsonMappers.PLAIN.readTree(send(query).body());
    }

    private HttpResponse<String> send(String query) throws Exception {
        var response = exchange(query);
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return response;
    }

    private HttpResponse<String> exchange(String query) throws Exception {
        return http.send(
                HttpRequest.newBuilder(console.url().resolve("/api/history/").resolve(query))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }
}
