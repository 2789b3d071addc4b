package io.hereabouts.overlay;

import io.hereabouts.model.topic.TopicFilter;
import java.util.Collection;

/**
 * One of the filters of a subscriber. Immutable.
 *
 * @param topics the publications that are routed for it
 * @param detail means nothing to a protocol: the subscriber's edge makes the exact tests
 */
public record Filter(TopicFilter topics, String detail) {

    public static Filter of(String topicFilter, String detail) {
        return new Filter(TopicFilter.parse(topicFilter), detail);
    }

    /** Whether one of the filters matches the publication. */
    public static boolean anyMatches(Collection<Filter> filters, Entry publication) {
        return filters.stream().anyMatch(filter -> filter.topics.matches(publication.name()));
    }
}
