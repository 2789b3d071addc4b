package io.hereabouts.model.index;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * The oracle for the filter index. It computes each answer by scanning all writes, and shares no code with the index.
 */
final class BruteForce {

    private record Write(long epoch, long version, boolean removal, Set<String> ids) {
        boolean beats(Write other) {
            if (epoch != other.epoch) {
                return epoch > other.epoch;
            }
            return version > other.version || (version == other.version && removal && !other.removal);
        }
    }

    private record InterestKey(String neighborhood, String filter, String edge) {}

    private final Map<String, Write> slices = new HashMap<>();
    private final Map<String, Map<InterestKey, Write>> interests = new HashMap<>();
    private final Map<String, String[]> levels = new HashMap<>();

    void slice(String neighborhood, long epoch, long version, boolean removal, Set<String> ids) {
        put(slices, neighborhood, new Write(epoch, version, removal, ids));
    }

    void interest(String neighborhood, String filter, String edge, long epoch, long version, boolean removal) {
        put(
                interestsIn(neighborhood),
                new InterestKey(neighborhood, filter, edge),
                new Write(epoch, version, removal, Set.of()));
    }

    boolean isActive(String neighborhood, String filter, String edge) {
        Write write = interestsIn(neighborhood).get(new InterestKey(neighborhood, filter, edge));
        return write != null && !write.removal;
    }

    private Map<InterestKey, Write> interestsIn(String neighborhood) {
        return interests.computeIfAbsent(neighborhood, n -> new HashMap<>());
    }

    /** Returns the neighborhoods in which a publication matches an unshared interest, by edge. */
    Map<String, Set<String>> lookup(String entity, String topic) {
        Map<String, Set<String>> found = new TreeMap<>();
        for (InterestKey key : matching(entity, topic)) {
            if (!key.filter.startsWith("$share/")) {
                found.computeIfAbsent(key.edge, e -> new TreeSet<>()).add(key.neighborhood);
            }
        }
        return found;
    }

    /**
     * Returns the shared subscription groups that a publication matches. The key is
     * {@code neighborhood|$share/name/filter}. The value is the group's edges, one of which must receive the
     * publication.
     */
    Map<String, Set<String>> groups(String entity, String topic) {
        Map<String, Set<String>> found = new TreeMap<>();
        for (InterestKey key : matching(entity, topic)) {
            if (key.filter.startsWith("$share/")) {
                found.computeIfAbsent(key.neighborhood + "|" + key.filter, g -> new TreeSet<>())
                        .add(key.edge);
            }
        }
        return found;
    }

    private List<InterestKey> matching(String entity, String topic) {
        List<InterestKey> matching = new ArrayList<>();
        String[] name = levels(topic);
        interests.forEach((neighborhood, writes) -> {
            Write slice = slices.get(neighborhood);
            if (neighborhood.equals("*") || (slice != null && !slice.removal && slice.ids.contains(entity))) {
                writes.forEach((key, write) -> {
                    if (!write.removal && matches(levels(key.filter), 0, name, 0)) {
                        matching.add(key);
                    }
                });
            }
        });
        return matching;
    }

    long pairs() {
        return slices.values().stream()
                .filter(s -> !s.removal)
                .mapToLong(s -> s.ids.size())
                .sum();
    }

    /**
     * Returns the levels of a topic name or topic filter, without {@code $share/name/}. The result is cached because
     * splitting would take most of the test's time.
     */
    private String[] levels(String text) {
        return levels.computeIfAbsent(text, t -> (t.startsWith("$share/") ? t.split("/", 3)[2] : t).split("/", -1));
    }

    private static boolean matches(String[] filter, int f, String[] topic, int t) {
        if (f == 0 && t == 0 && topic[0].startsWith("$") && (filter[0].equals("+") || filter[0].equals("#"))) {
            return false;
        }
        if (f == filter.length) {
            return t == topic.length;
        }
        if (filter[f].equals("#")) {
            return true;
        }
        if (t == topic.length) {
            return false;
        }
        return (filter[f].equals("+") || filter[f].equals(topic[t])) && matches(filter, f + 1, topic, t + 1);
    }

    private static <K> void put(Map<K, Write> into, K key, Write write) {
        Write present = into.get(key);
        if (present == null || write.beats(present)) {
            into.put(key, write);
        }
    }
}
