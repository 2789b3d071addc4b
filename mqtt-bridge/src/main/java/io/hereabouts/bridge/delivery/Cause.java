package io.hereabouts.bridge.delivery;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.model.topic.TopicFilter;
import io.hereabouts.schemas.avro.CopyCause;
import io.hereabouts.schemas.subscription.Subscription;
import io.hereabouts.security.ConstraintFacts;
import java.util.Objects;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A match or an event because of which a copy was queued, with all that is needed to authorize the copy. Immutable.
 *
 * @param name the name of the subscription; empty for a plain subscription
 * @param identifier the Subscription Identifier; 0 for none
 * @param event the {@linkplain CopyForm.NamedEvent#text event}; empty for a match
 * @param covered false if the subscription covers only the event, because the publication is outside its area
 * @param presumedOn null, unless the cause is {@linkplain PresumedCauses presumed}. It then counts only if this topic
 *     filter matches the message, because a queue does not know the topic names of its copies.
 */
public record Cause(
        ConstraintFacts selection,
        String name,
        int identifier,
        String event,
        boolean covered,
        @Nullable TopicFilter presumedOn) {

    /** Separates the stored name from the topic filter of a presumed cause. No string of MQTT has this character. */
    private static final char SEPARATOR = '\0';

    /** Lets all copies of a subscription share one instance. */
    private static final LoadingCache<Subscription, Cause> BY_SUBSCRIPTION =
            CacheBuilder.newBuilder().weakKeys().build(CacheLoader.from(Cause::create));

    public static Cause of(Subscription matched) {
        return BY_SUBSCRIPTION.getUnchecked(matched);
    }

    public static Cause of(CopyCause stored) {
        var selection = new ConstraintFacts(
                stored.getNeighborhood().isEmpty() ? null : NeighborhoodId.of(stored.getNeighborhood()),
                stored.getCategories().stream().map(Category::of).toList(),
                stored.getAround().isEmpty() ? null : EntityId.of(stored.getAround()),
                stored.getFeatures().stream()
                        .map(ConstraintFacts.Feature::valueOf)
                        .collect(Collectors.toSet()));
        String name = stored.getName();
        int end = name.indexOf(SEPARATOR);
        return new Cause(
                selection,
                end < 0 ? name : name.substring(0, end),
                stored.getSubscriptionIdentifier(),
                stored.getEvent(),
                stored.getCovered(),
                end < 0 ? null : TopicFilter.parse(name.substring(end + 1)));
    }

    private static Cause create(Subscription matched) {
        int identifier = Objects.requireNonNullElse(matched.options().identifier(), 0);
        return new Cause(
                ConstraintFacts.of(matched.constraint()), matched.name().orElse(""), identifier, "", true, null);
    }

    Cause withEvent(CopyForm.NamedEvent detected, boolean isCovered) {
        return new Cause(selection, name, identifier, detected.text(), isCovered, presumedOn);
    }

    Cause presumedOn(TopicFilter filter) {
        return new Cause(selection, name, identifier, event, covered, filter);
    }

    public CopyCause toRecord() {
        return new CopyCause(
                selection.neighborhood() == null ? "" : selection.neighborhood().value(),
                selection.categories().stream().map(Category::path).toList(),
                Objects.toString(selection.around(), ""),
                selection.features().stream().sorted().map(Enum::name).toList(),
                presumedOn == null ? name : name + SEPARATOR + presumedOn.value(),
                identifier,
                event,
                covered);
    }
}
