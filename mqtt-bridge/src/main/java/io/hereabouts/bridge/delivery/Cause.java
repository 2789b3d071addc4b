package io.hereabouts.bridge.delivery;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.avro.CopyCause;
import io.hereabouts.schemas.subscription.Subscription;
import io.hereabouts.security.ConstraintFacts;
import java.util.Objects;
import java.util.stream.Collectors;

/**
 * A match or an event because of which a copy was queued, with all that is needed to authorize the copy. Immutable.
 *
 * @param name the name of the subscription; empty for a plain subscription
 * @param identifier the Subscription Identifier; 0 for none
 * @param event the {@linkplain CopyForm.NamedEvent#text event}; empty for a match
 * @param covered false if the subscription covers only the event, because the publication is outside its area
 */
public record Cause(ConstraintFacts selection, String name, int identifier, String event, boolean covered) {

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
        return new Cause(
                selection,
                stored.getName(),
                stored.getSubscriptionIdentifier(),
                stored.getEvent(),
                stored.getCovered());
    }

    private static Cause create(Subscription matched) {
        int identifier = Objects.requireNonNullElse(matched.options().identifier(), 0);
        return new Cause(
                ConstraintFacts.of(matched.constraint()), matched.name().orElse(""), identifier, "", true);
    }

    Cause withEvent(CopyForm.NamedEvent detected, boolean isCovered) {
        return new Cause(selection, name, identifier, detected.text(), isCovered);
    }

    public CopyCause toRecord() {
        return new CopyCause(
                selection.neighborhood() == null ? "" : selection.neighborhood().value(),
                selection.categories().stream().map(Category::path).toList(),
                Objects.toString(selection.around(), ""),
                selection.features().stream().sorted().map(Enum::name).toList(),
                name,
                identifier,
                event,
                covered);
    }
}
