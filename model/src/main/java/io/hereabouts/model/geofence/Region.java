package io.hereabouts.model.geofence;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.Arrays;
import java.util.List;
import org.locationtech.jts.geom.Envelope;

/**
 * A block of two by two coarse cells. Routers select located publications by regions, and edges test the geofences in
 * them; so neither geofences nor subscribers' locations enter a router, and few moves concern one. Blocks overlap, and
 * go round the antimeridian. To resolvers and routers a region is a neighborhood without slices. Immutable.
 *
 * @param level one of {@link #LEVELS}
 * @param column of its south-western cell
 */
public record Region(int level, int column, int row) {

    /** Finest first: blocks of 78, 156, 313, 626 and 5,000 km at the equator, and the whole Earth. */
    private static final int[] LEVELS = {10, 9, 8, 7, 4, 0};

    /** Has every location. */
    public static final Region EARTH = new Region(0, 0, 0);

    /** Has no location: for a geofence that has no area at present. */
    public static final Region NOWHERE = new Region(0, 0, 1);

    /** The most regions that a location is in. */
    public static final int MAX_PER_LOCATION = 4 * LEVELS.length;

    /** The smallest region that holds the area; the same on every edge. */
    public static Region of(Area area) {
        List<Envelope> boxes = area.boxes();
        for (int level : LEVELS) {
            for (Envelope box : boxes) {
                Region region = new Region(level, column(box.getMinX(), level), Grid.row(box.getMinY(), level));
                if (region.holds(boxes)) {
                    return region;
                }
            }
        }
        return EARTH;
    }

    /** The region with this id, which must be {@linkplain NeighborhoodId#isRegion that of one}. */
    public static Region of(NeighborhoodId id) {
        int[] cell = Grid.cellOf(id.handle());
        return new Region(cell[0], cell[1], cell[2]);
    }

    /**
     * West, east, north and south in degrees; west is greater if it crosses the antimeridian. Not for {@link #NOWHERE}.
     */
    public double[] bounds() {
        double size = 360.0 / (1 << level);
        double east = (column + 2) * size - 180;
        return level == 0
                ? new double[] {-180, 180, 90, -90}
                : new double[] {
                    column * size - 180,
                    east > 180 ? east - 360 : east,
                    Math.min(90, (row + 2) * size - 90),
                    Math.max(-90, row * size - 90)
                };
    }

    /** Whether the region with this id holds all of the area. */
    public static boolean holds(NeighborhoodId region, Area area) {
        Envelope box = area.boxes().get(0);
        for (int level : LEVELS) {
            for (int i = 0; i < 4; i++) {
                Region near = around(box.getMinX(), box.getMinY(), level, i);
                if (near.handle() == region.handle()) {
                    return near.holds(area.boxes());
                }
            }
        }
        return false;
    }

    /** Writes the {@linkplain NeighborhoodId#handle handles} of all regions that a location is in; returns how many. */
    public static int handlesAt(double lon, double lat, long[] out) {
        int count = 0;
        for (int level : LEVELS) {
            for (int i = 0; i < (level == 0 ? 1 : 4); i++) {
                out[count++] = around(lon, lat, level, i).handle();
            }
        }
        return count;
    }

    /** Whether a handle is in the range of the regions. A neighborhood with members must not have such a handle. */
    public static boolean isReservedHandle(long handle) {
        int[] cell = Grid.cellOf(handle);
        return Arrays.stream(LEVELS).anyMatch(level -> level == cell[0] && Math.max(cell[1], cell[2]) <= 1 << level);
    }

    /** One of the four blocks that have the location's cell. */
    private static Region around(double lon, double lat, int level, int which) {
        return new Region(level, wrapped(column(lon, level) - (which & 1), level), Grid.row(lat, level) - (which >> 1));
    }

    private boolean holds(List<Envelope> boxes) {
        for (Envelope box : boxes) {
            int columns = Grid.column(box.getMaxX(), level) - Grid.column(box.getMinX(), level);
            if (level > 0
                    && (wrapped(column(box.getMinX(), level) - column, level) + columns > 1
                            || Grid.row(box.getMinY(), level) < row
                            || Grid.row(box.getMaxY(), level) > row + 1)) {
                return false;
            }
        }
        return true;
    }

    private static int column(double lon, int level) {
        return wrapped(Grid.column(lon, level), level);
    }

    private static int wrapped(int column, int level) {
        return column & ((1 << level) - 1);
    }

    private long handle() {
        return Grid.key(level, column, row);
    }

    public NeighborhoodId id() {
        return NeighborhoodId.ofRegion(handle());
    }
}
