package io.hereabouts.bridge.config;

import io.hereabouts.model.topic.TopicFilter;
import java.util.List;

/**
 * The topics whose messages without an entity are bridged between edges. Topics that begin with {@code $} belong to
 * each broker alone (MQTT 5 section 4.7.2) and are never among them. Immutable.
 */
public final class BridgedTopics {

    /** None. */
    public static final BridgedTopics NONE = new BridgedTopics(List.of());

    private final List<TopicFilter> filters;

    private BridgedTopics(List<TopicFilter> filters) {
        this.filters = filters;
    }

    /** @throws IllegalArgumentException if one is not a topic filter or begins with {@code $}, as shared ones do */
    public static BridgedTopics of(List<String> filters) {
        for (String filter : filters) {
            if (filter.startsWith("$")) {
                throw new IllegalArgumentException(
                        "'" + filter + "' begins with '$', expected a topic filter that does not");
            }
        }
        return new BridgedTopics(filters.stream().map(TopicFilter::parse).toList());
    }

    /** Whether messages on this topic name are bridged. */
    public boolean matches(String topic) {
        for (TopicFilter filter : filters) {
            if (!topic.startsWith("$") && filter.matches(topic)) {
                return true;
            }
        }
        return false;
    }
}
