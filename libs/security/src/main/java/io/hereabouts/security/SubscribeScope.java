package io.hereabouts.security;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.List;
import java.util.stream.Stream;

/** The neighborhoods to which a grant allows subscribing: its {@code within} in the security file. Immutable. */
sealed interface SubscribeScope permits SubscribeScope.Everywhere, SubscribeScope.Plain, SubscribeScope.Some {

    /** Returns whether this scope is certain to allow a subscription to the selected neighborhood, or to none. */
    boolean covers(ConstraintFacts requested);

    /** Returns the {@link CanonicalText} text of this scope, which becomes part of the ACL's digest. */
    String canonical();

    /** The scope that allows all subscriptions, with or without a neighborhood. */
    record Everywhere() implements SubscribeScope {
        @Override
        public boolean covers(ConstraintFacts requested) {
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
        public boolean covers(ConstraintFacts requested) {
            return requested.neighborhood() == null;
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
        public boolean covers(ConstraintFacts requested) {
            return requested.neighborhood() != null
                    && (neighborhoods.isEmpty() || neighborhoods.contains(requested.neighborhood()))
                    && (categories.isEmpty() || includesAll(requested.categories()));
        }

        @Override
        public String canonical() {
            return CanonicalText.text(
                    "some",
                    Stream.of(
                            CanonicalText.text("categories", categories.stream().map(Category::toString)),
                            CanonicalText.text(
                                    "neighborhoods", neighborhoods.stream().map(NeighborhoodId::value))));
        }

        private boolean includesAll(List<Category> selected) {
            return !selected.isEmpty()
                    && selected.stream().allMatch(found -> categories.stream().anyMatch(c -> c.selects(found)));
        }
    }
}
