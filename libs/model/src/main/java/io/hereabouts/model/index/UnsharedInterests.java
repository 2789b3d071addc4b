package io.hereabouts.model.index;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The unshared interests of each neighborhood in a {@link FilterIndex}, each with the epoch and version of its last
 * write. Neighborhoods are identified by their codes, and interests are packed into a {@code long} by
 * {@link NeighborhoodRoutes}. Not thread-safe.
 *
 * <p>Nearly every neighborhood has only one interest. That interest is stored in {@link NeighborhoodRoutes}, and only
 * its epoch and version are stored here. Shared interests are in {@link SharedInterests}.
 */
final class UnsharedInterests {

    private static final int ABSENT = -1;

    /** The marker of an unused element in an array of {@link #several}. All elements after it are unused too. */
    private static final long FREE = -1;

    private static final int WORDS = 3;

    private final NeighborhoodRoutes routes;

    /** The epoch and the version of a neighborhood's only interest, at index 2 × code and at the next index. */
    private long[] only = new long[32];

    /**
     * The (interest, epoch, version) triples of each neighborhood, indexed by code. An element is null if the
     * neighborhood has no interest, or only the interest that is stored in {@link NeighborhoodRoutes}.
     */
    private long[] @Nullable [] several = new long[16][];

    private long severalBytes;
    private long size;

    UnsharedInterests(NeighborhoodRoutes routes) {
        this.routes = routes;
    }

    long size() {
        return size;
    }

    /** Grows the arrays, if necessary, for the code of a new neighborhood. */
    void create(int neighborhood) {
        if (neighborhood >= several.length) {
            int larger = neighborhood + neighborhood / 4 + 1;
            only = Arrays.copyOf(only, 2 * larger);
            several = Arrays.copyOf(several, larger);
        }
    }

    /**
     * Updates the epoch and version of an existing interest, if the given ones are newer.
     *
     * @return false if the neighborhood does not have the interest
     */
    boolean renew(int neighborhood, long interest, long epoch, long version) {
        int at = find(neighborhood, interest);
        if (at == ABSENT) {
            return false;
        }
        long[] epochVersions = epochVersions(neighborhood);
        if (EpochVersions.isAfter(epoch, version, epochVersions[at], epochVersions[at + 1])) {
            epochVersions[at] = epoch;
            epochVersions[at + 1] = version;
        }
        return true;
    }

    /** Adds an interest that the neighborhood does not have yet. */
    void add(int neighborhood, long interest, long epoch, long version) {
        size++;
        if (several[neighborhood] == null && routes.interest(neighborhood) == NeighborhoodRoutes.NOBODY) {
            routes.set(neighborhood, interest);
            only[2 * neighborhood] = epoch;
            only[2 * neighborhood + 1] = version;
            return;
        }
        long[] all = ensureArray(neighborhood);
        int end = end(all);
        if (end == all.length) {
            all = Arrays.copyOf(all, end + WORDS * Math.max(1, end / WORDS / 2));
            Arrays.fill(all, end, all.length, FREE);
            keep(neighborhood, all);
        }
        all[end] = interest;
        all[end + 1] = epoch;
        all[end + 2] = version;
    }

    boolean contains(int neighborhood, long interest) {
        return find(neighborhood, interest) != ABSENT;
    }

    /** Returns whether a removal with this epoch and version is at least as new as the interest, which must exist. */
    boolean isRemovable(int neighborhood, long interest, long epoch, long version) {
        int at = find(neighborhood, interest);
        long[] epochVersions = epochVersions(neighborhood);
        return !EpochVersions.isAfter(epochVersions[at], epochVersions[at + 1], epoch, version);
    }

    /** Removes an interest, which must exist. */
    void remove(int neighborhood, long interest) {
        size--;
        long[] all = several[neighborhood];
        if (all == null) {
            routes.set(neighborhood, NeighborhoodRoutes.NOBODY);
            return;
        }
        int last = end(all) - WORDS;
        System.arraycopy(all, last, all, find(neighborhood, interest) - 1, WORDS);
        Arrays.fill(all, last, last + WORDS, FREE);
        freeArrayIfUnneeded(neighborhood);
    }

    /** Records in {@link NeighborhoodRoutes} whether the neighborhood also has shared interests. */
    void setShared(int neighborhood, boolean shared) {
        if (shared) {
            ensureArray(neighborhood);
            routes.set(neighborhood, NeighborhoodRoutes.SHARED);
        } else if (routes.interest(neighborhood) == NeighborhoodRoutes.SHARED) {
            routes.set(neighborhood, NeighborhoodRoutes.SEVERAL);
            freeArrayIfUnneeded(neighborhood);
        }
    }

    /**
     * Adds the edges whose topic filter matches the current topic name. Applies only to a neighborhood for which
     * {@link NeighborhoodRoutes} stores {@code SEVERAL} or {@code SHARED}.
     */
    void addMatching(int neighborhood, CurrentTopic name, TopicCache.@Nullable Entry known, Matches out) {
        long[] all = several[neighborhood];
        for (int at = 0; all != null && at < all.length && all[at] != FREE; at += WORDS) {
            if (name.matches(known, NeighborhoodRoutes.filter(all[at]))) {
                out.add(NeighborhoodRoutes.edge(all[at]), routes.handle(neighborhood));
            }
        }
    }

    /**
     * Replaces the topic filter codes after {@link TopicFilters#renumber}. {@code moved} maps old codes to new codes.
     */
    void renumber(int[] moved, int neighborhoods) {
        for (int n = 0; n < neighborhoods; n++) {
            long[] all = several[n];
            if (all == null && routes.interest(n) >= 0) {
                routes.set(n, renumbered(routes.interest(n), moved));
            }
            for (int at = 0; all != null && at < all.length && all[at] != FREE; at += WORDS) {
                all[at] = renumbered(all[at], moved);
            }
        }
    }

    long heapBytes() {
        return 2 * 16 + 8L * only.length + 4L * several.length + severalBytes;
    }

    private static long renumbered(long interest, int[] moved) {
        return NeighborhoodRoutes.interest(
                moved[NeighborhoodRoutes.filter(interest)], NeighborhoodRoutes.edge(interest));
    }

    /**
     * Returns the index of an interest's epoch in {@link #epochVersions}, or {@link #ABSENT}. The version is at the
     * next index.
     */
    private int find(int neighborhood, long interest) {
        long[] all = several[neighborhood];
        if (all == null) {
            return routes.interest(neighborhood) == interest ? 2 * neighborhood : ABSENT;
        }
        for (int at = 0; at < all.length && all[at] != FREE; at += WORDS) {
            if (all[at] == interest) {
                return at + 1;
            }
        }
        return ABSENT;
    }

    private long[] epochVersions(int neighborhood) {
        long[] all = several[neighborhood];
        return all == null ? only : all;
    }

    private static int end(long[] all) {
        int end = 0;
        while (end < all.length && all[end] != FREE) {
            end += WORDS;
        }
        return end;
    }

    /** Returns the neighborhood's array in {@link #several}. Creates the array from the only interest if necessary. */
    private long[] ensureArray(int neighborhood) {
        long[] known = several[neighborhood];
        if (known != null) {
            return known;
        }
        long interest = routes.interest(neighborhood);
        long[] all = {interest, only[2 * neighborhood], only[2 * neighborhood + 1]};
        keep(neighborhood, all);
        routes.set(neighborhood, NeighborhoodRoutes.SEVERAL);
        return all;
    }

    /**
     * Frees the neighborhood's array if at most one interest is left and there are no shared interests. The remaining
     * interest moves back to {@link NeighborhoodRoutes}.
     */
    private void freeArrayIfUnneeded(int neighborhood) {
        long[] all = several[neighborhood];
        if (all != null && routes.interest(neighborhood) == NeighborhoodRoutes.SEVERAL && end(all) <= WORDS) {
            routes.set(neighborhood, all[0]);
            only[2 * neighborhood] = all[1];
            only[2 * neighborhood + 1] = all[2];
            keep(neighborhood, null);
        }
    }

    private void keep(int neighborhood, long @Nullable [] all) {
        severalBytes += bytes(all) - bytes(several[neighborhood]);
        several[neighborhood] = all;
    }

    private static long bytes(long @Nullable [] all) {
        return all == null ? 0 : 16 + 8L * all.length;
    }
}
