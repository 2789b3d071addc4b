package io.hereabouts.model.index;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The interests of neighborhoods except {@linkplain SharedInterests shared} ones, each with the version of its last
 * write. Nearly always a neighborhood has just one interest: that is in {@link Routes}, and only its version is here.
 * Not thread-safe.
 */
final class Interests {

    private static final int ABSENT = -1;

    /** Marks a free place in an array of {@link #several}; all places behind it are free, too. */
    private static final long FREE = -1;

    private static final int WORDS = 3;

    private final Routes routes;

    /** By neighborhood, epoch and version of its interest if it has only one. */
    private long[] only = new long[32];

    /** By neighborhood, (interest, epoch, version) of each; null if it has none, or only the one in {@link Routes}. */
    private long[] @Nullable [] several = new long[16][];

    private long severalBytes;
    private long size;

    Interests(Routes routes) {
        this.routes = routes;
    }

    long size() {
        return size;
    }

    /** Allocates space for a neighborhood that was created. */
    void create(int neighborhood) {
        if (neighborhood >= several.length) {
            int larger = neighborhood + neighborhood / 4 + 1;
            only = Arrays.copyOf(only, 2 * larger);
            several = Arrays.copyOf(several, larger);
        }
    }

    /** Notes that an interest was written again; false if the neighborhood does not have it. */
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

    /** Adds an interest that the neighborhood does not have. */
    void add(int neighborhood, long interest, long epoch, long version) {
        size++;
        if (several[neighborhood] == null && routes.interest(neighborhood) == Routes.NOBODY) {
            routes.set(neighborhood, interest);
            only[2 * neighborhood] = epoch;
            only[2 * neighborhood + 1] = version;
            return;
        }
        long[] all = spread(neighborhood);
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

    /** Whether a removal of this version would remove an interest that is there. */
    boolean isRemovable(int neighborhood, long interest, long epoch, long version) {
        int at = find(neighborhood, interest);
        long[] epochVersions = epochVersions(neighborhood);
        return !EpochVersions.isAfter(epochVersions[at], epochVersions[at + 1], epoch, version);
    }

    /** Removes an interest that is there. */
    void remove(int neighborhood, long interest) {
        size--;
        long[] all = several[neighborhood];
        if (all == null) {
            routes.set(neighborhood, Routes.NOBODY);
            return;
        }
        int last = end(all) - WORDS;
        System.arraycopy(all, last, all, find(neighborhood, interest) - 1, WORDS);
        Arrays.fill(all, last, last + WORDS, FREE);
        gather(neighborhood);
    }

    /** Notes whether the neighborhood has shared interests, too. */
    void setShared(int neighborhood, boolean shared) {
        if (shared) {
            spread(neighborhood);
            routes.set(neighborhood, Routes.SHARED);
        } else if (routes.interest(neighborhood) == Routes.SHARED) {
            routes.set(neighborhood, Routes.SEVERAL);
            gather(neighborhood);
        }
    }

    /** Adds the edges whose topic filter matches, for a neighborhood whose interests are not in {@link Routes}. */
    void addMatching(int neighborhood, CurrentTopic name, TopicCache.@Nullable Entry known, Matches out) {
        long[] all = several[neighborhood];
        for (int at = 0; all != null && at < all.length && all[at] != FREE; at += WORDS) {
            if (name.matches(known, Routes.filter(all[at]))) {
                out.add(Routes.edge(all[at]), routes.handle(neighborhood));
            }
        }
    }

    /** Adopts the new codes of renumbered topic filters; {@code moved} has them by old code. */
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
        return Routes.interest(moved[Routes.filter(interest)], Routes.edge(interest));
    }

    /** The index of an interest's epoch in {@link #epochVersions}, its version being the next; or {@link #ABSENT}. */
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

    /** The neighborhood's array in {@link #several}, made from its only interest if there was none. */
    private long[] spread(int neighborhood) {
        long[] known = several[neighborhood];
        if (known != null) {
            return known;
        }
        long interest = routes.interest(neighborhood);
        long[] all = {interest, only[2 * neighborhood], only[2 * neighborhood + 1]};
        keep(neighborhood, all);
        routes.set(neighborhood, Routes.SEVERAL);
        return all;
    }

    /** Gives up the array if at most one interest is left in it and the neighborhood has no shared ones. */
    private void gather(int neighborhood) {
        long[] all = several[neighborhood];
        if (all != null && routes.interest(neighborhood) == Routes.SEVERAL && end(all) <= WORDS) {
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
