package io.hereabouts.schemas.mqtt;

import io.hereabouts.model.topic.TopicFilter;

/** The topics below {@code $hereabouts/}, which belong to Hereabouts itself. Stateless. */
public final class SystemTopics {

    /**
     * The prefix of all topics that belong to Hereabouts itself. Clients may not publish below it, and may subscribe
     * only to the statuses of neighborhoods and to the tracker's events.
     */
    public static final String ROOT = "$hereabouts/";

    /** The prefix of the topics on which clients receive the status of their neighborhoods. */
    public static final String STATUS = ROOT + "neighborhoods/";

    /**
     * A topic filter that no publication matches. An edge uses it to have a neighborhood resolved without receiving
     * publications for it.
     */
    public static final TopicFilter ACCESS = TopicFilter.parse(ROOT + "access");

    private SystemTopics() {}

    /** Returns whether a topic name or topic filter begins with {@link #STATUS}. */
    public static boolean isStatus(String topic) {
        return topic.startsWith(STATUS);
    }

    /**
     * Returns the topic name on which a client receives the status of the neighborhood with this
     * {@code neighborhood-id}. The characters {@code +}, {@code #} and {@code %} in the id are percent-encoded.
     */
    public static String status(String neighborhoodId) {
        return STATUS + neighborhoodId.replace("%", "%25").replace("+", "%2B").replace("#", "%23");
    }
}
