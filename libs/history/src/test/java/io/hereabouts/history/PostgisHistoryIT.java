package io.hereabouts.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.testkit.postgis.TestPostgis;
import io.hereabouts.world.postgis.PostgisConnection;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class PostgisHistoryIT extends HistoryContract {

    private final TestPostgis.Database postgis = TestPostgis.shared().newDatabase();

    @Override
    Dialect newDialect(Path directory) {
        return new PostgisDialect(PostgisConnection.of(postgis.url(), postgis.user(), postgis.password()));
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
