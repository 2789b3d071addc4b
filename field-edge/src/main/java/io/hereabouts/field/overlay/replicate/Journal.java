package io.hereabouts.field.overlay.replicate;

import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.VersionVector;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The entries that an edge stores, as {@link Replicate} reads and writes them. Not thread-safe. */
public interface Journal {

    /**
     * An entry with its position in this journal.
     *
     * @param offset increases in the order in which entries were appended, across all runs
     */
    record Stored(long offset, Entry entry) {}

    /**
     * Returns the highest counter of each run, including deleted and skipped entries. The result is a live view that
     * the caller must not modify.
     */
    VersionVector versions();

    /** Returns the first stored entry of the run whose counter is above {@code counter}, or null if there is none. */
    @Nullable
    Stored next(int run, long counter);

    /** Returns the counter up to which entries of the run may have been deleted to free space. */
    long deletedUpTo(int run);

    /** Returns whether the journal has no space for further entries that must reach Kafka. */
    boolean isFull();

    /**
     * Appends a peer's entry whose counter is above that in {@link #versions}. A value of state is kept only if it
     * {@linkplain Entry#supersedes supersedes} the current value, but the run's counter advances in either case.
     *
     * @return false if the entry could not be written
     */
    boolean append(Entry entry);

    /** Raises the run's counter in {@link #versions} without storing entries, because the peer no longer has them. */
    void skip(int run, long counter);

    /**
     * Appends a value of replicated state to this edge's own run. The value supersedes the current value of the key.
     */
    void put(String key, byte[] body);

    /** Returns the current value of each state key that begins with this prefix. */
    List<Entry> states(String prefix);

    /** Returns the current value of a state key, or null if there is none. */
    @Nullable
    Entry state(String key);
}
