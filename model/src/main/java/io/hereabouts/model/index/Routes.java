package io.hereabouts.model.index;

import java.util.Arrays;

/**
 * Holds, by neighborhood code, all that a lookup needs for a neighborhood with at most one interest, which is nearly
 * every one: its handle and the interest's topic filter and edge, side by side in memory. Not thread-safe.
 */
final class Routes {

    /** Nobody is interested. */
    static final long NOBODY = -1;

    /** Several interests: ask {@link Interests}. */
    static final long SEVERAL = -2;

    /** Shared interests, and perhaps others: ask {@link SharedInterests} and {@link Interests}. */
    static final long SHARED = -3;

    /** (handle, interest) by code; an interest is a filter in the high half and an edge in the low one. */
    private long[] routes = new long[32];

    long handle(int neighborhood) {
        return routes[2 * neighborhood];
    }

    /**
     * {@link #NOBODY}, {@link #SEVERAL}, {@link #SHARED}, or the only interest, for {@link #filter} and {@link #edge}.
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

    /** Begins with a neighborhood that nobody is interested in. */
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
