package io.hereabouts.model.geofence;

import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.locationtech.jts.geom.Envelope;

/**
 * A mutable spatial index of points that finds the values located in an area. Not thread-safe.
 *
 * <p>The locations are sorted in Z-order (Morton 1966), so each cell of the {@link Grid} is one contiguous range. A
 * change takes logarithmic time.
 *
 * @param <T> the type of the located values, which are compared with {@code equals}
 */
public final class LocationIndex<T> {

    private record Key(long order, long number) implements Comparable<Key> {
        @Override
        public int compareTo(Key other) {
            return order == other.order ? Long.compare(number, other.number) : Long.compare(order, other.order);
        }
    }

    private record Entry<T>(Key key, Location location, T value) {}

    private final Map<T, Entry<T>> byValue = new HashMap<>();
    private final NavigableMap<Key, Entry<T>> ordered = new TreeMap<>();
    private long added;

    /** Adds a value at a location, or moves the value there if it is already in the index. */
    public void put(T value, Location location) {
        remove(value);
        long order = order(Grid.column(location.lon(), Grid.FINEST), Grid.row(location.lat(), Grid.FINEST));
        Entry<T> entry = new Entry<>(new Key(order, added++), location, value);
        byValue.put(value, entry);
        ordered.put(entry.key(), entry);
    }

    public void remove(T value) {
        Entry<T> entry = byValue.remove(value);
        if (entry != null) {
            ordered.remove(entry.key());
        }
    }

    public @Nullable Location get(T value) {
        Entry<T> entry = byValue.get(value);
        return entry == null ? null : entry.location();
    }

    /**
     * Returns all values whose location is in the area's bounding boxes. The caller must test them exactly.
     *
     * @return an empty {@code Optional} if the search would have to examine more than {@code limit} values
     */
    public Optional<Set<T>> candidates(Area area, int limit) {
        Set<T> found = new LinkedHashSet<>();
        int seen = 0;
        for (Envelope box : area.boxes()) {
            int level = Grid.levelOf(box);
            int shift = 2 * (Grid.FINEST - level);
            for (int column = Grid.column(box.getMinX(), level);
                    column <= Grid.column(box.getMaxX(), level);
                    column++) {
                for (int row = Grid.row(box.getMinY(), level); row <= Grid.row(box.getMaxY(), level); row++) {
                    long cell = order(column, row);
                    for (Entry<T> entry :
                            ordered.tailMap(new Key(cell << shift, 0)).values()) {
                        if (entry.key().order() >> shift != cell) {
                            break;
                        }
                        if (++seen > limit) {
                            return Optional.empty();
                        }
                        if (box.covers(entry.location().lon(), entry.location().lat())) {
                            found.add(entry.value());
                        }
                    }
                }
            }
        }
        return Optional.of(found);
    }

    private static long order(int column, int row) {
        return spread(column) | spread(row) << 1;
    }

    /** Moves bit i to bit 2i, so that the bits of two numbers can be interleaved. */
    private static long spread(long bits) {
        long spread = (bits | bits << 16) & 0x0000FFFF0000FFFFL;
        spread = (spread | spread << 8) & 0x00FF00FF00FF00FFL;
        spread = (spread | spread << 4) & 0x0F0F0F0F0F0F0F0FL;
        spread = (spread | spread << 2) & 0x3333333333333333L;
        return (spread | spread << 1) & 0x5555555555555555L;
    }
}
