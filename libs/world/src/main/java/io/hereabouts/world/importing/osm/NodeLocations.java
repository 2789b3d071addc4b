package io.hereabouts.world.importing.osm;

import java.io.Closeable;
import java.io.IOException;

/**
 * A map from the ids of OpenStreetMap nodes to their locations, for the nodes that ways refer to. Call {@link #need}
 * for all such nodes first, then {@link #prepare}, and then {@link #put}. After that, the locations can be looked up.
 *
 * <p>Ids and locations are stored in temporary files, which take 16 bytes per node. While ids are being collected, each
 * call of {@link #need} takes 8 more bytes. The heap usage is at most 32 MiB, plus one byte per 64 nodes. Not
 * thread-safe.
 */
final class NodeLocations implements Closeable {

    /** The result of {@link #place} for a node whose location was not stored. This value encodes no valid location. */
    static final long ABSENT = Long.MIN_VALUE;

    private static final int RUN = 4 << 20;

    private final NodeIds ids;
    private final LongFile places = new LongFile();

    /** Creates an empty map, with its files in the system's temporary directory. */
    NodeLocations() throws IOException {
        this(RUN);
    }

    /**
     * Creates an empty map.
     *
     * @param run the maximum number of ids that are sorted on the heap at a time
     */
    NodeLocations(int run) throws IOException {
        this.ids = new NodeIds(run);
    }

    /** Registers the id of a node whose location will be stored. */
    void need(long id) throws IOException {
        ids.add(id);
    }

    /**
     * Ends the registration of nodes, allocates space for their locations, and returns the number of distinct nodes.
     */
    long prepare() throws IOException {
        long count = ids.sort();
        places.extendTo(count);
        return count;
    }

    /**
     * Stores the location of a node, in units of 10⁻⁷ degrees. Does nothing if the node was not registered with
     * {@link #need}.
     */
    void put(long id, int lon, int lat) {
        long index = ids.indexOf(id);
        if (index >= 0) {
            places.set(index, place(lon, lat) ^ ABSENT);
        }
    }

    /**
     * Returns the location of a node, packed into a long that {@link #lon} and {@link #lat} decode. Returns
     * {@link #ABSENT} if the location was not stored.
     */
    long place(long id) {
        long index = ids.indexOf(id);
        return index < 0 ? ABSENT : places.get(index) ^ ABSENT;
    }

    private static long place(int lon, int lat) {
        return ((long) lon << Integer.SIZE) | (lat & 0xFFFF_FFFFL);
    }

    /**
     * Returns the longitude of a packed location in degrees. The result is the same double as parsing the decimal
     * number would produce.
     */
    static double lon(long place) {
        return (int) (place >> Integer.SIZE) / 1e7;
    }

    /** Returns the latitude of a packed location in degrees. */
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
