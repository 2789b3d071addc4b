package io.hereabouts.model.geofence;

import org.locationtech.jts.geom.Envelope;

/** Square cells in lon/lat: level 0 is one cell of 360°, and each further level halves them. No state. */
final class Grid {

    /** Cells of 10 m. */
    static final int FINEST = 22;

    /** An odd factor loses nothing, and spreads the bits for hash tables. */
    private static final long SPREAD = 0x9E3779B97F4A7C15L;

    /** Its inverse modulo 2^64. */
    private static final long UNSPREAD = 0xF1DE83E19937733DL;

    private Grid() {}

    /** 0 to 2^level; the last one has only the meridian 180°. */
    static int column(double lon, int level) {
        return (int) ((lon + 180) / 360 * (1 << level));
    }

    static int row(double lat, int level) {
        return (int) ((lat + 90) / 360 * (1 << level));
    }

    /**
     * The finest level whose cells are at least half as large as the box, so that it meets about three by three at
     * most.
     */
    static int levelOf(Envelope box) {
        return Math.min(FINEST, Math.getExponent(360 / Math.max(box.getWidth(), box.getHeight())) + 1);
    }

    /** A number for a cell; distinct cells have distinct ones, also those just outside of the grid. */
    static long key(int level, int column, int row) {
        return ((long) (level + 1) << 56 | (long) (column + 1) << 28 | (row + 1)) * SPREAD;
    }

    /** Level, column and row of a {@link #key}. */
    static int[] cellOf(long key) {
        long bits = key * UNSPREAD;
        return new int[] {(int) (bits >>> 56) - 1, (int) (bits >>> 28 & 0xFFF_FFFF) - 1, (int) (bits & 0xFFF_FFFF) - 1};
    }
}
