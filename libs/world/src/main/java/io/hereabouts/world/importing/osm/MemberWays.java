package io.hereabouts.world.importing.osm;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * A map from the ids of ways that are members of OpenStreetMap relations to their node ids. It uses 8 bytes per node,
 * plus a small overhead per way. Call {@link #need} for all ways first, then {@link #prepare}, and then {@link #put}
 * for each needed way. Not thread-safe.
 */
final class MemberWays {

    private long[] ids = new long[1024];
    private int size;
    private long[] @Nullable [] nodes = new long[0][];

    /** Registers the id of a way whose nodes will be stored. */
    void need(long id) {
        if (size == ids.length) {
            ids = Arrays.copyOf(ids, 2 * size);
        }
        ids[size++] = id;
    }

    /** Sorts the registered ids for lookups. {@link #need} must not be called afterward. */
    void prepare() {
        ids = Arrays.stream(ids, 0, size).sorted().distinct().toArray();
        nodes = new long[ids.length][];
    }

    boolean isNeeded(long id) {
        return Arrays.binarySearch(ids, id) >= 0;
    }

    /** Stores the node ids of a way, which must have been registered with {@link #need}. */
    void put(long id, long[] ofWay) {
        nodes[Arrays.binarySearch(ids, id)] = ofWay;
    }

    /** Returns the node ids of a way, or null if the way was not in the file. */
    long @Nullable [] nodes(long id) {
        int index = Arrays.binarySearch(ids, id);
        return index < 0 ? null : nodes[index];
    }
}
