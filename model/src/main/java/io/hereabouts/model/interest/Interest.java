package io.hereabouts.model.interest;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.ShareName;
import io.hereabouts.model.topic.SubscribedFilter;
import io.hereabouts.model.topic.TopicFilter;

/**
 * Somebody at {@code edge} wants publications about the entities of {@code neighborhood} whose topic name matches
 * {@code topicFilter}. However many clients of one edge ask for the same, it is one interest. With a share name it
 * belongs to a {@link Group}, and each publication goes to only one of the group's edges.
 */
public record Interest(NeighborhoodId neighborhood, TopicFilter topicFilter, ShareName share, EdgeId edge) {

    /** An interest that is not shared. */
    public Interest(NeighborhoodId neighborhood, TopicFilter topicFilter, EdgeId edge) {
        this(neighborhood, topicFilter, ShareName.NONE, edge);
    }

    /** Whether it belongs to a group. */
    public boolean isShared() {
        return !share.isNone();
    }

    /**
     * Whether routers read this interest directly from the Kafka topic {@code interests}, and not from {@code filters}.
     * That holds for an interest in {@code *} or in a region, unless the interest is shared.
     */
    public boolean isDirect() {
        return !neighborhood.hasMembers() && !isShared();
    }

    /** Topic filter and share name. */
    public SubscribedFilter filter() {
        return new SubscribedFilter(share, topicFilter);
    }

    /**
     * The group that it belongs to.
     *
     * @throws IllegalArgumentException if it is not shared
     */
    public Group group() {
        return new Group(neighborhood, filter());
    }
}
