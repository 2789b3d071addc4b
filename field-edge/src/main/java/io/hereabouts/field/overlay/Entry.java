package io.hereabouts.field.overlay;

import org.jspecify.annotations.Nullable;

/**
 * An entry in the journal of a field edge: a publication, or a value of replicated state. Its run and its counter
 * identify it on every edge of the group. Immutable.
 *
 * <p>A <em>run</em> is a numbered sequence of entries that one journal writes. Each journal writes two runs. The even
 * one contains the publications of the edge's own clients, which must reach Kafka. The odd one contains everything
 * else.
 *
 * @param run the number of the run, at least 0
 * @param counter the position in the run, starting at 1 and without gaps
 * @param name the topic name of a publication, or the key of state
 * @param version 0 for a publication, and positive for state; see {@link #supersedes}
 * @param body the content, which the protocols pass on unchanged; must not be modified
 */
@SuppressWarnings("ArrayRecordComponent") // compared by run and counter
public record Entry(int run, long counter, String name, long version, byte[] body) {

    /**
     * The upper limit of counters and versions. Real values never reach it, and it keeps corrupt values from
     * overflowing.
     */
    private static final long MAX_NUMBER = 1L << 50;

    public Entry {
        if (run < 0 || counter < 1 || counter > MAX_NUMBER || version < 0 || version > MAX_NUMBER) {
            throw new IllegalArgumentException(
                    "Entry out of range: run " + run + ", counter " + counter + ", version " + version);
        }
    }

    /** Returns whether the entries of this run must be uploaded to Kafka, which is true of even runs. */
    public static boolean mustBeUploaded(int run) {
        return run % 2 == 0;
    }

    /** Returns whether this entry is a value of replicated state, and not a publication. */
    public boolean holdsState() {
        return version > 0;
    }

    /**
     * Returns whether this value of state replaces another value of the same key. The higher version wins, and for
     * equal versions the higher run.
     */
    public boolean supersedes(Entry other) {
        return version != other.version ? version > other.version : run > other.run;
    }

    /**
     * Returns the version for a value that run {@code by} writes to replace this value. The same run adds 1. Another
     * run adds 2^20, so that its value also wins against further values that the previous writer writes before it
     * learns of the change.
     */
    public long nextVersion(int by) {
        return Math.min(MAX_NUMBER, version + (by == run ? 1 : 1 << 20));
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof Entry that && run == that.run && counter == that.counter;
    }

    @Override
    public int hashCode() {
        return 31 * run + Long.hashCode(counter);
    }

    @Override
    public String toString() {
        return name + "@" + run + "." + counter;
    }
}
