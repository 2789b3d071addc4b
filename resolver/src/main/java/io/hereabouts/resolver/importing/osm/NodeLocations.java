package io.hereabouts.resolver.importing.osm;

import java.io.Closeable;
import java.io.IOException;

/**
 * Remembers where the nodes are that ways need. First name all of them by {@link #need}, then {@link #prepare}, then
 * {@link #put} them; after that they can be looked up.
 *
 * <p>Ids and places are in temporary files: 16 bytes for each node and, while ids are collected, 8 more for each call
 * of {@link #need}. On the heap they take at most 32 MiB, and a byte for 64 nodes. For one thread.
 */
final class NodeLocations implements Closeable {

    /** The place of a node that was not put. No node can be there. */
    static final long ABSENT = Long.MIN_VALUE;

    private static final int RUN = 4 << 20;

    private final NodeIds ids;
    private final LongFile places = new LongFile();

    /** In the system's directory for temporary files. */
    NodeLocations() throws IOException {
        this(RUN);
    }

    /** @param run ids that are sorted on the heap at a time */
    NodeLocations(int run) throws IOException {
        this.ids = new NodeIds(run);
    }

    /** The node will be looked up. */
    void need(long id) throws IOException {
        ids.add(id);
    }

    /** Allocates space for the places; returns how many nodes are needed. */
    long prepare() throws IOException {
        long count = ids.sort();
        places.extendTo(count);
        return count;
    }

    /** Notes where a node is, if it is needed; in 10⁻⁷ degrees. */
    void put(long id, int lon, int lat) {
        long index = ids.indexOf(id);
        if (index >= 0) {
            places.set(index, place(lon, lat) ^ ABSENT);
        }
    }

    /** The node's place, for {@link #lon} and {@link #lat}; or {@link #ABSENT}. */
    long place(long id) {
        long index = ids.indexOf(id);
        return index < 0 ? ABSENT : places.get(index) ^ ABSENT;
    }

    private static long place(int lon, int lat) {
        return ((long) lon << Integer.SIZE) | (lat & 0xFFFF_FFFFL);
    }

    /** Longitude in degrees: the same double that parsing the decimal number gives. */
    static double lon(long place) {
        return (int) (place >> Integer.SIZE) / 1e7;
    }

    /** Latitude in degrees. */
    static double lat(long place) {
        return (int) place / 1e7;
    }

    @Override
    public void close() throws IOException {
        try {
            ids.close();
        } finally {
            places.close();
        }
    }
}
