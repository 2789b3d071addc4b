package io.hereabouts.connectors.replay;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.schemas.mqtt.EventTimeProperty;
import io.hereabouts.schemas.mqtt.Fixes;
import io.hereabouts.schemas.mqtt.UserPropertyNames;
import java.nio.file.Path;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class FixTimeReplayTest extends InMemoryReplay {

    @Test
    void shouldGiveFixesTheirOwnTimesThroughTheRepeatedHour() throws Exception {
        Path log = file(
                "sent;fixed;lon",
                "2024-10-27T02:20:00;2024-10-27T02:10:00;13",
                "2024-10-27T02:30:00;2024-10-27T02:10:00;13",
                "2024-10-27T02:05:00;2024-10-27T02:59:00;14",
                "2024-10-27T02:15:00;2024-10-27T02:15:00;15");

        run(config(log, """
                {entity: van/1, to: fleet/1, time: /sent, time-zone: Europe/Berlin,
                 location: {lon: /lon, lat: /lon, time: /fixed}, file: {separator: ";"}}"""));

        assertThat(sink.sent)
                .map(Sent::publication)
                .map(each -> Instant.ofEpochMilli(EventTimeProperty.timeOf(each, UserPropertyNames.DEFAULT)) + " "
                        + Instant.ofEpochMilli(Fixes.timeOf(each, UserPropertyNames.DEFAULT)))
                .containsExactly(
                        "2024-10-27T00:20:00Z 2024-10-27T00:10:00Z",
                        "2024-10-27T00:30:00Z 2024-10-27T00:10:00Z",
                        "2024-10-27T01:05:00Z 2024-10-27T00:59:00Z",
                        "2024-10-27T01:15:00Z 2024-10-27T01:15:00Z");
    }
}
