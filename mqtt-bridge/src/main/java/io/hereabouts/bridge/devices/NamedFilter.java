package io.hereabouts.bridge.devices;

import io.hereabouts.model.geofence.Detection;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.model.topic.TopicName;
import io.hereabouts.rules.device.DeviceRules;
import io.hereabouts.schemas.avro.NameKind;
import io.hereabouts.schemas.mqtt.TrackerTopics;
import io.hereabouts.schemas.subscription.Constraint;
import io.hereabouts.schemas.subscription.ConstraintParser;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A parsed topic filter of a named subscription, such as {@code hereabouts/in/depot/enter/bus/#}. Immutable.
 *
 * @param topicFilter the part that is matched against publications, here {@code bus/#}
 * @param named the definition from the rules. Its constraint is named after the prefix of the topic filter, here
 *     {@code hereabouts/in/depot/enter}.
 */
public record NamedFilter(TopicFilter topicFilter, ConstraintParser.Valid named) {

    /**
     * Parses {@code hereabouts/in/<name>/<topic filter>} or, for a name with {@code detect}, {@code
     * hereabouts/in/<name>/<event or +>/<topic filter>} and {@code hereabouts/in/<name>/#}.
     *
     * @param subscribed begins with {@link TopicName#NAMED}
     * @param user the client's authenticated user; null or empty if there is none
     * @throws IllegalArgumentException if the name or event is unknown, if no valid topic filter follows, or if the
     *     client has no valid value for a placeholder
     */
    public static NamedFilter parse(TopicFilter subscribed, DeviceRules rules, String client, @Nullable String user) {
        String[] levels = subscribed.value().substring(TopicName.NAMED.length()).split("/", 2);
        ConstraintParser.Valid valid = rules.subscriptionFor(levels[0], client, user);
        String prefix = TopicName.NAMED + levels[0];
        Detection detection = valid.constraint().detection();
        if (detection != null && levels.length == 2 && !levels[1].equals("#")) {
            levels = levels[1].split("/", 2);
            List<String> events =
                    detection.events().stream().sorted().map(Object::toString).toList();
            if (!levels[0].equals("+") && !events.contains(levels[0])) {
                throw new IllegalArgumentException("expected " + String.join(", ", events) + " or + after " + prefix
                        + "/, found '" + levels[0] + "'");
            }
            prefix += "/" + levels[0];
        }
        if (levels.length == 1 || levels[1].isEmpty()) {
            throw new IllegalArgumentException("expected a topic filter, as in " + prefix + "/#");
        }
        if ((levels[1].startsWith("$") && !TrackerTopics.mayMatchPublished(levels[1]))
                || levels[1].startsWith(TopicName.NAMED)) {
            throw new IllegalArgumentException(
                    "the topic filter can never match, because no client may publish to " + levels[1]);
        }
        return new NamedFilter(
                TopicFilter.parse(levels[1]),
                new ConstraintParser.Valid(
                        valid.constraint().named(new Constraint.Name(prefix, NameKind.TOPIC)), valid.descriptor()));
    }
}
