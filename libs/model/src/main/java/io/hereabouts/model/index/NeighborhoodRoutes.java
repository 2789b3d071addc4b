package io.hereabouts.model.index;

import java.util.Arrays;

/**
 * The handle and the only interest of each neighborhood, adjacent in one array that is indexed by neighborhood code.
 * Nearly every neighborhood has at most one interest, so a lookup usually needs no other data about a neighborhood. An
 * interest is packed into a {@code long} that contains the codes of its topic filter and its edge. Not thread-safe.
 */
final class NeighborhoodRoutes {

    /** The marker for a neighborhood without interests. */
    static final long NOBODY = -1;

    /** The marker for a neighborhood with several unshared interests, which are stored in {@link UnsharedInterests}. */
    static final long SEVERAL = -2;

    /**
     * The marker for a neighborhood with interests in {@link SharedInterests}, and possibly also in
     * {@link UnsharedInterests}.
     */
    static final long SHARED = -3;

    /**
     * A (handle, interest) pair for each neighborhood code. An interest has the topic filter's code in its high half
     * and the edge's code in its low half.
     */
    private long[] routes = new long[32];

    long handle(int neighborhood) {
        return routes[2 * neighborhood];
    }

    /**
     * Returns the neighborhood's only interest, which {@link #filter} and {@link #edge} unpack, or one of the negative
     * markers {@link #NOBODY}, {@link #SEVERAL} and {@link #SHARED}.
     */
    long interest(int neighborhood) {
        return routes[2 * neighborhood + 1];
    }

    static long interest(int filter, int edge) {
        return (long) filter << 32 | edge;
    }

    static int filter(long interest) {
        return (int) (interest >>> 32);
    }

    static int edge(long interest) {
        return (int) interest;
    }

    /** Initializes the entry of a new neighborhood, which has no interests yet. */
    void create(int neighborhood, long handle) {
        int at = 2 * neighborhood;
        if (at + 1 >= routes.length) {
            routes = Arrays.copyOf(routes, at + at / 4 + 2);
        }
        routes[at] = handle;
        routes[at + 1] = NOBODY;
    }

    void set(int neighborhood, long interest) {
        routes[2 * neighborhood + 1] = interest;
    }

    long heapBytes() {
        return 16 + 8L * routes.length;
    }
}
