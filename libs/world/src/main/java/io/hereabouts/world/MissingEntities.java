package io.hereabouts.world;

import io.hereabouts.model.entity.EntityId;
import java.util.Set;

/**
 * The result of looking up entity ids in the world model. Immutable.
 *
 * @param worldVersion the world version in which the ids were looked up
 * @param ids the ids that do not exist in that version
 * @param withoutGeometry the ids that exist in that version, but have no geometry
 */
public record MissingEntities(long worldVersion, Set<EntityId> ids, Set<EntityId> withoutGeometry) {

    public MissingEntities {
        ids = Set.copyOf(ids);
        withoutGeometry = Set.copyOf(withoutGeometry);
    }
}
