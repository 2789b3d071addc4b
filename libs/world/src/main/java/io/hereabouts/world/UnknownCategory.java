package io.hereabouts.world;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.text.Spelling;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A category in a descriptor that matches no entity of the world model. The category is usually misspelled. It is still
 * allowed, because its entities may be imported later. Immutable.
 *
 * @param nearest the existing category with the most similar spelling, or empty if no category is similar
 */
public record UnknownCategory(Category category, Optional<Category> nearest) {

    /**
     * Returns up to five unknown categories of a resolved descriptor. A non-empty stage with a single category proves
     * that this category exists, so the world model is queried only for the other stages.
     */
    static List<UnknownCategory> in(NeighborhoodDescriptor descriptor, Resolution resolution, WorldModel world)
            throws WorldUnavailableException {
        SortedSet<Category> doubtful = new TreeSet<>();
        for (int i = 0; i < descriptor.stages().size(); i++) {
            List<Category> categories = descriptor.stages().get(i).categories();
            if (categories.size() > 1 || resolution.stages().get(i).isEmpty()) {
                doubtful.addAll(categories);
            }
        }
        return doubtful.isEmpty() ? List.of() : world.unknownCategories(doubtful);
    }

    /**
     * Returns the first five categories in {@code asked} that are neither in {@code existing} nor a parent of a
     * category in it. Takes O(asked · existing).
     */
    public static List<UnknownCategory> among(SortedSet<Category> asked, Collection<Category> existing) {
        return asked.stream()
                .filter(category -> existing.stream().noneMatch(category::selects))
                .limit(CategoryWarning.MAX_REPORTED)
                .map(category -> new UnknownCategory(category, nearest(category, existing)))
                .toList();
    }

    public CategoryWarning warning() {
        return new CategoryWarning(
                category,
                "no entity has the category '" + category + "'" + Spelling.didYouMean(nearest.map(Object::toString)));
    }

    private static Optional<Category> nearest(Category unknown, Collection<Category> existing) {
        // Also compare with paths without their upper levels, because 'motorway' may mean road/major/motorway.
        Map<String, Category> spellings = new TreeMap<>();
        existing.stream()
                .flatMap(UnknownCategory::withParents)
                .distinct()
                .sorted(Comparator.comparingInt(category -> category.path().length()))
                .forEach(category ->
                        suffixes(category.path()).forEach(suffix -> spellings.putIfAbsent(suffix, category)));
        String word = unknown.path();
        return Spelling.nearest(word, spellings.keySet(), Math.max(1, word.length() / 3))
                .map(spellings::get);
    }

    private static Stream<Category> withParents(Category category) {
        String path = category.path();
        return Stream.concat(Stream.of(category), slashes(path).mapToObj(at -> Category.of(path.substring(0, at))));
    }

    private static Stream<String> suffixes(String path) {
        return Stream.concat(Stream.of(path), slashes(path).mapToObj(at -> path.substring(at + 1)));
    }

    private static IntStream slashes(String path) {
        return IntStream.range(0, path.length()).filter(at -> path.charAt(at) == '/');
    }
}
