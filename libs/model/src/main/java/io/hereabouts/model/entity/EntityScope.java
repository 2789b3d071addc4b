package io.hereabouts.model.entity;

import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** The set of all entity ids that match any of some {@link EntityPattern}s. Immutable. */
public final class EntityScope {

    public static final EntityScope ALL = new EntityScope(List.of(new EntityPattern("", true)));
    public static final EntityScope NONE = new EntityScope(List.of());

    /** The patterns by their text. No id matches two of them. */
    private final NavigableMap<String, EntityPattern> patterns = new TreeMap<>();

    private final boolean isAll;

    private EntityScope(Collection<EntityPattern> given) {
        // In this order, a prefix comes before the patterns that it makes redundant.
        given.stream()
                .sorted(Comparator.comparing(EntityPattern::text).thenComparing(each -> !each.prefix()))
                .forEachOrdered(each -> {
                    if (!contains(each.text())) {
                        patterns.put(each.text(), each);
                    }
                });
        this.isAll = patterns.containsKey("");
    }

    public static EntityScope of(Collection<EntityPattern> patterns) {
        return patterns.isEmpty() ? NONE : new EntityScope(patterns);
    }

    /** Tests an id, in logarithmic time. */
    public boolean contains(String id) {
        Map.Entry<String, EntityPattern> candidate = patterns.floorEntry(id);
        return candidate != null && candidate.getValue().matches(id);
    }

    public boolean isAll() {
        return isAll;
    }

    /** Returns the patterns in the order of the ids that they match. No id matches two of them. */
    public Collection<EntityPattern> patterns() {
        return Collections.unmodifiableCollection(patterns.values());
    }

    /** Returns patterns that match the ids which are in this scope and also match the given pattern. */
    public List<EntityPattern> patternsWithin(EntityPattern given) {
        Map.Entry<String, EntityPattern> wider = patterns.floorEntry(given.text());
        return wider != null
                        && wider.getValue().matches(given.text())
                        && (!given.prefix() || wider.getValue().prefix())
                ? List.of(given)
                : patterns.values().stream()
                        .filter(each -> given.matches(each.text()))
                        .toList();
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof EntityScope scope && patterns.equals(scope.patterns);
    }

    @Override
    public int hashCode() {
        return patterns.hashCode();
    }

    @Override
    public String toString() {
        return patterns.values().toString();
    }
}
