/**
 * The physical entities of the world model, their ids, categories and properties, and the rules for their geometries.
 * Start with {@link io.hereabouts.model.entity.PhysicalEntity}.
 */
@NullMarked
package io.hereabouts.model.entity;

import org.jspecify.annotations.NullMarked;
