package io.hereabouts.world;

import io.hereabouts.model.entity.EntityId;
import java.util.Set;

/**
 * The result of looking up entity ids in the world model: the ids that do not exist. Immutable.
 *
 * @param worldVersion the world version in which the ids were looked up
 * @param ids the ids that do not exist in that version
 */
public record MissingEntities(long worldVersion, Set<EntityId> ids) {

    public MissingEntities {
        ids = Set.copyOf(ids);
    }
}
