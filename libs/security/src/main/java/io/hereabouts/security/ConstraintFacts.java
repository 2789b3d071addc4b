package io.hereabouts.security;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.geofence.Geofence;
import io.hereabouts.model.neighborhood.InvalidDescriptorException;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import io.hereabouts.schemas.descriptor.DescriptorParser;
import io.hereabouts.schemas.subscription.Constraint;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The facts about a subscription's {@link Constraint} on which its authorization depends. A queued message keeps the
 * selection of its subscription, so that the message can be authorized after that subscription is gone. Immutable.
 *
 * @param neighborhood the id by which a grant names the neighborhood; null if the subscription has none
 * @param categories the categories that the neighborhood selects; empty if it takes any entity
 * @param around the entity of the geofence {@code AROUND (id, meters)}; null if the subscription has no such geofence
 */
public record ConstraintFacts(
        @Nullable NeighborhoodId neighborhood,
        List<Category> categories,
        @Nullable EntityId around,
        Set<Feature> features) {

    /** A part of a constraint that needs a grant or a permission of its own. Stored queues contain these names. */
    public enum Feature {
        /** See {@link Constraint#revealsLocations}. */
        GEOFENCE,
        /** See {@link Constraint#testsFixesOutside}. */
        FIXES_OUTSIDE,
        MOVING_REFERENCE,
        MOVING_STAGE,
        STAGE_FILTER
    }

    public static final ConstraintFacts PLAIN = new ConstraintFacts(null, List.of(), null, Set.of());

    /** The parsed descriptors. An entry lasts as long as a constraint refers to its text. */
    private static final LoadingCache<String, ConstraintFacts> BY_DESCRIPTOR =
            CacheBuilder.newBuilder().weakKeys().build(CacheLoader.from(ConstraintFacts::parse));

    public ConstraintFacts {
        categories = List.copyOf(categories);
        features = Set.copyOf(features);
    }

    /** Returns the selection of a constraint. The first call for a constraint parses its descriptor. */
    public static ConstraintFacts of(Constraint constraint) {
        ConstraintFacts selection =
                constraint.descriptor().isEmpty() ? PLAIN : BY_DESCRIPTOR.getUnchecked(constraint.descriptor());
        if (constraint.geofence() instanceof Geofence.AroundEntity geofence) {
            selection = new ConstraintFacts(
                    selection.neighborhood, selection.categories, geofence.entity(), selection.features);
        }
        return selection
                .withIf(constraint.revealsLocations(), Feature.GEOFENCE)
                .withIf(constraint.testsFixesOutside(), Feature.FIXES_OUTSIDE)
                .withIf(constraint.followsReferences(), Feature.MOVING_REFERENCE);
    }

    static ConstraintFacts parse(String canonical) {
        return new ConstraintFacts(NeighborhoodId.ofCanonical(canonical), categoriesOf(canonical), null, Set.of())
                .withIf(NeighborhoodDescriptor.isMoving(canonical), Feature.MOVING_STAGE)
                .withIf(NeighborhoodDescriptor.hasFilter(canonical), Feature.STAGE_FILTER);
    }

    private static List<Category> categoriesOf(String canonical) {
        try {
            NeighborhoodDescriptor descriptor = DescriptorParser.CANONICAL.parse(canonical);
            return descriptor.select().stream()
                    .flatMap(stage -> descriptor.stages().get(stage).categories().stream())
                    .toList();
        } catch (InvalidDescriptorException e) {
            // An earlier release has stored this descriptor. No grant for categories covers it.
            return List.of();
        }
    }

    ConstraintFacts withIf(boolean condition, Feature feature) {
        if (!condition) {
            return this;
        }
        Set<Feature> more = EnumSet.of(feature);
        more.addAll(features);
        return new ConstraintFacts(neighborhood, categories, around, more);
    }

    public boolean has(Feature feature) {
        return features.contains(feature);
    }
}
