package io.hereabouts.world.importing.osm;

import java.io.Closeable;
import java.io.IOException;
import java.util.Arrays;
import java.util.PriorityQueue;

/**
 * A set of OpenStreetMap node ids in temporary files, which numbers the ids from 0 in ascending order. First
 * {@link #add} all ids, then {@link #sort} them, and then look them up with {@link #indexOf}.
 *
 * <p>The set uses an external merge sort. It collects ids on the heap, and writes them to a file as a sorted run
 * whenever its buffer is full. After sorting, only one in {@value #PAGE} ids stays on the heap, as an index. Not
 * thread-safe.
 */
final class NodeIds implements Closeable {

    private static final int PAGE = 512;
    private static final int FIRST = 1024;

    private final int most;
    private final LongFile runs = new LongFile();
    private final LongFile sorted = new LongFile();
    private final PriorityQueue<Run> unread = new PriorityQueue<>();

    private long[] recent = new long[FIRST];
    private int size;
    /** The first id of each page of the sorted file. A lookup uses this index to find the page to search. */
    private long[] firsts = new long[0];

    /**
     * Creates an empty set.
     *
     * @param most the maximum number of ids that are sorted on the heap at a time
     */
    NodeIds(int most) throws IOException {
        this.most = most;
    }

    /** A cursor over one sorted run in the temporary file. Cursors are ordered by their current id, for merging. */
    private final class Run implements Comparable<Run> {
        private final long end;
        private long at;
        private long id;

        Run(long begin, long end) {
            this.at = begin;
            this.end = end;
            this.id = runs.get(begin);
        }

        /** Moves to the next id, and returns false at the end of this sorted run of ids. */
        boolean next() {
            if (++at == end) {
                return false;
            }
            id = runs.get(at);
            return true;
        }

        @Override
        public int compareTo(Run other) {
            return Long.compare(id, other.id);
        }
    }

    void add(long id) throws IOException {
        if (size == recent.length) {
            if (size < most) {
                recent = Arrays.copyOf(recent, Math.min(most, 2 * size));
            } else {
                writeRun();
            }
        }
        recent[size++] = id;
    }

    private void writeRun() throws IOException {
        Arrays.sort(recent, 0, size);
        long begin = runs.size();
        for (int i = 0; i < size; i++) {
            if (i == 0 || recent[i] != recent[i - 1]) {
                runs.add(recent[i]);
            }
        }
        unread.add(new Run(begin, runs.size()));
        size = 0;
    }

    /** Sorts and deduplicates the ids, and returns the number of distinct ids. No id may be added afterward. */
    long sort() throws IOException {
        if (size > 0) {
            writeRun();
        }
        recent = new long[0];
        for (Run least = unread.poll(); least != null; least = unread.poll()) {
            Run second = unread.peek();
            boolean more = true;
            // The merge stays in this sorted run while the run has the lowest id. Consecutive ids usually belong to the
            // same OpenStreetMap way, and were therefore sorted into the same run.
            while (more && (second == null || least.id <= second.id)) {
                if (sorted.size() == 0 || sorted.get(sorted.size() - 1) != least.id) {
                    sorted.add(least.id);
                }
                more = least.next();
            }
            if (more) {
                unread.add(least);
            }
        }
        runs.close();
        firsts = new long[(int) Math.ceilDiv(sorted.size(), PAGE)];
        for (int i = 0; i < firsts.length; i++) {
            firsts[i] = sorted.get((long) i * PAGE);
        }
        return sorted.size();
    }

    /** Returns the position of an id in ascending order, counted from 0, or -1 if the id was not added. */
    long indexOf(long id) {
        int found = Arrays.binarySearch(firsts, id);
        int page = found >= 0 ? found : -found - 2;
        if (page < 0) {
            return -1;
        }
        long low = (long) page * PAGE;
        long high = Math.min(low + PAGE, sorted.size()) - 1;
        while (low <= high) {
            long middle = (low + high) >>> 1;
            long there = sorted.get(middle);
            if (there == id) {
                return middle;
            }
            if (there < id) {
                low = middle + 1;
            } else {
                high = middle - 1;
            }
        }
        return -1;
    }

    @Override
    public void close() throws IOException {
        try {
            runs.close();
        } finally {
            sorted.close();
        }
    }
}
