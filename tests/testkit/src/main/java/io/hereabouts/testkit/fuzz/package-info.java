/**
 * Support for tests with hostile input: {@link io.hereabouts.testkit.fuzz.InputLimits} bounds the cost of one input,
 * and {@link io.hereabouts.testkit.fuzz.HostileGeometries} generates expensive geometries.
 */
@NullMarked
package io.hereabouts.testkit.fuzz;

import org.jspecify.annotations.NullMarked;
