package io.hereabouts.edgeapi.security;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The neighborhoods to which a grant allows subscribing: its {@code within} in the security file. Immutable. */
sealed interface SubscribeScope permits SubscribeScope.Everywhere, SubscribeScope.Plain, SubscribeScope.Some {

    /**
     * Returns whether this scope is certain to allow a subscription to the neighborhood.
     *
     * @param requested empty for a subscription without a neighborhood
     */
    boolean covers(Optional<NeighborhoodDescriptor> requested);

    /** Returns the {@link Canonical} text of this scope, which becomes part of the ACL's digest. */
    String canonical();

    /** The scope that allows all subscriptions, with or without a neighborhood. */
    record Everywhere() implements SubscribeScope {
        @Override
        public boolean covers(Optional<NeighborhoodDescriptor> requested) {
            return true;
        }

        @Override
        public String canonical() {
            return "everywhere";
        }
    }

    /** The scope that allows only subscriptions without a neighborhood. They reveal nothing about the world model. */
    record Plain() implements SubscribeScope {
        @Override
        public boolean covers(Optional<NeighborhoodDescriptor> requested) {
            return requested.isEmpty();
        }

        @Override
        public String canonical() {
            return "plain";
        }
    }

    /**
     * The scope that allows certain neighborhoods. A neighborhood must be in the list, and must select only entities of
     * the listed categories. An empty list sets no condition. Only the descriptor is examined, and not the
     * neighborhood's members.
     */
    record Some(List<NeighborhoodId> neighborhoods, List<Category> categories) implements SubscribeScope {

        public Some {
            neighborhoods = List.copyOf(neighborhoods);
            categories = List.copyOf(categories);
        }

        @Override
        public boolean covers(Optional<NeighborhoodDescriptor> requested) {
            if (requested.isEmpty()) {
                return false;
            }
            NeighborhoodDescriptor descriptor = requested.get();
            return (neighborhoods.isEmpty() || neighborhoods.contains(descriptor.id()))
                    && (categories.isEmpty() || selectsOnly(descriptor));
        }

        @Override
        public String canonical() {
            return Canonical.text(
                    "some",
                    Stream.of(
                            Canonical.text("categories", categories.stream().map(Category::toString)),
                            Canonical.text(
                                    "neighborhoods", neighborhoods.stream().map(NeighborhoodId::value))));
        }

        private boolean selectsOnly(NeighborhoodDescriptor descriptor) {
            return !descriptor.takesAnyEntity()
                    && descriptor.select().stream()
                            .flatMap(stage -> descriptor.stages().get(stage).categories().stream())
                            .allMatch(found -> categories.stream().anyMatch(c -> c.selects(found)));
        }
    }
}
