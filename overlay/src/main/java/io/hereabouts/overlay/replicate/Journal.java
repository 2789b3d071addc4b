package io.hereabouts.overlay.replicate;

import io.hereabouts.overlay.Entry;
import io.hereabouts.overlay.VersionVector;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The entries that an edge has. For one thread. */
public interface Journal {

    /** @param offset the order of arrival */
    record Stored(long offset, Entry entry) {}

    /** The highest counters that it has or had; a view, not to be changed. */
    VersionVector versions();

    /** The first entry of the run after a counter; null if there is none. */
    @Nullable
    Stored next(int run, long counter);

    /** Up to this counter it may have deleted entries of the run for space. */
    long deletedUpTo(int run);

    /** Whether it has no space for entries that have to reach Kafka. */
    boolean isFull();

    /**
     * Appends an entry that is beyond {@link #versions}. Of state it keeps only the value that wins.
     *
     * @return false if it has not taken the entry
     */
    boolean append(Entry entry);

    /** Raises {@link #versions} past entries that it will not get. */
    void skip(int run, long counter);

    /** Appends state of its own, which supersedes the present value of the key. */
    void put(String key, byte[] body);

    /** The present state whose keys begin with a prefix. */
    List<Entry> states(String prefix);

    /** The present state of a key; null if there is none. */
    @Nullable
    Entry state(String key);
}
