package io.hereabouts.bridge.retained;

import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.kafka.RetainedKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An index that finds the retained messages whose topic names match a topic filter. The entries are sorted by topic
 * name. A search skips each range of names that cannot match, so it visits as many names as a search in a tree of topic
 * levels would. Unlike such a tree, the index needs no memory for each level. One thread may change and search the
 * index, while other threads use {@link #keys}, {@link #get}, {@link #from} and {@link #stream}.
 */
public final class RetainedIndex<V> {

    /** A string that sorts before every character of a topic name or an entity id. */
    private static final String LOWEST = "\0";

    /** The character after the slash: {@code a0} sorts directly after all names that begin with {@code a/}. */
    private static final char AFTER_SLASH = '/' + 1;

    /** The number of entries that all searches together have visited. Only tests read it. */
    long visited;

    private final NavigableMap<RetainedKey, V> sorted = new ConcurrentSkipListMap<>(RetainedKey.ORDER);

    public void put(RetainedKey key, V value) {
        sorted.put(key, value);
    }

    public void remove(RetainedKey key) {
        sorted.remove(key);
    }

    /** Returns a view of the keys, which the caller must not change. */
    public NavigableSet<RetainedKey> keys() {
        return sorted.navigableKeySet();
    }

    public @Nullable V get(RetainedKey key) {
        return sorted.get(key);
    }

    public Stream<V> stream() {
        return sorted.values().stream();
    }

    /** Returns the values from a key on, in the order of their keys. */
    Stream<V> from(RetainedKey first) {
        return sorted.tailMap(first).values().stream();
    }

    public int size() {
        return sorted.size();
    }

    /** Returns a new list of at most {@code limit} values whose topic names match the filter. */
    public List<V> matching(TopicFilter filter, int limit) {
        String[] levels = filter.value().split("/", -1);
        List<V> found = new ArrayList<>();
        var entries = sorted.entrySet().iterator();
        while (found.size() < limit && entries.hasNext()) {
            Map.Entry<RetainedKey, V> entry = entries.next();
            visited++;
            if (filter.matches(entry.getKey().topic())) {
                found.add(entry.getValue());
                continue;
            }
            String next = nextPossibleMatch(levels, entry.getKey().topic());
            if (next == null) {
                break;
            }
            entries = sorted.tailMap(RetainedKey.before(next)).entrySet().iterator();
        }
        return found;
    }

    /**
     * Returns the name at which a search continues after a topic name that does not match the filter. No matching name
     * sorts between the two. Returns null if no later name can match.
     *
     * @param filter the levels of the topic filter
     */
    private static @Nullable String nextPossibleMatch(String[] filter, String name) {
        int start = 0;
        for (String level : filter) {
            if (start > name.length() || level.equals("#")) {
                return name + LOWEST;
            }
            int slash = name.indexOf('/', start);
            int end = slash < 0 ? name.length() : slash;
            if (!level.equals("+") && !level.equals(name.substring(start, end))) {
                String wanted = name.substring(0, start) + level;
                if (name.compareTo(wanted) < 0) {
                    return wanted;
                }
                // Other names can sort between a level and its sublevels: "a-b" lies between "a" and "a/b".
                if (name.compareTo(wanted + "/") < 0) {
                    return wanted + "/";
                }
                break;
            }
            start = end + 1;
        }
        if (start > name.length()) {
            // All levels match, but the name begins with '$', which a leading wildcard does not match.
            return name + LOWEST;
        }
        return start == 0 ? null : name.substring(0, start - 1) + AFTER_SLASH;
    }
}
