package io.hereabouts.history;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.world.postgis.PostgisConnection;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PostgisHistoryIT extends HistoryContract {

    private final TestPostgis.Database postgis = TestPostgis.shared().newDatabase();

    @Override
    Dialect newDialect(Path directory) {
        return new PostgisDialect(PostgisConnection.of(postgis.url(), postgis.user(), postgis.password()));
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
            database.write(sql -> Erasures.apply(sql, List.of(new Change.Erasure("van/", true, NOON, NOON, null))));
            return true;
        });
        String waiting =
                "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event_type = 'Lock'";

        database.write(sql -> {
            Erasures.apply(sql, List.of(new Change.Erasure("van/1", false, NOON, NOON, null)));
            new Thread(allVans).start();
            await().atMost(Duration.ofMinutes(1)).until(() -> postgis.sql(waiting), "1"::equals);
        });
        allVans.get();
        Recorder.finishErasures(database);

        assertThat(postgis.sql("SELECT count(*) FROM history.messages")).isEqualTo("0");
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
}
