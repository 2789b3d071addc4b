package io.hereabouts.world;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.Stage;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * A warning that a category in a descriptor, or a filter on the entities of that category, is probably a mistake. The
 * descriptor is still accepted, because suitable entities may be imported later. Immutable.
 *
 * @param text the warning for the subscriber
 */
public record CategoryWarning(Category category, String text) {

    /**
     * The maximum number of warnings for one descriptor. It limits the search for spelling suggestions, and the length
     * of the MQTT Reason String.
     */
    static final int MAX_REPORTED = 5;

    /**
     * Returns up to five warnings about a resolved descriptor. A warning names a category that no entity has, a
     * category of an empty stage whose entities all lack a geometry, or a property that the filter of an empty stage
     * reads but no candidate has. The world model is queried only for stages that are empty or have several categories.
     */
    public static List<CategoryWarning> in(NeighborhoodDescriptor descriptor, Resolution resolution, WorldModel world)
            throws WorldUnavailableException {
        SortedSet<Category> ofEmptyStages = new TreeSet<>();
        for (int i = 0; i < descriptor.stages().size(); i++) {
            Stage stage = descriptor.stages().get(i);
            if (stage.isSpatial()
                    && !stage.moving()
                    && resolution.stages().get(i).isEmpty()) {
                ofEmptyStages.addAll(stage.categories());
            }
        }
        List<CategoryWarning> warnings = new ArrayList<>();
        for (UnknownCategory unknown : UnknownCategory.in(descriptor, resolution, world)) {
            warnings.add(unknown.warning());
            ofEmptyStages.remove(unknown.category());
        }
        if (!ofEmptyStages.isEmpty()) {
            world.categoriesWithoutGeometry(ofEmptyStages).stream()
                    .limit(MAX_REPORTED - warnings.size())
                    .forEach(category -> warnings.add(new CategoryWarning(
                            category,
                            "the entities of the category '" + category + "' have no geometry;"
                                    + " a stage with \"moving\": true tests where they publish")));
        }
        resolution.filterWarnings().stream()
                .limit(MAX_REPORTED - warnings.size())
                .forEach(warnings::add);
        return warnings;
    }

    /** Joins the warnings into one line, which is empty if there are none. */
    public static String line(List<CategoryWarning> warnings) {
        return warnings.stream().map(CategoryWarning::text).collect(Collectors.joining("; "));
    }
}
