/**
 * World models for tests and benchmarks. Start with {@link io.hereabouts.testkit.city.SeededCity}, a generated city
 * that is always the same for the same seed.
 */
@NullMarked
package io.hereabouts.testkit.city;

import org.jspecify.annotations.NullMarked;
