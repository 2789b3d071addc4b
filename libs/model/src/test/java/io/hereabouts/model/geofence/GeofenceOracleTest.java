package io.hereabouts.model.geofence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.hereabouts.model.Seeds;
import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.GeometryRules;
import io.hereabouts.model.neighborhood.Condition;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.neighborhood.Quantifier;
import io.hereabouts.model.neighborhood.Relation;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.sf.geographiclib.Geodesic;
import net.sf.geographiclib.GeodesicData;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;

/**
 * Compares the geofence indexes, the regions and the fast test for circles with an oracle that uses the geodesic
 * distance and JTS's own predicate.
 */
class GeofenceOracleTest {

    private static final GeometryFactory FACTORY = new GeometryFactory();

    private Random random = new Random(0);

    /** Returns a random location, often on the antimeridian, at a pole or on the border of an index cell. */
    private Location anywhere() {
        double lon = switch (random.nextInt(6)) {
            case 0 -> random.nextBoolean() ? 180 : -180;
            case 1 -> 45 * random.nextInt(-4, 5);
            default -> random.nextDouble(-180, 180);
        };
        double lat = switch (random.nextInt(8)) {
            case 0 -> random.nextBoolean() ? 90 : -90;
            case 1 -> 89.9 + random.nextDouble(0.1);
            case 2 -> 0;
            default -> random.nextDouble(-90, 90);
        };
        return new Location(lon, lat);
    }

    private Location at(Location from, double metres) {
        GeodesicData to = Geodesic.WGS84.Direct(from.lat(), from.lon(), random.nextDouble(360), metres);
        return new Location(to.lon2, to.lat2);
    }

    @Test
    void shouldMeasureFastDistancesAsGeodesics() {
        for (int i = 0; i < 20_000; i++) {
            Location from = anywhere();
            Location to =
                    at(from, i % 2 == 0 ? random.nextDouble(2_900, 3_100) : Math.pow(10, random.nextDouble(-3, 7)));

            assertThat(from.fastDistance(to)).as("%s to %s", from, to).isCloseTo(from.distance(to), within(1e-6));
        }
    }

    @Test
    void shouldDecideMovingStagesAroundPointsAsGeodesicsDo() {
        for (int i = 0; i < 1_000; i++) {
            double metres = Math.pow(10, random.nextDouble(-1, 7));
            Location first = anywhere();
            // With many points, the reference has an index.
            List<Location> centers = Stream.iterate(first, _ -> at(first, random.nextDouble(metres)))
                    .limit(i % 4 == 0 ? 20 : 1)
                    .toList();
            Area stage = stageAround(
                    FACTORY.buildGeometry(centers.stream().map(Location::point).toList()), metres);
            double beside = 0.002 + 2e-6 * metres;
            for (double away :
                    List.of(0.0, metres - beside, metres + beside, 0.99 * metres, 1.5 * metres, metres / 2)) {
                Location fix = at(first, away);
                double least = centers.stream().mapToDouble(fix::distance).min().orElseThrow();

                assertThat(stage.covers(fix))
                        .as("%s, %s m from %s", fix, metres, centers)
                        .isEqualTo(least <= metres);
            }
        }
    }

    @Test
    void shouldDecideMovingStagesAroundLinesAsGeodesicsDo() {
        for (int i = 0; i < 1_000; i++) {
            // A meridian is a geodesic, so a geodesic that leaves it at a right angle is the shortest way to it.
            Location south = anywhere();
            double start = Math.min(south.lat(), 89.99);
            double degrees = Math.min(90 - start, Math.pow(10, random.nextDouble(-3, 1)));
            int segments = i % 2 == 0 ? 1 : 20;
            Coordinate[] line = IntStream.rangeClosed(0, segments)
                    .mapToObj(each -> new Coordinate(south.lon(), Math.min(90, start + degrees * each / segments)))
                    .toArray(Coordinate[]::new);
            double metres = Math.pow(10, random.nextDouble(-1, 5));
            Area stage = stageAround(FACTORY.createLineString(line), metres);
            double beside = 0.002 + 2e-6 * metres;
            for (double away :
                    List.of(0.0, metres - beside, metres + beside, 0.99 * metres, 1.5 * metres, metres / 2)) {
                GeodesicData to = Geodesic.WGS84.Direct(start + random.nextDouble(degrees), south.lon(), 90, away);
                Location fix = new Location(to.lon2, to.lat2);

                assertThat(stage.covers(fix))
                        .as("%s, %s m from %s", fix, metres, south)
                        .isEqualTo(away <= metres);
            }
        }
    }

    @Test
    void shouldComputeNoGeodesicFarInsideAMovingStage() {
        Location center = new Location(13.4, 52.5);

        assertThat(stageAround(center.point(), 5_000)
                        .covers(at(center, 4_900), WorkBudget.UNLIMITED.limitedTo(100, "too much work")))
                .isTrue();
    }

    private static Area stageAround(Geometry reference, double metres) {
        return new StageArea(new Condition.Related(Relation.DWITHIN, metres, null), Quantifier.ANY, List.of(reference));
    }

    /** Returns a random circle or polygon with a hole. Sizes range from 1 m to the whole Earth. */
    private Area area() {
        Location center = anywhere();
        double metres = Math.pow(10, random.nextDouble(7.4));
        if (random.nextBoolean()) {
            return new Circle(center, metres);
        }
        double degrees = Math.min(80, metres / 111_000);
        double south = Math.min(center.lat(), 90 - degrees);
        Geometry box = FACTORY.toGeometry(new Envelope(center.lon(), center.lon() + degrees, south, south + degrees));
        Geometry hole = box.getCentroid().buffer(degrees / 4, 2);
        return new Polygons(GeometryRules.canonical(box.difference(hole)));
    }

    /** Returns a random location on the border of the area, just beside the border, or somewhere near the area. */
    private Location near(Area area) {
        if (area instanceof Circle circle) {
            double[] factors = {0, 1, 0.999_999, 1.000_01, random.nextDouble(2)};
            return at(circle.center(), Math.min(19_900_000, circle.metres() * factors[random.nextInt(factors.length)]));
        }
        Coordinate[] corners = ((Polygons) area).geometry().getCoordinates();
        Coordinate one = corners[random.nextInt(corners.length)];
        Coordinate other = random.nextBoolean() ? one : corners[random.nextInt(corners.length)];
        double lon = (one.x + other.x) / 2;
        return new Location(Math.abs(lon) == 180 && random.nextBoolean() ? -lon : lon, (one.y + other.y) / 2);
    }

    private static boolean covers(Area area, Location location) {
        if (area instanceof Circle circle) {
            return circle.center().distance(location) <= circle.metres() + 1e-6;
        }
        return DoubleStream.of(location.lon(), location.lon() - 360, location.lon() + 360)
                .anyMatch(lon -> ((Polygons) area)
                        .geometry()
                        .intersects(FACTORY.createPoint(new Coordinate(lon, location.lat()))));
    }

    @ParameterizedTest
    @MethodSource(Seeds.FIXED)
    void shouldFindTheAreasThatCoverALocation(long seed) {
        random = new Random(seed);
        FenceIndex<Area> index = new FenceIndex<>();
        List<Area> areas = new ArrayList<>();
        List<FenceIndex.Entry<Area>> entries = new ArrayList<>();
        int hits = 0;
        for (int step = 0; step < 1_500; step++) {
            Area added = area();
            areas.add(added);
            entries.add(index.add(added, added));
            if (areas.size() > 100) {
                int gone = random.nextInt(areas.size());
                areas.remove(gone);
                index.remove(entries.remove(gone));
            }
            Location location = near(areas.get(random.nextInt(areas.size())));

            List<Area> found = new ArrayList<>();
            index.forEachCandidate(location, found::add);
            found.removeIf(area -> !area.covers(location));

            assertThat(found)
                    .as("at %s", location)
                    .containsExactlyInAnyOrderElementsOf(areas.stream()
                            .filter(area -> covers(area, location))
                            .toList());
            hits += found.size();
        }
        assertThat(hits).isGreaterThan(1_500);
    }

    @ParameterizedTest
    @MethodSource(Seeds.FIXED)
    void shouldFindTheCirclesInACrowdedPlaceWhileItFillsAndEmpties(long seed) {
        random = new Random(seed);
        Location place = new Location(8.66, 50.11);
        FenceIndex<Circle> index = new FenceIndex<>();
        List<Circle> circles = new ArrayList<>();
        List<FenceIndex.Entry<Circle>> entries = new ArrayList<>();
        for (int step = 0; step < 600; step++) {
            if (step < 300) {
                Circle added = new Circle(at(place, random.nextDouble(2_000)), 1_000);
                circles.add(added);
                entries.add(index.add(added, added));
            } else {
                int gone = random.nextInt(circles.size());
                circles.remove(gone);
                index.remove(entries.remove(gone));
            }
            Location location = at(place, random.nextDouble(2_000));

            List<Circle> found = new ArrayList<>();
            index.forEachCandidate(location, found::add);

            assertThat(circles).containsAll(found);
            assertThat(found)
                    .doesNotHaveDuplicates()
                    .containsAll(circles.stream()
                            .filter(each -> each.covers(location))
                            .toList());
        }
    }

    @Test
    void shouldVisitAnAreaOnceBesideANarrowGapBetweenItsTwoBoxes() {
        Geometry west = FACTORY.toGeometry(new Envelope(-180, 10, 0, 10));
        Geometry east = FACTORY.toGeometry(new Envelope(10.01, 180, 0, 10));
        Area area = new Polygons(west.union(east));
        FenceIndex<Area> index = new FenceIndex<>();
        index.add(area, area);

        List<Area> found = new ArrayList<>();
        index.forEachCandidate(new Location(10, 5), found::add);

        assertThat(area.boxes()).hasSize(2);
        assertThat(found).containsExactly(area);
    }

    @ParameterizedTest
    @MethodSource(Seeds.FIXED)
    void shouldFindTheAreasThatALineMeets(long seed) {
        random = new Random(seed);
        FenceIndex<Area> index = new FenceIndex<>();
        // With many cells in use, the index follows a short line from cell to cell instead of reading all cells.
        List<Area> areas = Stream.generate(this::area).limit(200).toList();
        areas.forEach(area -> index.add(area, area));
        int hits = 0;
        for (Area area : areas) {
            Location from = near(area);
            Location to = random.nextInt(4) == 0 ? anywhere() : near(area);

            List<Area> found = new ArrayList<>();
            index.forEachCandidate(from, to, found::add);

            List<Area> expected = areas.stream()
                    .filter(each -> each.boxes().stream()
                            .anyMatch(box -> from.lineTo(to).stream().anyMatch(FACTORY.toGeometry(box)::intersects)))
                    .toList();
            assertThat(found).as("from %s to %s", from, to).containsAll(expected);
            hits += expected.size();
        }
        assertThat(hits).isGreaterThan(200);
    }

    @ParameterizedTest
    @ValueSource(doubles = {5, 300, 1_900, 70_000})
    void shouldNotProposeACircleForALocationBesideIt(double metres) {
        for (int i = 0; i < 200; i++) {
            Location center = new Location(random.nextDouble(-170, 170), random.nextDouble(-50, 50));
            FenceIndex<String> index = new FenceIndex<>();
            index.add(new Circle(center, metres), "circle");
            GeodesicData end = Geodesic.WGS84.Direct(center.lat(), center.lon(), 90 * (i % 4), 1.3 * metres);
            Location beside = new Location(end.lon2, end.lat2);

            List<String> found = new ArrayList<>();
            index.forEachCandidate(beside, found::add);
            index.forEachCandidate(beside, beside, found::add);

            assertThat(found).as("at %s", beside).isEmpty();
        }
    }

    @ParameterizedTest
    @MethodSource(Seeds.FIXED)
    void shouldFindTheLocationsInAnArea(long seed) {
        random = new Random(seed);
        LocationIndex<Integer> index = new LocationIndex<>();
        Map<Integer, Location> locations = new HashMap<>();
        for (int step = 0; step < 1_000; step++) {
            Area area = area();
            for (int i = 0; i < 3; i++) {
                int moved = random.nextInt(100);
                Location to = near(area);
                locations.put(moved, to);
                index.put(moved, to);
            }
            int gone = random.nextInt(100);
            locations.remove(gone);
            index.remove(gone);

            assertThat(index.candidates(area, 1_000).orElseThrow().stream()
                            .filter(each -> area.covers(Objects.requireNonNull(index.get(each)))))
                    .as("in %s", area)
                    .containsExactlyInAnyOrderElementsOf(locations.entrySet().stream()
                            .filter(each -> covers(area, each.getValue()))
                            .map(Map.Entry::getKey)
                            .toList());
        }
        assertThat(index.candidates(new Circle(new Location(0, 0), 3e7), 10)).isEmpty();
    }

    @ParameterizedTest
    @MethodSource(Seeds.FIXED)
    void shouldRouteEveryLocationOfAnAreaToItsRegion(long seed) {
        random = new Random(seed);
        for (int i = 0; i < 5_000; i++) {
            Area area = area();
            Location location = near(area);
            NeighborhoodId region = Region.of(area).id();

            assertThat(Region.holds(region, area)).as("%s", area).isTrue();
            assertThat(regionsAt(location))
                    .doesNotHaveDuplicates()
                    .doesNotContain(Region.NOWHERE.id().handle());
            if (area.covers(location)) {
                assertThat(regionsAt(location)).as("%s at %s", area, location).contains(region.handle());
            }
        }
    }

    @ParameterizedTest
    @ValueSource(doubles = {13, 179.9999, 180})
    void shouldTellWhatIsNearAndWhatCrosses(double lon) {
        // The box and the circle both extend 111 m from the center, along the equator and along the meridian.
        Geometry box = FACTORY.toGeometry(new Envelope(lon - 0.001, lon + 0.001, -0.001, 0.001));
        Location west = new Location(lon - 0.002, 0);
        Location east = new Location(Math.IEEEremainder(lon + 0.002, 360), 0);

        for (Area area : List.of(new Circle(new Location(lon, 0), 111.3), new Polygons(GeometryRules.canonical(box)))) {
            assertThat(area.isNear(new Location(lon, 0), 0, WorkBudget.forOneLocation()))
                    .isTrue();
            assertThat(area.isNear(east, 112, WorkBudget.forOneLocation())).isTrue();
            assertThat(area.isNear(east, 111, WorkBudget.forOneLocation())).isFalse();
            assertThat(area.isCrossedBy(west, east, WorkBudget.forOneLocation()))
                    .isTrue();
            assertThat(area.isCrossedBy(east, west, WorkBudget.forOneLocation()))
                    .isTrue();
            assertThat(area.isCrossedBy(east, east, WorkBudget.forOneLocation()))
                    .isFalse();
            assertThat(area.isCrossedBy(west, new Location(east.lon(), 0.005), WorkBudget.forOneLocation()))
                    .isFalse();
        }
    }

    @Test
    void shouldKeepFrankfurtOutOfTheRegionsOfParis() {
        Location paris = new Location(2.359708, 48.877366);
        for (double metres : new double[] {1, 500, 25_000, 100_000}) {
            assertThat(regionsAt(new Location(8.663124, 50.106732)))
                    .doesNotContain(Region.of(new Circle(paris, metres)).id().handle());
        }
        assertThat(Region.of(new Circle(new Location(180, -17), 500)).level()).isEqualTo(10);
    }

    private static long[] regionsAt(Location location) {
        long[] handles = new long[Region.MAX_PER_LOCATION];
        return Arrays.copyOf(handles, Region.handlesAt(location.lon(), location.lat(), handles));
    }
}
