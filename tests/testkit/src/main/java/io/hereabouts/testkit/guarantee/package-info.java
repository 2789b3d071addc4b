/**
 * Delivery guarantees as objects that observe the publications and deliveries of a test, and report violations at the
 * end. Start with {@link io.hereabouts.testkit.guarantee.Guarantees}, which runs several of them together.
 */
@NullMarked
package io.hereabouts.testkit.guarantee;

import org.jspecify.annotations.NullMarked;
