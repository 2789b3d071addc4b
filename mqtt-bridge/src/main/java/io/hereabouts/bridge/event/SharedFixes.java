package io.hereabouts.bridge.event;

import io.hereabouts.model.event.LastFix;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The last fix of each moving thing, kept once for all detectors of a {@link DetectorGroup}. Fixes are numbered in the
 * order of their deliveries, so that a detector can ignore the fixes from before it was created. Confined to the edge
 * loop.
 */
final class SharedFixes {

    private static final int ENTRY_BYTES = 208;
    private static final int HANDLE_BYTES = 20;

    /** The last fix of one moving thing. */
    final class Entry extends ThingIndex.State {

        /** The handles of the neighborhoods and regions that the delivery of this fix has matched. */
        List<Long> handles = List.of();

        long number;

        private Entry(String thing) {
            super(thing, LastFix.NONE);
        }

        void remove() {
            byThing.remove(thing);
            index.remove(this);
            account(-bytes());
        }

        private long bytes() {
            return ENTRY_BYTES + 2L * thing.length() + (long) HANDLE_BYTES * handles.size();
        }
    }

    /** The entries from oldest to newest. */
    private final SequencedMap<String, Entry> byThing = new LinkedHashMap<>(2);

    private final ThingIndex index;
    private final LongConsumer memory;
    private long lastNumber;
    private long bytes;

    /**
     * Creates an empty table of fixes.
     *
     * @param memory receives each change of {@link #bytes}
     */
    SharedFixes(ThingIndex index, LongConsumer memory) {
        this.index = index;
        this.memory = memory;
    }

    /** Returns a positive number that is above the numbers of all earlier fixes, and below those of all later fixes. */
    long nextNumber() {
        return ++lastNumber;
    }

    @Nullable
    Entry get(String thing) {
        return byThing.get(thing);
    }

    void put(String thing, LastFix last, List<Long> handles) {
        Entry entry = byThing.get(thing);
        if (entry == null) {
            entry = new Entry(thing);
            index.add(entry);
        } else {
            account(-entry.bytes());
        }
        Map.Entry<String, Entry> newest = byThing.lastEntry();
        List<Long> previous = newest == null ? List.of() : newest.getValue().handles;
        entry.last = last;
        // Most deliveries have the same handles, so sharing the list saves memory.
        entry.handles = previous.equals(handles) ? previous : List.copyOf(handles);
        entry.number = nextNumber();
        byThing.putLast(thing, entry);
        account(entry.bytes());
    }

    /**
     * Passes each entry whose number is above {@code number} to the consumer, the newest first. Takes time proportional
     * to the count of these entries. The consumer must not add or remove entries.
     */
    void forEachAfter(long number, Consumer<Entry> each) {
        for (Entry entry : byThing.sequencedValues().reversed()) {
            if (entry.number <= number) {
                return;
            }
            each.accept(entry);
        }
    }

    /** Removes the oldest entry, which must exist. */
    void evict() {
        byThing.firstEntry().getValue().remove();
    }

    void clear() {
        while (!byThing.isEmpty()) {
            evict();
        }
    }

    private void account(long change) {
        bytes += change;
        memory.accept(change);
    }

    int size() {
        return byThing.size();
    }

    /** Returns the estimated memory of the entries, in bytes. */
    long bytes() {
        return bytes;
    }
}
