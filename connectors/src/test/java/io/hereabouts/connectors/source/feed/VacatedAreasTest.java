package io.hereabouts.connectors.source.feed;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Location;
import io.hereabouts.schemas.geometry.GeofenceCodec;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.stream.Stream;
import net.sf.geographiclib.Geodesic;
import net.sf.geographiclib.GeodesicData;
import org.junit.jupiter.api.Test;

class VacatedAreasTest {

    private final Random random = new Random(7);

    @Test
    void shouldSplitTheDifferenceOfTwoDetailedOutlinesAndCoverExactlyIt() {
        List<String> outlines = List.of(jaggedOutline(), jaggedOutline());
        Area earlier = area(outlines.get(0));
        Area later = area(outlines.get(1));

        List<Area> vacated = between(outlines.get(0), outlines.get(1));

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
        assertThat(between("CIRCLE (8 49, 499)", "CIRCLE (8 49, 500)")).isEmpty();
        assertThat(between("CIRCLE (8 49, 500)", "ENVELOPE (7, 9, 50, 48)")).isEmpty();
    }

    @Test
    void shouldCoverTheWholeRingThatACircleLeavesAtTheAntimeridian() {
        Area ring = requireNonNull(Iterables.getOnlyElement(between("CIRCLE (180 0, 8000)", "CIRCLE (180 0, 5000)")));

        for (int azimuth = 0; azimuth < 360; azimuth++) {
            for (int metres : List.of(4_800, 5_001, 7_999)) {
                GeodesicData at = Geodesic.WGS84.Direct(0, 180, azimuth, metres);
                assertThat(ring.covers(new Location(at.lon2, at.lat2))).isEqualTo(metres > 5_000);
            }
        }
    }

    @Test
    void shouldGiveTheWholeEarlierAreaOnceThePollHasUsedUpItsWork() {
        VacatedAreas areas = new VacatedAreas(1_000_000);

        List<List<String>> results = Stream.generate(
                        () -> areas.between("CIRCLE (8 49, 900)", null, "CIRCLE (8 49, 500)", null))
                .limit(1_000)
                .toList();

        assertThat(results.get(0)).singleElement().asString().startsWith("POLYGON");
        assertThat(results.get(999)).containsExactly("CIRCLE (8 49, 900)");
    }

    private static List<Area> between(String earlier, String later) {
        return new VacatedAreas(VacatedAreas.MAX_STEPS_PER_POLL)
                .between(earlier, null, later, null).stream()
                        .map(VacatedAreasTest::area)
                        .toList();
    }

    private static Area area(String geofence) {
        return (Area) GeofenceCodec.readSent(geofence);
    }

    /** Returns a polygon that nearly reaches the size limit of a geofence. */
    private String jaggedOutline() {
        List<String> ring = new ArrayList<>();
        for (int i = 0; i < 1_500; i++) {
            double angle = 2 * Math.PI * i / 1_500;
            double radius = random.nextDouble(0.3, 0.301);
            ring.add(String.format(
                    Locale.ROOT, "%.5f %.5f", 149 + radius * Math.cos(angle), -35 + radius * Math.sin(angle)));
        }
        return "POLYGON ((" + String.join(", ", ring) + ", " + ring.get(0) + "))";
    }
}
