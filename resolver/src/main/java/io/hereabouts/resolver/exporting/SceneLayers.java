package io.hereabouts.resolver.exporting;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.neighborhood.NeighborhoodDescriptor;
import io.hereabouts.resolver.exporting.SceneLayer.Kind;
import io.hereabouts.resolver.exporting.SceneLayer.Symbol;
import io.hereabouts.resolver.world.Resolution;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.stream.Collectors;
import org.locationtech.jts.geom.Geometry;

/**
 * Puts what was found into layers and gives these their captions. Immutable.
 *
 * @param stages the stage in which each entity of a stage appears
 */
record SceneLayers(NeighborhoodDescriptor descriptor, Resolution resolution, Map<EntityId, Integer> stages) {

    private static final int MAX_CATEGORIES_LENGTH = 40;

    /**
     * The layers in the order of the legend.
     *
     * @param meant entities of stages, and references
     * @param inlineGeometries references that the descriptor brings along
     * @param nearby all other entities on the map; if these are too many to be shown, just more than the limit
     */
    List<SceneLayer> of(
            SortedMap<EntityId, PhysicalEntity> meant,
            List<Geometry> inlineGeometries,
            SortedMap<EntityId, PhysicalEntity> nearby) {
        List<SceneLayer> layers = new ArrayList<>();
        layers.add(references(meant, inlineGeometries));
        for (int i = 0; i < descriptor.stages().size(); i++) {
            layers.add(stage(i, meant));
        }
        if (nearby.size() > NeighborhoodScene.MAX_SURROUNDINGS) {
            String caption = "not drawn: more than " + NeighborhoodScene.MAX_SURROUNDINGS + " entities around them";
            layers.add(new SceneLayer(Kind.SURROUNDINGS, 0, caption, List.of()));
            return layers;
        }
        List<Symbol> candidates = new ArrayList<>();
        List<Symbol> surroundings = new ArrayList<>();
        nearby.values().forEach(entity -> (isCandidate(entity) ? candidates : surroundings).add(symbol(entity)));
        if (!candidates.isEmpty()) {
            layers.add(new SceneLayer(
                    Kind.CANDIDATES,
                    0,
                    counted(candidates.size(), "candidate", "candidates") + " not taken",
                    candidates));
        }
        if (!surroundings.isEmpty()) {
            layers.add(new SceneLayer(
                    Kind.SURROUNDINGS,
                    0,
                    counted(surroundings.size(), "other entity", "other entities") + " nearby",
                    surroundings));
        }
        return layers;
    }

    private SceneLayer references(SortedMap<EntityId, PhysicalEntity> meant, List<Geometry> inlineGeometries) {
        List<Symbol> symbols = new ArrayList<>();
        for (Geometry geometry : inlineGeometries) {
            symbols.add(new Symbol("", "geometry of the descriptor, reference", geometry));
        }
        meant.values().stream()
                .filter(entity -> !stages.containsKey(entity.id()))
                .map(this::symbol)
                .forEach(symbols::add);
        return new SceneLayer(Kind.REFERENCES, 0, counted(symbols.size(), "reference", "references"), symbols);
    }

    private SceneLayer stage(int stage, SortedMap<EntityId, PhysicalEntity> meant) {
        boolean selected = descriptor.select().contains(stage);
        List<Symbol> symbols = meant.values().stream()
                .filter(entity -> Integer.valueOf(stage).equals(stages.get(entity.id())))
                .map(this::symbol)
                .toList();
        String caption = "stage " + stage + ": "
                + (descriptor.stages().get(stage).moving()
                        ? "moving, not shown"
                        : counted(resolution.stages().get(stage).size(), "entity", "entities") + " of "
                                + categories(stage))
                + (selected ? "" : ", not selected");
        return new SceneLayer(selected ? Kind.SELECTED_STAGE : Kind.OTHER_STAGE, stage, caption, symbols);
    }

    private String categories(int stage) {
        String all = descriptor.stages().get(stage).categories().stream()
                .map(Category::path)
                .collect(Collectors.joining(", "));
        int end = all.offsetByCodePoints(0, Math.min(all.codePointCount(0, all.length()), MAX_CATEGORIES_LENGTH));
        return end == all.length() ? all : all.substring(0, end) + "…";
    }

    private boolean isCandidate(PhysicalEntity entity) {
        return descriptor.stages().stream()
                .flatMap(stage -> stage.categories().stream())
                .anyMatch(entity::isA);
    }

    private Symbol symbol(PhysicalEntity entity) {
        Integer stage = stages.get(entity.id());
        String title = entity.id().value() + "\n"
                + entity.categories().stream().map(Category::path).collect(Collectors.joining(", "))
                + (stage == null ? "" : "\nstage " + stage);
        return new Symbol(entity.id().value(), title, entity.geometry());
    }

    private static String counted(int count, String one, String several) {
        return count + " " + (count == 1 ? one : several);
    }
}
