/**
 * The parsed form of a neighborhood descriptor, its canonical text and its id. Start with
 * {@link io.hereabouts.model.neighborhood.NeighborhoodDescriptor}. The JSON parser is in the module {@code schemas}.
 */
@NullMarked
package io.hereabouts.model.neighborhood;

import org.jspecify.annotations.NullMarked;
