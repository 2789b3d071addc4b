package io.hereabouts.model.neighborhood;

import io.hereabouts.model.entity.EntityId;

/** An entity or an inline geometry with which a stage compares its candidates. */
public sealed interface Reference {

    /** A reference to an entity of the world model. */
    record ToEntity(EntityId id) implements Reference {}

    /**
     * A geometry that is written inline in the descriptor.
     *
     * @param wkt normalized WKT in WGS 84 lon/lat, so that equal geometries have equal text
     */
    record ToGeometry(String wkt) implements Reference {}
}
