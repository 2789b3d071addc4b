package io.hereabouts.model.geofence;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.Arrays;
import java.util.List;
import org.locationtech.jts.geom.Envelope;

/**
 * A coarse block of the Earth, two by two grid cells in size, by which routers select located publications. Immutable.
 *
 * <p>For a subscription with a geofence, an edge registers an interest in a region that contains the geofence, and does
 * the exact test itself. Routers therefore never see geofences or subscribers' locations, and a moving subscriber
 * rarely changes their state. Regions overlap, and wrap around the antimeridian. Resolvers and routers treat a region
 * as a neighborhood without slices.
 *
 * @param level the level of the grid; one of {@link #LEVELS}
 * @param column the column of the region's southwestern cell
 * @param row the row of the region's southwestern cell
 */
public record Region(int level, int column, int row) {

    /**
     * The grid levels that have regions, finest first. Their regions are 78, 156, 313, 626 and 5,000 km wide at the
     * equator, and the last level is the whole Earth.
     */
    private static final int[] LEVELS = {10, 9, 8, 7, 4, 0};

    /** The region that contains every location. */
    public static final Region EARTH = new Region(0, 0, 0);

    /** The region that contains no location. It is used for a geofence that currently has no area. */
    public static final Region NOWHERE = new Region(0, 0, 1);

    /** An upper bound on the number of regions that contain one location. */
    public static final int MAX_PER_LOCATION = 4 * LEVELS.length;

    /**
     * Returns the smallest region that contains the whole area. Every edge computes the same region for the same area.
     */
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

    /** Returns the region with this id, for which {@link NeighborhoodId#isRegion} must be true. */
    public static Region of(NeighborhoodId id) {
        int[] cell = Grid.cellOf(id.handle());
        return new Region(cell[0], cell[1], cell[2]);
    }

    /**
     * Returns the west, east, north and south bound in degrees. West is greater than east if the region crosses the
     * antimeridian. Must not be called on {@link #NOWHERE}.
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

    /** Returns whether the region with this id contains the whole area. */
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

    /**
     * Finds the {@linkplain NeighborhoodId#handle handles} of all regions that contain a location.
     *
     * @param out receives the handles; its length must be at least {@link #MAX_PER_LOCATION}
     * @return the number of handles written
     */
    public static int handlesAt(double lon, double lat, long[] out) {
        int count = 0;
        for (int level : LEVELS) {
            for (int i = 0; i < (level == 0 ? 1 : 4); i++) {
                out[count++] = around(lon, lat, level, i).handle();
            }
        }
        return count;
    }

    /** Returns whether a handle is in the range that is reserved for regions. Other neighborhoods must not use it. */
    public static boolean isReservedHandle(long handle) {
        int[] cell = Grid.cellOf(handle);
        return Arrays.stream(LEVELS).anyMatch(level -> level == cell[0] && Math.max(cell[1], cell[2]) <= 1 << level);
    }

    /** Returns one of the four regions of a level that contain the location. {@code which} is 0 to 3. */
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
