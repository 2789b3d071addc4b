/** Delivery guarantees as objects that observe publishes and deliveries and report violations at the end. */
@NullMarked
package io.hereabouts.testkit.guarantee;

import org.jspecify.annotations.NullMarked;
