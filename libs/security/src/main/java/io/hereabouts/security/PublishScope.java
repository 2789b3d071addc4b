package io.hereabouts.security;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.EntityPattern;
import io.hereabouts.model.neighborhood.NeighborhoodId;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** The entities about which a grant allows publishing: its {@code about} in the security file. Immutable. */
sealed interface PublishScope permits PublishScope.Nothing, PublishScope.Anything, PublishScope.Entities {

    /** Returns whether the scope allows a publication about this entity, or without an entity if it is empty. */
    boolean covers(Optional<EntityId> entity, EntityLookup lookup);

    /** Returns the {@link CanonicalText} text of this scope, which becomes part of the ACL's digest. */
    String canonical();

    /** The scope that allows only publications without an entity. */
    record Nothing() implements PublishScope {
        @Override
        public boolean covers(Optional<EntityId> entity, EntityLookup lookup) {
            return entity.isEmpty();
        }

        @Override
        public String canonical() {
            return "nothing";
        }
    }

    /** The scope that allows all publications, with or without an entity. */
    record Anything() implements PublishScope {
        @Override
        public boolean covers(Optional<EntityId> entity, EntityLookup lookup) {
            return true;
        }

        @Override
        public String canonical() {
            return "anything";
        }
    }

    /**
     * The scope that allows publications about certain entities. The entity must match one of the ids, have one of the
     * categories, and be in one of the neighborhoods. An empty list sets no condition.
     */
    record Entities(List<EntityPattern> ids, List<Category> categories, List<NeighborhoodId> neighborhoods)
            implements PublishScope {

        public Entities {
            ids = List.copyOf(ids);
            categories = List.copyOf(categories);
            neighborhoods = List.copyOf(neighborhoods);
        }

        @Override
        public boolean covers(Optional<EntityId> about, EntityLookup lookup) {
            if (about.isEmpty()) {
                return false;
            }
            EntityId entity = about.get();
            return (ids.isEmpty() || ids.stream().anyMatch(id -> id.matches(entity)))
                    && (categories.isEmpty() || isOfACategory(lookup.categories(entity)))
                    && (neighborhoods.isEmpty() || neighborhoods.stream().anyMatch(n -> lookup.contains(n, entity)));
        }

        @Override
        public String canonical() {
            return CanonicalText.text(
                    "entities",
                    Stream.of(
                            CanonicalText.text(
                                    "ids", ids.stream().map(id -> (id.prefix() ? "begins " : "is ") + id.text())),
                            CanonicalText.text("categories", categories.stream().map(Category::toString)),
                            CanonicalText.text(
                                    "neighborhoods", neighborhoods.stream().map(NeighborhoodId::value))));
        }

        private boolean isOfACategory(List<Category> found) {
            return categories.stream().anyMatch(c -> found.stream().anyMatch(c::selects));
        }
    }
}
