package io.hereabouts.testkit.fuzz;

import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Generates WKT geometries that are as expensive to process as possible for their size, for tests of the limits on
 * complexity. Most of them lie in the polygon {@link #ZONE}. Stateless.
 */
public final class HostileGeometries {

    public static final String ZONE = "POLYGON((0 0,9 0,9 9,0 9,0 0))";

    private HostileGeometries() {}

    /**
     * Returns the shapes of this class in three sizes: at the input limit of 32 KiB, and in two smaller sizes, so that
     * some are above and some below the limits on complexity.
     */
    public static List<String> all() {
        return IntStream.of(1, 20, 200)
                .mapToObj(divisor -> List.of(
                        zigzag(2_200 / divisor),
                        star(2_200 / divisor),
                        bandWithCrossingHoles(860 / divisor),
                        comb(1_800 / divisor),
                        slantedComb(1_600 / divisor),
                        combOverAntimeridian(1_400 / divisor),
                        overlappingTriangles(800 / divisor),
                        closedPaths(1_000 / divisor),
                        parallels(1_200 / divisor)))
                .flatMap(List::stream)
                .toList();
    }

    /**
     * Returns a line that alternates between random points on the west and east borders of {@link #ZONE}. With n
     * positions, it crosses itself about n² / 4 times.
     */
    public static String zigzag(int positions) {
        Random random = new Random(positions);
        return "LINESTRING(" + join(positions, i -> i % 2 * 9 + " " + random.nextInt(9_000_000) / 1e6) + ")";
    }

    /** Returns a line that goes back to the same corner of {@link #ZONE} after each ray. */
    public static String star(int rays) {
        return "LINESTRING(" + join(rays, i -> "0 0,9 " + i / 1e3) + ")";
    }

    /**
     * Returns an invalid polygon: a band around the Earth with a grid of thin holes that cross each other, and one hole
     * across the antimeridian.
     */
    public static String bandWithCrossingHoles(int holes) {
        return "POLYGON((-180 -80,0 -80,180 -80,180 80,0 80,-180 80,-180 -80),(179 1,-179 1,-179 2,179 1),"
                + join(holes, i -> {
                    int row = i / 2 + 1;
                    return (i % 2 == 0 ? "(0 a,50 a,50 a5,0 a)" : "(a 0,a 50,a5 50,a 0)")
                            .replace("a", String.valueOf(row / 10.0));
                })
                + ")";
    }

    /**
     * Returns a valid polygon shaped like a comb. Its teeth point north, so that one east-west line crosses all of
     * them.
     */
    public static String comb(int teeth) {
        return "POLYGON((0 0," + join(teeth, i -> i / 250.0 + " 1," + i / 250.0 + " 8") + ",9 8,9 0,0 0))";
    }

    /**
     * Returns a zigzag line without self-intersections that crosses all teeth of the polygon from {@link #comb} again
     * and again. The two have very many intersections, which makes them expensive to compare.
     */
    public static String serpentine(int positions) {
        return "LINESTRING(" + join(positions, i -> i % 2 * 9 + " " + (2_000 + i) / 1e3) + ")";
    }

    /**
     * Returns a valid comb-shaped polygon whose teeth are slanted, so that the bounding boxes of all its segments
     * overlap.
     */
    public static String slantedComb(int teeth) {
        return "POLYGON((0 0," + join(teeth, i -> i / 1e3 + " 1," + (5_000 + i) / 1e3 + " 8") + ",9 0,0 0))";
    }

    /** Returns a valid comb-shaped polygon that the antimeridian cuts into one part for each tooth. */
    public static String combOverAntimeridian(int teeth) {
        return "POLYGON((170 0," + join(teeth, i -> "179 " + i / 100.0 + ",181 " + i / 100.0) + ",170 80,170 0))";
    }

    /** Returns a collection of overlapping triangles that share a corner. */
    public static String overlappingTriangles(int count) {
        return "GEOMETRYCOLLECTION(" + join(count, i -> "POLYGON((0 0,9 " + i / 1e2 + "," + i / 1e2 + " 9,0 0))") + ")";
    }

    /**
     * Returns a MultiLineString of closed lines. Because each line is closed, no end point belongs to the geometry's
     * boundary.
     */
    public static String closedPaths(int count) {
        return "MULTILINESTRING(" + join(count, i -> "(a 8,a 10,a 8)".replace("a", String.valueOf(i / 1e2))) + ")";
    }

    /**
     * Returns east-west lines that are a meter apart, just south of 86° N. All points of a line are equally far from
     * the pole.
     */
    public static String parallels(int count) {
        return "MULTILINESTRING(" + join(count, i -> "(0 a,179 a)".replace("a", String.valueOf((8_600_000 - i) / 1e5)))
                + ")";
    }

    private static String join(int count, IntFunction<String> part) {
        return IntStream.range(0, count).mapToObj(part).collect(Collectors.joining(","));
    }
}
