package io.hereabouts.model.geofence;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.algorithm.RectangleLineIntersector;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.geom.LineSegment;

/**
 * A mutable spatial index that finds the areas that may cover a location. The caller must test each candidate exactly.
 * Not thread-safe.
 *
 * <p>The index is a hierarchical {@link Grid}. Each bounding box is stored on the level whose cells are about half its
 * size, where it meets at most three by three cells. A country therefore costs as much as a street. Adding and removing
 * take constant time. A lookup reads one cell on each level that is in use.
 *
 * @param <T> the value that is stored with each area
 */
public final class FenceIndex<T> {

    /**
     * The distance in degrees up to which the two boxes of an area are merged. It exceeds the rounding of the bounds,
     * so a lookup never finds an area through both boxes.
     */
    private static final double MIN_GAP = 0.001;

    private static final int BOUNDS = 4;

    /** The units per degree in which bounds are stored. A unit is about 3 cm, and 360° fit into an {@code int}. */
    private static final double STEPS = 1 << 22;

    /** The handle of an area in the index, which is needed to remove the area. */
    public static final class Entry<T> {
        private final Cell<T> cell;
        /** The entry of the same area in the next cell; null for the last cell. */
        private final @Nullable Entry<T> next;

        private int slot;

        private Entry(Cell<T> cell, @Nullable Entry<T> next) {
            this.cell = cell;
            this.next = next;
            this.slot = cell.size;
        }
    }

    /**
     * The boxes that meet one grid cell. They are stored in parallel arrays, so that a lookup follows few references.
     */
    private static final class Cell<T> {
        final long key;
        final int level;
        int size;
        /** The west, east, south and north bound of each box, in {@link #STEPS} per degree. */
        int[] bounds = new int[BOUNDS];

        @Nullable
        Object[] values = new Object[1];

        @Nullable
        Entry<?>[] entries = new Entry<?>[1];

        Cell(long key, int level) {
            this.key = key;
            this.level = level;
        }

        Entry<T> add(Envelope box, T value, @Nullable Entry<T> next) {
            if (size == values.length) {
                values = Arrays.copyOf(values, size + size / 2 + 1);
                entries = Arrays.copyOf(entries, values.length);
                bounds = Arrays.copyOf(bounds, BOUNDS * values.length);
            }
            // Rounding loses no match, because it preserves the order, and a location is rounded in the same way.
            bounds[size * BOUNDS] = steps(box.getMinX());
            bounds[size * BOUNDS + 1] = steps(box.getMaxX());
            bounds[size * BOUNDS + 2] = steps(box.getMinY());
            bounds[size * BOUNDS + 3] = steps(box.getMaxY());
            Entry<T> entry = new Entry<>(this, next);
            values[size] = value;
            entries[size++] = entry;
            return entry;
        }

        void remove(int slot) {
            size--;
            System.arraycopy(bounds, size * BOUNDS, bounds, slot * BOUNDS, BOUNDS);
            values[slot] = values[size];
            entries[slot] = entries[size];
            Objects.requireNonNull(entries[slot]).slot = slot;
            values[size] = null;
            entries[size] = null;
        }

        @SuppressWarnings("unchecked") // only #add stores values
        void scan(LineSegment line, Consumer<T> each) {
            for (int slot = 0; slot < size; slot++) {
                int at = slot * BOUNDS;
                // The box is widened by one unit on each side to make up for the rounding of its bounds.
                if (meets(
                        line,
                        (bounds[at] - 1) / STEPS,
                        (bounds[at + 1] + 1) / STEPS,
                        (bounds[at + 2] - 1) / STEPS,
                        (bounds[at + 3] + 1) / STEPS)) {
                    each.accept((T) Objects.requireNonNull(values[slot]));
                }
            }
        }

        /**
         * Visits the values of the boxes that contain a point. Tests 64 boxes at a time without branching, because the
         * processor could not predict such a branch.
         */
        @SuppressWarnings("unchecked") // only #add stores values
        void scan(int lon, int lat, Consumer<T> each) {
            for (int from = 0; from < size; from += Long.SIZE) {
                long inside = 0;
                for (int slot = from; slot < Math.min(size, from + Long.SIZE); slot++) {
                    int at = slot * BOUNDS;
                    int signs = (lon - bounds[at])
                            | (bounds[at + 1] - lon)
                            | (lat - bounds[at + 2])
                            | (bounds[at + 3] - lat);
                    inside |= (long) (~signs >>> 31) << (slot - from);
                }
                for (; inside != 0; inside &= inside - 1) {
                    each.accept((T) Objects.requireNonNull(values[from + Long.numberOfTrailingZeros(inside)]));
                }
            }
        }
    }

    private final Map<Long, Cell<T>> cells = new HashMap<>(2);
    private final int[] cellsOfLevel = new int[Grid.FINEST + 1];

    /** Adds an area with its value, and returns the handle to pass to {@link #remove}. */
    public Entry<T> add(Area area, T value) {
        List<Envelope> boxes = area.boxes();
        Envelope first = boxes.get(0);
        if (boxes.size() == 1) {
            return add(first, value, null);
        }
        if (first.distance(boxes.get(1)) > MIN_GAP) {
            return add(first, value, add(boxes.get(1), value, null));
        }
        Envelope both = first.copy();
        both.expandToInclude(boxes.get(1));
        return add(both, value, null);
    }

    private Entry<T> add(Envelope box, T value, @Nullable Entry<T> next) {
        int level = Grid.levelOf(box);
        Entry<T> entry = next;
        for (int column = Grid.column(box.getMinX(), level); column <= Grid.column(box.getMaxX(), level); column++) {
            for (int row = Grid.row(box.getMinY(), level); row <= Grid.row(box.getMaxY(), level); row++) {
                entry = cells.computeIfAbsent(Grid.key(level, column, row), key -> {
                            cellsOfLevel[level]++;
                            return new Cell<>(key, level);
                        })
                        .add(box, value, entry);
            }
        }
        return Objects.requireNonNull(entry);
    }

    /**
     * Removes an area, given the handle that {@link #add(Area, Object)} returned. The area must still be in this index.
     */
    public void remove(Entry<T> first) {
        for (Entry<T> entry = first; entry != null; entry = entry.next) {
            Cell<T> cell = entry.cell;
            cell.remove(entry.slot);
            if (cell.size == 0) {
                cells.remove(cell.key);
                cellsOfLevel[cell.level]--;
            }
        }
    }

    /** Visits the value of every area that covers the location, and of some areas near it. No area is visited twice. */
    public void forEachCandidate(Location location, Consumer<T> each) {
        for (int level = 0; level <= Grid.FINEST; level++) {
            if (cellsOfLevel[level] > 0) {
                Cell<T> cell =
                        cells.get(Grid.key(level, Grid.column(location.lon(), level), Grid.row(location.lat(), level)));
                if (cell != null) {
                    cell.scan(steps(location.lon()), steps(location.lat()), each);
                }
            }
        }
    }

    /**
     * Visits the value of every area that the straight line between two locations meets, and of some other areas. An
     * area may be visited more than once. Reads the cells along the line, or all occupied cells if those are fewer.
     */
    public void forEachCandidate(Location from, Location to, Consumer<T> each) {
        Location west = from.lon() <= to.lon() ? from : to;
        Location east = from.lon() <= to.lon() ? to : from;
        double width = east.lon() - west.lon();
        double degrees = width + Math.abs(east.lat() - west.lat());
        for (int level = Grid.FINEST; level >= 0; level--) {
            if (cellsOfLevel[level] == 0) {
                continue;
            }
            if (width > 180 || degrees / 360 * (1 << level) > cells.size()) {
                // A line across the antimeridian appears at both ends of the map, so it is looked up twice.
                double wrap = width > 180 ? 360 : 0;
                for (double shift : width > 180 ? List.of(0.0, wrap) : List.of(0.0)) {
                    LineSegment line =
                            new LineSegment(west.lon() + shift, west.lat(), east.lon() - wrap + shift, east.lat());
                    cells.values().forEach(cell -> cell.scan(line, each));
                }
                return;
            }
            scan(west, east, level, each);
        }
    }

    private void scan(Location west, Location east, int level, Consumer<T> each) {
        LineSegment line = new LineSegment(west.lon(), west.lat(), east.lon(), east.lat());
        double slope = (east.lat() - west.lat()) / (east.lon() - west.lon());
        int last = Grid.column(east.lon(), level);
        int entered = Grid.row(west.lat(), level);
        for (int column = Grid.column(west.lon(), level); column <= last; column++) {
            double border = Math.max(west.lon(), Math.min(east.lon(), (column + 1) * 360.0 / (1 << level) - 180));
            int left = Grid.row(column == last ? east.lat() : west.lat() + slope * (border - west.lon()), level);
            for (int row = Math.min(entered, left); row <= Math.max(entered, left); row++) {
                Cell<T> cell = cells.get(Grid.key(level, column, row));
                if (cell != null) {
                    cell.scan(line, each);
                }
            }
            entered = left;
        }
    }

    private static boolean meets(LineSegment line, double west, double east, double south, double north) {
        Envelope box = new Envelope(west, east, south, north);
        return box.intersects(line.p0, line.p1) && new RectangleLineIntersector(box).intersects(line.p0, line.p1);
    }

    private static int steps(double degrees) {
        return (int) (degrees * STEPS);
    }
}
