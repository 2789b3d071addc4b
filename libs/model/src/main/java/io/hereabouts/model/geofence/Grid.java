package io.hereabouts.model.geofence;

import org.locationtech.jts.geom.Envelope;

/**
 * A hierarchical grid of cells that are square in lon/lat. Level 0 is one cell of 360°, and each further level halves
 * the width and height of the cells. Stateless.
 */
final class Grid {

    /** The finest level. Its cells are about 10 m wide at the equator. */
    static final int FINEST = 22;

    /** The factor that spreads the bits of a key for hash tables. It is odd, so the multiplication is reversible. */
    private static final long SPREAD = 0x9E3779B97F4A7C15L;

    /** The multiplicative inverse of {@link #SPREAD} modulo 2^64. */
    private static final long UNSPREAD = 0xF1DE83E19937733DL;

    private Grid() {}

    /** Returns the column of a longitude, from 0 to 2^level. The last column contains only the meridian 180°. */
    static int column(double lon, int level) {
        return (int) ((lon + 180) / 360 * (1 << level));
    }

    static int row(double lat, int level) {
        return (int) ((lat + 90) / 360 * (1 << level));
    }

    /**
     * Returns the finest level whose cells are at least half as large as the box. On that level, the box meets at most
     * three by three cells.
     */
    static int levelOf(Envelope box) {
        return Math.min(FINEST, Math.getExponent(360 / Math.max(box.getWidth(), box.getHeight())) + 1);
    }

    /** Returns a unique key for a cell. Keys are also unique for the cells just outside the grid, such as row -1. */
    static long key(int level, int column, int row) {
        return ((long) (level + 1) << 56 | (long) (column + 1) << 28 | (row + 1)) * SPREAD;
    }

    /** Returns the level, the column and the row of the cell with this {@link #key}. */
    static int[] cellOf(long key) {
        long bits = key * UNSPREAD;
        return new int[] {(int) (bits >>> 56) - 1, (int) (bits >>> 28 & 0xFFF_FFFF) - 1, (int) (bits & 0xFFF_FFFF) - 1};
    }
}
