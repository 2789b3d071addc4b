package io.hereabouts.overlay;

import org.jspecify.annotations.Nullable;

/**
 * A record of a journal: a publication, or a value of replicated state. Immutable.
 *
 * <p>Each journal writes two <em>runs</em> of entries: an even one with the publications of its own clients, which have
 * to reach Kafka, and an odd one with everything else.
 *
 * @param run at least 0
 * @param counter in the run, from 1 and without gaps
 * @param name the topic name of a publication, or the key of state
 * @param version 0 for a publication; of state under one key the highest wins, and then the highest run
 * @param body means nothing to a protocol; not to be changed
 */
@SuppressWarnings("ArrayRecordComponent") // compared by run and counter
public record Entry(int run, long counter, String name, long version, byte[] body) {

    /** No counter or version gets that far; the limit keeps garbage from making one overflow. */
    private static final long MAX_NUMBER = 1L << 50;

    public Entry {
        if (run < 0 || counter < 1 || counter > MAX_NUMBER || version < 0 || version > MAX_NUMBER) {
            throw new IllegalArgumentException("entry " + counter + " of run " + run + " has version " + version);
        }
    }

    /** Whether the entries of this run have to reach Kafka. */
    public static boolean isUploaded(int run) {
        return run % 2 == 0;
    }

    public boolean holdsState() {
        return version > 0;
    }

    /** Whether this state replaces another value of its key. */
    public boolean supersedes(Entry other) {
        return version != other.version ? version > other.version : run > other.run;
    }

    /**
     * The version of the next value of its key. Another run leaps ahead, so that what the run before it writes before
     * it has heard of that does not win.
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
