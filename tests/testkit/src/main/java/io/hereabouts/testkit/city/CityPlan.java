package io.hereabouts.testkit.city;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Geometry;
import org.locationtech.jts.geom.GeometryFactory;

/**
 * Generates the entities of a {@link SeededCity}. Coordinates are computed as integers in millionths of a degree, so
 * that they do not depend on a platform's floating-point functions. Use an instance only once. Not thread-safe.
 */
final class CityPlan {

    private static final GeometryFactory GEOMETRY = new GeometryFactory();
    private static final double MICRO = 1_000_000;

    /**
     * The longitude of the city's southwest corner. This and the next three constants are in millionths of a degree; a
     * zone measures about 815 m by 834 m.
     */
    private static final int WEST = -30_000_000;

    private static final int SOUTH = 52_450_000;
    private static final int ZONE_LON = 12_000;
    private static final int ZONE_LAT = 7_500;

    private final SplittableRandom random;
    private final int size;
    private final List<PhysicalEntity> entities = new ArrayList<>();
    private final List<Spot> besideRoads = new ArrayList<>();
    private int roads;

    CityPlan(long seed, int size) {
        this.random = new SplittableRandom(seed);
        this.size = size;
    }

    List<PhysicalEntity> build() {
        zones();
        streets("motorway", "road/major/motorway", Math.max(3, size / 2));
        streets("primary", "road/major/primary", 2);
        streets("secondary", "road/minor/secondary", 1);
        residentialRoads();
        carParks();
        detectors();
        return entities;
    }

    /**
     * Adds the zones as an irregular grid. Each inner corner is moved randomly by up to a seventh of a zone, while the
     * corners on the city's border are not moved.
     */
    private void zones() {
        Spot[][] corners = new Spot[size + 1][size + 1];
        for (int row = 0; row <= size; row++) {
            for (int column = 0; column <= size; column++) {
                boolean border = row == 0 || column == 0 || row == size || column == size;
                corners[row][column] = new Spot(
                        WEST + column * ZONE_LON + (border ? 0 : within(ZONE_LON / 7)),
                        SOUTH + row * ZONE_LAT + (border ? 0 : within(ZONE_LAT / 7)));
            }
        }
        for (int row = 0; row < size; row++) {
            for (int column = 0; column < size; column++) {
                List<Spot> ring = List.of(
                        corners[row][column],
                        corners[row][column + 1],
                        corners[row + 1][column + 1],
                        corners[row + 1][column],
                        corners[row][column]);
                String[] categories = random.nextInt(5) == 0
                        ? new String[] {"zone/district", "zone/low-emission"}
                        : new String[] {"zone/district"};
                add("zone/" + (row * size + column + 1), GEOMETRY.createPolygon(coordinates(ring)), categories);
            }
        }
    }

    /**
     * Adds streets that cross the whole city, one in each {@code every} rows of zones and one in each {@code every}
     * columns.
     */
    private void streets(String kind, String category, int every) {
        for (int line = every / 2; line < size; line += every) {
            int lat = SOUTH + line * ZONE_LAT + ZONE_LAT / 2 + within(ZONE_LAT / 3);
            int lon = WEST + line * ZONE_LON + ZONE_LON / 2 + within(ZONE_LON / 3);
            List<Spot> eastward = new ArrayList<>();
            List<Spot> northward = new ArrayList<>();
            for (int step = 0; step <= 2 * size; step++) {
                eastward.add(new Spot(WEST + step * ZONE_LON / 2 + within(ZONE_LON / 9), lat + within(ZONE_LAT / 12)));
                northward.add(
                        new Spot(lon + within(ZONE_LON / 12), SOUTH + step * ZONE_LAT / 2 + within(ZONE_LAT / 9)));
            }
            segments(kind, category, eastward);
            segments(kind, category, northward);
        }
    }

    /**
     * Adds a street as segments that are one and a half zones long, so that the segments cross the borders of zones.
     */
    private void segments(String kind, String category, List<Spot> street) {
        for (int from = 0; from < street.size() - 1; from += 3) {
            List<Spot> segment = street.subList(from, Math.min(from + 4, street.size()));
            add("road/" + kind + "/" + ++roads, GEOMETRY.createLineString(coordinates(segment)), category);
            besideRoads.addAll(segment);
        }
    }

    private void residentialRoads() {
        for (int i = 0; i < size * size * 4; i++) {
            Spot start = anywhere();
            Spot end = start.moved(within(ZONE_LON / 2), within(ZONE_LAT / 2));
            if (!end.equals(start)) {
                add(
                        "road/residential/" + ++roads,
                        GEOMETRY.createLineString(coordinates(List.of(start, end))),
                        "road/other/residential");
            }
        }
    }

    private void carParks() {
        for (int i = 1; i <= size * size * 2; i++) {
            Spot corner = i % 2 == 0
                    ? anywhere()
                    : pick(besideRoads).moved(200 + random.nextInt(1_000), 150 + random.nextInt(600));
            int width = 300 + random.nextInt(900);
            int depth = 200 + random.nextInt(500);
            List<Spot> ring =
                    List.of(corner, corner.moved(width, 0), corner.moved(width, depth), corner.moved(0, depth), corner);
            add("parking/" + i, GEOMETRY.createPolygon(coordinates(ring)), "parking/lot");
        }
    }

    /**
     * Adds the traffic detectors. Most are within about 25 m of a bend of a street, and every tenth is at a random
     * position.
     */
    private void detectors() {
        for (int i = 1; i <= size * size * 3; i++) {
            Spot spot = i % 10 == 0 ? anywhere() : pick(besideRoads).moved(within(300), within(180));
            add("detector/" + i, GEOMETRY.createPoint(spot.coordinate()), "detector");
        }
    }

    private void add(String id, Geometry geometry, String... categories) {
        TreeSet<Category> sorted = new TreeSet<>();
        for (String category : categories) {
            sorted.add(Category.of(category));
        }
        entities.add(new PhysicalEntity(EntityId.of(id), geometry, sorted));
    }

    private Spot anywhere() {
        return new Spot(WEST + random.nextInt(size * ZONE_LON), SOUTH + random.nextInt(size * ZONE_LAT));
    }

    private Spot pick(List<Spot> spots) {
        return spots.get(random.nextInt(spots.size()));
    }

    private int within(int limit) {
        return random.nextInt(-limit, limit + 1);
    }

    private static Coordinate[] coordinates(List<Spot> spots) {
        return spots.stream().map(Spot::coordinate).toArray(Coordinate[]::new);
    }

    /** A position in millionths of a degree. */
    private record Spot(int lon, int lat) {
        Spot moved(int east, int north) {
            return new Spot(lon + east, lat + north);
        }

        Coordinate coordinate() {
            return new Coordinate(lon / MICRO, lat / MICRO);
        }
    }
}
