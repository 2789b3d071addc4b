package io.hereabouts.world;

import static org.assertj.core.api.Assertions.assertThat;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geometry.GeodesicProximity;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;

/** Tests that {@link GeodesicProximity} is accurate to 1 mm plus 10⁻⁶ of the distance, at any latitude and scale. */
final class GeodesicProximityTest {

    private static final int PAIRS = 12;

    @ParameterizedTest
    @CsvSource({
        "1, 0, 50",
        "2, 52.5, 50",
        "3, 52.5, 2000",
        "4, -33, 100000",
        "5, 70, 20000",
        "6, 70, 1000000",
        "7, 89.5, 30000",
        "8, 52.5, 3000000"
    })
    void shouldBeRightWithinAMillimetreAndAMillionth(long seed, double lat, double metres) {
        Random random = new Random(seed);
        GeodesicShapes shapes = new GeodesicShapes(random);
        int compared = 0;
        for (int i = 0; compared < PAIRS; i++) {
            double lon = random.nextDouble() * 360 - 180;
            Geometry a = shapes.near(lon, lat, metres, i % 3);
            Geometry b = shapes.near(lon, lat, metres, i / 3 % 3);
            if (a.intersects(b)) {
                continue;
            }
            check(a, b);
            compared++;
        }
    }

    /** Along such an edge, the distance to a nearby point may rise, fall and rise again. */
    @Test
    void shouldBeRightBesideEdgesThatWindRoundAPole() {
        Random random = new Random(9);
        GeodesicShapes shapes = new GeodesicShapes(random);
        GeometryFactory factory = new GeometryFactory();
        for (int compared = 0; compared < 4 * PAIRS; ) {
            double turn = 90 + 89 * random.nextDouble();
            double lon = -180 + (360 - turn) * random.nextDouble();
            double pole = compared % 2 == 0 ? 90 : -90;
            double inner = pole * (1 - 1e-4 * random.nextDouble());
            double outer = pole * (1 - 1e-2 * random.nextDouble());
            double there = random.nextDouble();
            Geometry edge = factory.createLineString(
                    new Coordinate[] {new Coordinate(lon, inner), new Coordinate(lon + turn, outer)});
            Geometry beside = shapes.near(lon + there * turn, inner + there * (outer - inner), 2_000, 0);
            if (!edge.intersects(beside)) {
                check(edge, beside);
                compared++;
            }
        }
    }

    /** Such an edge does not curve, but it can lead away from a point and then approach it from the other side. */
    @ParameterizedTest
    @CsvSource({"-180, 0, 180, 0, 90, 0.001", "-170, 0, 170, 0, 160, -2", "10, -90, 10, 90, 10.001, 80"})
    void shouldBeRightBesideEdgesAlongTheEquatorOrAMeridian(
            double lon1, double lat1, double lon2, double lat2, double lon, double lat) {
        GeometryFactory factory = new GeometryFactory();
        check(
                factory.createLineString(new Coordinate[] {new Coordinate(lon1, lat1), new Coordinate(lon2, lat2)}),
                factory.createPoint(new Coordinate(lon, lat)));
    }

    private static void check(Geometry a, Geometry b) {
        double distance = OracleDistance.metres(a, b, Double.POSITIVE_INFINITY);
        double tolerance = 0.001 + 1e-6 * distance;
        String pair = a + " and " + b + " at " + distance;
        GeodesicProximity prepared = new GeodesicProximity(a);
        assertThat(prepared.isWithin(b, distance + tolerance, WorkBudget.UNLIMITED))
                .as(pair)
                .isTrue();
        assertThat(distance > tolerance && prepared.isWithin(b, distance - tolerance, WorkBudget.UNLIMITED))
                .as(pair)
                .isFalse();
    }

    /** The fix is about 1,400 km from the district, so all edges are in its bounding box and none is near enough. */
    @Test
    void shouldTestAVeryInaccurateFixWithLittleWork() {
        Geometry district =
                new GeometryFactory().createPoint(new Coordinate(13.4, 52.5)).buffer(0.05, 1_000);
        long[] steps = {0};

        boolean near = new GeodesicProximity(district)
                .isWithin(
                        district.getFactory().createPoint(new Coordinate(0, 43.5)),
                        1_390_000,
                        more -> steps[0] += more);

        assertThat(near).isFalse();
        assertThat(steps[0]).isLessThan(20_000);
    }
}
