/**
 * Turns the interests that edges hold into records of the Kafka topic {@code filters}, and replies to the edges.
 * {@code FilterRegistry} decides and does no I/O; {@link io.hereabouts.resolver.filters.InterestProcessor} carries its
 * decisions out.
 */
@NullMarked
package io.hereabouts.resolver.filters;

import org.jspecify.annotations.NullMarked;
