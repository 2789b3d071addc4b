/**
 * Computes the expected deliveries by brute force, as the reference for tests. Start with
 * {@link io.hereabouts.testkit.oracle.Oracle}, which uses the data types of the module {@code model}, but not its
 * algorithms.
 */
@NullMarked
package io.hereabouts.testkit.oracle;

import org.jspecify.annotations.NullMarked;
