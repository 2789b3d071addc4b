package io.hereabouts.connectors.source.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Circle;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.junit.jupiter.api.Test;

class VacatedAreaTest {

    private final Random random = new Random(7);

    @Test
    void shouldSplitTheDifferenceOfTwoDetailedOutlinesAndCoverExactlyIt() {
        Area earlier = jaggedOutline();
        Area later = jaggedOutline();

        List<Area> vacated = between(earlier, later);

        assertThat(vacated).hasSizeGreaterThan(1);
        int inside = 0;
        for (int i = 0; i < 5_000; i++) {
            double angle = random.nextDouble(2 * Math.PI);
            double radius = random.nextDouble(0.298, 0.303);
            Location at = new Location(149 + radius * Math.cos(angle), -35 + radius * Math.sin(angle));
            long geofences = vacated.stream().filter(each -> each.covers(at)).count();
            assertThat(geofences).as("%s", at).isEqualTo(earlier.covers(at) && !later.covers(at) ? 1 : 0);
            inside += (int) geofences;
        }
        assertThat(inside).isGreaterThan(50);
    }

    @Test
    void shouldFindNothingIfAnAreaGrows() {
        Location center = new Location(8, 49);

        assertThat(between(new Circle(center, 0), new Circle(center, 500))).isEmpty();
        assertThat(between(new Circle(center, 500), (Area) GeofenceCodec.read("ENVELOPE (7, 9, 50, 48)")))
                .isEmpty();
    }

    @Test
    void shouldFindTheRingThatACircleLeavesAtTheAntimeridian() {
        Location center = new Location(180, 0);

        assertThat(between(new Circle(center, 5_000), new Circle(center, 2_000)))
                .singleElement()
                .matches(ring -> ring.covers(new Location(179.97, 0)) && ring.covers(new Location(-179.97, 0)))
                .matches(ring -> !ring.covers(new Location(179.99, 0)));
    }

    private static List<Area> between(Area earlier, Area later) {
        return VacatedArea.between(earlier, later).stream()
                .map(text -> (Area) GeofenceCodec.readSent(text))
                .toList();
    }

    /** Returns a polygon that nearly reaches the size limit of a geofence. */
    private Area jaggedOutline() {
        List<String> ring = new ArrayList<>();
        for (int i = 0; i < 1_500; i++) {
            double angle = 2 * Math.PI * i / 1_500;
            double radius = random.nextDouble(0.3, 0.301);
            ring.add(String.format(
                    Locale.ROOT, "%.5f %.5f", 149 + radius * Math.cos(angle), -35 + radius * Math.sin(angle)));
        }
        return (Area) GeofenceCodec.readSent("POLYGON ((" + String.join(", ", ring) + ", " + ring.get(0) + "))");
    }
}
