package io.hereabouts.bridge.subscription;

import io.hereabouts.model.topic.TopicFilter;

/** The topics below {@code $hereabouts/}, which belong to Hereabouts itself. Stateless. */
public final class SystemTopics {

    /**
     * Prefix of the system's own topics. Clients may not publish below it, and may subscribe only to statuses and to
     * the tracker's events.
     */
    public static final String ROOT = "$hereabouts/";

    /** Prefix of the topics on which clients receive the status of their neighborhoods. */
    public static final String STATUS = ROOT + "neighborhoods/";

    /**
     * A topic filter that no publication matches. An edge uses it to have a neighborhood resolved without receiving
     * publications for it.
     */
    public static final TopicFilter ACCESS = TopicFilter.parse(ROOT + "access");

    private SystemTopics() {}

    /** True for topics below {@link #STATUS}. */
    public static boolean isStatus(String topic) {
        return topic.startsWith(STATUS);
    }

    /**
     * The topic on which the client that chose this neighborhood-id receives the status of the neighborhood. The
     * characters {@code +}, {@code #} and {@code %} are percent-encoded.
     */
    public static String status(String neighborhoodId) {
        return STATUS + neighborhoodId.replace("%", "%25").replace("+", "%2B").replace("#", "%23");
    }
}
