package io.hereabouts.schemas.mqtt;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.event.Fix;
import io.hereabouts.model.event.LastFix;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.avro.LonLat;
import io.hereabouts.schemas.avro.Publication;
import io.hereabouts.schemas.avro.UserProperty;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class FixesTest {

    private static final long NOW = 1_800_000_000_000L;
    private static final long HOUR = 3_600_000;

    @Test
    void shouldTakeTheRecordOfASourceAsLiveAndAsArrivedWhenKafkaStoredIt() {
        assertThat(fix("", 5_000, null, NOW))
                .isEqualTo(new Fix("bus", new Location(1, 2), 3, 5_000, NOW, true, 7, NOW));
    }

    @Test
    void shouldDateAReplayedReadingOfAFixedEntityByItsEventTime() {
        Publication publication = new Publication();
        publication.put("edge", "east");
        publication.put("eventTime", NOW);
        publication.put("location", new LonLat(1.0, 2.0, 3f, false, null));
        publication.put(
                "userProperties",
                List.of(new UserProperty("replayed", "true"), new UserProperty("event-time", "1970-01-01T00:00:05Z")));

        assertThat(Fixes.of("bus", publication, UserPropertyNames.DEFAULT, NOW, 7))
                .returns(5_000L, Fix::time);
    }

    @Test
    void shouldTakeAMarkedPublicationAsReplayedAlsoIfItCameOverMqtt() {
        UserPropertyNames names = new UserPropertyNames("x-");
        Publication publication = new Publication();
        publication.put("edge", "east");
        publication.put("location", new LonLat(1.0, 2.0, 3f, true, null));
        publication.put("userProperties", List.of(new UserProperty("x-replayed", "true")));

        assertThat(Fixes.of("bus", publication, names, NOW, 7)).returns(false, Fix::isLive);
    }

    @Test
    void shouldOrderByTheTimeOfTheFixIfTheClockOfItsEdgeIsBehind() {
        LastFix last = LastFix.NONE.advance(fix("central", NOW, NOW, NOW));
        Fix next = fix("field", NOW - HOUR, NOW + 1_000, NOW + 1_005);

        assertThat(last.isNewerThan(next)).isFalse();
        assertThat(last.advance(next).time()).isEqualTo(NOW + 1_000);
    }

    @Test
    void shouldCountTheRestOfABacklogAfterAFixThatIsDatedAhead() {
        LastFix wrong = LastFix.NONE.advance(fix("e", NOW, NOW + 10 * HOUR, NOW + 9 * HOUR));

        assertThat(wrong.isNewerThan(fix("e", NOW + 1_000, NOW + 1_000, NOW + 9 * HOUR)))
                .isFalse();
    }

    @Test
    void shouldCountAFixDatedInTheSecondInWhichAWrongOneArrived() {
        LastFix wrong = LastFix.NONE.advance(fix("e", NOW + 300, NOW + 8 * HOUR, NOW + 305));

        assertThat(wrong.isNewerThan(fix("e", NOW + 400, NOW, NOW + 405))).isFalse();
    }

    @Test
    void shouldCountAWrongFixThatArrivesInTheSecondOfAnUndatedOne() {
        LastFix undated = LastFix.NONE.advance(fix("e", NOW + 300, null, NOW + 305));

        assertThat(undated.isNewerThan(fix("e", NOW + 400, NOW + 8 * HOUR, NOW + 405)))
                .isFalse();
    }

    private static Fix fix(String edge, long eventTime, @Nullable Long dated, long appendedAt) {
        Publication publication = new Publication();
        publication.put("edge", edge);
        publication.put("userProperties", List.of());
        publication.put("eventTime", eventTime);
        publication.put("location", new LonLat(1.0, 2.0, 3f, true, dated));
        return Objects.requireNonNull(Fixes.of("bus", publication, UserPropertyNames.DEFAULT, appendedAt, 7));
    }
}
