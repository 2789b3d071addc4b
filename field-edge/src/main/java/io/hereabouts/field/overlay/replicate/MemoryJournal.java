package io.hereabouts.field.overlay.replicate;

import io.hereabouts.field.overlay.Entry;
import io.hereabouts.field.overlay.VersionVector;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A {@link Journal} in memory without a size limit, for simulations and tests. */
public class MemoryJournal implements Journal {
    private final int run;
    private final VersionVector versions = new VersionVector();
    private final Map<Integer, NavigableMap<Long, Stored>> byRun = new HashMap<>();
    private final NavigableMap<String, Entry> states = new TreeMap<>();
    private final List<Entry> publications = new ArrayList<>();
    private long offset;

    /**
     * Creates an empty journal.
     *
     * @param run an even number, the run of this journal's own publications; its state is written to {@code run + 1}
     */
    public MemoryJournal(int run) {
        this.run = run;
    }

    /** Appends a publication to this journal's own run, and returns the new entry. */
    public Entry publish(String topic, byte[] body) {
        Entry entry = new Entry(run, versions.get(run) + 1, topic, 0, body);
        store(entry);
        return entry;
    }

    /** Returns an unmodifiable live view of all publications, in the order in which they were appended. */
    public List<Entry> publications() {
        return Collections.unmodifiableList(publications);
    }

    @Override
    public VersionVector versions() {
        return versions;
    }

    @Override
    public @Nullable Stored next(int of, long counter) {
        Map.Entry<Long, Stored> next = entries(of).higherEntry(counter);
        return next == null ? null : next.getValue();
    }

    @Override
    public long deletedUpTo(int of) {
        return 0;
    }

    @Override
    public boolean isFull() {
        return false;
    }

    @Override
    public boolean append(Entry entry) {
        store(entry);
        return true;
    }

    private void store(Entry entry) {
        versions.advance(entry.run(), entry.counter());
        Entry before = entry.holdsState() ? states.get(entry.name()) : null;
        if (before != null && !entry.supersedes(before)) {
            return;
        }
        if (before != null) {
            entries(before.run()).remove(before.counter());
        }
        if (entry.holdsState()) {
            states.put(entry.name(), entry);
        } else {
            publications.add(entry);
        }
        entries(entry.run()).put(entry.counter(), new Stored(offset++, entry));
    }

    @Override
    public void skip(int of, long counter) {
        versions.advance(of, counter);
    }

    @Override
    public void put(String key, byte[] body) {
        Entry before = states.get(key);
        store(new Entry(
                run + 1, versions.get(run + 1) + 1, key, before == null ? 1 : before.nextVersion(run + 1), body));
    }

    @Override
    public List<Entry> states(String prefix) {
        return List.copyOf(states.subMap(prefix, prefix + Character.MAX_VALUE).values());
    }

    @Override
    public @Nullable Entry state(String key) {
        return states.get(key);
    }

    private NavigableMap<Long, Stored> entries(int of) {
        return byRun.computeIfAbsent(of, none -> new TreeMap<>());
    }
}
