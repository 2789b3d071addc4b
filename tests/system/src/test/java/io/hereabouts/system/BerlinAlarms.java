package io.hereabouts.system;

import static com.hivemq.client.mqtt.datatypes.MqttQos.AT_LEAST_ONCE;

import com.fasterxml.jackson.databind.JsonNode;
import io.hereabouts.testkit.city.RealCity;
import io.hereabouts.testkit.data.PublishedData;
import io.hereabouts.testkit.mqtt.MqttPackets;
import io.hereabouts.testkit.mqtt.MqttTestClient;
import io.hereabouts.testkit.postgis.TestPostgis;
import java.io.IOException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/** Hourly readings of Berlin's traffic detectors, three alarms on them, and the events of these alarms by SQL. */
final class BerlinAlarms {

    /** The entries under {@code alarms}. */
    static final String RULES = """
              slow: {topic: 'traffic/#', raise: 'payload.speed < 40'}
              busy: {topic: 'traffic/#', raise: 'payload.vehicles > 1500', clear: 'payload.vehicles < 500'}
              jam: {topic: 'traffic/#', raise: 'payload.speed < 40', for: 7200}
            """;

    /** A detector writes -1 if it has measured no speed. Such a reading is published without the field. */
    private static final String EXPECTED_EVENTS = """
            WITH measured AS (
                SELECT *, count(*) FILTER (WHERE speed >= 40) OVER (PARTITION BY detector ORDER BY time) AS run
                FROM reading WHERE speed >= 0),
            state AS (
                SELECT detector, time, vehicles, 'slow' AS rule, speed < 40 AS raised FROM measured
                UNION ALL
                SELECT detector, time, vehicles, 'jam', speed < 40
                    AND time - min(time) FILTER (WHERE speed < 40) OVER (PARTITION BY detector, run) >= 7200
                FROM measured
                UNION ALL
                SELECT detector, time, vehicles, 'busy',
                    coalesce(max(time) FILTER (WHERE vehicles > 1500) OVER so_far, 0)
                    > coalesce(max(time) FILTER (WHERE vehicles < 500) OVER so_far, 0)
                FROM reading WINDOW so_far AS (PARTITION BY detector ORDER BY time)),
            change AS (
                SELECT *, lag(raised, 1, false) OVER (PARTITION BY detector, rule ORDER BY time) AS before FROM state)
            SELECT detector, concat_ws(' ', time, rule, CASE WHEN raised THEN 'raised' ELSE 'cleared' END, vehicles)
            FROM change WHERE raised <> before ORDER BY time, array_position(ARRAY['slow', 'busy', 'jam'], rule)
            """;

    private static final DateTimeFormatter DAY = DateTimeFormatter.ofPattern("dd.MM.yyyy");
    private static final int IN_FLIGHT = 1_000;

    private record Reading(String detector, long seconds, int vehicles, int speed) {}

    private final List<Reading> readings;

    /**
     * Loads the first readings of the data set, or skips the calling test if the data set is missing.
     *
     * @param prefix the beginning of the detectors' entity ids
     */
    BerlinAlarms(String prefix, int limit) throws IOException {
        this.readings = Austin.rows(PublishedData.require("sensors").resolve(RealCity.READINGS)).stream()
                .limit(limit)
                .map(line -> line[0].split(";", -1))
                .map(row -> new Reading(
                        prefix + row[0],
                        LocalDate.parse(row[1], DAY)
                                .atTime(Integer.parseInt(row[2]), 0)
                                .toEpochSecond(ZoneOffset.UTC),
                        Integer.parseInt(row[4]),
                        Integer.parseInt(row[5])))
                .toList();
    }

    /** Returns the events that PostgreSQL computes, by entity id and in order, as {@link #describe} writes them. */
    Map<String, List<String>> expectedEvents() {
        TestPostgis.Database database = TestPostgis.shared().newDatabase();
        database.sql(readings.stream()
                .map(each -> "('%s', %d, %d, %d)".formatted(each.detector, each.seconds, each.vehicles, each.speed))
                .collect(Collectors.joining(
                        ",", "CREATE TABLE reading (detector, time, vehicles, speed) AS VALUES ", "")));
        return database.sql(EXPECTED_EVENTS)
                .lines()
                .map(line -> line.split("\\|", -1))
                .collect(Collectors.groupingBy(row -> row[0], Collectors.mapping(row -> row[1], Collectors.toList())));
    }

    static String describe(JsonNode event) {
        return String.join(
                " ",
                String.valueOf(Instant.parse(event.path("time").asText()).getEpochSecond()),
                event.path("rule").asText(),
                event.path("event").asText(),
                event.at("/payload/vehicles").asText());
    }

    /** Publishes the readings with their times, and waits for the acknowledgements. */
    void publish(MqttTestClient client, boolean isReplayed) {
        List<CompletableFuture<?>> acks = new ArrayList<>();
        for (Reading each : readings) {
            acks.add(client.publishAsync(MqttPackets.message(
                    "traffic/hourly",
                    AT_LEAST_ONCE,
                    "{\"vehicles\":" + each.vehicles + (each.speed < 0 ? "" : ",\"speed\":" + each.speed) + "}",
                    "entity",
                    each.detector,
                    "event-time",
                    Instant.ofEpochSecond(each.seconds).toString(),
                    "replayed",
                    String.valueOf(isReplayed))));
            if (acks.size() > IN_FLIGHT) {
                acks.get(acks.size() - IN_FLIGHT).join();
            }
        }
        acks.forEach(CompletableFuture::join);
    }
}
