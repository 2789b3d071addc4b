package io.hereabouts.console.map;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.ToDoubleFunction;
import java.util.stream.IntStream;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;

/**
 * Groups entities into geographic clusters, such as cities. If a world model has two distant cities, the map can then
 * zoom to one city instead of showing the ocean between them.
 *
 * <p>The centers of the entities are sorted into a grid, and adjacent occupied cells form a cluster. This takes O(n)
 * time. Stateless.
 */
public final class Clusters {

    /**
     * The size of a grid cell, about 28 km from south to north. Entities closer than this are always in the same
     * cluster.
     */
    private static final double CELL_DEGREES = 0.25;

    private static final int MAX_CLUSTERS = 20;
    private static final int MAX_SAMPLE = 10_000;
    private static final double OUTLIERS = 0.02;

    /**
     * A group of nearby entities. Each box is a list of west, south, east and north in degrees.
     *
     * @param entities the number of entities
     * @param bbox the box that contains all entities of the cluster
     * @param core the box without the outermost 2 % of the entities on each side, such as a long river or a national
     *     border
     */
    public record Cluster(int entities, List<Double> bbox, List<Double> core) {}

    private record Cell(int column, int row) {}

    private Clusters() {}

    /**
     * Returns the 20 clusters with the most entities, the largest first.
     *
     * @param boxes the bounding boxes of the entities, in degrees
     */
    public static List<Cluster> of(List<Envelope> boxes) {
        Map<Cell, List<Envelope>> unvisited = new HashMap<>();
        for (Envelope box : boxes) {
            Coordinate centre = box.centre();
            Cell cell = new Cell((int) Math.floor(centre.x / CELL_DEGREES), (int) Math.floor(centre.y / CELL_DEGREES));
            unvisited.computeIfAbsent(cell, _ -> new ArrayList<>()).add(box);
        }
        List<List<Envelope>> clusters = new ArrayList<>();
        for (Cell cell : List.copyOf(unvisited.keySet())) {
            if (unvisited.containsKey(cell)) {
                clusters.add(removeConnected(cell, unvisited));
            }
        }
        return clusters.stream()
                .sorted(Comparator.<List<Envelope>>comparingInt(List::size).reversed())
                .limit(MAX_CLUSTERS)
                .map(Clusters::describe)
                .toList();
    }

    private static List<Envelope> removeConnected(Cell start, Map<Cell, List<Envelope>> unvisited) {
        List<Envelope> members = new ArrayList<>();
        Deque<Cell> open = new ArrayDeque<>(List.of(start));
        while (!open.isEmpty()) {
            Cell cell = open.remove();
            List<Envelope> boxes = unvisited.remove(cell);
            if (boxes != null) {
                members.addAll(boxes);
                for (int east = -1; east <= 1; east++) {
                    for (int north = -1; north <= 1; north++) {
                        open.add(new Cell(cell.column() + east, cell.row() + north));
                    }
                }
            }
        }
        return members;
    }

    private static Cluster describe(List<Envelope> members) {
        Envelope all = new Envelope();
        members.forEach(all::expandToInclude);
        int step = 1 + members.size() / MAX_SAMPLE;
        List<Envelope> sample = IntStream.iterate(0, i -> i < members.size(), i -> i + step)
                .mapToObj(members::get)
                .toList();
        return new Cluster(
                members.size(),
                List.of(all.getMinX(), all.getMinY(), all.getMaxX(), all.getMaxY()),
                List.of(
                        lowest(sample, Envelope::getMinX),
                        lowest(sample, Envelope::getMinY),
                        -lowest(sample, box -> -box.getMaxX()),
                        -lowest(sample, box -> -box.getMaxY())));
    }

    /** Returns the lowest value that remains after discarding the lowest 2 % as outliers. */
    private static double lowest(List<Envelope> boxes, ToDoubleFunction<Envelope> value) {
        return boxes.stream().mapToDouble(value).sorted().toArray()[(int) (boxes.size() * OUTLIERS)];
    }
}
