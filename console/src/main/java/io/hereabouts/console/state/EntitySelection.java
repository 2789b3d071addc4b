package io.hereabouts.console.state;

import io.hereabouts.model.cost.WorkBudget;
import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.EntityId;
import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.geofence.Area;
import io.hereabouts.model.geofence.Intersection;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The entities that a query of the state or of the history is about. An entity must meet all conditions, and a null
 * condition accepts every entity. Not thread-safe.
 *
 * @param members the sorted ids of the entities in a neighborhood or a list
 * @param prefix the text that the entity id must begin with
 */
public record EntitySelection(
        @Nullable List<EntityId> members,
        String prefix,
        @Nullable Category category,
        List<SearchArea> areas) {

    static final EntitySelection ALL = new EntitySelection(null, "", null, List.of());

    /**
     * Tests all conditions except the areas.
     *
     * @param physical the entity in the world model, or null if it is not there
     */
    public boolean accepts(String id, @Nullable PhysicalEntity physical) {
        return id.startsWith(prefix)
                && (category == null || (physical != null && physical.isA(category)))
                && (members == null || Collections.binarySearch(members, EntityId.of(id)) >= 0);
    }

    /** Returns the locations that all areas have in common, or null if there is no area. */
    public @Nullable Area area() {
        return areas.stream().map(SearchArea::area).reduce(Intersection::new).orElse(null);
    }

    /**
     * Returns whether there is an area that can select a message without a location by the fixed place of its entity. A
     * moving stage cannot, because it tests the location of each message, as it does for a subscription.
     */
    public boolean testsFixedPlaces() {
        return !areas.isEmpty() && areas.stream().noneMatch(SearchArea::isMovingStage);
    }

    /** Returns whether the geometry of an entity in the world model is in all areas. */
    public boolean placesInArea(PhysicalEntity entity) {
        return entity.hasGeometry()
                && areas.stream().allMatch(area -> area.contains(entity.geometry(), WorkBudget.forOneLocation()));
    }

    /** Returns whether no condition is given. */
    public boolean isAll() {
        return equals(ALL);
    }
}
