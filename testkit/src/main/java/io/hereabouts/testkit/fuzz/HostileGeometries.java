package io.hereabouts.testkit.fuzz;

import java.util.List;
import java.util.Random;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Geometries in WKT that are as expensive as possible for their size. Most of them lie in {@link #ZONE}. No state. */
public final class HostileGeometries {

    public static final String ZONE = "POLYGON((0 0,9 0,9 9,0 9,0 0))";

    private HostileGeometries() {}

    /** Each shape at the limit of 32 KiB, and in smaller sizes on both sides of the limits on complexity. */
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

    /** A line between random points on the west and east borders of the zone. It crosses itself n² / 4 times. */
    public static String zigzag(int positions) {
        Random random = new Random(positions);
        return "LINESTRING(" + join(positions, i -> i % 2 * 9 + " " + random.nextInt(9_000_000) / 1e6) + ")";
    }

    /** A line that returns to one corner of the zone again and again. */
    public static String star(int rays) {
        return "LINESTRING(" + join(rays, i -> "0 0,9 " + i / 1e3) + ")";
    }

    /** A band round the Earth with a grid of thin holes that cross each other, and one hole over the antimeridian. */
    public static String bandWithCrossingHoles(int holes) {
        return "POLYGON((-180 -80,0 -80,180 -80,180 80,0 80,-180 80,-180 -80),(179 1,-179 1,-179 2,179 1),"
                + join(holes, i -> {
                    int row = i / 2 + 1;
                    return (i % 2 == 0 ? "(0 a,50 a,50 a5,0 a)" : "(a 0,a 50,a5 50,a 0)")
                            .replace("a", String.valueOf(row / 10.0));
                })
                + ")";
    }

    /** A valid polygon whose teeth point north, so that a parallel meets all of them. */
    public static String comb(int teeth) {
        return "POLYGON((0 0," + join(teeth, i -> i / 250.0 + " 1," + i / 250.0 + " 8") + ",9 8,9 0,0 0))";
    }

    /** A simple line that runs east and west through all teeth of a {@link #comb}. */
    public static String serpentine(int positions) {
        return "LINESTRING(" + join(positions, i -> i % 2 * 9 + " " + (2_000 + i) / 1e3) + ")";
    }

    /** A valid polygon in which the bounding boxes of all segments overlap. */
    public static String slantedComb(int teeth) {
        return "POLYGON((0 0," + join(teeth, i -> i / 1e3 + " 1," + (5_000 + i) / 1e3 + " 8") + ",9 0,0 0))";
    }

    /** A valid polygon that the antimeridian cuts into one part for each tooth. */
    public static String combOverAntimeridian(int teeth) {
        return "POLYGON((170 0," + join(teeth, i -> "179 " + i / 100.0 + ",181 " + i / 100.0) + ",170 80,170 0))";
    }

    /** A collection of triangles that share a corner and overlap. */
    public static String overlappingTriangles(int count) {
        return "GEOMETRYCOLLECTION(" + join(count, i -> "POLYGON((0 0,9 " + i / 1e2 + "," + i / 1e2 + " 9,0 0))") + ")";
    }

    /** Many lines, none of whose ends is on the boundary of the whole. */
    public static String closedPaths(int count) {
        return "MULTILINESTRING(" + join(count, i -> "(a 8,a 10,a 8)".replace("a", String.valueOf(i / 1e2))) + ")";
    }

    /** Lines along parallels a metre apart, just south of 86° N. All their points are equally far from the pole. */
    public static String parallels(int count) {
        return "MULTILINESTRING(" + join(count, i -> "(0 a,179 a)".replace("a", String.valueOf((8_600_000 - i) / 1e5)))
                + ")";
    }

    private static String join(int count, IntFunction<String> part) {
        return IntStream.range(0, count).mapToObj(part).collect(Collectors.joining(","));
    }
}
