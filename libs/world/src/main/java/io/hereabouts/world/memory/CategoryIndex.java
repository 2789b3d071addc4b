package io.hereabouts.world.memory;

import io.hereabouts.model.entity.PhysicalEntity;
import io.hereabouts.model.layered.LayeredIndex;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import org.locationtech.jts.geom.Envelope;
import org.locationtech.jts.index.strtree.STRtree;

/**
 * A spatial index of the entities of one category, without its subcategories. World versions that differ little share
 * one R-tree, as {@link LayeredIndex} describes. Entities are compared by identity. Immutable and thread-safe.
 */
final class CategoryIndex {

    static final CategoryIndex EMPTY = new CategoryIndex(LayeredIndex.of(List.of(), CategoryIndex::tree));

    private final LayeredIndex<PhysicalEntity, STRtree> entities;

    private CategoryIndex(LayeredIndex<PhysicalEntity, STRtree> entities) {
        this.entities = entities;
    }

    /**
     * Returns a new index with the given entities added and removed.
     *
     * @param removed entities that must all be in this index
     */
    CategoryIndex with(List<PhysicalEntity> added, Collection<PhysicalEntity> removed) {
        return new CategoryIndex(entities.with(added, removed));
    }

    boolean isEmpty() {
        return entities.size() == 0;
    }

    /** Returns true if at least one entity in this index has a geometry. */
    boolean hasGeometry() {
        return entities.stream().anyMatch(PhysicalEntity::hasGeometry);
    }

    List<PhysicalEntity> entities() {
        return entities.stream().toList();
    }

    /** Returns the entities whose bounding box intersects the given box. */
    List<PhysicalEntity> near(Envelope box) {
        List<PhysicalEntity> near = new ArrayList<>();
        for (STRtree tree : entities.indexes()) {
            tree.query(box, entity -> near.add((PhysicalEntity) entity));
        }
        near.removeIf(entities::isDeleted);
        return near;
    }

    private static STRtree tree(List<PhysicalEntity> entities) {
        STRtree tree = new STRtree();
        entities.forEach(entity -> tree.insert(entity.geometry().getEnvelopeInternal(), entity));
        tree.build();
        return tree;
    }
}
