package io.hereabouts.bridge.security;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Which neighborhoods a client may subscribe to. Immutable. */
sealed interface SubscribeScope permits SubscribeScope.Everywhere, SubscribeScope.Plain, SubscribeScope.Some {

    /** Whether it covers a subscription with this neighborhood, or a plain one. False if that cannot be decided. */
    boolean covers(Optional<NeighborhoodDescriptor> requested);

    /** A text that is different for everything that covers something else, see {@link Canonical}. */
    String canonical();

    /** All subscriptions: plain ones, and so any neighborhood, too. */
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

    /** Only subscriptions without a neighborhood, which reveal nothing about the world model. */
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
     * Subscriptions to one of the neighborhoods that select only entities of the categories. An empty list sets no
     * condition. Decided by the descriptors alone.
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
