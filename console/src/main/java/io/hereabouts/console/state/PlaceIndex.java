package io.hereabouts.console.state;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.geofence.Location;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Coordinate;
import org.locationtech.jts.geom.Envelope;

/**
 * A quadtree of entities over longitude and latitude. An entity is inserted by the center of its bounding box, and
 * every node stores the bounding box of all entities below it, so lines and areas need no special treatment.
 *
 * <p>Immutable: a change copies one path of at most 33 nodes and shares the rest. A query therefore needs no lock, and
 * sees each moving entity exactly once, however long the query takes. JTS is not used here, because none of its indexes
 * supports both updates and nearest-neighbor search.
 */
final class PlaceIndex {

    private static final int LEAF_CAPACITY = 16;
    private static final int QUADRANTS = 4;

    /** The number of tree levels that divide space. A cell of the last such level is about 2 m wide. */
    private static final int SPATIAL_LEVELS = 24;

    /**
     * The maximum depth of the tree. The levels below the spatial levels divide the entities of one cell by their
     * serial numbers, so that leaves stay small even if many entities are at the same point.
     */
    private static final int LEVELS = SPATIAL_LEVELS + Short.SIZE / 2;

    private static final StateRow[] NO_ENTITIES = {};
    private static final PlaceIndex[] NO_CHILDREN = {};

    static final PlaceIndex EMPTY = new PlaceIndex(NO_ENTITIES);

    private final StateRow[] entities;
    private final PlaceIndex[] children;
    private final Envelope box = new Envelope();
    private final int size;

    private PlaceIndex(StateRow[] entities) {
        this.entities = entities;
        this.children = NO_CHILDREN;
        this.size = entities.length;
        for (StateRow entity : entities) {
            box.expandToInclude(entity.box());
        }
    }

    private PlaceIndex(PlaceIndex[] children) {
        this.entities = NO_ENTITIES;
        this.children = children;
        int sum = 0;
        for (PlaceIndex child : children) {
            box.expandToInclude(child.box);
            sum += child.size;
        }
        this.size = sum;
    }

    /**
     * Returns a copy of this index with the entity added. Returns this index if the entity has neither a fix nor a
     * geometry.
     */
    PlaceIndex with(StateRow entity) {
        return entity.hasPlace() ? with(entity, path(entity), 0) : this;
    }

    /** Returns a copy of this index with the row removed. The row must be the same object that was added. */
    PlaceIndex without(StateRow entity) {
        return entity.hasPlace() ? without(entity, path(entity), 0) : this;
    }

    private PlaceIndex with(StateRow entity, long path, int level) {
        if (children.length > 0) {
            int quadrant = quadrant(path, level);
            return replacing(quadrant, children[quadrant].with(entity, path, level + 1));
        }
        StateRow[] all = Arrays.copyOf(entities, size + 1);
        all[size] = entity;
        return of(all, level);
    }

    /** Returns an index of those entities that have a fix or a geometry. */
    static PlaceIndex of(List<StateRow> entities) {
        return of(entities.stream().filter(StateRow::hasPlace).toArray(StateRow[]::new), 0);
    }

    private static PlaceIndex of(StateRow[] entities, int level) {
        if (entities.length == 0) {
            return EMPTY;
        }
        if (entities.length <= LEAF_CAPACITY || level == LEVELS) {
            return new PlaceIndex(entities);
        }
        PlaceIndex[] children = new PlaceIndex[QUADRANTS];
        Arrays.setAll(
                children,
                quadrant -> of(
                        Stream.of(entities)
                                .filter(entity -> quadrant(path(entity), level) == quadrant)
                                .toArray(StateRow[]::new),
                        level + 1));
        return new PlaceIndex(children);
    }

    private PlaceIndex without(StateRow entity, long path, int level) {
        if (size > LEAF_CAPACITY / 2 && children.length > 0) {
            int quadrant = quadrant(path, level);
            return replacing(quadrant, children[quadrant].without(entity, path, level + 1));
        }
        // This node is a leaf, or a subtree that has become small enough to be collapsed into a leaf.
        List<StateRow> rest = new ArrayList<>(size);
        collect(any -> true, size, rest);
        rest.remove(entity);
        return of(rest.toArray(NO_ENTITIES), level);
    }

    private PlaceIndex replacing(int quadrant, PlaceIndex child) {
        PlaceIndex[] changed = children.clone();
        changed[quadrant] = child;
        return new PlaceIndex(changed);
    }

    /**
     * Returns the entity's path from the root of the tree: two bits for the quadrant at each level, the root's level in
     * the highest bits.
     */
    private static long path(StateRow entity) {
        Coordinate center = entity.box().centre();
        int column = cell((center.x + 180) / 360);
        int row = cell((center.y + 90) / 180);
        long path = 0;
        for (int bit = SPATIAL_LEVELS - 1; bit >= 0; bit--) {
            path = (path << 2) | (((row >> bit) & 1) << 1) | ((column >> bit) & 1);
        }
        // The bits of the serial number are reversed, because consecutive numbers differ in their lowest bits.
        return (path << Short.SIZE) | (Integer.reverse(entity.serial()) >>> Short.SIZE);
    }

    private static int cell(double fraction) {
        int cells = 1 << SPATIAL_LEVELS;
        return Math.min(cells - 1, (int) (fraction * cells));
    }

    private static int quadrant(long path, int level) {
        return (int) (path >>> (2 * (LEVELS - 1 - level))) & (QUADRANTS - 1);
    }

    /**
     * Finds the entities whose bounding boxes pass a test, in no particular order.
     *
     * @param boxTest if it accepts a box, it must also accept every box that contains that box, because it is used to
     *     skip subtrees
     * @return empty if there are more than {@code limit} such entities
     */
    Optional<List<StateRow>> candidates(Predicate<Envelope> boxTest, int limit) {
        List<StateRow> found = new ArrayList<>();
        collect(boxTest, limit, found);
        return found.size() > limit ? Optional.empty() : Optional.of(found);
    }

    private void collect(Predicate<Envelope> boxTest, int limit, List<StateRow> found) {
        if (size == 0 || found.size() > limit || !boxTest.test(box)) {
            return;
        }
        for (StateRow entity : entities) {
            if (boxTest.test(entity.box())) {
                found.add(entity);
            }
        }
        for (PlaceIndex child : children) {
            child.collect(boxTest, limit, found);
        }
    }

    /** Receives entities in the order of their distance. */
    interface Neighbors {

        /** Receives the next nearest entity and its distance in meters. Returns false to end the search. */
        boolean accept(StateRow entity, double metres);
    }

    /**
     * Visits the entities that pass {@code test}, nearest first. Entities at the same distance are visited in the order
     * of their ids. This is the best-first search of Hjaltason and Samet (1999).
     *
     * @param boxTest selects the subtrees to search, with the same contract as in {@link #candidates}
     * @throws TooComplexException if the budget is exceeded
     */
    void nearest(
            Location origin,
            Predicate<Envelope> boxTest,
            Predicate<StateRow> test,
            WorkBudget budget,
            Neighbors neighbors) {
        Distances distances = new Distances(origin, budget);
        PriorityQueue<Pending> queue = new PriorityQueue<>(Pending.ORDER);
        queue.add(new Pending(0, this, null, false));
        while (!queue.isEmpty()) {
            Pending next = queue.remove();
            StateRow entity = next.entity();
            if (entity == null) {
                next.node().expand(distances, boxTest, test, queue);
            } else if (!next.isExact()) {
                queue.add(new Pending(distances.to(entity.geometry()), next.node(), entity, true));
            } else if (!neighbors.accept(entity, next.metres())) {
                return;
            }
        }
    }

    private void expand(
            Distances distances, Predicate<Envelope> boxTest, Predicate<StateRow> test, Queue<Pending> queue) {
        for (PlaceIndex child : children) {
            if (child.size > 0 && boxTest.test(child.box)) {
                queue.add(new Pending(distances.atLeast(child.box), child, null, false));
            }
        }
        for (StateRow entity : entities) {
            if (test.test(entity)) {
                // The distance to a line or an area is expensive. Such an entity is queued with a lower bound, and its
                // exact distance is computed only when it reaches the head of the queue.
                Location point = entity.point();
                double metres = point == null ? distances.atLeast(entity.box()) : distances.to(point);
                queue.add(new Pending(metres, this, entity, point != null));
            }
        }
    }

    /**
     * An entry in the priority queue of the nearest-neighbor search: an entity, or a node that is not yet expanded.
     *
     * @param metres the distance if {@code isExact}, or else a lower bound of the distance
     * @param entity null if the entry is for the node itself
     */
    private record Pending(
            double metres, PlaceIndex node, @Nullable StateRow entity, boolean isExact) {

        static final Comparator<Pending> ORDER = Comparator.comparingDouble(Pending::metres)
                .thenComparing(Pending::isExact)
                .thenComparing(each -> each.entity == null ? "" : each.entity.id());
    }
}
