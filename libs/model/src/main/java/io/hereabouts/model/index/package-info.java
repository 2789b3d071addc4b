/**
 * The routing table of one Kafka partition: which neighborhoods contain an entity, and which edges have an interest in
 * them. Start with {@link io.hereabouts.model.index.FilterIndex}.
 *
 * <p>To save memory, the classes of this package refer to entities, neighborhoods, topic filters and edges by
 * <em>codes</em>: small integers that serve as array indexes and are valid only within one {@code FilterIndex}.
 */
@NullMarked
package io.hereabouts.model.index;

import org.jspecify.annotations.NullMarked;
