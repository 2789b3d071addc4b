package io.hereabouts.rules.store;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.LongPredicate;
import java.util.stream.Collectors;

/**
 * When Kafka stored the versions that added the collections, silence rules and alarms of a document, in epoch
 * milliseconds. A rule keeps its time when it is changed. A rule without a time has always applied. Immutable.
 */
public final class RuleTimes {

    public static final String COLLECTIONS = "collections";
    public static final String SILENCE = "silence";
    public static final String ALARMS = "alarms";
    public static final RuleTimes NONE = new RuleTimes(Map.of());

    /** The keys of the document whose rules have a time. */
    static final List<String> KEYS = List.of(COLLECTIONS, SILENCE, ALARMS);

    private final Map<String, Long> byPath;
    private final long latest;

    /** @param byPath the time of each rule by its key and name, such as {@code alarms.speeding} */
    public RuleTimes(Map<String, Long> byPath) {
        this.byPath = Map.copyOf(byPath);
        this.latest = byPath.values().stream().mapToLong(Long::longValue).max().orElse(0);
    }

    static String pathOf(String key, String name) {
        return key + '.' + name;
    }

    /** Returns the time of the newest rule; 0 if there is none. */
    public long latest() {
        return latest;
    }

    /** Returns the latest of the times that pass a test; 0 if none does. Takes constant time if the latest passes. */
    public long latestOf(LongPredicate test) {
        return test.test(latest)
                ? latest
                : byPath.values().stream()
                        .mapToLong(Long::longValue)
                        .filter(test)
                        .max()
                        .orElse(0);
    }

    /** Returns the names of the rules under a key of the document whose times pass a test. */
    public Set<String> namesOf(String key, LongPredicate test) {
        String prefix = pathOf(key, "");
        return byPath.entrySet().stream()
                .filter(rule -> rule.getKey().startsWith(prefix) && test.test(rule.getValue()))
                .map(rule -> rule.getKey().substring(prefix.length()))
                .collect(Collectors.toUnmodifiableSet());
    }
}
