package io.hereabouts.world;

import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.model.neighborhood.Stage;
import io.hereabouts.model.text.Spelling;
import io.hereabouts.schemas.expression.EntityFilter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * A hint for the author of a descriptor that a stage is empty only because of its filter. Unlike a
 * {@link CategoryWarning}, the hint is not sent to subscribers, because it needs a second resolution and can reveal the
 * value of a property.
 */
public final class StageFilterHint {

    /** The number of entities whose properties are searched for a spelling suggestion. */
    private static final int MAX_COMPARED = 1_000;

    /** The shortest literal that gets a suggestion. A shorter one would resemble almost any value. */
    private static final int MIN_LITERAL_LENGTH = 3;

    /** The longest literal that gets a suggestion, because comparing two spellings takes quadratic time. */
    private static final int MAX_LITERAL_LENGTH = 100;

    private StageFilterHint() {}

    /**
     * Returns a hint about the first empty stage that has a filter, if that stage would have entities without the
     * filter. Returns empty if the resolution already has a warning about a filter.
     */
    public static Optional<String> of(NeighborhoodDescriptor descriptor, Resolution resolution, WorldModel world)
            throws WorldUnavailableException {
        if (!resolution.filterWarnings().isEmpty()) {
            return Optional.empty();
        }
        for (int i = 0; i < descriptor.stages().size(); i++) {
            String filter = descriptor.stages().get(i).filter();
            if (filter != null && resolution.stages().get(i).isEmpty()) {
                List<EntityId> rejected = withoutFilter(descriptor, i, resolution, world);
                return rejected.isEmpty()
                        ? Optional.empty()
                        : Optional.of("the filter of stage " + i + " rejects "
                                + (rejected.size() == 1
                                        ? "the only candidate"
                                        : "all " + rejected.size() + " candidates")
                                + suggestion(EntityFilter.compile(filter), rejected, world));
            }
        }
        return Optional.empty();
    }

    /** Returns the entities that a stage would have without its filter, or none if that search exceeds a limit. */
    private static List<EntityId> withoutFilter(
            NeighborhoodDescriptor descriptor, int index, Resolution resolution, WorldModel world)
            throws WorldUnavailableException {
        Stage stage = descriptor.stages().get(index);
        List<Stage> stages = new ArrayList<>(descriptor.stages().subList(0, index));
        stages.add(new Stage(
                stage.references(),
                stage.from(),
                stage.categories(),
                null,
                stage.where(),
                stage.match(),
                stage.moving()));
        try {
            return world.resolve(
                            new NeighborhoodDescriptor(stages, List.of(index)),
                            UnknownReferences.REFUSE,
                            id -> resolution.positions().getOrDefault(id, Optional.empty()))
                    .selected();
        } catch (UnresolvableException e) {
            return List.of();
        }
    }

    /** Suggests a property value that is spelled like a text in the filter. Returns an empty string if none is. */
    private static String suggestion(EntityFilter filter, List<EntityId> rejected, WorldModel world)
            throws WorldUnavailableException {
        Set<String> names = filter.propertiesRead();
        Set<String> values = new TreeSet<>();
        world.entities(
                rejected.subList(0, Math.min(rejected.size(), MAX_COMPARED)),
                entity -> entity.properties().values().forEach((name, value) -> {
                    if (names.contains(name)) {
                        values.add(value);
                    }
                }));
        return Spelling.didYouMean(filter.comparedStrings().stream()
                .filter(text -> text.length() >= MIN_LITERAL_LENGTH && text.length() <= MAX_LITERAL_LENGTH)
                .filter(text -> !values.contains(text))
                .findFirst()
                .flatMap(text -> Spelling.nearest(text, values, Math.min(2, text.length() / 2))));
    }
}
