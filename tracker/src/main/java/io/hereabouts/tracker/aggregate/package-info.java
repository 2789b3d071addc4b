/**
 * Aggregates, which give a place the latest values of its members. {@link
 * io.hereabouts.tracker.aggregate.Contributions} computes what one entity contributes, in the task that tracks the
 * entity. The Kafka topic {@code contributions} regroups these values by place. {@link
 * io.hereabouts.tracker.aggregate.Aggregator} reads that topic as a table, and publishes the result of each place.
 */
@NullMarked
package io.hereabouts.tracker.aggregate;

import org.jspecify.annotations.NullMarked;
