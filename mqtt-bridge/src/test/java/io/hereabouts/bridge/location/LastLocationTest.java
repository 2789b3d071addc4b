package io.hereabouts.bridge.location;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.geometry.ReportedLocation;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class LastLocationTest {

    private static final long NOW = 1_700_000_000_000L;
    private static final long YEAR = Duration.ofDays(365).toMillis();
    private static final Location A = new Location(1, 1);
    private static final Location B = new Location(2, 2);

    private static LastLocation dated(@Nullable LastLocation last, Location location, long time) {
        return LastLocation.after(last, new ReportedLocation(location, 0, OptionalLong.of(time)), NOW);
    }

    @Test
    void shouldNotMoveByAnOlderLocation() {
        LastLocation last = dated(null, A, NOW - 1_000);

        assertThat(dated(last, B, NOW - 1_001)).isEqualTo(last);
        assertThat(dated(last, B, NOW - 1_000).location()).isEqualTo(B);
    }

    @Test
    void shouldMoveByALocationDatedInTheSecondOfTheLastReceipt() {
        long second = NOW - NOW % 1_000;
        LastLocation last = LastLocation.after(null, new ReportedLocation(A), second + 700);

        assertThat(dated(last, B, second).location()).isEqualTo(B);
        assertThat(dated(last, B, second - 1_000)).isEqualTo(last);
    }

    @Test
    void shouldMoveWhenTheClockOfTheNextEdgeIsBehind() {
        LastLocation last = LastLocation.after(null, new ReportedLocation(A), NOW);

        assertThat(LastLocation.after(last, new ReportedLocation(B), NOW - 50).location())
                .isEqualTo(B);
    }

    @ParameterizedTest
    @ValueSource(longs = {301_000, 8 * 3_600_000, 5 * 365 * 86_400_000L})
    void shouldMoveAgainAfterReportsThatAreDatedAhead(long ahead) {
        LastLocation wrong = dated(dated(dated(null, A, NOW - 5), A, NOW + ahead), B, NOW + ahead + 1_000);

        assertThat(wrong.location()).isEqualTo(B);
        assertThat(dated(wrong, A, NOW).location()).isEqualTo(A);
        assertThat(LastLocation.after(wrong, new ReportedLocation(A), NOW).location())
                .isEqualTo(A);
        assertThat(dated(wrong, A, NOW - 1_000)).isEqualTo(wrong);
    }

    @Test
    void shouldFollowAClockThatHasFallenBackByYears() {
        LastLocation fallen = dated(dated(null, A, NOW - 5), B, NOW - 20 * YEAR);

        assertThat(fallen.location()).isEqualTo(B);
        assertThat(dated(fallen, A, NOW - 20 * YEAR + 1_000).location()).isEqualTo(A);
    }

    @Test
    void shouldAgeFromItsReceiptUnlessItIsPinned() {
        ClientLocations locations = new ClientLocations(Optional.of(Duration.ofSeconds(10)));
        locations.put("old", dated(null, A, NOW - YEAR), NOW);
        locations.put("pinned", LastLocation.pinned(B), NOW);

        assertThat(locations.expire(NOW + 10_000)).isEmpty();
        assertThat(locations.of("old")).isEqualTo(A);
        assertThat(locations.expire(NOW + 10_001)).containsExactly("old");
        assertThat(locations.of("old")).isNull();
        assertThat(locations.of("pinned")).isEqualTo(B);
    }

    @Test
    void shouldRememberInTheStoredSessionWhoseLocationItIs() {
        LastLocation ofVan = LastLocation.pinned(new Location(13.4, 52.5)).ofEntity("van/1");

        LastLocation restored = LastLocation.of(ofVan.toRecord());

        assertThat(restored.appliesTo("van/1")).isTrue();
        assertThat(restored.appliesTo("van/2")).isFalse();
    }
}
