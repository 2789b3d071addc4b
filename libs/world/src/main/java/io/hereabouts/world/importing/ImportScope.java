package io.hereabouts.world.importing;

import io.hereabouts.model.entity.Category;
import io.hereabouts.model.entity.PhysicalEntity;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * A record of the ids that an import has read, used to find entities of the world model that are no longer in the
 * imported files. An entity counts as missing only if it belongs to one of the files:
 *
 * <ul>
 *   <li>If all ids of a file have a prefix, the entities whose ids have that prefix belong to the file.
 *   <li>Otherwise an entity belongs to the files without a prefix if each of its categories occurs in them.
 * </ul>
 *
 * <p>The entity of an invalid feature does not count as missing, so it stays unchanged. Uses 16 to 32 bytes per id. Not
 * thread-safe.
 */
public final class ImportScope {

    private final IdHashSet ids = new IdHashSet();
    private final IdHashSet refusedIds = new IdHashSet();
    private final Set<String> prefixes = new HashSet<>();
    private final Set<Category> categories = new HashSet<>();
    private long withoutId;

    public void add(WorldFile file, Feature feature) {
        if (feature instanceof Feature.Entity read) {
            ids.add(read.entity().id().value());
            if (file.idPrefixes().isEmpty()) {
                categories.addAll(read.entity().categories());
            }
        } else if (feature instanceof Feature.Bad bad) {
            String id = bad.id();
            if (id == null) {
                withoutId++;
            } else {
                refusedIds.add(id);
            }
        }
    }

    /**
     * Records that a file was read to its end. From then on, entities with the file's id prefixes can count as missing.
     */
    public void add(WorldFile file) {
        List<String> ofFile = file.idPrefixes();
        prefixes.addAll(ofFile);
    }

    /**
     * Returns the number of invalid features whose id is unknown. If there are any, {@link #isMissing} is unreliable,
     * because such a feature may describe any entity.
     */
    public long withoutId() {
        return withoutId;
    }

    /** Returns true if the entity belongs to the imported files, but none of their features had its id. */
    public boolean isMissing(PhysicalEntity entity) {
        String id = entity.id().value();
        return !ids.contains(id)
                && !refusedIds.contains(id)
                && !refusedIds.contains(IdRule.respelled(id, prefixes))
                && isOwned(entity);
    }

    private boolean isOwned(PhysicalEntity entity) {
        return prefixes.stream().anyMatch(prefix -> entity.id().value().startsWith(prefix))
                || categories.containsAll(entity.categories());
    }
}
