package io.hereabouts.model.interest;

import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.SubscribedFilter;

/**
 * The subscribers, at whatever edges, that share a topic filter in a neighborhood under one share name: each
 * publication goes to one of them. The same filter in another neighborhood makes another group, and so does
 * the one without a neighborhood ({@link NeighborhoodId#EVERYWHERE}).
 *
 * @param filter with a share name
 */
public record Group(NeighborhoodId neighborhood, SubscribedFilter filter) {

    public Group {
        if (filter.share().isNone()) {
            throw new IllegalArgumentException("no group: " + filter + " in neighborhood " + neighborhood);
        }
    }

    /**
     * Stands for the group in deliveries, as the handles of neighborhoods do for these: 8 bytes of a SHA-256. Two
     * groups with the same handle cannot be served together at one edge.
     */
    public long handle() {
        return id().handle();
    }

    /** Its interest at an edge. */
    public Interest interestOf(EdgeId edge) {
        return new Interest(neighborhood, filter.topicFilter(), filter.share(), edge);
    }

    /** An id that no neighborhood has, since what it is the hash of is no descriptor. */
    public NeighborhoodId id() {
        return NeighborhoodId.ofCanonical(neighborhood.value() + "|" + filter.text());
    }
}
