package io.hereabouts.model.topic;

/**
 * A topic filter as it appears in a SUBSCRIBE packet, with its share name if it has the form {@code $share/<share
 * name>/<topic filter>} (MQTT 5.0 §4.8.2). Immutable.
 *
 * @param share {@link ShareName#NONE} if the subscription is not shared
 * @param topicFilter the topic filter without the {@code $share/<share name>/} prefix
 */
public record SubscribedFilter(ShareName share, TopicFilter topicFilter) {

    private static final String SHARE = "$share/";

    /**
     * Parses a topic filter from a SUBSCRIBE packet, such as {@code a/#} or {@code $share/workers/a/#}.
     *
     * @throws IllegalArgumentException if the text is malformed; the message gives the reason
     */
    public static SubscribedFilter parse(String text) {
        if (!isShared(text)) {
            return new SubscribedFilter(ShareName.NONE, TopicFilter.parse(text));
        }
        int slash = text.indexOf('/', SHARE.length());
        if (slash <= SHARE.length()) {
            throw new IllegalArgumentException("shared topic filter '" + text + "' is not $share/name/topic filter");
        }
        return new SubscribedFilter(
                new ShareName(text.substring(SHARE.length(), slash)), TopicFilter.parse(text.substring(slash + 1)));
    }

    /** Returns whether the text begins with {@code $share/}. The rest of the text is not validated. */
    public static boolean isShared(String text) {
        return text.startsWith(SHARE);
    }

    /** Returns the topic filter as it appears in a SUBSCRIBE packet, including any {@code $share/} prefix. */
    public String text() {
        return share.isNone() ? topicFilter.value() : SHARE + share.value() + "/" + topicFilter.value();
    }

    @Override
    public String toString() {
        return text();
    }
}
