package io.hereabouts.rules.event;

import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.runtime.settings.StrictObject;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import java.util.Optional;
import java.util.regex.Pattern;

/** Reads the names and keys that the rules for events have in common. */
public final class RuleKeys {
    static final int MAX_NUMBER = 999_999_999;

    /**
     * The valid names of rules. A name becomes one level of the topic names of events, so it must not contain a slash
     * or a wildcard.
     */
    private static final Pattern NAME = Pattern.compile("[^/+#\\p{C}]{1,128}");

    private static final Pattern NUMBER = Pattern.compile("\\d{1,9}(\\.\\d{1,20})?");
    private static final Pattern PLACEHOLDER = Pattern.compile("(^|/)\\{[a-z][a-z_-]*(\\.\\.\\.)?}(/|$)");
    private static final TopicFilter ALL_TOPICS = TopicFilter.parse("#");

    private RuleKeys() {}

    /** Records a problem in the entry if the name of its rule is invalid. */
    public static void checkName(String name, StrictObject entry) {
        if (!NAME.matcher(name).matches()) {
            entry.problem("", "expected a name of at most 128 characters, without '/', '+' and '#'");
        }
    }

    static boolean isPositiveNumber(String text) {
        return NUMBER.matcher(text).matches() && Double.parseDouble(text) > 0;
    }

    /** Reads the key {@code topic}, whose default is {@code #}. Any problem is recorded in the entry. */
    public static TopicFilter topic(StrictObject entry) {
        return entry.parsed("topic", text -> {
                    if (text.startsWith("$")) {
                        throw new IllegalArgumentException("begins with '$', but devices cannot publish there");
                    }
                    if (PLACEHOLDER.matcher(text).find()) {
                        throw new IllegalArgumentException(
                                "has a placeholder in braces, which only publish rules support; write + for one level");
                    }
                    return TopicFilter.parse(text);
                })
                .orElse(ALL_TOPICS);
    }

    /** Reads the key {@code topic} like {@link #topic}, but also accepts the topic names of aggregates. */
    public static TopicFilter topicOrAggregates(StrictObject entry) {
        return entry.text("topic").filter(TrackerTopics::isAggregate).isPresent()
                ? entry.parsed("topic", TopicFilter::parse).orElse(ALL_TOPICS)
                : topic(entry);
    }

    /**
     * Reads the descriptor under a key, which must select fixed entities.
     *
     * @param alternative is appended to the error message for a descriptor with a moving stage
     */
    static Optional<NeighborhoodDescriptor> descriptor(
            StrictObject entry, String key, DescriptorParser parser, String alternative) {
        return entry.textOrJson(key).flatMap(json -> entry.attempt(key, () -> descriptor(json, parser, alternative)));
    }

    private static NeighborhoodDescriptor descriptor(String json, DescriptorParser parser, String alternative) {
        try {
            NeighborhoodDescriptor descriptor = parser.parse(json);
            if (descriptor.movingStage().isPresent()) {
                throw new IllegalArgumentException(
                        "has a moving stage, expected stages that select fixed entities" + alternative);
            }
            return descriptor;
        } catch (InvalidDescriptorException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    static double number(String text, int min, String unit) {
        if (!NUMBER.matcher(text).matches() || Double.parseDouble(text) < min) {
            throw new IllegalArgumentException(
                    "is '" + text + "', expected " + unit + " from " + min + " to " + MAX_NUMBER);
        }
        return Double.parseDouble(text);
    }
}
