package io.hereabouts.field.group;

import io.hereabouts.field.overlay.Filter;
import io.hereabouts.model.geofence.Region;
import io.hereabouts.schemas.expression.ContentFilter;
import io.hereabouts.schemas.subscription.Subscription;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The filters with which {@code mft} requests the publications for all subscriptions of an edge. Not thread-safe. */
final class EdgeFilters {
    /** The limit for the total length of the content filters, because an edge floods its filters every 10 s. */
    static final int MAX_CHARACTERS = 16_384;

    private final Map<Filter, Integer> counts = new LinkedHashMap<>();
    private long changes;

    /** Records that a subscription was added, replaced or removed. */
    void replace(@Nullable Subscription before, @Nullable Subscription after) {
        count(after, 1);
        count(before, -1);
    }

    private void count(@Nullable Subscription subscription, int change) {
        if (subscription == null
                || !subscription.isRouted()
                || subscription.neighborhood().equals(Region.NOWHERE.id())) {
            return;
        }
        ContentFilter content = subscription.constraint().contentFilter();
        // The detection of events needs every position, also in messages that fail the content filter.
        Filter filter = content == null || subscription.constraint().detection() != null
                ? new Filter(subscription.topicFilter(), "")
                : ContentRouting.filter(subscription.topicFilter(), content.expression());
        int size = counts.size();
        counts.merge(filter, change, (a, b) -> a + b == 0 ? null : a + b);
        changes += counts.size() == size ? 0 : 1;
    }

    /** Returns a counter that increases whenever the result of {@link #toSet} may have changed. */
    long changes() {
        return changes;
    }

    /**
     * Returns the filters. A content filter is omitted if another subscription needs all publications of its topic
     * filter, or if it exceeds {@link #MAX_CHARACTERS}.
     */
    Set<Filter> toSet() {
        Set<Filter> filters = new LinkedHashSet<>();
        int characters = 0;
        for (Filter filter : counts.keySet()) {
            Filter byTopic = new Filter(filter.topics(), "");
            boolean isWidened =
                    counts.containsKey(byTopic) || characters + filter.detail().length() > MAX_CHARACTERS;
            characters += isWidened ? 0 : filter.detail().length();
            filters.add(isWidened ? byTopic : filter);
        }
        return filters;
    }
}
