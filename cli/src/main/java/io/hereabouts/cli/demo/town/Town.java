package io.hereabouts.cli.demo.town;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.PhysicalEntity;
import java.util.List;

/**
 * A generated town of about 3 km by 2 km, with a river, streets, buildings and bus lines. The same seed gives the same
 * town. The town lies in the North Atlantic, at 29.96° W 52.47° N, so that no neighborhood mixes it with real data.
 * Immutable.
 *
 * <p>Ids are numbered from 1. These are the ones that examples use:
 *
 * <ul>
 *   <li>{@code zone/<n>} has the category {@code zone/district}. {@code zone/1} is the central one, Old Town.
 *   <li>{@code road/<n>} is a whole street, with a category below {@code road/major}, {@code road/minor} or {@code
 *       road/other}. Streets share a vertex where they meet.
 *   <li>{@code detector/1} to {@code detector/64} lie on the main streets. The higher the number, the closer a detector
 *       is to the center.
 *   <li>{@code stop/<n>} is a point of the category {@code site/stop}, and {@code depot/1} is an area of the category
 *       {@code site/depot}.
 * </ul>
 */
public record Town(List<PhysicalEntity> entities, List<BusLine> busLines) {

    /** The seed of the town that the demo and the documentation use. */
    public static final long DEFAULT_SEED = 17;

    public Town {
        entities = List.copyOf(entities);
        busLines = List.copyOf(busLines);
    }

    /** Generates a town. The same seed always gives the same town. */
    public static Town generate(long seed) {
        return new TownBuilder(seed).build();
    }

    /** Returns the entities of a category and of its subcategories, in the order of their numbers. */
    public List<PhysicalEntity> all(String category) {
        Category wanted = Category.of(category);
        return entities.stream().filter(entity -> entity.isA(wanted)).toList();
    }
}
