package io.hereabouts.schemas.mqtt;

import io.hereabouts.schemas.avro.Publication;

/**
 * Tells whether only the items of feeds have given the fixes of an entity, so that its position must end with them.
 * Edges and trackers store the sources for each entity, so they are encoded in one {@code long}: the hashes of the
 * topic names of the two items that have begun last, or {@link #OTHERS}. Stateless.
 */
public final class FixSources {

    /** Nobody has given a fix, or only items that have been removed. */
    public static final long NONE = 0;

    /** Somebody other than a feed has given a fix. That holds until the entity is forgotten. */
    public static final long OTHERS = -1;

    private static final long LOW_HALF = 0xFFFF_FFFFL;

    private FixSources() {}

    /** Returns the source of the fix in a publication. */
    public static long of(Publication publication) {
        return FeedMark.of(publication) == null ? OTHERS : hashOf(publication.getTopic());
    }

    /** Returns the sources after a fix whose source {@link #of} has returned. */
    public static long with(long sources, long source) {
        if (sources == OTHERS || source == OTHERS) {
            return OTHERS;
        }
        boolean isKnown = (sources & LOW_HALF) == source || (sources >>> Integer.SIZE) == source;
        return isKnown ? sources : (sources << Integer.SIZE) | source;
    }

    /** Returns the sources after the removal of an item. */
    public static long without(long sources, ItemRemoval item) {
        long removed = hashOf(item.topic());
        if ((sources & LOW_HALF) == removed) {
            return sources >>> Integer.SIZE;
        }
        return (sources >>> Integer.SIZE) == removed ? sources & LOW_HALF : sources;
    }

    /** Returns a number from 1 to 2³¹, which differs from each half of {@link #NONE} and of {@link #OTHERS}. */
    private static long hashOf(String topic) {
        return (topic.hashCode() & Integer.MAX_VALUE) + 1L;
    }
}
